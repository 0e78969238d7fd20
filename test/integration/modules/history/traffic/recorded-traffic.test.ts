/** Recorders on real files and a manual clock, summed over a channel in memory. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { dayMs, hourMs, minuteMs } from '../../../../../src/base/values/duration.ts';
import { trafficText } from '../../../../../src/cli/commands/inspect/traffic.ts';
import { type Peer, PeerError } from '../../../../../src/cluster/peers/operation.ts';
import { sumOverwatches } from '../../../../../src/history/traffic/all-overwatches.ts';
import { type AddCount, createRecorder } from '../../../../../src/history/traffic/recorder.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

const start = Date.UTC(2026, 10, 21, 3);
const iso = (ms: number) => new Date(start + ms).toISOString();

function folderOf(test: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-traffic-'));
  test.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Times are milliseconds since `start`. */
function startNode(folder: string, at = 0, name = 'fra') {
  const clock = virtualClock(start + at);
  const counted: Parameters<AddCount>[] = [];
  const warnings: string[] = [];
  const recorder = createRecorder(machine, {
    folder,
    clock,
    warn: (_, message) => void warnings.push(message),
    *take(add) {
      for (const each of counted.splice(0)) yield void add(...each);
    },
  });
  const handlers = new Map<string, (message: unknown) => unknown>();
  const peers: Peer[] = [];
  const traffic = sumOverwatches(machine.time, {
    node: name,
    recorder,
    clock,
    channel: { serve: ({ path }, handle) => void handlers.set(path, handle as never) },
    peers: () => peers.map((peer) => ({ peer, name: peer.url, connection: 'connected' })),
  });
  const copy = (value: unknown) => JSON.parse(JSON.stringify(value));
  const peer = peerOf(name, async ({ path, request, response }, message) =>
    response.parse(copy(await handlers.get(path)!(request.parse(copy(message))))),
  );
  recorder.start();
  return {
    recorder,
    warnings,
    peers,
    peer,
    count: (...each: Parameters<AddCount>) => void counted.push(each),
    async runTo(ms: number) {
      while (clock.now() < start + ms) {
        await clock.moveTo(Math.min(start + ms, clock.now() - (clock.now() % 10_000) + 10_000));
        await recorder.settled();
      }
    },
    history: (from: number, to: number, steps = 100, service?: string) =>
      traffic.history({ period: [start + from, start + to], steps, service }),
    demand: (from: number, to: number) => traffic.busiestDemand(start + from, start + to),
  };
}

const peerOf = (url: string, request: Peer['request']): Peer => ({ url, fingerprint: '', currentFingerprint: () => '', request });
type Node = ReturnType<typeof startNode>;

/** The recorded seconds and the queries to `eu` of each step. */
async function stepsOf(node: Node, ...query: Parameters<Node['history']>): Promise<string[]> {
  return (await node.history(...query)).steps.map((step) => `${step.recorded_seconds}s ${step.regions.eu ?? 0}`);
}

/** A node that runs for two minutes from `at`, with the given queries of `app` in each. */
async function record(folder: string, at: number, ...queries: [number, number]): Promise<Node> {
  const node = startNode(folder, at);
  for (const [minute, count] of queries.entries()) {
    node.count('app', 'a:eu', count);
    node.count('app', minute === 0 ? 'l:eu' : 'l:us', count);
    await node.runTo(at + (minute + 1) * minuteMs);
  }
  return node;
}

it('shows steps of ten seconds, for all services and for one, without the step that has not ended', async (test) => {
  const node = startNode(folderOf(test), 4_000);
  node.count('app', 'a:eu', 3);
  node.count('shop', 'a:eu', 4);
  node.count('shop', 'failed', 2);
  node.count(undefined, 'other', 1);
  await node.runTo(25_000);
  const history = await node.history(-10_000, 25_000);
  assert.deepEqual(history.steps, [
    { from: iso(-10_000), recorded_seconds: 0, unrecorded: [], regions: {}, failed: 0, other: 0 },
    { from: iso(0), recorded_seconds: 6, unrecorded: [], regions: { eu: 7 }, failed: 2, other: 1 },
    { from: iso(10_000), recorded_seconds: 10, unrecorded: [], regions: {}, failed: 0, other: 0 },
  ]);
  assert.deepEqual(await stepsOf(node, 0, 25_000, 100, 'app'), ['6s 3', '10s 0']);
  assert.deepEqual(await stepsOf(node, 0, 25_000, 100, 'idle'), ['6s 0', '10s 0']);
  assert.match(trafficText(history), /no data before .*\n\nFROM +PER SECOND +EU +FAILED +OTHER\n.* 1\.67 +7 +2 +1\n/i);
});

