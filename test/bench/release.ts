/**
 * The CPU time of a start, a check, a drain and a UDP query, beside the newest release. Prints a Markdown table of medians.
 *
 *     npm run bench -- release [NAMES] [ROUNDS]      default: 300 names, 5 rounds
 *
 * Both programs do each step at the same time, so a change in the speed of the machine affects both. It requires nginx.
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { on } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { encode } from 'dns-packet';
import { buildCommit, checkout, newestRelease, type Program } from '../releases/programs.ts';
import { query } from '../releases/query.ts';
import { ports, prepareNginx, prepareNode, zone } from './fleet/configurations.ts';
import { requestCount } from './fleet/measure.ts';
import { type Running, withProgram } from './fleet/processes.ts';
import { costOf } from './load/child.ts';

const [count = 300, rounds = 5] = process.argv.slice(2).map(Number);
const names = Array.from({ length: count }, (_, index) => `n${index}.${zone}`);
const regions = ['eu', 'us'];
const [warmUpMs, windowMs] = [20_000, 20_000];
const [drains, queries, queriesAtOnce] = [10, 100_000, 50];

interface Side {
  readonly program: Program;
  readonly ports: Readonly<Record<'dns' | 'api' | 'web', number>>;
}
interface Node extends Side, Running {}

const addressOf = (region: number, index: number) => `127.${region + 1}.${Math.floor(index / 250)}.${(index % 250) + 1}`;

function prepare(folder: string, { program, ports: own }: Side, validation: object) {
  return prepareNode(folder, program, 'overwatch', {
    dns: { listen_address: `127.0.0.1:${own.dns}`, zones: [zone] },
    api: { enabled: true, address: `127.0.0.1:${own.api}` },
    overwatch: { data_dir: join(folder, 'data'), validation },
    regions: regions.map((name, region) => ({
      name,
      servers: names.map((service, index) => ({ service, address: addressOf(region, index), port: own.web })),
    })),
    domains: names.map((name) => ({ name, regions, routing_algorithm: 'failover' })),
  });
}

/** Of the running threads. Unlike `costOf`, it is exact enough for a step of a few milliseconds. */
function threadsMs({ pid }: Node): number {
  const times = readdirSync(`/proc/${pid}/task`).map((task) => readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'));
  return times.reduce((sum, text) => sum + Number.parseInt(text, 10), 0) / 1e6;
}

async function untilAnswered(node: Node, region: number): Promise<void> {
  const isAnswered = async (index: number) => (await query(node.ports.dns, { name: names[index] })) === addressOf(region, index);
  for (const index of names.keys()) await node.until(`the answer of ${names[index]}`, () => isAnswered(index));
}

async function startMs(node: Node): Promise<number> {
  await untilAnswered(node, 0);
  return costOf(node.pid).cpuMs;
}

async function checkUs(node: Node): Promise<number> {
  await setTimeout(warmUpMs);
  const [requests, { cpuMs }] = [await requestCount(node.ports.web), costOf(node.pid)];
  await setTimeout(windowMs);
  return (1_000 * (costOf(node.pid).cpuMs - cpuMs)) / ((await requestCount(node.ports.web)) - requests - 1);
}

/** A drain and its end count as two. The pauses include the work that follows the answers. */
async function drainMs(node: Node): Promise<number> {
  const url = `http://127.0.0.1:${node.ports.api}/api/v1/regions/eu/drain`;
  const drain = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ reason: 'benchmark' }) };
  const before = costOf(node.pid).cpuMs;
  for (let done = 1; done <= drains; done += 1) {
    const response = await fetch(url, done % 2 === 1 ? drain : { method: 'DELETE' });
    assert(response.ok, await response.text());
    await setTimeout(1_000);
    await node.until('the change', async () => (await query(node.ports.dns, { name: names[0] })) === addressOf(done % 2, 0));
  }
  return (costOf(node.pid).cpuMs - before) / drains;
}

async function queryUs(node: Node): Promise<number> {
  const packets = names.map((name, id) => encode({ type: 'query', id, questions: [{ type: 'A', name }] }));
  await using socket = createSocket('udp4');
  const replies = on(socket, 'message', { signal: AbortSignal.timeout(120_000) });
  const before = threadsMs(node);
  for (let sent = 0; sent < queries; sent += queriesAtOnce) {
    for (let index = sent; index < sent + queriesAtOnce; index += 1) socket.send(packets[index % count], node.ports.dns, '127.0.0.1');
    for (let received = 0; received < queriesAtOnce; received += 1) await replies.next();
  }
  return (1_000 * (threadsMs(node) - before)) / queries;
}

const sides: readonly Side[] = [checkout, await buildCommit(newestRelease)].map((program, index) => ({
  program,
  ports: { dns: ports.dns + index, api: ports.api + 10 * index, web: ports.web + 10 * index },
}));

/** Starts a program for each side, and passes the nodes in the order of the sides. */
function withBoth(command: (folder: string, side: Side) => readonly string[], use: (nodes: readonly Node[]) => Promise<void>) {
  const [ours, released] = sides;
  return withProgram(
    (folder) => command(folder, ours),
    (first) =>
      withProgram(
        (folder) => command(folder, released),
        (second) =>
          use([
            { ...ours, ...first },
            { ...released, ...second },
          ]),
      ),
  );
}

const pairs = new Map<string, number[][]>();
async function measure(figure: string, nodes: readonly Node[], cost: (node: Node) => Promise<number>): Promise<void> {
  pairs.getOrInsert(figure, []).push(await Promise.all(nodes.map(cost)));
}

async function playRound(): Promise<void> {
  await withBoth(
    (folder, side) => prepare(folder, side, { check_interval: '5s' }),
    async (nodes) => {
      await measure('start, until all names are answered, ms', nodes, startMs);
      await measure('check, µs', nodes, checkUs);
    },
  );
  // Checks would add their cost to that of the other steps.
  await withBoth(
    (folder, side) => prepare(folder, side, { enabled: false }),
    async (nodes) => {
      await Promise.all(nodes.map(startMs));
      await setTimeout(5_000);
      await measure('drain of a region, ms', nodes, drainMs);
      await Promise.all(nodes.map(queryUs));
      await measure('UDP query, µs', nodes, queryUs);
    },
  );
}

await withBoth(
  (folder, side) => prepareNginx(folder, '', side.ports.web),
  async () => {
    for (let round = 1; round <= rounds; round += 1) {
      console.error(`round ${round} of ${rounds}`);
      await playRound();
    }
  },
);

const sorted = (values: readonly number[]) => values.toSorted((one, other) => one - other);
const median = (values: readonly number[]) => sorted(values)[Math.floor(values.length / 2)];
console.log(`| CPU time with ${count} names | this version | newest release | ratio | its range |\n|---|---|---|---|---|`);
for (const [figure, all] of pairs) {
  const ratios = sorted(all.map(([ours, released]) => ours / released));
  const costs = [0, 1].map((side) => median(all.map((pair) => pair[side])).toFixed(1));
  console.log(
    `| ${figure} | ${costs.join(' | ')} | ${median(ratios).toFixed(2)} | ${ratios[0].toFixed(2)} to ${ratios.at(-1).toFixed(2)} |`,
  );
}
