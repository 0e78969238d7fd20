/**
 * Measures how fast three overwatches share changes, and what that costs while nothing changes. Runs in the network that `main.ts`
 * creates, and prints the results as one line of JSON. Argument: the folder for files.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { Machine } from '../../src/demo/machines.ts';
import { createResolver } from '../../src/demo/resolver.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { buildNetwork } from '../e2e/network-namespaces.ts';
import { until } from '../support/until.ts';
import { configurePeers, type Peered } from './peered.ts';
import { observerAddress, overwatches, sites, www, zone } from './sites.ts';

const [folder = ''] = process.argv.slice(2);
const entries = 10_000;
const [{ overwatch: first }, { overwatch: second }, { overwatch: third }] = sites;
const drains = 51;
/** A multiple of the interval at which peers compare digests. */
const idleSeconds = 15;
const requestsAtOnce = 16;
const withinMs = 300_000;
const ethernetHeaderBytes = 14;
const clock = systemClock(machine.time);
/** By what was measured, and its unit. */
const figures: Record<string, number> = {};

const median = (values: readonly number[]) => [...values].sort((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
const range = (length: number) => Array.from({ length }, (_, index) => index);

/** Of the child processes that have ended, in seconds: `cutime` and `cstime` of proc(5). */
function childrenCpu(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(' ');
  return (Number(fields[15]) + Number(fields[16])) / 100;
}

const services = range(100).map((index) => `s${index}.${zone}`);

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return performance.now() - start;
}

/** Queries until the name has so many addresses. */
async function answers({ address }: Machine, name: string, count: number, pause = 1): Promise<void> {
  const { query } = createResolver({ server: { address, port: 53 }, name, clock, by: 'witness', onResult: () => {} });
  const holds = async () => {
    const result = await query();
    return result.kind === 'answer' && result.addresses.length === count;
  };
  await until(`${address} answers ${name} with ${count} addresses`, holds, { pause, withinMs });
}

async function measureDrains(peers: Peered): Promise<void> {
  const path = `/overrides/${www}/10.30.0.1`;
  const everywhere = (count: number) => Promise.all(overwatches.map((each) => answers(each, www, count)));
  const [roundTrips, times]: [number[], number[]] = [[], []];
  await everywhere(2);
  for (const index of range(drains)) {
    const target = overwatches[index % overwatches.length] as Machine;
    roundTrips.push(await timeOf(() => answers(target, www, 2)));
    const sent = peers.send(target, 'PUT', path, { action: 'drain', reason: 'maintenance' });
    times.push(await timeOf(() => everywhere(1)));
    await sent;
    await peers.send(target, 'DELETE', path);
    await everywhere(2);
  }
  figures['round trip of a DNS query, median, ms'] = median(roundTrips);
  figures['from a drain on one to DNS on all, median, ms'] = median(times);
  figures['from a drain on one to DNS on all, longest, ms'] = Math.max(...times);
}

async function measureIdlePair(): Promise<void> {
  const nft = (command: string) => execFileSync('nft', [command], { encoding: 'utf8' });
  const pair = `{ ${first.address}, ${second.address} }`;
  nft('add chain bridge cuts pair { type filter hook forward priority 0; }');
  nft(`add rule bridge cuts pair ip saddr ${pair} ip daddr ${pair} counter`);
  await setTimeout(idleSeconds * 1_000);
  const [, packets, bytes] = /packets (\d+) bytes (\d+)/.exec(nft('list chain bridge cuts pair')) ?? [];
  figures['idle pair, both directions, bytes a second'] = (Number(bytes) + ethernetHeaderBytes * Number(packets)) / idleSeconds;
}

/** Makes changes on one overwatch, and starts another for the first time. Each of the `names` then has so many addresses. */
async function measureNewPeer(what: string, change: (peers: Peered) => Promise<unknown>, names: readonly string[], count: number) {
  console.error(`starting a new peer: ${what}`);
  const peers = await configurePeers(join(folder, what.replace(/\W/g, '')), [first, third], services);
  await peers.start(first);
  await change(peers);
  const cpuBefore = childrenCpu();
  const start = performance.now();
  const started = peers.start(third);
  await peers.logs(third, 'peer connected');
  const connectedAt = performance.now();
  await peers.logs(third, 'many changes of a peer merged');
  figures[`new peer, ${what}: from its connection to the merge, s`] = (performance.now() - connectedAt) / 1_000;
  figures[`new peer, ${what}: from its start to the merge, s`] = (performance.now() - start) / 1_000;
  await started;
  for (const name of names) await answers(third, name, count, 20);
  figures[`new peer, ${what}: from its start to its answers, s`] = (performance.now() - start) / 1_000;
  await peers.end(third);
  figures[`new peer, ${what}: its CPU time, s`] = childrenCpu() - cpuBefore;
  await peers.end(first);
}

/** Each request is a change of its own. One added server of each service is not drained. */
function addServersAndOverrides(peers: Peered): Promise<unknown> {
  const hosts = range(entries / services.length / 2).map((index) => `10.31.0.${index + 1}`);
  const queue = hosts.flatMap((address) => services.map((service) => ({ service, address }))).values();
  const sendAll = async () => {
    for (const { service, address } of queue) {
      const action = address === hosts.at(-1) ? 'up' : 'drain';
      await peers.send(first, 'POST', `/services/${service}/servers`, { address, port: 80 });
      await peers.send(first, 'PUT', `/overrides/${service}/${address}?force=true`, { action, reason: 'maintenance' });
    }
  };
  return Promise.all(range(requestsAtOnce).map(sendAll));
}

const domains = range(entries).map((index) => `d${index}.${zone}`);
const withServer = domains.filter((_, index) => index % 100 === 99);

function applyDomains(peers: Peered): Promise<unknown> {
  const regions = [{ name: 'us', servers: withServer.map((service) => ({ service, address: '10.31.0.1' })) }];
  return peers.send(first, 'POST', '/config/apply', { regions, domains: domains.map((name) => ({ name, regions: ['us'] })) });
}

await buildNetwork(observerAddress, overwatches);
console.error('draining a server, and counting the bytes of an idle pair');
const three = await configurePeers(join(folder, 'drains'), overwatches, [www]);
await three.start(...overwatches);
await measureDrains(three);
await measureIdlePair();
await three.end(...overwatches);
await measureNewPeer('10,000 domains', applyDomains, withServer, 1);
await measureNewPeer('10,000 servers and overrides', addServersAndOverrides, services, 3);

// Remaining processes end with the first process of their namespace, which is this one.
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