it('continues the open minute after a stop, and loses only that minute in a crash', async (test) => {
  const folder = folderOf(test);
  const first = startNode(folder);
  first.count('app', 'a:eu', 1);
  await first.runTo(15_000);
  await first.recorder.stop();
  const crashing = startNode(folder, 40_000);
  crashing.count('app', 'a:eu', 2);
  await crashing.runTo(60_000);
  crashing.count('app', 'a:eu', 4);
  await crashing.runTo(90_000);
  assert.deepEqual(await stepsOf(startNode(folder, 120_000), 0, 120_000, 4, 'app'), ['15s 1', '20s 2', '0s 0', '0s 0']);
});

it('keeps sums and the busiest minute in longer steps, and deletes them after 35 days', async (test) => {
  const folder = folderOf(test);
  const files = () => readdirSync(join(folder, 'traffic', 'v1')).filter((name) => name.startsWith('2026-11-21'));
  await record(folder, 0, 10, 100);
  await record(folder, hourMs, 20, 50);
  const busiest = { from: iso(minuteMs), to: iso(2 * minuteMs), overwatches: { included: ['fra'], missing: [] } };
  const services = (count: number) => new Map([['app', { queries: [{ client: 'us', count }] }]]);

  const later = await record(folder, 5 * hourMs, 0, 0);
  assert.deepEqual(files().slice(0, 2), ['2026-11-21T03-00.hour', '2026-11-21T04-00.hour']);
  assert.deepEqual(await stepsOf(later, 0, 10 * minuteMs, 100, 'app'), ['120s 110', '0s 0']);
  assert.deepEqual(await later.demand(0, 5 * hourMs), { ...busiest, services: services(100) });

  const muchLater = await record(folder, 30 * dayMs, 0, 0);
  assert.deepEqual(files(), ['2026-11-21T00-00.day']);
  assert.deepEqual(await stepsOf(muchLater, 0, 2 * hourMs, 100, 'app'), ['120s 110', '120s 70']);
  assert.deepEqual(await muchLater.demand(0, dayMs), { ...busiest, services: services(100) });
  assert.deepEqual((await muchLater.demand(hourMs, dayMs))?.services, services(50), 'scaled from the busiest minute of the day');

  assert.equal(await (await record(folder, 37 * dayMs, 0, 0)).demand(0, dayMs), undefined);
  assert.deepEqual(files(), []);
});

it('counts nothing twice while minutes and their hour are both stored', async (test) => {
  const folder = folderOf(test);
  const node = await record(folder, 59 * minuteMs, 1, 2);
  assert.deepEqual(await stepsOf(node, 0, 2 * hourMs, 2), ['60s 1', '60s 2']);
  assert.deepEqual(await stepsOf(node, 59 * minuteMs, 61 * minuteMs, 2), ['60s 1', '60s 2']);
});

it('reports a damaged file once, and shows its time as no data', async (test) => {
  const folder = folderOf(test);
  const node = await record(folder, 0, 1, 2);
  const path = join(folder, 'traffic', 'v1', '2026-11-21T03-00.minute');
  writeFileSync(path, readFileSync(path).subarray(0, -30));
  for (const service of ['app', undefined]) assert.deepEqual(await stepsOf(node, 0, 2 * minuteMs, 2, service), ['0s 0', '60s 2']);
  assert.deepEqual(node.warnings, ['cannot read recorded traffic']);
  assert.deepEqual(await stepsOf(await record(folder, hourMs, 0, 0), 0, hourMs, 1), ['60s 2']);
});

it('keeps the last minutes in memory while the disk fails, and stores them afterwards', async (test) => {
  const folder = folderOf(test);
  mkdirSync(join(folder, 'traffic'));
  writeFileSync(join(folder, 'traffic', 'v1'), '');
  const node = await record(folder, 0, 1, 2);
  assert.equal(node.warnings.filter((message) => message === 'cannot store recorded traffic').length, 1);
  assert.deepEqual(await stepsOf(node, 0, 2 * minuteMs, 2), ['60s 1', '60s 2']);
  rmSync(join(folder, 'traffic', 'v1'));
  await node.runTo(3 * minuteMs);
  assert.deepEqual(await stepsOf(startNode(folder, hourMs), 0, 2 * minuteMs, 2), ['60s 1', '60s 2']);
});

