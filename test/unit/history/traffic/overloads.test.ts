import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createAssessor } from '../../../../src/engine/readiness-assessor.ts';
import { watchOverloads } from '../../../../src/history/traffic/overloads.ts';
import { machineNodeHost } from '../../../../src/nodes/machine-node-host.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { a, app, at, b, checked, configurationOf, configured, events, failing, stateOf } from '../../../support/given.ts';

function watching(capacity: object) {
  const region = (name: string, address: string) => ({ name, weight: 100, servers: [{ service: app, address }], ...capacity });
  const file = configurationOf({ regions: [region('eu', a), region('us', b)], domains: [{ name: app, regions: ['eu', 'us'] }] });
  const state = stateOf(at(0, ...configured(file), checked(a, 'ok'), checked(b, 'ok')));
  const clock = virtualClock(600_000);
  const traffic = { queries: { eu: 900, us: 100 }, reads: 0 };
  async function history() {
    traffic.reads += 1;
    return { steps: [{ recorded_seconds: 30, regions: traffic.queries, failed: 0 }] };
  }
  // A comparison runs in slices, and schedules the next one at its end.
  let dueAt = 0;
  const schedule = (at, run) => clock.schedule((dueAt = at), run);
  async function after(ms: number) {
    const end = clock.now() + ms;
    while (clock.now() < end) {
      await clock.moveTo(Math.min(end, dueAt));
      while (dueAt <= clock.now()) await setImmediate();
    }
    return overloads().map((each) => each.region);
  }
  const node = {
    host: machineNodeHost,
    engine: { state },
    world: { clock: { now: clock.now, schedule } },
    logger: { warn: ({ err }) => assert.ifError(err) },
    onStart: (begin) => begin(),
  };
  const overloads = watchOverloads(
    node,
    createAssessor(machine.time, state, clock, async () => undefined),
    { history },
  );
  return { state, traffic, after };
}

test('follows the queries of a region with a capacity', async () => {
  const { traffic, after } = watching({ capacity: 120 });
  assert.deepEqual(await after(25_000), ['eu']);
  traffic.queries = { eu: 500, us: 500 };
  assert.deepEqual(await after(25_000), []);
});

test('needs no queries: the region that takes over from a failed one is above its capacity', async () => {
  const { state, traffic, after } = watching({ capacity: 120 });
  traffic.queries = { eu: 0, us: 0 };
  assert.deepEqual(await after(25_000), []);
  for (const event of events(at(625_000, ...failing(a)))) evolve(state, { ...event, position: state.position + 1 });
  assert.deepEqual(await after(15_000), ['us']);
});

test('reads no traffic without a capacity', async () => {
  const { traffic, after } = watching({});
  assert.deepEqual([await after(25_000), traffic.reads], [[], 0]);
});
