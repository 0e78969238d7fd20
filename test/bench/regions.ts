/**
 * What a region for each host costs, as `opengslb add` gives it. Each name fails over between two hosts, which are checked every minute.
 *
 * First, four overwatches are idle side by side: with 400 and 4,000 hosts, each in two regions and in regions of their own. Then the
 * largest gets every request that reads: while all servers pass, during an outage, and with a name that 400 of the hosts share. Meanwhile
 * a client asks `/live` without a pause, and notes the CPU time that the node's main thread has used between two replies.
 *
 *     npm run bench -- regions [PATTERN] [--all]
 *
 * PATTERN selects requests, and skips the idle nodes. `--all` prints all rows instead of the slowest. BENCH_HOSTS has other sizes, such as
 * `100,1000`. The exit code is 1 if a limit is exceeded or a request fails.
 */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { dayMs, floorTo, hourMs, minuteMs } from '../../src/base/values/duration.ts';
import { columns } from '../../src/cli/terminal/table.ts';
import { ofRegion } from '../../src/history/traffic/series.ts';
import { days, openTrafficFiles } from '../../src/history/traffic/traffic-files.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { api, freePort, program } from '../e2e/overwatch-process.ts';
import { costOf } from './load/child.ts';
import { openPage } from './load/dashboard-page.ts';
import { addressAt, nameAt, pages, regions, webPort, zone } from './load/growth-cases.ts';
import { type ProbedNode, startProbedNode } from './load/probed-node.ts';
import { type Cases, checkAll, download, type Outcome, routeCases, runCommand, untilIdle } from './load/run-cases.ts';

const { values, positionals } = parseArgs({ options: { all: { type: 'boolean' } }, allowPositionals: true });
const selected = new RegExp(positionals[0] ?? '');
const sizes = (process.env.BENCH_HOSTS ?? '400,4000').split(',').map(Number);
const limits = { ratio: 1.5, waitMs: 500 } as const;
/** It has one round of checks, and one computation of readiness for the metrics. */
const idleMs = 61_000;
const sharingHosts = 400;
const rowsShown = 8;
const commands = ['status', 'status --json', 'readiness', 'hosts list', 'regions list', 'drain east --reason growth --dry-run'];

interface Fleet {
  readonly hosts: number;
  readonly folder: string;
  readonly node: ProbedNode;
  readonly metrics: string;
  readonly statusPage: string;
}

/** The primaries have the first port. The standbys have the other two in turn, so that an outage can leave half of the names one. */
const ports = [webPort, webPort + 1, webPort + 2];

function hostsOf(count: number, hasOwnRegions: boolean) {
  return Array.from({ length: count }, (_, index) => {
    const [name, side] = [index >> 1, index % 2];
    const region = hasOwnRegions && name > 0 ? `${regions[side]}-${name}` : (regions[side] as string);
    return { region, server: { service: nameAt(name), address: addressAt(name, side), port: ports[side * (1 + (name % 2))] } };
  });
}

/** The servers are added at run time, because those of a file are no hosts. */
async function apply({ apiUrl }: ProbedNode, hosts: ReturnType<typeof hostsOf>, settings: object): Promise<void> {
  const health_check = { type: 'tcp', interval: '60s', success_threshold: 1, failure_threshold: 1 };
  const [byRegion, byName] = [new Map<string, object[]>(), new Map<string, string[]>()];
  for (const { region, server } of hosts) {
    byRegion.set(region, [...(byRegion.get(region) ?? []), server]);
    byName.set(server.service, [...(byName.get(server.service) ?? []), region]);
  }
  const { status, body } = await api(`${apiUrl}/config/apply?force=true&reason=bench`, 'POST', {
    regions: Array.from(byRegion, ([name, servers]) => ({ name, servers })),
    domains: Array.from(byName, ([name, regions]) => ({ name, regions, routing_algorithm: 'failover', health_check, ...settings })),
  });
  assert.equal(status, 200, JSON.stringify(body).slice(0, 500));
}

/** One query for each name gives each region recorded traffic. */
async function queryAll({ node, hosts }: Fleet): Promise<void> {
  const resolver = new Resolver({ tries: 1 });
  resolver.setServers([`127.0.0.1:${node.dnsPort}`]);
  for (let name = 0; name < hosts / 2; name += 1) await resolver.resolve4(nameAt(name)).catch(() => []);
}

