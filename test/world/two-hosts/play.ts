/**
 * Plays one incident with one contender, in a network of its own: `play.ts INCIDENT CONTENDER SECONDS FOLDER CLIENT`, where CLIENT is the compiled
 * `client.c`. It prints an empty line when the nameservers are installed, and its `Result` as JSON at the end.
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { renameSync, writeFileSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { decode, encode, type StringAnswer } from 'dns-packet';
import type { Machine } from '../../../src/demo/machines.ts';
import { startParentZone } from '../../support/parent-zone.ts';
import { until } from '../../support/until.ts';
import { nowMs, type Request, startClient } from '../clients.ts';
import { createPrograms } from '../programs.ts';
import { startResolvers } from '../resolvers.ts';
import { clientHost, resolverMachines, rootServer, www, zone } from '../sites.ts';
import { type Contender, installers, nameserversOf } from './contenders.ts';
import { type Condition, type Incident, incidents, type Stage, siteOf } from './incidents.ts';
import { connectHosts, hosts, outside, primary, router, setFirewall } from './network.ts';
import { outageSecondsOf, type Response, sharesOf, tickMs, ttlSeconds } from './outage.ts';
import { statedPrice } from './price.ts';
import type { Result } from './results.ts';

const [name = '', contender = '', secondsText = '', folder = '', compiledClient = ''] = process.argv.slice(2);
const incident = incidents[name] as Incident;
const nameservers = nameserversOf(contender as Contender);
const seconds = Number(secondsText);
const programs = createPrograms(folder);
const resolverNames = ['unbound', 'bind'] as const;
/** The overwatches learn the usual response times, and the caches of the resolvers fill. */
const warmUpSeconds = 90;

function setCondition(host: Machine, condition: Condition): void {
  const file = join(folder, `${siteOf(host)}.json`);
  writeFileSync(`${file}.new`, JSON.stringify(condition));
  renameSync(`${file}.new`, file);
}

async function startSites(): Promise<void> {
  const site = fileURLToPath(new URL('site.mjs', import.meta.url));
  for (const host of hosts) {
    setCondition(host, {});
    programs.add(siteOf(host), { machine: host, command: [process.execPath, site, `${siteOf(host)}.json`] });
    programs.start(siteOf(host));
  }
  await until('both sites listen', () => hosts.every((host) => programs.output(siteOf(host)).includes('listening')));
}

/** The root has no DS record for the zone, because gdnsd does not sign. */
async function startOutside(): Promise<void> {
  const glue = Object.fromEntries(nameservers.map(({ address }, index) => [`ns${index + 1}`, [address]]));
  const root = { folder: join(folder, 'root'), zone: '.', children: [zone], ttlSeconds: 3_600, dsTtlSeconds: 3_600 };
  const parent = await startParentZone({ ...root, nameservers: glue, machine: outside(rootServer) }, {});
  const machines = { unbound: outside(resolverMachines.unbound), bind: outside(resolverMachines.bind) };
  await startResolvers({ folder, programs, machines, anchor: parent.anchor, servesExpired: true });
}

/** Each resolver has one client. The `probe` requests both addresses directly, and so tells when a computed client would fail. */
async function startRequests(): Promise<readonly Request[]> {
  const requests: Request[] = [];
  const common = { library: 'glibc', host: outside(clientHost), seed: 1, everyMs: tickMs };
  await symlink(compiledClient, join(folder, 'client-glibc'));
  for (const resolver of resolverNames)
    await startClient(folder, { ...common, name: resolver, resolver: resolverMachines[resolver], asked: [www] }, requests);
  await startClient(folder, { ...common, name: 'probe', resolver: clientHost, asked: hosts.map(({ address }) => address) }, requests);
  return requests;
}

/** Queries all nameservers in each tick. A response counts only within its tick, because a resolver then asks the other nameserver. */
function recordAnswers(): readonly Map<string, Response>[] {
  const ticks: Map<string, Response>[] = [];
  const socket = createSocket('udp4').on('message', (message, { address }) => {
    const { id, answers = [] } = decode(message);
    const records = answers.filter((record) => record.type === 'A') as StringAnswer[];
    const response = { addresses: records.map(({ data }) => data), ttl: records[0]?.ttl ?? 0 };
    if (id === ticks.length % 65_536 && records.length > 0) ticks.at(-1)?.set(address, response);
  });
  const startedMs = nowMs();
  const tick = () => {
    ticks.push(new Map());
    const query = encode({ type: 'query', id: ticks.length % 65_536, questions: [{ type: 'A', name: www }] });
    for (const { address } of nameservers) socket.send(query, 53, address);
    globalThis.setTimeout(tick, Math.max(0, startedMs + ticks.length * tickMs - nowMs()));
  };
  tick();
  return ticks;
}

