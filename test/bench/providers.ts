/**
 * A model of providers and their resolvers in the simulated world: how much of the latency that geolocation leaves does `learned_latency`
 * remove in a day? `test/bench/README.md` has the parameters and the result.
 *
 *     npm run bench -- providers [--scale 0.1] [--hours 6] [SETTING=JSON ...]
 *
 * `--scale`: the share of the providers, networks and connections. `--hours`: the time to learn, before the three measured hours.
 * The settings are those of `overwatch.latency_learning`, such as `exploration_percent=2`.
 */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { seededRandom } from '../../src/simulation/world/seeded-random.ts';
import { createWorld } from '../../src/simulation/world/world.ts';
import { servers, startNodes } from './providers/nodes.ts';
import { createPopulation, logNormal, type Network, type Provider, seed, sitesFor } from './providers/population.ts';
import { createResolver, type Resolver } from './providers/resolver.ts';
import { createResults, type Kind } from './providers/results.ts';

const { values, positionals } = parseArgs({ options: { scale: { type: 'string' }, hours: { type: 'string' } }, allowPositionals: true });
const [scale, learningHours] = [Number(values.scale ?? 1), Number(values.hours ?? 24)];
assert(scale > 0 && scale <= 1 && learningHours > 0, '--scale is above 0 and at most 1, and --hours is above 0');
const learning = Object.fromEntries(positionals.map(settingOf));
const connectionsPerMs = (2_000_000 * scale) / 86_400_000;
const [measuredHours, stepMs] = [3, 5_000];

const random = seededRandom(seed, 'connections');
const population = createPopulation(scale);
const world = createWorld({ seed });
const { dns, connect } = await startNodes(world, population, learning);
const resolvers = new Map<string, Resolver>();
let totalDemand = 0;
const demandUpTo = population.networks.map(({ demand }) => (totalDemand += demand));
let results = createResults();

function settingOf(text: string): [string, unknown] {
  const [, name, value] = /^(\w+)=(.+)$/.exec(text) ?? [];
  assert(name !== undefined && value !== undefined, `expected SETTING=JSON, not ${text}`);
  return [name, JSON.parse(value)];
}

function drawClientNetwork(): Network {
  const drawn = random() * totalDemand;
  let [low, high] = [0, demandUpTo.length - 1];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (demandUpTo[middle]! > drawn) high = middle;
    else low = middle + 1;
  }
  return population.networks[low]!;
}

/** The resolvers with subnets are at the sites of the first public resolver, with an address and a cache of their own. */
function drawResolver(provider: Provider): { kind: Kind; address: string } {
  const drawn = random();
  if (drawn >= 0.3) return { kind: 'provider', address: provider.resolver };
  const sites = sitesFor(population, provider);
  if (drawn < 0.12) return { kind: 'subnets', address: sites[0]!.resolver.replace(/0\.53$/, '1.53') };
  return { kind: 'public', address: sites[Math.floor(random() * sites.length)]!.resolver };
}

/** A crawler uses the public resolver of its site. Agents measure it, but its latency is not in the results. */
function makeConnection(at: number): void {
  const network = drawClientNetwork();
  const isCrawler = population.sites.includes(network.provider);
  const { kind, address } = isCrawler ? { kind: undefined, address: network.provider.resolver } : drawResolver(network.provider);
  const resolver = resolvers.getOrInsertComputed(address, () =>
    createResolver({ dns, address, sendsSubnets: kind === 'subnets', onAnswer: (answer) => results.addAnswer(answer) }),
  );
  const answer = resolver(network, at);
  const rttMs = network.latencyMs[answer.region]! + 2 * logNormal(random, 1.2);
  connect(servers[answer.region]![random() < 0.5 ? 0 : 1], { network, rttMs });
  if (kind !== undefined) results.addConnection(kind, resolver, network, answer);
}

/** Connections arrive as a Poisson process. */
async function run(fromHour: number, toHour: number): Promise<void> {
  results = createResults();
  const pauseMs = (): number => -Math.log(1 - random()) / connectionsPerMs;
  const end = world.now() + (toHour - fromHour) * 3_600_000;
  for (let at = world.now() + pauseMs(); world.now() < end; await world.pass(stepMs)) {
    for (; at < world.now() + stepMs; at += pauseMs()) makeConnection(at);
  }
  console.log(`\nhours ${fromHour} to ${toHour}\n${results.lines().join('\n')}`);
}

console.log(`${population.networks.length} networks, latency_learning: ${JSON.stringify(learning)}`);
await run(0, learningHours);
await run(learningHours, learningHours + measuredHours);
const { user, system } = process.cpuUsage();
console.log(`\n${((user + system) / 1e6).toFixed(0)} s of CPU`);
