import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventLines } from '../../../src/log/event-lines.ts';

test('rejects an endless line instead of skipping the rest of the file', async () => {
  const chunk = Buffer.alloc(1 << 20, 'x');
  async function* endless() {
    for (;;) yield chunk;
  }
  const events = eventLines(endless, { name: 'file', skipBad: true }).readEvents();
  await assert.rejects(events[Symbol.asyncIterator]().next(), /a line of more than \d+ bytes/);
});
