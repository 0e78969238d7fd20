/**
 * Compares a prediction of `opengslb readiness` with a real loss. Clients of three regions send uneven demand; then a site is cut off,
 * with its overwatch. A failed assertion ends the run; otherwise the figures are printed as one line of JSON.
 * Arguments: folder for files, seed.
 */
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { ReadinessAnswer } from '../../src/api/operations/readiness.ts';
import { machine } from '../e2e/network-namespaces.ts';
import { until } from '../support/until.ts';
import { nowMs, type Request, startClients } from './clients.ts';
import type { Further } from './configurations.ts';
import { addressesOf, machinesOf, outside, type ResolverName, resolverMachines, sites, zone } from './sites.ts';
import { buildWorld } from './world.ts';

const tolerancePoints = 5;
const patience = { withinMs: 120_000 };

/** Agents report their counts this often, and overwatches record in steps of this length. */
const stepMs = 10_000;

/**
 * The weights differ from the demand, so that a prediction from them alone is wrong. So is one from queries alone: Knot Resolver caches
 * for 5 s at least, whatever the TTL. `counted` serves `near`, with an agent.
 */
const regions = [
  { name: 'west', site: sites[0], counted: machine('west-1', '10.20.1.21'), resolver: 'unbound', weight: 100, nearest: ['north', 'east'] },
  { name: 'north', site: sites[1], counted: machine('north-1', '10.20.2.21'), resolver: 'bind', weight: 100, nearest: ['west', 'east'] },
  { name: 'east', site: sites[2], counted: machine('east-1', '10.20.3.21'), resolver: 'knot', weight: 300, nearest: ['north', 'west'] },
] as const;
const [lost, ...remaining] = regions;

/** The number of aliases that the clients of each resolver request: each is a cache entry of its own. */
const services = {
  near: { settings: { routing_algorithm: 'geolocation' }, aliases: { unbound: 12, bind: 3, knot: 2 } },
  spread: { settings: { routing_algorithm: 'weighted' }, aliases: { unbound: 1, bind: 4, knot: 1 } },
  primary: { settings: { routing_algorithm: 'failover', regions: ['west', 'east', 'north'] }, aliases: { unbound: 2, bind: 1, knot: 1 } },
} as const;
const aliasesOf = (service: string, count: number) => Array.from({ length: count }, (_, index) => `${service}-${index}.${zone}`);
const askedAt = (resolver: ResolverName) => Object.entries(services).flatMap(([name, { aliases }]) => aliasesOf(name, aliases[resolver]));

const further: Further = {
  regions: regions.map(({ name, site, weight, nearest }) => ({
    name,
    weight,
    nearest,
    capacity: 500,
    servers: ['spread', 'primary'].map((service) => ({ service: `${service}.${zone}`, address: site.servers[1].address, port: 80 })),
  })),
  domains: Object.entries(services).map(([name, { settings, aliases }]) => ({
    name: `${name}.${zone}`,
    aliases: aliasesOf(name, Math.max(...Object.values(aliases))),
    regions: regions.map((region) => region.name),
    ttl: 1,
    ...settings,
  })),
  mappings: regions.flatMap(({ name, resolver }) =>
    addressesOf(resolverMachines[resolver]).map((address) => ({ cidr: `${address}/${address.includes(':') ? 128 : 32}`, region: name })),
  ),
  machines: regions.map(({ counted }) => counted),
  agents: regions.map(({ name, counted }) => ({ machine: counted, region: name, service: `near.${zone}` })),
};

const begun = nowMs();
const report = (sentence: string) => console.error(`${((nowMs() - begun) / 1_000).toFixed(1).padStart(7)} s  ${sentence}`);
const [folder = '', seed = ''] = process.argv.slice(2);
await mkdir(join(folder, 'demand'), { recursive: true });
const world = await buildWorld({ folder, seed: Number(seed), report, further });

async function compare(): Promise<Record<string, number>> {
  await world.clients.stop();
  const { requests } = await startClients(join(folder, 'demand'), askedAt, Number(seed), 1_500);
  const isServed = ({ counted }: (typeof regions)[number]) => requests.some(({ outcome }) => outcome === `ok:${counted.name}`);
  await until('clients reach all regions', () => regions.every(isServed), patience);
  // Whole steps, whose reports are all about this demand.
  const start = Math.ceil(Date.now() / stepMs + 1) * stepMs;
  const [from = '', to = ''] = [start, start + stepMs].map((at) => new Date(at).toISOString());
  await setTimeout(start + stepMs - Date.now());
  const { overwatch } = remaining[0].site;
  // On a busy machine a peer may respond too late, and the result is unknown.
  const predict = () => world.command(overwatch, 'readiness', '--region', lost.name, '--from', from, '--to', to, '--json');
  const output = await predict().catch(predict).catch(predict).catch(predict);
  const { demand, losses } = JSON.parse(output) as ReadinessAnswer;
  const [loss] = losses;
  assert(loss?.move_seconds && demand?.overwatches.included.length === sites.length && demand.source === 'mixed', output);
  report(`predicted from ${demand.queries} queries: ${loss.summary}`);

  const machinesIn = ({ site, counted }: (typeof regions)[number]) => [...machinesOf(site), counted];
  await world.cut(machinesIn(lost), [...remaining.flatMap(machinesIn), ...outside]);
  const cutMs = nowMs();
  report(`${lost.name} is cut off`);
  // Resolvers also need time to stop asking the lost overwatch.
  const fromMs = cutMs + 2_000 * loss.move_seconds.total;
  const untilMs = fromMs + 12_000;
  await until('clients have moved', () => requests.some(({ startedMs }) => startedMs > untilMs + 3_000), patience);
  const measured = requests.filter(({ startedMs }) => startedMs >= fromMs && startedMs < untilMs);
  const percentOf = (holds: (request: Request) => boolean) => (100 * measured.filter(holds).length) / measured.length;

  // The demand also has the queries for `www` and `db`, whose regions are others.
  const predicted = remaining.map(({ name }) => loss.regions.find(({ region }) => region === name)?.share ?? 0);
  const total = predicted.reduce((sum, share) => sum + share, loss.share_unserved);
  const figures: Record<string, number> = {
    'requests after the loss': measured.length,
    'failed, percent': percentOf(({ outcome }) => !outcome.startsWith('ok:')),
    [`${lost.name}: percent before the loss, predicted`]: (100 * loss.share_before) / total,
  };
  const errors = remaining.map((region, index) => {
    const { name } = region;
    const expected = (100 * (predicted[index] ?? 0)) / total;
    const seen = percentOf(({ outcome }) => machinesIn(region).some((each) => outcome === `ok:${each.name}`));
    Object.assign(figures, { [`${name}: percent, predicted`]: expected, [`${name}: percent, seen by clients`]: seen });
    return Math.abs(expected - seen);
  });
  assert(Math.max(...errors) <= tolerancePoints, JSON.stringify(figures, undefined, 2));
  return figures;
}

const figures = await Promise.race([world.broken, compare()]);
report('done');
// Remaining processes end with the first process of their namespace, which is this one.
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
