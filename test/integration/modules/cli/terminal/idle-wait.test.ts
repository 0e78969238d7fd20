/** `--idle` against scripted overwatches, with one reading in each second of a clock that the test moves. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { ServerConnections } from '../../../../../src/cli/drains/drained-connections.ts';
import { machineIo } from '../../../../../src/cli/machine-io.ts';
import { CommandFailure } from '../../../../../src/cli/terminal/failure.ts';
import { drainOf, followMove } from '../../../../../src/cli/terminal/follow-move.ts';
import { createIdleWait, type IdleFlags } from '../../../../../src/cli/terminal/idle-wait.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import type { WaitScope } from '../../../../../src/projections/waits/drain-status.ts';
import { a, app, b } from '../../../../support/given.ts';
import { scriptedNode } from '../../../../unit/cli/client/scripted-node.ts';

const [near, far, other] = ['198.51.100.0/24', '203.0.113.0/24', 'other.example.com'];
const ttlSeconds = 5;
const timeOf = (second: number) => new Date(1e12 + 1_000 * second).toISOString();
const every = (step: number, from: number, to: number) => Array.from({ length: (to - from) / step + 1 }, (_, index) => from + step * index);
type Row = Partial<ServerConnections>;

/** The row of a server whose networks connect at these seconds; the command begins at 0. */
function row(second: number, visits: Readonly<Record<string, readonly number[]>> = {}, words: Row = {}): Row {
  const past = Object.entries(visits).map(([network, seconds]) => ({ network, seconds: seconds.filter((each) => each <= second) }));
  const all = past.flatMap(({ seconds }) => seconds);
  return {
    service: app,
    address: a,
    port: 80,
    agent: 'web-1',
    state: 'measured',
    reason: null,
    open: 0,
    new_per_second: 0,
    measured_at: timeOf(second),
    counting_since: timeOf(-60),
    new_total: all.length,
    quiet_seconds: second - Math.max(-60, ...all),
    networks: past.map(({ network, seconds }) => ({ network, new: seconds.length, open: 0 })),
    ...words,
  };
}

interface Story {
  readonly overwatches: readonly ((second: number) => readonly Row[])[];
  readonly flags?: IdleFlags;
  readonly scope?: WaitScope;
  /** Whether the other name has the server in its answers. */
  readonly isAnswered?: (second: number) => boolean;
}

async function follow(t: TestContext, { overwatches, flags = {}, scope, isAnswered = () => true }: Story) {
  let second = 0;
  const now = t.mock.method(performance, 'now', () => 1e6 + 1_000 * second);
  const lines: string[] = [];
  const answers = () => ({ ttl: 20, cached_seconds: 20, candidates: [{ address: a, answers: isAnswered(second) }] });
  const nodes = overwatches.map((rows, index) => {
    const node = scriptedNode(`overwatch-${index + 1}`, () => ({ at: timeOf(second), servers: rows(second) }));
    const explaining = scriptedNode(node.endpoint, answers);
    const call: typeof node.call = (operation, ...request) =>
      (operation.path === '/connections' ? node : explaining).call(operation, ...request);
    return { ...node, call };
  });
  const idle = createIdleWait(machine.time, scope ?? { address: a, services: [app] }, flags, {
    print: (_step, _details, text) => lines.push(text),
    note: (text) => lines.push(text),
    isLive: false,
    failure: (message, code, remedy) => new CommandFailure(message, code, remedy),
  });
  try {
    while (!(await idle.read(nodes, second < ttlSeconds ? Infinity : 1e6 + 1_000 * ttlSeconds))) assert((second += 1) < 2_000);
    return { second, code: 0, lines, text: idle.result().note, nodes };
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    return { second, code: error.exitCode, lines, text: `${error.message}: ${error.remedy}`, nodes };
  } finally {
    now.mock.restore();
  }
}

test('waits for 10 quiet seconds, and names only the networks that came after the TTL', async (t) => {
  const visits = { [near]: every(1, -60, 4), [far]: every(1, -60, 25) };
  const { second, text, lines } = await follow(t, { overwatches: [(now) => [row(now, visits)]] });
  assert.deepEqual([second, text], [35, `no open connection, and no new one for 10 s; after the TTL, clients still came from ${far}`]);
  assert.equal(lines[1], `0 new/s, 0 open, quiet for 0 of 10 s; still coming from ${far}`);
  assert(lines.length <= 5, 'the lines are sparse');
});

test('does not take the pause of a rare client for its end, unless the quiet time is set', async (t) => {
  const overwatches = [(now: number) => [row(now, { [near]: every(1, -60, 0), [far]: every(15, -45, 45) })]];
  assert.equal((await follow(t, { overwatches })).second, 45 + 3 * 15);
  assert.equal((await follow(t, { overwatches, flags: { quietTime: '8s' } })).second, 8);
});

