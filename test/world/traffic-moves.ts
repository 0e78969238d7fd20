/**
 * Evacuates a region, rolls a canary back, and weakens a region with overflow. The three use different names and servers, so they run at the
 * same time in one world, which `main.ts` creates. A failed assertion ends the run; otherwise the figures are printed as one line of JSON.
 * Arguments: folder for files, seed.
 */
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Machine } from '../../src/demo/machines.ts';
import { machine } from '../e2e/network-namespaces.ts';
import { until } from '../support/until.ts';
import { type Clients, nowMs, type Request, startClients } from './clients.ts';
import { type Further, ttlSeconds } from './configurations.ts';
import { addressesOf, db, overwatches, resolverMachines, sites, www, zone } from './sites.ts';
import { buildWorld, type World, webOf } from './world.ts';

type Figures = Readonly<Record<string, number>>;

const [one, two, three] = sites;
const patience = { withinMs: 120_000 };
/** Until a resolver has a new answer: it counts whole seconds, and the overwatches need a moment to agree. */
const cachedMs = 1_000 * (ttlSeconds + 2);

const canaryName = `canary.${zone}`;
const canary = machine('canary', '10.20.4.10');

/** Each resolver is the only source of clients for its region, and all have the same load of 100. */
const pools = [
  {
    name: 'pool-a',
    resolver: 'unbound',
    capacity: 100,
    servers: [1, 2, 3, 4, 5].map((each) => machine(`pool-a${each}`, `10.20.5.1${each}`)),
  },
  { name: 'pool-b', resolver: 'bind', capacity: 150, servers: [machine('pool-b1', '10.20.6.11')] },
  { name: 'pool-c', resolver: 'knot', capacity: 150, servers: [machine('pool-c1', '10.20.7.11')] },
] as const;
const lost = pools[0].servers.slice(0, 3);

/** Each alias that clients request is a cache entry of its own, and so an independent selection. */
const policies = {
  overflow: { names: 30, settings: { overflow: 'proportional' } },
  plain: { names: 1, settings: {} },
  threshold: { names: 1, settings: { min_healthy_share: 0.5 } },
} as const;
const serviceOf = (policy: string) => `${policy}.${zone}`;
const namesOf = (policy: string) =>
  Array.from({ length: policies[policy as keyof typeof policies].names }, (_, index) => `${policy}-${index}.${zone}`);
/** Selections by the resolver of the weakened region. Its share then has a standard deviation of 2.5 points. */
const selectionsMin = 400;
/** Four standard deviations: overflow fills regions exactly to their capacity. */
const tolerance = 10;

const serverOf = (service: string, { address }: Machine, weight = 100) => ({ service, address, port: 80, weight });
const further: Further = {
  regions: [
    { name: 'lab', servers: [serverOf(canaryName, two.servers[1]), serverOf(canaryName, canary, 0)] },
    ...pools.map(({ name, capacity, servers }) => ({
      name,
      weight: 100,
      capacity,
      nearest: pools.map((pool) => pool.name).filter((other) => other !== name),
      servers: Object.keys(policies).flatMap((policy) => servers.map((server) => serverOf(serviceOf(policy), server))),
    })),
  ],
  domains: [
    { name: canaryName, regions: ['lab'] },
    ...Object.entries(policies).map(([policy, { settings }]) => ({
      name: serviceOf(policy),
      aliases: namesOf(policy),
      regions: pools.map(({ name }) => name),
      routing_algorithm: 'geolocation',
      ttl: 1,
      ...settings,
    })),
  ],
  mappings: pools.flatMap(({ name, resolver }) => networksOf(resolverMachines[resolver]).map((cidr) => ({ cidr, region: name }))),
  machines: [canary, ...pools.flatMap(({ servers }) => servers)],
};

function networksOf(resolver: Machine): readonly string[] {
  return addressesOf(resolver).map((address) => `${address}/${address.includes(':') ? 128 : 32}`);
}

const begun = nowMs();
const report = (sentence: string) => console.error(`${((nowMs() - begun) / 1_000).toFixed(1).padStart(7)} s  ${sentence}`);
const isFrom = (servers: readonly Machine[]) => (request: Request) => servers.some(({ name }) => request.outcome === `ok:${name}`);
const failed = (requests: readonly Request[]) => requests.filter(({ outcome }) => !outcome.startsWith('ok:'));

function assertNone(requests: readonly Request[], what: string): void {
  assert(requests.length === 0, `${what}: ${requests.length}, such as ${JSON.stringify(requests[0])}`);
}

/** The requests for these names that started since then, once each client has completed `count` of them. */
function requestsSince({ requests, names: clients }: Clients, names: readonly string[], sinceMs: number, count: number) {
  const found = () => requests.filter(({ name, startedMs }) => startedMs >= sinceMs && names.includes(name));
  const isEnough = (all: readonly Request[]) => clients.every((client) => all.filter((each) => each.client === client).length >= count);
  return until(`${count} requests of each client for ${names[0]}`, () => isEnough(found()) && found(), patience);
}

/** Waits until each overwatch shows this at a path of its API. */
async function allShow<Body>(world: World, path: string, holds: (body: Body) => boolean): Promise<void> {
  for (const overwatch of overwatches)
    await until(`${overwatch.name} shows the change at ${path}`, async () => holds(await world.read<Body>(overwatch, path)), patience);
}

interface Servers {
  readonly servers: readonly { readonly address: string; readonly health: { readonly status: string } }[];
}

function allFind(world: World, service: string, machines: readonly Machine[], status: string): Promise<void> {
  return allShow<Servers>(world, `/services/${service}/servers`, ({ servers }) =>
    machines.every(({ address }) => servers.find((server) => server.address === address)?.health.status === status),
  );
}

