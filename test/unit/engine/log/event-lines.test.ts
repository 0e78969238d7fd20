import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventLines } from '../../../../src/engine/log/event-lines.ts';

test('rejects an endless line instead of skipping the rest of the file', async () => {
  const chunk = Buffer.alloc(1 << 20, 'x');
  async function* endless() {
    for (;;) yield chunk;
  }
  const events = eventLines(endless, { name: 'file', skipBad: true }).readEvents();
  await assert.rejects(events[Symbol.asyncIterator]().next(), /a line of more than \d+ bytes/);
});

test('counts an invalid line once, also if the file is read again', async () => {
  async function* invalid() {
    yield Buffer.from('one\ntwo\n');
  }
  const lines = eventLines(invalid, { name: 'file', skipBad: true });
  for (let read = 0; read < 2; read += 1) for await (const _ of lines.readEvents());
  assert.equal(lines.bad.count, 2);
});
