/**
 * Runs in its own network (see `network-namespaces.ts`), started by `agents-namespaces.test.ts`: plays one of the scenarios
 * below on the addresses of docker-compose.yml, and prints the observations as one line of JSON.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { runAgentDemo } from '../../src/demo/agents/demo.ts';
import type { DnsAnswer, DnsFailure } from '../../src/demo/client-log.ts';
import { openEnvironment } from '../../src/demo/environment.ts';
import type { DemoMachines, DemoPorts, Machine } from '../../src/demo/machines.ts';
import { service } from '../../src/demo/machines.ts';
import { createResolver } from '../../src/demo/resolver.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine as realMachine } from '../../src/platform/host/machine.ts';
import { until } from '../support/until.ts';
import { buildNetwork, machine, type Network } from './network-namespaces.ts';
import { program } from './overwatch-process.ts';

const clientAddress = '10.20.0.100';
const ports: DemoPorts = { web: 80, dns: 53, api: 8080, gossip: 7946 };
const webs = [machine('web1', '10.20.0.21'), machine('web2', '10.20.0.22'), machine('web3', '10.20.0.23')] as const;
const [web1, web2, web3] = webs;
const clock = systemClock(realMachine.time);
const common = { program, clock, signal: new AbortController().signal, ports };

/** The scenario of the demo, with the addresses of its containers. */
async function scenario(): Promise<unknown> {
  const machines: DemoMachines = { overwatches: [machine('overwatch', '10.20.0.10')], webs: [web1, web2, web3] };
  await buildNetwork(clientAddress, [...machines.overwatches, ...webs]);
  return runAgentDemo({ ...common, machines, report: () => {} });
}

/** The DNS answers of each overwatch after each action, and all queries without an answer. */
export interface PartitionSeen {
  readonly stages: readonly { readonly action: string; readonly tookMs: number; readonly answers: Readonly<Record<string, string>> }[];
  /** The number of answers of each overwatch, and the errors of failed queries. */
  readonly asked: Readonly<Record<string, { readonly answered: number; readonly missed: readonly string[] }>>;
}

/**
 * Three overwatches: the first is always connected; the second runs health checks; the third relies on agents only.
 *
 *     action                                     answer of one   answer of two         answer of three
 *     block gossip between web3 and two, three   all             all (health checks)   without web3 (stale)
 *     drain web3                                 without web3    all                   without web3
 *     restore the gossip                         without web3    without web3          without web3
 *     end the drain of web3                      all             all                   all
 *     disconnect web3 from two                   all             without web3          all
 *     restore the network                        all             all                   all
 *     drain all servers; kill all agents         all             all                   all
 */
async function partition(): Promise<PartitionSeen> {
  const overwatches = [machine('one', '10.20.0.10'), machine('two', '10.20.0.11'), machine('three', '10.20.0.12')] as const;
  const [one, two, three] = overwatches;
  const network = await buildNetwork(clientAddress, [...overwatches, ...webs]);
  const stage = await openEnvironment({ ...common, machines: { overwatches, webs }, withoutHealthChecks: [three.name] });
  const witnesses = overwatches.map(startWitness);
  const stages: PartitionSeen['stages'][number][] = [];
  const answers = () => Object.fromEntries(witnesses.map(({ name, newestSince }) => [name, newestSince(0)]));
  const [all, withoutWeb3] = [hosts(webs), hosts([web1, web2])];
  /** Waits until the overwatches return these answers, in order. */
  const perform = async (action: string, wanted: readonly [string, string, string], act: () => Promise<unknown>) => {
    const startedAt = clock.now();
    await act();
    const actedAt = clock.now();
    const look = () => (witnesses.every(({ newestSince }, index) => newestSince(actedAt) === wanted[index]) ? true : undefined);
    await until(`${action}: ${JSON.stringify(wanted)}`, look, { withinMs: 45_000 }).catch((error: Error) => {
      throw new Error(`${error.message}; answers: ${JSON.stringify(answers())}, after ${clock.now() - startedAt} ms`);
    });
    stages.push({ action, tookMs: clock.now() - actedAt, answers: answers() });
  };
  try {
    const gossipCuts = async () => [await network.cut([web3], [two, three], { port: ports.gossip })];
    await perform('start', [all, all, all], async () => {});
    let cuts: Awaited<ReturnType<Network['cut']>>[] = [];
    const heal = async () => Promise.all(cuts.splice(0).map((cut) => cut.heal()));
    await perform('block gossip between web3 and two, three', [all, all, withoutWeb3], async () => {
      cuts = await gossipCuts();
      await untilAgents(two, { web3: 'stale' });
    });
    await perform('drain web3', [withoutWeb3, all, withoutWeb3], () =>
      assert.rejects(stage.drain(web3, 'maintenance'), /ended with code 3$/, 'two and three have not stored it'),
    );
    await perform('restore the gossip', [withoutWeb3, withoutWeb3, withoutWeb3], heal);
    await perform('end the drain of web3', [all, all, all], () => stage.endDrain(web3));
    await perform('disconnect web3 from two', [all, withoutWeb3, all], async () => {
      cuts = [await network.cut([web3], [two])];
    });
    await perform('restore the network', [all, all, all], heal);
    const last = hosts([web3]);
    await perform('drain all servers', [last, last, last], async () => {
      for (const web of webs) await stage.drain(web, 'data centre move');
      for (const overwatch of overwatches) await untilServers(overwatch, 'draining');
    });
    await perform('end all drains', [all, all, all], async () => {
      for (const web of webs) await stage.endDrain(web);
      for (const overwatch of [one, two]) await untilServers(overwatch, 'healthy');
    });
    await perform('kill all agents', [all, all, all], async () => {
      await Promise.all(webs.map((web) => stage.killAgent(web)));
      for (const overwatch of overwatches) await untilAgents(overwatch, { web1: 'stale', web2: 'stale', web3: 'stale' });
    });
    await Promise.all(witnesses.map(({ stop }) => stop()));
    return { stages, asked: Object.fromEntries(witnesses.map(({ name, counts }) => [name, counts()])) };
  } finally {
    await Promise.all(witnesses.map(({ stop }) => stop()));
    await stage.close();
  }
}

