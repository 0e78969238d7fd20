/**
 * How the cost of each route, command and page grows from 1,000 to 10,000 names with two checked servers each. CPU time is that of
 * the node and, for commands and pages, of the client. A stall is the longest turn of the node's main thread, also in CPU time.
 * Rows are marked if their CPU time grows more than twice as fast as the names, or if they stall for more than 100 ms.
 *
 *     npm run bench -- growth [PATTERN] [--release] [--progress]
 *
 * PATTERN selects rows, such as `^GET` or `servers`. `--release` measures the newest release instead. BENCH_NAMES has other sizes:
 * `300,3000`, or one.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { columns } from '../../src/cli/terminal/table.ts';
import { freePort } from '../e2e/overwatch-process.ts';
import { buildCommit, checkout, moduleOf, newestRelease } from '../releases/programs.ts';
import { costOf } from './load/child.ts';
import { openPage } from './load/dashboard-page.ts';
import { addressAt, commands, nameAt, pages, regions, repeatedWhenDown, webPort, zone } from './load/growth-cases.ts';
import { type ProbedNode, startProbedNode } from './load/probed-node.ts';
import { type Cases, checkAll, download, type Outcome, routeCases, runCommand, untilIdle } from './load/run-cases.ts';

const { values, positionals } = parseArgs({
  options: { release: { type: 'boolean' }, progress: { type: 'boolean' } },
  allowPositionals: true,
});
const selected = new RegExp(positionals[0] ?? '');
const program = moduleOf(values.release ? await buildCommit(newestRelease) : checkout, 'cli/main');
const sizes = (process.env.BENCH_NAMES ?? '1000,10000').split(',').map(Number);
const stallMsMax = 100;

type Row = Outcome & { readonly nodeMs: number; readonly stallMs: number };

async function writeFiles(folder: string, count: number, metrics: string): Promise<string> {
  const names = Array.from({ length: count }, (_, index) => nameAt(index));
  const fleet = {
    regions: regions.map((name, region) => ({
      name,
      health_check: { type: 'tcp', interval: '1h', timeout: '5s', success_threshold: 1, failure_threshold: 1 },
      // The last name has no server in the first region, which leaves room below the limit of 20,000 for `servers add`.
      servers: (region === 0 ? names.slice(0, -1) : names).map((service, index) => ({
        service,
        address: addressAt(index, region),
        port: webPort + region,
      })),
    })),
    domains: names.map((name) => ({ name, regions })),
  };
  const node = {
    overwatch: { identity: { node_id: 'growth' }, data_dir: join(folder, 'data') },
    dns: { listen_address: '127.0.0.1:0', zones: [{ name: zone, nameservers: [{ name: `ns1.${zone}`, address: '127.0.0.1' }] }] },
    api: { enabled: true, address: '127.0.0.1:0' },
    metrics: { enabled: true, address: metrics },
  };
  await writeFile(join(folder, 'applied.yaml'), JSON.stringify(fleet));
  const domains = fleet.domains.map((domain) => ({ ...domain, ttl: 15 }));
  await writeFile(join(folder, 'other-ttls.yaml'), JSON.stringify({ ...fleet, domains }));
  await writeFile(join(folder, 'config.yaml'), JSON.stringify({ ...node, ...fleet }), { mode: 0o600 });
  return join(folder, 'config.yaml');
}

async function reloadChanged(node: ProbedNode, folder: string): Promise<Outcome> {
  const [file, domain] = [join(folder, 'config.yaml'), `"name":"${nameAt(1)}"`];
  await writeFile(file, readFileSync(file, 'utf8').replace(domain, `${domain},"ttl":25`));
  return runCommand(program, 'config reload', node, folder);
}

async function settle(node: ProbedNode, healthy: number): Promise<void> {
  await checkAll(node, healthy);
  // With metrics, the node computes this in the background, which would count for another row.
  await download(`${node.apiUrl}/readiness`).catch(() => undefined);
  await untilIdle(node);
}

async function measureCases(node: ProbedNode, cases: Cases): Promise<ReadonlyMap<string, Row>> {
  const rows = new Map<string, Row>();
  for (const [name, run] of cases.filter(([name]) => selected.test(name))) {
    await node.mainThread();
    const before = costOf(node.pid).cpuMs;
    const outcome = await run().catch((error: Error): Outcome => ({ bytes: 0, clientMs: 0, failure: error.message }));
    await untilIdle(node);
    const row = { ...outcome, nodeMs: costOf(node.pid).cpuMs - before, stallMs: Math.round((await node.mainThread()).stallMs) };
    if (values.progress) console.error(name, JSON.stringify(row));
    rows.set(name, row);
  }
  return rows;
}

async function measure(count: number): Promise<ReadonlyMap<string, Row>> {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-growth-'));
  const metrics = `127.0.0.1:${await freePort()}`;
  const webs = regions.map((_, region) => createServer((socket) => socket.destroy()).listen(webPort + region, '0.0.0.0'));
  const node = await startProbedNode(await writeFiles(folder, count, metrics), program);
  try {
    await settle(node, count * regions.length - 1);
    const cases: Cases = [
      ...(await routeCases(node)),
      ['GET /metrics', () => download(`http://${metrics}/metrics`)],
      ...commands.map((words) => [words, () => runCommand(program, words, node, folder)] as const),
      ['config reload, with another TTL of one name', () => reloadChanged(node, folder)],
      ...pages.map((fragment) => [`page #/${fragment}`, () => openPage(fragment, node.apiUrl)] as const),
      // This case is the last one, because the node has a shared entry for each name and server afterwards.
      ['apply, with another TTL of all names', () => runCommand(program, 'apply FOLDER/other-ttls.yaml', node, folder)],
    ];
    const rows = await measureCases(node, cases);
    const again = cases.flatMap(([name, run]): Cases => (repeatedWhenDown.test(name) ? [[`down: ${name}`, run]] : []));
    if (!again.some(([name]) => selected.test(name))) return rows;
    webs[0]?.close();
    await settle(node, count);
    return new Map([...rows, ...(await measureCases(node, again))]);
  } finally {
    await node.end('SIGTERM');
    for (const web of webs) web.close();
    await rm(folder, { recursive: true, force: true });
  }
}

/** Less CPU time than this is noise. */
const cpuMsMin = 50;

function cellsOf(name: string, small: Row, large: Row, namesGrowth: number): readonly string[] {
  const both = (figure: (row: Row) => number) => [small, large].map((row) => figure(row).toFixed(0)).join(' → ');
  const cpuMs = ({ nodeMs, clientMs }: Row) => Math.max(cpuMsMin, nodeMs + clientMs);
  const growth = cpuMs(large) / cpuMs(small);
  const marks = [growth > 2 * namesGrowth && 'GROWS', large.stallMs > stallMsMax && 'STALLS', large.failure ?? small.failure];
  const figures = [both((row) => row.nodeMs), both((row) => row.clientMs), growth.toFixed(1), both((row) => row.bytes / 1024)];
  return [name.slice(0, 50), ...figures, both((row) => row.stallMs), marks.filter(Boolean).join(' ')];
}

const [fewer = 0, more = fewer] = sizes;
const small = await measure(fewer);
const large = more === fewer ? small : await measure(more);
assert.ok(small.size > 0, `no row matches ${selected}`);
const rows = [...small].map(([name, row]) => cellsOf(name, row, large.get(name) as Row, more / fewer));
console.log(columns([`${fewer} → ${more} names`, 'node, ms', 'client, ms', 'growth', 'output, KiB', 'stall, ms', ''], rows));
