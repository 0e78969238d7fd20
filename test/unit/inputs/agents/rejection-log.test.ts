/** Rejection events: the first immediately, then one per minute with the count, within the limits of the tables. */
import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import type { DataOf } from '../../../../src/events/event.ts';
import { agentLimits } from '../../../../src/inputs/agents/limits.ts';
import { createRejectionLog, type RejectionLog } from '../../../../src/inputs/agents/rejection-log.ts';
import { type VirtualClock, virtualClock } from '../../../../src/platform/clock.ts';

let clock: VirtualClock;
let recorded: DataOf<'agent.rejected'>[];
let log: RejectionLog;
beforeEach(() => {
  clock = virtualClock(0);
  recorded = [];
  log = createRejectionLog({ clock, isPinned: (agent) => agent.startsWith('web'), observe: ({ data }) => recorded.push(data) });
});
const counts = () => recorded.map(({ agent, reason, count }) => [agent, reason, count]);

describe('a rejection', () => {
  test('is recorded immediately, and further ones after a minute with their count and latest address', async () => {
    log.record('web-1', 'wrong-mac', '192.0.2.1:7946');
    for (let count = 0; count < 9; count += 1) log.record('web-1', 'wrong-mac', '192.0.2.2:7946');
    assert.deepEqual(counts(), [['web-1', 'wrong-mac', 1]]);
    await clock.moveTo(agentLimits.rejectionIntervalMs - 1);
    assert.equal(recorded.length, 1);
    await clock.moveTo(agentLimits.rejectionIntervalMs);
    assert.deepEqual(recorded[1], { agent: 'web-1', reason: 'wrong-mac', address: '192.0.2.2:7946', count: 9 });
    assert.equal(log.counts().get('wrong-mac'), 10);
  });

  test('is counted in exactly one event', async () => {
    const perMinute = [4, 1, 3, 2, 0, 0, 5, 0];
    for (const [minute, rejections] of perMinute.entries()) {
      for (let count = 0; count < rejections; count += 1) log.record('web-1', 'wrong-mac', null);
      await clock.moveTo((minute + 1) * agentLimits.rejectionIntervalMs);
    }
    assert.deepEqual(
      recorded.map(({ count }) => count),
      [1, 3, 1, 3, 2, 1, 4],
    );
  });

  test('is recorded immediately after a minute without rejections', async () => {
    log.record('web-1', 'replayed', null);
    await clock.moveTo(agentLimits.rejectionIntervalMs);
    log.record('web-1', 'replayed', null);
    assert.deepEqual(counts(), [
      ['web-1', 'replayed', 1],
      ['web-1', 'replayed', 1],
    ]);
  });

  test('is recorded separately for each agent and reason', () => {
    log.record('web-1', 'replayed', null);
    log.record('web-1', 'wrong-mac', null);
    log.record('web-2', 'replayed', null);
    assert.equal(recorded.length, 3);
  });

  test('of unknown agents never displaces one of a pinned agent', async () => {
    for (let number = 0; number < 10_000; number += 1) log.record(`unknown-${number}`, 'agent-unknown', null);
    assert.equal(recorded.length, agentLimits.rejectionsOfOthersMax);
    assert.equal(log.counts().get('agent-unknown'), 10_000);
    log.record('web-1', 'wrong-mac', null);
    assert.deepEqual(counts().at(-1), ['web-1', 'wrong-mac', 1]);
    // After a minute there is space for other unknown agents.
    await clock.moveTo(agentLimits.rejectionIntervalMs);
    log.record('unknown-late', 'agent-unknown', null);
    assert.deepEqual(counts().at(-1), ['unknown-late', 'agent-unknown', 1]);
  });

  test('is not recorded after a stop', async () => {
    log.record('web-1', 'replayed', null);
    log.record('web-1', 'replayed', null);
    log.stop();
    await clock.moveTo(10 * agentLimits.rejectionIntervalMs);
    assert.equal(recorded.length, 1);
  });
});