/**
 * Firewalls block UDP: for web1 in both directions, for web2 from the overwatch to the agent. The overwatch relies on agents only, and
 * answers with all of them. Returns the warning that `agent status` shows on each host.
 */
async function firewalls(): Promise<readonly (string | null)[]> {
  const overwatch = machine('overwatch', '10.20.0.10');
  const network = await buildNetwork(clientAddress, [overwatch, ...webs]);
  await network.cut([web1], [overwatch], { protocol: 'udp' });
  await network.cut([overwatch], [web2], { protocol: 'udp', oneWay: true });
  const machines = { overwatches: [overwatch], webs } as const;
  const stage = await openEnvironment({ ...common, machines, withoutHealthChecks: [overwatch.name] });
  const problemOf = async (web: Machine) => {
    return (JSON.parse(await stage.agentStatus(web)) as { overwatches: { warning?: string }[] }).overwatches[0]?.warning ?? null;
  };
  const witness = startWitness(overwatch);
  try {
    for (const web of [web1, web2])
      await until(`${web.name} reports the problem`, async () => (await problemOf(web)) ?? undefined, { withinMs: 30_000 });
    // Longer than the time after which an agent without heartbeats is stale.
    const settledAt = clock.now() + 10_000;
    await until('all answer', () => witness.newestSince(settledAt) === hosts(webs), { withinMs: 30_000 });
    await untilAgents(overwatch, { web1: 'healthy', web2: 'healthy', web3: 'healthy' });
    return await Promise.all(webs.map(problemOf));
  } finally {
    await witness.stop();
    await stage.close();
  }
}

const hosts = (machines: readonly Machine[]) => machines.map(({ address }) => address).join(' ');

/** Queries one overwatch ten times a second, without a cache. */
function startWitness({ name, address }: Machine) {
  const seen: (DnsAnswer | DnsFailure)[] = [];
  const server = { address, port: ports.dns };
  const { query } = createResolver({ server, name: service, clock, by: 'witness', onResult: (entry) => seen.push(entry) });
  let stopped = false;
  const asking = (async () => {
    while (!stopped) {
      await query();
      await new Promise<void>((resolve) => void clock.schedule(clock.now() + 100, resolve));
    }
  })();
  return {
    name,
    /** The answer to the latest query, if it was sent at this time or later. */
    newestSince(since: number) {
      const last = seen.at(-1);
      if (last === undefined || last.queriedAt < since) return 'no answer yet';
      return last.kind === 'answer' ? [...last.addresses].sort().join(' ') : last.error;
    },
    counts: () => ({
      answered: seen.filter(({ kind }) => kind === 'answer').length,
      missed: seen.flatMap((entry) => (entry.kind === 'no-answer' ? [entry.error] : [])),
    }),
    stop() {
      stopped = true;
      return asking;
    },
  };
}

const eachCurl = { pause: 200 };

/** Waits until an overwatch reports these statuses of agents. */
async function untilAgents(overwatch: Machine, wanted: Readonly<Record<string, string>>): Promise<void> {
  await until(
    `${overwatch.name} reports ${JSON.stringify(wanted)}`,
    async () => {
      const { agents } = await apiOf<{ agents: { agent_id: string; status: string }[] }>(overwatch, '/overwatch/agents');
      return Object.entries(wanted).every(([id, status]) => agents.some((agent) => agent.agent_id === id && agent.status === status));
    },
    eachCurl,
  );
}

/** Waits until an overwatch reports this status for every server. */
async function untilServers(overwatch: Machine, status: string): Promise<void> {
  type Answers = { candidates: { servers: { health: { status: string } }[] }[] };
  await until(
    `${overwatch.name} reports all servers as ${status}`,
    async () => {
      const { candidates } = await apiOf<Answers>(overwatch, `/services/${service}/answers`);
      return candidates.every(({ servers }) => servers.every(({ health }) => health.status === status));
    },
    eachCurl,
  );
}

/** The API listens on loopback, and each machine has its own loopback interface. */
async function apiOf<T>({ within }: Machine, path: string): Promise<T> {
  const [file = '', ...words] = within;
  const url = `http://127.0.0.1:${ports.api}/api/v1${path}`;
  const { stdout } = await promisify(execFile)(file, [...words, 'curl', '--silent', '--show-error', '--noproxy', '*', url]);
  return JSON.parse(stdout) as T;
}

const scenarios: Readonly<Record<string, () => Promise<unknown>>> = { scenario, partition, firewalls };
const scenarioToRun = scenarios[process.argv[2] ?? ''];
if (scenarioToRun === undefined) throw new Error(`unknown scenario "${process.argv[2]}": use ${Object.keys(scenarios).join(' and ')}`);
process.stdout.write(`${JSON.stringify(await scenarioToRun())}\n`);
