/** Measures a DNS server that watches the fleet, from outside: by its answers, the requests that nginx counts, and the kernel. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import { decode, encode } from 'dns-packet';
import { exchange } from '../dns/exchange.ts';
import { run } from '../dns/tools.ts';
import { costOf } from '../load/child.ts';
import { check, namesOf, ports, serversPerName, sites } from './configurations.ts';
import type { Running } from './processes.ts';

export interface Watched {
  readonly cpuUsPerCheck: number;
  /** Checks made, as a fraction of those due. */
  readonly madeOfDue: number;
  readonly rssMiB: number;
  /** Since the start. */
  readonly peakMiB: number;
  /** Infinity: not within `outageMsMax`. */
  readonly siteOutSeconds: number;
  /** Servers of the other site that were missing in an answer during the outage, or at its end. */
  readonly healthyLeft: number;
  /** Undefined: the program has no API. */
  readonly apiP99Ms: number | undefined;
}

export interface Watching {
  readonly servers: number;
  /** Duration of the measurement of CPU time. */
  readonly intervals: number;
  /** From the first answer to that measurement. */
  readonly warmUpMs: number;
  readonly hasApi: boolean;
}

export const outageMsMax = 30_000;
const queriesAtOnce = 25;
const pollMs = 20;

/** Undefined without a response. */
export async function addressesOf(name: string): Promise<readonly string[] | undefined> {
  const reply = await exchange(ports.dns, encode({ type: 'query', id: 1, questions: [{ type: 'A', name }] }), 200);
  return reply && (decode(reply).answers ?? []).flatMap((record) => (record.type === 'A' ? [record.data] : []));
}

async function body(port: number, path: string): Promise<string> {
  const request = get({ host: '127.0.0.1', port, path, signal: AbortSignal.timeout(outageMsMax) });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  assert.equal(response.statusCode, 200, path);
  return text(response);
}

/** The requests that nginx has received. */
export async function requestCount(port: number = ports.web): Promise<number> {
  return Number(/requests\s+\d+ \d+ (\d+)/.exec(await body(port, '/status'))?.[1]);
}

export async function firstAnswerSeconds(server: Running): Promise<number> {
  const [name = ''] = namesOf(serversPerName);
  await server.until('the first answer', async () => ((await addressesOf(name)) ?? []).length > 0);
  return (performance.now() - server.startedAt) / 1_000;
}

/** Queries all names in turn, until each had an answer that is accepted. Returns whether that happened in time. */
async function untilAll(names: readonly string[], accepts: (addresses: readonly string[], name: string) => boolean): Promise<boolean> {
  const deadline = performance.now() + outageMsMax;
  const pending = [...names];
  while (pending.length > 0 && performance.now() < deadline) {
    const batch = pending.splice(0, queriesAtOnce);
    const answers = await Promise.all(batch.map(addressesOf));
    const rejected = batch.filter((name, index) => answers[index] === undefined || !accepts(answers[index], name));
    pending.push(...rejected);
    if (rejected.length === batch.length) await setTimeout(pollMs);
  }
  return pending.length === 0;
}

/** Sends requests at a fixed rate, so that a stall counts for all that it delays. Returns a function that ends with their p99. */
function probeApi(path: string): () => Promise<number> {
  const latencies: Promise<number>[] = [];
  const timer = setInterval(() => {
    const sentAt = performance.now();
    const answered = () => performance.now() - sentAt;
    latencies.push(body(ports.api, path).then(answered, () => Infinity));
  }, pollMs);
  return async () => {
    clearInterval(timer);
    const sorted = (await Promise.all(latencies)).sort((a, b) => a - b);
    return sorted[Math.floor(0.99 * sorted.length)] ?? Number.NaN;
  };
}

/** Measures the steady state, then drops all packets to one site until no name is answered with it. */
export async function watchFleet(server: Running, { servers, intervals, warmUpMs, hasApi }: Watching): Promise<Watched> {
  const names = namesOf(servers);
  const windowMs = intervals * check.intervalSeconds * 1_000;
  await firstAnswerSeconds(server);
  const warm = setTimeout(warmUpMs);
  assert(await untilAll(names, (addresses) => addresses.length === serversPerName), 'not all servers are in DNS before the outage');
  await warm;

  const sample = async () => ({ requests: await requestCount(), ...costOf(server.pid), at: performance.now() });
  const before = await sample();
  await setTimeout(windowMs);
  const after = await sample();
  const made = after.requests - before.requests - 1;

  const apiPath = `/api/v1/services/${names[0]}/servers`;
  if (hasApi) await body(ports.api, apiPath);
  const missing = new Map<string, number>();
  const isOut = (addresses: readonly string[], name: string) => {
    const count = (site: number) => addresses.filter((address) => address.startsWith(`127.${site}.`)).length;
    missing.set(name, Math.max(missing.get(name) ?? 0, serversPerName / 2 - count(sites.kept)));
    return count(sites.lost) === 0;
  };
  await run('nft', [`table ip outage { chain c { type filter hook input priority 0; ip daddr 127.${sites.lost}.0.0/16 drop; }; }`]);
  const droppedAt = performance.now();
  const endProbe = hasApi ? probeApi(apiPath) : undefined;
  const siteOutSeconds = (await untilAll(names, isOut)) ? (performance.now() - droppedAt) / 1_000 : Infinity;
  const apiP99Ms = await endProbe?.();
  assert(await untilAll(names, (addresses, name) => isOut(addresses, name) || siteOutSeconds === Infinity), 'the lost site returned');
  await run('nft', ['delete table ip outage']);
  return {
    cpuUsPerCheck: ((after.cpuMs - before.cpuMs) * 1_000) / made,
    madeOfDue: made / ((servers * (after.at - before.at)) / (check.intervalSeconds * 1_000)),
    rssMiB: after.rssMiB,
    peakMiB: after.peakMiB,
    siteOutSeconds,
    healthyLeft: [...missing.values()].reduce((sum, count) => sum + count, 0),
    apiP99Ms,
  };
}
