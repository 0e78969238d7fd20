/** Contacting absent agents and removing the servers of stale ones, with a virtual clock. */
import assert from 'node:assert/strict';
import { beforeEach, describe, type TestContext, test } from 'node:test';
import { isRejection } from '../../../../src/commands/command.ts';
import { createEngine } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import type { Event, NewEvent } from '../../../../src/events/event.ts';
import { createRejoin, createStaleAgentRemoval } from '../../../../src/inputs/agents/absent-agents.ts';
import { createAgentCommandQueue } from '../../../../src/inputs/agents/command-queue.ts';
import { type VirtualClock, virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { advance, evolve } from '../../../../src/projections/evolve.ts';
import { serverOf } from '../../../../src/projections/servers/registry.ts';
import { initialState, type State } from '../../../../src/projections/state.ts';
import { a, app, applying, b, believing, configured, oneDomain, order } from '../../../support/given.ts';

let clock: VirtualClock;
let state: State;
let joined: { readonly at: number; readonly addresses: readonly string[] }[];
let connected: Set<string>;

const start = 1_000_000;
const fold = (...facts: readonly NewEvent[]) => {
  for (const fact of facts) {
    evolve(state, { ...fact, position: state.position + 1, at: Math.max(state.at, clock.now()), node: 'test', v: 1 } as Event);
  }
};
const pinned = (agent: string, address: string): NewEvent => ({
  type: 'agent.pinned',
  data: { agent, fingerprint: agent.padEnd(64, '0'), certificate: 'AA==', region: 'eu', services: [], address, legacy: false },
});
const heartbeatFrom = (agent: string): NewEvent => ({
  type: 'heartbeat.received',
  data: { heartbeats: [{ agent, boot: 1, sequence: 1, intervalMs: 1_000 }] },
});

beforeEach(() => {
  clock = virtualClock(start);
  state = initialState();
  joined = [];
  connected = new Set();
  fold(...configured(oneDomain([a], {}, { overwatch: { stale: { remove_after: '1m' } } })));
});
const run = async (ms: number) => {
  const join = async (addresses: readonly string[]) => {
    joined.push({ at: clock.now() - start, addresses });
    return [];
  };
  const isConnected = (agent: string) => connected.has(agent);
  const rejoin = createRejoin({ state, clock, random: () => 1, isConnected, join });
  rejoin.start();
  // The first attempt ends, and the next one is scheduled, before the clock moves.
  await new Promise((resolve) => setImmediate(resolve));
  await clock.moveTo(start + ms);
  rejoin.stop();
};
const contacted = () => joined.flatMap(({ addresses }) => addresses);

describe('a known agent', () => {
  test('is contacted immediately, and then with exponential backoff up to a minute', async () => {
    fold(pinned('web-1', '192.0.2.1:7946'));
    await run(200_000);
    assert.deepEqual(
      joined.map(({ at }) => at),
      [0, 1_000, 3_000, 7_000, 15_000, 31_000, 63_000, 123_000, 183_000],
    );
  });

  test('is not contacted while it is a member, and immediately afterwards', async () => {
    fold(pinned('web-1', '192.0.2.1:7946'));
    connected.add('web-1');
    clock.schedule(start + 10_000, () => connected.delete('web-1'));
    await run(10_600);
    assert.deepEqual(joined, [{ at: 10_000, addresses: ['192.0.2.1:7946'] }]);
  });

  test('is contacted in batches, those with the longest wait first', async () => {
    fold(...Array.from({ length: 40 }, (_, index) => pinned(`web-${index}`, `192.0.2.1:${index + 1}`)));
    await run(1_000);
    assert.deepEqual(
      joined.slice(0, 3).map(({ addresses }) => addresses.length),
      [16, 16, 16],
    );
    assert.equal(new Set(joined.slice(0, 3).flatMap(({ addresses }) => addresses)).size, 40, 'the longest wait first');
  });

  test('is not contacted if it is revoked, has left, or is stale for `remove_after`', async () => {
    fold(pinned('revoked', '192.0.2.1:1'), pinned('left', '192.0.2.1:2'), pinned('absent', '192.0.2.1:3'), pinned('stale', '192.0.2.1:4'));
    fold({ type: 'agent.revoked', data: { agent: 'revoked', fingerprint: null, reason: 'because' } });
    fold(heartbeatFrom('left'), { type: 'agent.left', data: { agent: 'left', boot: 1, sequence: 2 } }, heartbeatFrom('absent'));
    await clock.moveTo(start + 50_000);
    fold(heartbeatFrom('stale'));
    await clock.moveTo(start + 61_000);
    advance(state, clock.now());
    await run(61_500);
    assert.deepEqual([...new Set(contacted())], ['192.0.2.1:4']);
  });
});

/** One agent claims `b`, beside a static server `a`, and sends one heartbeat with an interval of a second. */
async function staleAgent(test: TestContext) {
  const clock = virtualClock(start);
  const engine = createEngine(machine.time, { clock, random: () => 0, log: openMemoryLog({ node: 'test' }) }, [], () => {});
  engine.start();
  const commands = createAgentCommandQueue(engine.execute);
  const removal = createStaleAgentRemoval({ state: engine.state, clock, commands });
  test.after(async () => {
    removal.stop();
    await engine.stop();
  });
  const configuration = oneDomain([a], {}, { overwatch: { ...believing.overwatch, stale: { remove_after: '1m', threshold: '1s' } } });
  const heartbeat = (sequence: number, address: string = b) => {
    const backends = [{ service: app, address, port: 80, weight: 100, healthy: true, draining: null }];
    return { agent: 'web-1', boot: 1, sequence, intervalMs: 1_000, claims: { missedThreshold: 3, backends } };
  };
  const execute = async (command: Parameters<typeof order>[0]) => {
    const outcome = await engine.execute(order(command));
    assert(!isRejection(outcome), JSON.stringify(outcome));
  };
  await execute(applying(configuration, { force: true }));
  const pin = { agent: 'web-1', fingerprint: '1'.repeat(64), certificate: 'AA==', region: 'eu', services: [app] };
  await execute({ kind: 'pinAgent', ...pin, address: '192.0.2.9:7946', legacy: false });
  await execute({ kind: 'receiveClaims', heartbeat: heartbeat(1) });
  removal.start();
  const isRegistered = () => serverOf(engine.state.registry, app, b, 80) !== undefined;
  /** Waits for the engine. */
  const settle = async () => {
    for (let turns = 0; turns < 20; turns += 1) await new Promise((next) => setImmediate(next));
  };
  return { clock, engine, execute, heartbeat, isRegistered, settle };
}

test('removes the servers of an agent that is stale for `remove_after`', async (context) => {
  const { clock, isRegistered, settle } = await staleAgent(context);
  await clock.moveTo(start + 59_900);
  await settle();
  assert.equal(isRegistered(), true);
  await clock.moveTo(start + 61_100);
  await settle();
  assert.equal(isRegistered(), false);
});

test('keeps the servers if a heartbeat arrives in time', async (context) => {
  const { clock, isRegistered, execute, heartbeat, settle } = await staleAgent(context);
  await clock.moveTo(start + 30_000);
  await execute({ kind: 'receiveClaims', heartbeat: heartbeat(2) });
  await clock.moveTo(start + 61_100);
  await settle();
  assert.equal(isRegistered(), true);
});

test('keeps the last healthy server of a service, and retries its removal', async (context) => {
  const { clock, isRegistered, execute, settle } = await staleAgent(context);
  await execute({
    kind: 'setOverride',
    service: app,
    address: a,
    port: null,
    action: 'down',
    reason: 'x',
    authority: 'human',
    expiresInMs: null,
    force: true,
  });
  await execute({
    kind: 'setOverride',
    service: app,
    address: b,
    port: null,
    action: 'up',
    reason: 'x',
    authority: 'human',
    expiresInMs: null,
    force: true,
  });
  await clock.moveTo(start + 70_000);
  await settle();
  assert.equal(isRegistered(), true);
  await execute({ kind: 'clearOverride', service: app, address: a, port: null, reason: null, authority: 'human', force: true });
  await clock.moveTo(start + 130_000);
  await settle();
  assert.equal(isRegistered(), false);
});