test('lengthens the quiet time when clients become rare', async (t) => {
  const visits = { [far]: [...every(1, -60, 0), 8, 28] };
  assert.equal((await follow(t, { overwatches: [(now) => [row(now, visits)]] })).second, 28 + 3 * 20);
});

test('waits for open connections, and names their networks at the timeout', async (t) => {
  const open = { open: 1, networks: [{ network: far, new: 0, open: 1 }] };
  const overwatches = [(now: number) => [row(now, {}, now < 40 ? open : {})]];
  assert.equal((await follow(t, { overwatches })).second, 40);
  const { second, code, text } = await follow(t, { overwatches, flags: { idleTimeout: '20s' } });
  assert.deepEqual([second, code], [ttlSeconds + 20, 7]);
  assert.match(text, /^not idle 20s after caches expired: .*1 open.*open from 203\.0\.113\.0\/24/);
});

test('takes neither an old measurement nor a missing server for quiet', async (t) => {
  for (const later of [[row(3)], [], [row(3, {}, { state: 'stale' })]]) {
    const { code, text } = await follow(t, { overwatches: [(now) => (now <= 3 ? [row(now)] : later)] });
    assert.deepEqual([code, text.split(':', 2).join(':')], [6, `no measurement of ${a}:80 of ${app} for 30 s`]);
  }
});

test('fails at once if one server of a region cannot be measured', async (t) => {
  for (const state of ['no_agent', 'not_visible', 'unsupported']) {
    const rows = (now: number) => [row(now), row(now, {}, { address: b, state, reason: 'the remedy' })];
    const { second, code, text } = await follow(t, { overwatches: [rows], scope: { region: 'eu', services: undefined } });
    assert.deepEqual([second, code], [0, 6]);
    assert.match(text, /^cannot measure the connections of 192\.0\.2\.2:80 of app\.example\.com: the remedy/);
  }
});

test('reads a large region with one request, and less often', async (t) => {
  const rows = (now: number) => every(1, 1, 3_000).map((port) => row(now, {}, { port, open: port === 7 && now < 9 ? 1 : 0 }));
  const { second, lines, nodes } = await follow(t, { overwatches: [rows], scope: { region: 'eu', services: undefined } });
  assert.deepEqual([second, nodes[0]?.asked.length], [9, 4]);
  assert.match(lines[0] as string, /1 open.* of 3,?000 servers not idle$/);
});

test('uses the overwatch that the agent reaches', async (t) => {
  const measuring = (now: number) => [row(now)];
  const without = (now: number) => [row(now, {}, { state: 'no_agent', agent: null })];
  assert.equal((await follow(t, { overwatches: [without, measuring] })).second, ttlSeconds);
});

test('is not idle while another name answers with the backend, nor for its TTL afterwards', async (t) => {
  const overwatches = [(now: number) => [row(now), row(now, {}, { service: other, state: 'no_agent', agent: null })]];
  const { second, code, lines } = await follow(t, { overwatches });
  assert.deepEqual([second, code], [ttlSeconds, 1]);
  assert.match(lines[0] as string, /of other\.example\.com is the same backend and is not drained/);
  assert.equal((await follow(t, { overwatches, isAnswered: (now) => now < 3 })).second, 23);
});

test('warns of slow past drains, and notices a drain that ends after the TTL', async (t) => {
  const decay = { service: app, ttl: 5, drains: 2, p50_seconds: 4, p95_seconds: 25, p99_seconds: null, not_reached_in_seconds: null };
  const node = scriptedNode('a', ({ path }) => {
    if (path === '/peers') return { node: 'a', fingerprint: 'a', peers: [] };
    if (path === '/drain-status') return { services: 1, findings: findings.shift() };
    return { at: timeOf(0), servers: [row(0, {}, { open: 1 })], services: [{ ...decay, last_at: '' }] };
  });
  const findings = [[], [{ effect: 'fails', text: 'it is healthy', is_example: true, count: 1, names: [app] }]];
  const move = drainOf({ address: a, services: [app] }, '');
  const notes = t.mock.method(process.stderr, 'write', () => true);
  const write = process.stdout.write.bind(process.stdout);
  t.mock.method(process.stdout, 'write', (text: string) => String(text).startsWith('{"step"') || write(text));
  await assert.rejects(followMove(machineIo, [node], move, true, { idle: true }), { message: 'not safe to stop: it is healthy, at a' });
  assert.match(String(notes.mock.calls[0]?.arguments[0]), /slowest of 2 measured drains: 50 % after 4 s, 95 % after 25 s; the TTL is 5 s/);
});