it('sums the queries of peers but not their connections, and names missing peers', async (test) => {
  const [fra, iad] = [startNode(folderOf(test)), startNode(folderOf(test), 0, 'iad')];
  const failing = (name: string, error: PeerError) => peerOf(name, () => Promise.reject(error));
  fra.peers.push(iad.peer, failing('sin', new PeerError('no response')));
  // Each node alone is busiest in another minute than both together.
  for (const [node, counts] of [
    [fra, [10, 8, 0]],
    [iad, [0, 7, 10]],
  ] as const) {
    for (const [minute, count] of counts.entries()) {
      for (const column of ['a:eu', 'c:eu']) node.count('app', column, count);
      node.count('app', 'failed', 1);
      node.count('app', 'l:us', 2);
      await node.runTo((minute + 1) * minuteMs);
    }
  }
  const missing = [{ name: 'sin', reason: 'no response' }];
  const overwatches = { included: ['fra', 'iad'], missing };
  assert.deepEqual((await fra.history(0, minuteMs)).overwatches, overwatches);
  assert.deepEqual(await stepsOf(fra, 0, 3 * minuteMs, 3), ['60s 10', '60s 15', '60s 10']);
  const app = {
    queries: [
      { client: 'us', count: 4 },
      { client: null, count: 13 },
    ],
    connections: new Map([['eu', 8]]),
  };
  assert.deepEqual(await fra.demand(0, hourMs), {
    from: iso(minuteMs),
    to: iso(2 * minuteMs),
    overwatches,
    services: new Map([['app', app]]),
  });
});

it('names an overwatch in the steps that it lost in a crash, but not before its first start', async (test) => {
  const [fra, folder] = [startNode(folderOf(test)), folderOf(test)];
  await startNode(folder, 44_000, 'iad').runTo(140_000);
  const restarted = startNode(folder, 155_000, 'iad');
  for (const node of [fra, restarted]) await node.runTo(3 * minuteMs);
  fra.peers.push(restarted.peer);
  const gaps = async (...query: Parameters<Node['history']>) =>
    (await fra.history(...query)).steps.flatMap(({ from, unrecorded }) =>
      unrecorded.map((name) => `${(Date.parse(from) - start) / 1_000} ${name}`),
    );
  assert.deepEqual(await gaps(0, 3 * minuteMs), ['120 iad', '130 iad', '140 iad', '150 iad']);
  assert.deepEqual(await gaps(130_000, 3 * minuteMs, 100, 'app'), ['130 iad', '140 iad', '150 iad'], 'in a period that begins in the gap');
  assert.deepEqual(await gaps(0, 2 * minuteMs, 1), ['0 iad'], 'in a long step with the first start');
  assert.deepEqual(await gaps(0, 2 * minuteMs, 2), []);
  assert.match(trafficText(await fra.history(150_000, 3 * minuteMs)), /NOTE\n.* no record of iad\n.* 0 *\n/i);
});

it('uses longer steps on all nodes if one has no shorter ones', async (test) => {
  const [kept, merged] = [folderOf(test), folderOf(test)];
  await record(kept, 0, 1, 2);
  await record(merged, 0, 4, 8);
  const node = startNode(kept, 5 * hourMs, 'iad');
  node.peers.push((await record(merged, 5 * hourMs, 0, 0)).peer);
  assert.deepEqual(await stepsOf(node, minuteMs, 2 * minuteMs), ['120s 15']);
});

it('has the demand of the last seconds at once, and only that of the requested time', async (test) => {
  const node = startNode(folderOf(test), 3_000);
  node.count('app', 'a:eu', 50);
  await node.runTo(24_000);
  node.count('app', 'a:eu', 5);
  const summary = async (from: number) => {
    const demand = await node.demand(from, 24_000);
    return [demand?.from, demand?.to, demand?.services.get('app')?.queries];
  };
  assert.deepEqual(await summary(-hourMs), [iso(3_000), iso(24_000), [{ client: null, count: 55 }]]);
  assert.deepEqual(await summary(10_000), [iso(10_000), iso(24_000), [{ client: null, count: 5 }]]);
});
