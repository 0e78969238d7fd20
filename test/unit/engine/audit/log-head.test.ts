/** The head of the log is published at the start, and every ten minutes if the log has grown. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createLogHead } from '../../../../src/engine/audit/log-head.ts';
import { noHash } from '../../../../src/engine/log/log.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

it('publishes each head once', async () => {
  const clock = virtualClock(0);
  const log = { synced: { position: 3, at: 0, hash: noHash } };
  const lines: unknown[] = [];
  const head = createLogHead(clock, log, { info: (line: unknown) => lines.push(line) } as never);
  assert.equal(head.published(), undefined);
  head.start();
  await clock.moveTo(600_000);
  log.synced = { position: 5, at: 0, hash: noHash };
  assert.equal(head.published()?.position, 3);
  await clock.moveTo(1_200_000);
  assert.equal(head.published()?.position, 5);
  assert.deepEqual(
    lines,
    [3, 5].map((position) => ({ head: `${position}:${'0'.repeat(64)}` })),
  );
  head.stop();
});