/** A month of queries for each region, which a new node would lack. */
async function recordTraffic(folder: string, hosts: ReturnType<typeof hostsOf>): Promise<void> {
  const files = openTrafficFiles(machine, folder, () => assert.fail('cannot record traffic'));
  const counts = hosts.map(({ region }) => [ofRegion.answered + region, Array(24).fill(100)]);
  const series = Object.fromEntries([...counts, ['ms', Array(24).fill(hourMs)]]);
  const totals = { series, byMinute: { queries: Array(1_440).fill(0), recordedMs: Array(1_440).fill(minuteMs) } };
  for (let day = 3; day < 33; day += 1)
    await files.write(days, floorTo(Date.now(), dayMs) - day * dayMs, { totals, services: new Map(), busiest: new Map() });
}

const running = new Set<Fleet>();

async function start(hosts: number, hasOwnRegions: boolean): Promise<Fleet> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-regions-'));
  const [metrics, statusPage] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const file = {
    overwatch: {
      identity: { node_id: 'regions' },
      data_dir: join(folder, 'data'),
      server_networks: ['127.0.0.0/8'],
      status_page: { address: statusPage },
    },
    dns: { listen_address: '127.0.0.1:0', zones: [{ name: zone, nameservers: [{ name: `ns1.${zone}`, address: '127.0.0.1' }] }] },
    api: { enabled: true, address: '127.0.0.1:0' },
    metrics: { enabled: true, address: metrics },
  };
  await writeFile(join(folder, 'config.yaml'), JSON.stringify(file), { mode: 0o600 });
  await mkdir(join(folder, 'data'), { mode: 0o700 });
  await recordTraffic(join(folder, 'data'), hostsOf(hosts, hasOwnRegions));
  const fleet = { hosts, folder, metrics, statusPage, node: await startProbedNode(join(folder, 'config.yaml')) };
  running.add(fleet);
  await apply(fleet.node, hostsOf(hosts, hasOwnRegions), {});
  await checkAll(fleet.node, hosts);
  await queryAll(fleet);
  return fleet;
}

async function stop(fleet: Fleet): Promise<void> {
  running.delete(fleet);
  await fleet.node.end('SIGTERM');
  await rm(fleet.folder, { recursive: true, force: true });
}

function verdict(isWrong: boolean, text: string): string {
  if (isWrong) process.exitCode = 1;
  return isWrong ? text : '';
}

/** Returns the largest fleet with regions of their own, and stops the others. */
async function compareIdle(): Promise<Fleet> {
  const pairs: (readonly [Fleet, Fleet])[] = [];
  for (const hosts of sizes) pairs.push(await Promise.all([start(hosts, false), start(hosts, true)]));
  for (const { node } of pairs.flat()) await untilIdle(node);
  const before = new Map(pairs.flat().map((fleet) => [fleet, costOf(fleet.node.pid).cpuMs]));
  await setTimeout(idleMs);
  const figuresOf = async (fleet: Fleet) => {
    const { cpuMs, rssMiB, peakMiB } = costOf(fleet.node.pid);
    const heapMiB = (await fleet.node.memory()).main.heap / 2 ** 20;
    return [cpuMs - (before.get(fleet) ?? 0), rssMiB, peakMiB, heapMiB];
  };
  const figures = await Promise.all(pairs.map((pair) => Promise.all(pair.map(figuresOf))));
  const rows = figures.flatMap(([two = [], own = []], size) =>
    ['CPU time in a minute, ms', 'resident memory, MiB', 'its peak, MiB', 'heap after a collection, MiB'].map((name, index) => {
      const [usual = 0, measured = 0] = [two[index], own[index]];
      const ratio = measured / usual;
      return [`${sizes[size]}`, name, usual.toFixed(0), measured.toFixed(0), ratio.toFixed(2), verdict(ratio > limits.ratio, 'TOO MUCH')];
    }),
  );
  console.log(columns(['hosts', 'idle', 'two regions', 'own regions', 'ratio', ''], rows));
  const fleets = pairs.flat();
  await Promise.all(fleets.slice(0, -1).map(stop));
  return fleets.at(-1) as Fleet;
}

