/**
 * The time from a change to its answer while changes keep coming, and the longest work of the main thread. Prints Markdown tables.
 *
 *     npm run bench -- publication [NAMES] [KIND...] [previous]      default: 10000 names, all kinds
 *
 * A signed zone has as many CNAMEs as names, all to one name with 20 servers. Each kind of change runs alone, five times a second. Then
 * `networks` maps 2,000 client networks. `previous` measures the last release. BENCH_NODE_FLAGS are Node.js options of the node.
 */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { loadavg, networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { buildCommit, checkout, newestRelease } from '../releases/programs.ts';
import { type Command, ports, prepareNode, zone } from './fleet/configurations.ts';
import { withProgram } from './fleet/processes.ts';

const changesPerSecond = 5;
const changesOfKind = Number(process.env.BENCH_CHANGES ?? 300);
const limitMs = 30_000;
const startMsMax = 600_000;
const pollMs = 5;

const resolver = new Resolver({ timeout: 1_000, tries: 1 });
resolver.setServers([`127.0.0.1:${ports.dns}`]);
const target = `n0.${zone}`;

interface Change {
  send(): Promise<void>;
  isAnswered(): Promise<boolean>;
}

async function request(method: string, path: string, body?: object): Promise<void> {
  const content = body && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const response = await fetch(`http://127.0.0.1:${ports.api}/api/v1${path}`, { method, signal: AbortSignal.timeout(limitMs), ...content });
  const text = await response.text();
  assert(response.ok, text);
}

/** Each change has its own subject, or one that has rested for seconds. */
const kinds: Readonly<Record<string, (number: number) => Change>> = {
  override(number) {
    const [address, isDown] = [`127.1.0.${1 + (number % 15)}`, Math.floor(number / 15) % 2 === 0];
    const path = `/overrides/${target}/${address}`;
    return {
      send: () => (isDown ? request('PUT', path, { action: 'down', reason: 'benchmark' }) : request('DELETE', path)),
      isAnswered: async () => (await resolver.resolve4(`c${number % count}.${zone}`)).includes(address) !== isDown,
    };
  },
  challenge(number) {
    const name = `_acme-challenge.n${number % count}.${zone}`;
    return {
      send: () => request('POST', `/acme/challenges/${name}`, { value: `value-${number}` }),
      isAnswered: async () => (await resolver.resolveTxt(name)).flat().includes(`value-${number}`),
    };
  },
  record(number) {
    const name = `c${number % count}.${zone}`;
    const next = `n${1 + (number % (count - 1))}.${zone}`;
    return {
      send: () => request('PUT', `/records/${name}/CNAME`, { records: [{ target: next }] }),
      isAnswered: async () => (await resolver.resolveCname(name)).includes(next),
    };
  },
};

const words = process.argv.slice(2);
const [count = 10_000] = words.map(Number).filter(Number.isInteger);
const allKinds = [...Object.keys(kinds), 'networks'];
const asked = allKinds.some((kind) => words.includes(kind)) ? allKinds.filter((kind) => words.includes(kind)) : allKinds;

function fail(problem: string): never {
  console.error(`publication: ${problem}`);
  process.exit(2);
}

if (words.some((word) => ![...allKinds, 'previous', String(count)].includes(word)) || count < 100 || count > 10_000)
  fail(`expected a number of names (100 to 10000), ${allKinds.join(', ')} or previous`);
if (Object.keys(networkInterfaces()).join() !== 'lo')
  fail('it needs its own network namespace. Run "npm run bench -- publication" on Linux.');

const program = words.includes('previous') ? await buildCommit(newestRelease) : checkout;

function prepareOverwatch(folder: string): Command {
  const names = Array.from({ length: count }, (_, index) => `n${index}.${zone}`);
  const records = names.map((_, index) => ({ name: `c${index}`, type: 'CNAME', target }));
  const serversOf = (service: string) =>
    Array.from({ length: service === target ? 20 : 1 }, (_, index) => ({ service, address: `127.1.0.${index + 1}`, port: ports.web }));
  const settings = {
    dns: { listen_address: `127.0.0.1:${ports.dns}`, zones: [{ name: zone, records }] },
    api: { enabled: true, address: `127.0.0.1:${ports.api}` },
    overwatch: { data_dir: join(folder, 'data'), validation: { enabled: false } },
    regions: [{ name: 'eu', servers: names.flatMap(serversOf) }],
    // With all addresses in an answer, one query shows whether it has changed.
    domains: names.map((name) => ({ name, regions: ['eu'], answers: 'all' })),
  };
  return prepareNode(folder, program, 'overwatch', settings, JSON.stringify);
}

const mainThreadMs = (pid: number) => Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1e6;

/** The most CPU time of the main thread between two responses of the API, until the work ends. Other programs do not affect it. */
async function longestStallMs(pid: number, work: Promise<unknown>): Promise<number> {
  let [isRunning, longest] = [true, 0];
  const stop = () => (isRunning = false);
  work.then(stop, stop);
  while (isRunning) {
    const before = mainThreadMs(pid);
    await request('GET', '/live');
    longest = Math.max(longest, mainThreadMs(pid) - before);
    await setTimeout(2 * pollMs);
  }
  return longest;
}

/** Infinite: no answer within the limit. */
async function timeToAnswerMs({ send, isAnswered }: Change): Promise<number> {
  const began = performance.now();
  let failure: unknown;
  const sent = send().catch((error: Error) => (failure = error.name === 'TimeoutError' ? undefined : error));
  while (!(await isAnswered().catch(() => false))) {
    assert.ifError(failure);
    if (performance.now() - began > limitMs) return Number.POSITIVE_INFINITY;
    await setTimeout(pollMs);
  }
  const ms = performance.now() - began;
  await sent;
  return ms;
}

/** Changes are sent on time, also if earlier ones are not answered yet. */
async function timeChanges(changeOf: (number: number) => Change): Promise<number[]> {
  const times = Array.from({ length: changesOfKind }, async (_, number) => {
    await setTimeout((1_000 * number) / changesPerSecond);
    return timeToAnswerMs(changeOf(number));
  });
  return (await Promise.all(times)).sort((a, b) => a - b);
}

async function mapNetworks(pid: number, first: number): Promise<number> {
  const before = mainThreadMs(pid);
  for (let number = first; number < first + 1_000; number += 1)
    await request('PUT', '/geo/mappings', { cidr: `127.${16 + (number >> 7)}.${2 * (number & 127)}.0/24`, region: 'eu' });
  return mainThreadMs(pid) - before;
}

const shown = (ms: number) => (Number.isFinite(ms) ? `${Math.round(ms)} ms` : `over ${limitMs / 1_000} s`);
const line = (cells: readonly string[]) => console.log(`| ${cells.join(' | ')} |`);

await withProgram(prepareOverwatch, async ({ pid, until }) => {
  const isReady = () =>
    request('GET', '/ready').then(
      () => true,
      () => setTimeout(500, false),
    );
  await until('the API', isReady, startMsMax);
  console.log(`${count} names and ${count} CNAMEs, signed; the start took ${shown(mainThreadMs(pid))} of the main thread\n`);
  // The node releases the memory of its start.
  await setTimeout(2_000);
  line([`${changesOfKind} changes`, 'median', '99 %', 'slowest', 'longest stall, CPU', 'CPU per change, with polling']);
  console.log(`${'|---'.repeat(6)}|`);
  for (const [kind, changeOf] of Object.entries(kinds).filter(([each]) => asked.includes(each))) {
    const before = mainThreadMs(pid);
    const timing = timeChanges(changeOf);
    const [times, stallMs] = await Promise.all([timing, longestStallMs(pid, timing)]);
    const quantiles = [0.5, 0.99, 1].map((share) => times[Math.ceil(share * times.length) - 1] as number);
    line([kind, ...[...quantiles, stallMs, (mainThreadMs(pid) - before) / changesOfKind].map(shown)]);
  }
  if (asked.includes('networks')) {
    const [first, second] = [await mapNetworks(pid, 0), await mapNetworks(pid, 1_000)];
    console.log(`\nCPU for 1,000 client networks: ${shown(first)}; for the second 1,000: ${shown(second)}`);
  }
  console.log(`\nload average: ${loadavg()[0]?.toFixed(1)}`);
});
