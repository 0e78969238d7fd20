/** The connection counts of agents on an overwatch, and its announcements to them. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { MessageOf } from '../../../../src/cluster/identity/agent-messages.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { publishCheckConnection } from '../../../../src/inputs/health/connection/check-connections.ts';
import { setupConnections } from '../../../../src/nodes/features/connections/setup.ts';
import { machineNodeHost } from '../../../../src/nodes/machine-node-host.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { a, agent1, at, b, configured, cordoned, heartbeat, joined, oneDomain, received, stateOf } from '../../../support/given.ts';

const start = 1_000_000;

function overwatch(context: TestContext, further: readonly NewEvent[] = []) {
  const clock = virtualClock(start);
  const state = stateOf(at(start, ...configured(oneDomain([{ address: b }])), ...joined(agent1, a), ...further));
  const sent: unknown[] = [];
  const added: number[] = [];
  let receive = (_: MessageOf<'connections'>) => {};
  let change = (_: unknown) => {};
  const node = {
    host: machineNodeHost,
    engine: { state },
    world: { clock },
    routes() {},
    onChange: (listener) => (change = listener),
    onStop: (stop) => context.after(stop),
  };
  const messages = { onReport: (listener) => (receive = listener), sendChecks: (_, endpoints) => sent.push(...endpoints) };
  const connections = setupConnections(node as never, { connections: messages });
  connections.onReport((_, count) => added.push(count));
  /** The clock of the agent is far behind. */
  const report = (measuredAt: number, newTotal: number, boot = 1, isConfirmed = true) => {
    const counts = { newTotal, countingSince: boot, newPerSecond: 0, quietMs: 1_500, open: 0, isConfirmed, networks: [] };
    const endpoint = {
      address: a,
      port: 80,
      state: 'measured',
      reason: null,
      at: measuredAt,
      ageMs: 2_000,
      intervalMs: 1_000,
      counts,
    } as const;
    receive({ type: 'connections', agent: agent1, boot, sequence: measuredAt, endpoints: [endpoint] });
  };
  const read = async (address: string = a) => (await connections.read({ address }))[0]!;
  return { clock, sent, added, report, read, change: (event: NewEvent) => change({ cause: { event } }) };
}

test('has no numbers without an agent or a report', async (context) => {
  const servers = [await overwatch(context).read(b), await overwatch(context).read()];
  assert.deepEqual(
    servers.map(({ state, open, new_total: total }) => [state, open, total]),
    [
      ['no_agent', null, null],
      ['stale', null, null],
    ],
  );
});

test('loses no count with a lost report, and ignores repeated and late ones', async (context) => {
  const { report, read, added } = overwatch(context);
  report(10_001, 5);
  report(13_001, 9);
  report(13_001, 9);
  report(12_001, 7);
  const { new_total: total, measured_at: measuredAt, counting_since: since, quiet_seconds: quiet } = await read();
  assert.deepEqual([total, Date.parse(measuredAt!), Date.parse(since!), quiet, added], [9, start - 2_000, start - 12_000, 1.5, [0, 4]]);
});

test('is stale when reports cease, and after a restart of the agent', async (context) => {
  const { clock, report, read } = overwatch(context);
  report(10_001, 5);
  await clock.moveTo(start + 6_000);
  assert.match((await read()).reason ?? '', /^the last measurement of agent web-1 is 8s old/);

  const restarted = overwatch(context, [received(heartbeat(1, { boot: 2 }))]);
  restarted.report(10_001, 5);
  assert.equal((await restarted.read()).state, 'stale');
  restarted.report(11_001, 1, 2);
  assert.equal((await restarted.read()).new_total, 1);
});

test('is stale until the agent has seen a check of an overwatch, or should have', async (context) => {
  const { report, read } = overwatch(context);
  report(10_001, 0, 1, false);
  assert.match((await read()).reason ?? '', /has not seen a check of an overwatch yet/);
  report(60_001, 0, 1, false);
  assert.equal((await read()).state, 'measured');
});

test('announces each check of a reported backend twice, and no other', async (context) => {
  const { clock, report, sent } = overwatch(context);
  report(10_001, 0);
  for (const address of [a, b]) publishCheckConnection({ address, port: 80, sourcePort: 40_000 });
  await clock.moveTo(start + 5_000);
  assert.deepEqual(sent, Array(2).fill({ address: a, port: 80, isDraining: false, sourcePorts: [40_000] }));
});

test('announces a drain after each report, and when it starts', async (context) => {
  const { clock, report, sent, change } = overwatch(context, [cordoned()]);
  const twice = Array(2).fill({ address: a, port: 80, isDraining: true, sourcePorts: [] });
  report(10_001, 0);
  await clock.moveTo(start + 2_000);
  assert.deepEqual(sent.splice(0), twice);
  change(cordoned());
  await clock.moveTo(start + 4_000);
  assert.deepEqual(sent, twice);
});