const mainThreadMs = (pid: number) => Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8'), 10) / 1e6;

async function measure({ node }: Fleet, run: () => Promise<Outcome>) {
  const begun = mainThreadMs(node.pid);
  let outcome: Outcome | undefined;
  void run()
    .catch((error: Error): Outcome => ({ bytes: 0, clientMs: 0, failure: error.message }))
    .then((result) => (outcome = result));
  let [last, waitMs] = [begun, 0];
  while (outcome === undefined) {
    await setTimeout(10);
    await download(`${node.apiUrl}/live`);
    const now = mainThreadMs(node.pid);
    [last, waitMs] = [now, Math.max(waitMs, now - last)];
  }
  return { ...outcome, waitMs, cpuMs: last - begun, peakMiB: costOf(node.pid).peakMiB };
}

async function measureAll(fleet: Fleet, situation: string, cases: Cases): Promise<void> {
  const rows = [];
  for (const [name, run] of cases) if (selected.test(`${situation}: ${name}`)) rows.push({ name, ...(await measure(fleet, run)) });
  const shown = rows
    .toSorted((one, other) => other.waitMs - one.waitMs)
    .filter(({ waitMs, failure }, rank) => values.all || rank < rowsShown || waitMs >= limits.waitMs || failure !== undefined)
    .map(({ name, waitMs, cpuMs, clientMs, bytes, peakMiB, failure }) => [
      name.slice(0, 50),
      ...[waitMs, cpuMs, clientMs, bytes / 1024, peakMiB].map((figure) => figure.toFixed(0)),
      verdict(waitMs >= limits.waitMs || failure !== undefined, failure ?? 'TOO LONG'),
    ]);
  const title = `${situation}, ${rows.length} requests`;
  console.log(`\n${columns([title, '/live waits, ms', 'main thread, ms', 'client, ms', 'output, KiB', 'peak so far, MiB', ''], shown)}`);
}

async function measureRequests(fleet: Fleet): Promise<void> {
  const { node, hosts, folder } = fleet;
  const cases: Cases = [
    ...(await routeCases(node)),
    ['GET /metrics', () => download(`http://${fleet.metrics}/metrics`)],
    ['public status page', () => download(`http://${fleet.statusPage}/`)],
    ...commands.map((words) => [words, () => runCommand(program, words, node, folder)] as const),
    ...pages.map((fragment) => [`page #/${fragment}`, () => openPage(fragment, node.apiUrl)] as const),
  ];
  const checked = (healthy: number) => () => checkAll(node, healthy).then(() => ({ bytes: 0, clientMs: 0 }));
  await apply(node, hostsOf(hosts, true), { public: true });
  await measureAll(fleet, 'healthy', cases);

  for (const web of [webs[0], webs[2]]) web?.close();
  const { waitMs } = await measure(fleet, checked(hosts / 4));
  console.log(`\nWhile three quarters of the hosts failed at once, /live waited for up to ${waitMs.toFixed(0)} ms.`);
  await queryAll(fleet);
  // The recorded month is the same, and takes long.
  const others = cases.filter(([name]) => !name.includes('from=-35d'));
  await measureAll(fleet, 'outage', others);

  const standbys = hostsOf(hosts, true).filter(({ server }) => server.port === ports[1]);
  const sharing = standbys.slice(0, sharingHosts).map(({ region, server }) => ({ region, server: { ...server, service: `all.${zone}` } }));
  await apply(node, sharing, { routing_algorithm: 'round-robin' });
  await checkAll(node, hosts / 4 + sharing.length);
  await measureAll(
    fleet,
    'shared name',
    cases.filter(([name]) => /readiness\?|^readiness|#\/(readiness|regions)?$|drain east/.test(name)),
  );
}

const webs = ports.map((port) => createServer((socket) => socket.destroy()).listen(port, '0.0.0.0'));
try {
  await measureRequests(positionals.length === 0 ? await compareIdle() : await start(sizes.at(-1) as number, true));
} finally {
  await Promise.all([...running].map(stop));
  for (const web of webs) web.close();
}