async function evacuate(world: World): Promise<Figures> {
  const startedMs = nowMs();
  const names = [www, db];
  const drained = await world.command(two.overwatch, 'regions', 'drain', one.name, '--reason', 'power work', '--wait');
  await Promise.all(one.servers.map((server) => world.kill(webOf(server))));
  assert.match(drained, /all 3 overwatches.*safe to stop region site-1/s);
  report('evacuation: the servers of the drained region are stopped');
  await requestsSince(world.clients, names, nowMs(), 24);
  world.start(...one.servers.map(webOf));
  await until('the servers respond', async () => (await Promise.all(one.servers.map(responds))).every(Boolean), patience);
  for (const { overwatch } of [one, two, three]) {
    const preview = () => world.command(overwatch, 'regions', 'undrain', one.name, '--dry-run');
    await until('the servers are healthy', async () => !(await preview()).includes('no healthy server'), patience);
  }
  await world.command(three.overwatch, 'regions', 'undrain', one.name, '--wait');
  report('evacuation: the region is back');
  const returned = (name: string) => world.clients.requests.filter((each) => each.name === name).slice(-30);
  await until('clients return', () => returned(db).every(isFrom(one.servers)) && returned(www).some(isFrom(one.servers)), patience);
  const all = await requestsSince(world.clients, names, startedMs, 1);
  assertNone(failed(all), 'evacuation: failed requests');
  return { 'evacuation: requests': all.length, 'evacuation: failed requests': failed(all).length };
}

const responds = ({ address }: Machine) =>
  fetch(`http://${address}/health`).then(
    ({ ok }) => ok,
    () => false,
  );

async function rollBack(world: World): Promise<Figures> {
  await allFind(world, canaryName, [canary], 'healthy');
  const shift = ['shift', canaryName, '--to', canary.address, '--steps', '90,100', '--every', '10m', '--reason', 'version 2', '--wait'];
  const ended = world.command(one.overwatch, ...shift).catch(String);
  await until('a client reaches the canary', () => world.clients.requests.some(isFrom([canary])), patience);
  await world.kill(webOf(canary));
  const failedMs = nowMs();
  report('canary: it has clients, and fails');
  assert.match(await ended, /exited with code 5: .*was aborted at 90 %/s);
  await allShow<{ shifts: { state: string }[] }>(world, '/shifts', ({ shifts }) => shifts[0]?.state === 'aborted');
  const abortedMs = nowMs();
  report('canary: the shift is aborted on all overwatches');
  // Health checks alone would send the clients back to it.
  world.start(webOf(canary));
  await allFind(world, canaryName, [canary], 'healthy');
  await requestsSince(world.clients, [canaryName], nowMs() + cachedMs, 2);
  const after = await requestsSince(world.clients, [canaryName], abortedMs + cachedMs, 2);
  assertNone(failed(after), 'canary: failed requests after the abort');
  assertNone(after.filter(isFrom([canary])), 'canary: requests that reached it after the abort');
  return { 'canary: seconds from its failure to the abort on all overwatches': (abortedMs - failedMs) / 1_000 };
}

async function overflow(world: World, seed: number, folder: string): Promise<Figures> {
  await allFind(world, serviceOf('overflow'), pools[0].servers, 'healthy');
  await Promise.all(lost.map((server) => world.kill(webOf(server))));
  await mkdir(folder);
  for (const policy of Object.keys(policies)) await allFind(world, serviceOf(policy), lost, 'unhealthy');
  report('overflow: a region has lost 3 of its 5 servers');
  // Only the answers for the weakened region are random.
  const isWeakened = (client: string) => client.startsWith(pools[0].resolver);
  const askedAt = (resolver: string) => [
    ...namesOf('overflow').slice(isWeakened(resolver) ? 0 : -2),
    ...namesOf('plain'),
    ...namesOf('threshold'),
  ];
  const clients = await startClients(folder, askedAt, seed, 1_500);
  await requestsSince({ ...clients, names: clients.names.filter(isWeakened) }, namesOf('overflow'), 0, selectionsMin);
  await clients.stop();
  assertNone(failed(clients.requests), 'overflow: failed requests');

  const capacities = pools.map(
    ({ capacity, servers }) => (capacity * servers.filter((each) => !lost.includes(each)).length) / servers.length,
  );
  const figures: Record<string, number> = {};
  const overloaded = (policy: keyof typeof policies) => {
    const requests = clients.requests.filter(({ name }) => namesOf(policy).includes(name));
    const bySource = pools.map(({ resolver }) => requests.filter(({ client }) => client.startsWith(resolver)));
    return pools.flatMap(({ name, servers }, index) => {
      const load = bySource.reduce((sum, own) => sum + (100 * own.filter(isFrom(servers)).length) / own.length, 0);
      figures[`${policy}: load of ${name}, whose healthy capacity is ${capacities[index]}`] = load;
      return load <= (capacities[index] as number) + tolerance ? [] : [name];
    });
  };
  const found = [overloaded('overflow'), overloaded('plain'), overloaded('threshold')];
  assert.deepEqual(found, [[], ['pool-a'], ['pool-b']], JSON.stringify(figures, undefined, 2));
  return figures;
}

const [folder = '', seed = ''] = process.argv.slice(2);
await mkdir(folder, { recursive: true });
const world = await buildWorld({ folder, seed: Number(seed), report, names: [canaryName], further });
const parts = Promise.all([evacuate(world), rollBack(world), overflow(world, Number(seed), join(folder, 'overflow'))]);
const figures = Object.assign({}, ...(await Promise.race([world.broken, parts])));
report('done');
// Remaining processes end with the first process of their namespace, which is this one.
process.stdout.write(`${JSON.stringify(figures)}\n`, () => process.exit(0));