const succeeded = ({ outcome }: Request) => outcome.startsWith('ok:');
const failedShareOf = (requests: readonly Request[]) => requests.filter((request) => !succeeded(request)).length / requests.length;

async function play(): Promise<Result> {
  const { hasNat = false, isStandbyWriter = false, standingRules = [] } = incident;
  await connectHosts(hasNat);
  await setFirewall(router, standingRules);
  await startSites();
  await startOutside();
  await installers[contender as Contender]({ folder, programs, hasNat, isStandbyWriter, compileCache: join(folder, '..', 'compiled') });
  console.log();

  const ticks = recordAnswers();
  const answersUntil = (end: number) => ticks.slice(0, end).map((answers) => [...answers.values()]);
  await until('all nameservers answer', () => ticks.at(-2)?.size === nameservers.length);
  const requests = await startRequests();
  await setTimeout((warmUpSeconds - ttlSeconds) * 1_000);
  const isServed = (client: string) => requests.slice(-20).some((request) => request.client === client && succeeded(request));
  assert(resolverNames.every(isServed), 'requests fail before the incident');

  let endMs = Number.POSITIVE_INFINITY;
  const shareOf = ({ address }: Machine) => sharesOf(answersUntil(-1)).at(-1)?.get(address) ?? 0;
  const stage: Stage = { programs, seconds, setCondition, shareOf, isOver: () => nowMs() >= endMs };
  await incident.before?.(stage);
  await setTimeout(ttlSeconds * 1_000);
  const [startMs, from] = [nowMs(), ticks.length];
  endMs = startMs + seconds * 1_000;
  const begin = new Date();
  console.error(`${name} with ${contender} begins at ${begin.toISOString()}`);
  // The last requests may wait for their resolver.
  await Promise.all([incident.act(stage), setTimeout((seconds + 12) * 1_000)]);

  const during = requests.filter(({ startedMs }) => startedMs >= startMs && startedMs < endMs).sort((a, b) => a.startedMs - b.startedMs);
  const probes = new Map(hosts.map(({ address }) => [address, during.filter((request) => request.name === address)]));
  const works = (address: string, tick: number) => {
    const probe = probes.get(address)?.[tick - from] ?? probes.get(address)?.at(-1);
    return probe !== undefined && succeeded(probe);
  };
  const answers = answersUntil(from + (seconds * 1_000) / tickMs);
  const realOf = (client: string) => seconds * failedShareOf(during.filter((request) => request.client === client));
  const changesOf = ({ address }: Machine) =>
    ticks
      .flatMap((each, tick) => {
        const addresses = each.get(address)?.addresses.toSorted();
        return addresses === undefined ? [] : { seconds: ((tick - from) * tickMs) / 1_000, addresses };
      })
      .filter(({ addresses }, index, all) => String(addresses) !== String(all[index - 1]?.addresses));
  const changes = Object.fromEntries(nameservers.map((each) => [each.name, changesOf(each)]));
  // A user learns the price after the repair, when the overwatches reach each other again.
  await setFirewall(router, standingRules);
  const statesPrice = contender === 'build' || contender === 'provider';
  return {
    price: statesPrice ? await statedPrice(programs, begin, new Date(begin.getTime() + seconds * 1_000)) : undefined,
    computedSeconds: outageSecondsOf(answers, from, works),
    unboundSeconds: realOf('unbound'),
    bindSeconds: realOf('bind'),
    failedShareOfPrimary: failedShareOf(probes.get(primary.address)?.filter(({ startedMs }) => startedMs < startMs + 60_000) ?? []),
    answers: changes,
  };
}

// The kernel ends all programs of the network with this process.
process.stdout.write(`${JSON.stringify(await Promise.race([play(), programs.broken]))}\n`, () => process.exit());
