import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { checkReportedFailures } from '../../../../../src/inputs/health/servers/reported-failures.ts';
import { evolve } from '../../../../../src/projections/evolve.ts';
import {
  agent1,
  app,
  at,
  checked,
  claimed,
  claims,
  configured,
  events,
  heartbeat,
  joined,
  oneDomain,
  received,
  stateOf,
} from '../../../../support/given.ts';

const own = Array.from({ length: 10 }, (_, index) => `192.0.2.${index + 10}`);
const [first, second] = own as [string, string];
const foreign = '192.0.2.99';
const all = [...own, foreign];

/** The servers have passed their last checks, which repeat every 30 s. Further checks have this status. */
function start(status: number, ...later) {
  const state = stateOf(
    at(0, ...configured(oneDomain([foreign])), ...joined(agent1, ...own), ...all.map((address) => checked(address, 'ok')), ...later),
  );
  const checks = new Map(all.map((address) => [address, { intervalMs: 30_000 }]));
  let [now, sequence] = [0, 1];
  let batches: string[][] = [];
  const checkNow = async (filter) => {
    const targets = all.map((address) => ({ service: app, address, port: 80 })).filter(filter);
    batches.push(targets.map(({ address }) => address));
    return targets.map((target) => ({ ...target, ok: status === 200, status }));
  };
  const listener = checkReportedFailures({ state }, { now: () => now }, { checkNow, checkOf: ({ address }) => checks.get(address) });
  /** Returns the checks that follow a heartbeat. Without `failed`, the heartbeat has no claims. */
  return async (seconds: number, failed?: readonly string[]) => {
    [now, batches] = [seconds * 1_000, []];
    sequence += 1;
    const words = failed && { claims: claims(...all.map((address) => claimed(address, { healthy: !failed.includes(address) }))) };
    const event = { ...events(at(now, received(heartbeat(sequence, words))))[0], position: state.position + 1 };
    listener({ cause: { event }, at: now, services: evolve(state, event) }, state);
    await setImmediate();
    return batches;
  };
}

test('checks a server whose agent reports a failure, and none of another owner', async () => {
  assert.deepEqual(await start(502)(1, [first, foreign]), [[first]]);
});

test('leaves a server whose last check has failed to its retries', async () => {
  assert.deepEqual(await start(502, checked(first, 'failed'))(1, [first, second]), [[second]]);
});

test('checks all servers of a failed host, four at a time', async () => {
  assert.deepEqual(await start(502)(1, own), [own.slice(0, 4), own.slice(4, 8), own.slice(8)]);
});

for (const status of [200, 429])
  test(`pauses the checks for an agent after the status ${status}`, async () => {
    const report = start(status);
    assert.deepEqual([await report(1, own), await report(10), await report(11)], [[own.slice(0, 4)], [], [own.slice(4, 8)]]);
  });

test('checks once for a report that lasts', async () => {
  const report = start(200);
  assert.deepEqual([await report(1, [first]), await report(60, [first, second])], [[[first]], [[second]]]);
});

test('checks once in an interval for an agent that flaps', async () => {
  const report = start(502);
  const times = [];
  for (let second = 0; second < 70; second += 1) if ((await report(second, second % 2 === 0 ? [first] : [])).length > 0) times.push(second);
  assert.deepEqual(times, [0, 30, 60]);
});
