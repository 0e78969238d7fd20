/**
 * The scenario of the constellation demo. Clients request all services without a pause, through DNS and the reverse proxies. Then the leader's
 * host fails.
 *
 *     step                            complete when
 *     start three hosts               all processes run
 *     start the clients               routes, DNS answers and records have all hosts, and one of them leads
 *     kill the host of the leader     the same, without this host
 *
 * The last two also need some successful requests in a row for each service.
 */

import { createDemoClient } from '../client.ts';
import { createClientLog, isRequest } from '../client-log.ts';
import { throwIfInterrupted } from '../demo-error.ts';
import { type Constellation, type ConstellationOptions, startConstellation } from './environment.ts';
import { type HostName, services } from './hosts.ts';
import type { ConstellationEvent, ConstellationSummary } from './messages.ts';
import { readSituation, type Situation } from './situation.ts';
import { summarizeFailover, type TimedSituation } from './summary.ts';

export interface ScenarioOptions extends ConstellationOptions {
  readonly hasNetworks: boolean;
  readonly report: (event: ConstellationEvent) => void;
}

const pollMs = 100;
const stepTimeoutMs = 60_000;
const stableRequests = 40;

/** Rejects with a `DemoError` if it cannot run. Ends all processes in any case. */
export async function runScenario(options: ScenarioOptions): Promise<ConstellationSummary> {
  const { report } = options;
  report({ kind: 'step', action: 'start three hosts' });
  const constellation = await startConstellation(options);
  report({ kind: 'step-ended', missing: null });
  const clients = startClients(options);
  try {
    return await play(options, constellation, clients);
  } finally {
    await clients.stop();
    await constellation.close();
  }
}

async function play(options: ScenarioOptions, constellation: Constellation, clients: Clients): Promise<ConstellationSummary> {
  const { site, hasNetworks, clock, signal, report } = options;
  const { running, nameserver, leaseStore, proxy } = constellation;
  const programs = { leaseStore, proxy, nameserver: nameserver?.name ?? null, hasNetworks };
  report({ kind: 'started', programs });
  const situations: TimedSituation[] = [];

  /** Returns the missing result; null: it is complete. */
  async function untilComplete(): Promise<string | null> {
    const expected = running().map(({ name }) => name);
    const until = clock.now() + stepTimeoutMs;
    for (;;) {
      throwIfInterrupted(signal);
      const read = await readSituation({ site, running, nameserver, clock });
      if (read !== undefined) {
        const situation = { ...read, at: clock.now() };
        situations.push(situation);
        report({ kind: 'situation', situation });
      }
      const missing = read === undefined ? 'a response from each host' : missingIn(read, expected, nameserver !== undefined);
      if (missing === undefined && clients.isStable()) return null;
      if (clock.now() > until) return `not observed within ${stepTimeoutMs / 1_000} s: ${missing ?? 'successful requests'}`;
      await new Promise<void>((resolve) => void clock.schedule(clock.now() + pollMs, resolve));
    }
  }
  async function runStep(action: string, act = async () => {}): Promise<string | null> {
    report({ kind: 'step', action });
    await act();
    const missing = await untilComplete();
    report({ kind: 'step-ended', missing });
    return missing;
  }

  const notReady = await runStep('start the clients');
  if (notReady !== null) return { ok: false, missing: notReady, programs, failover: null };
  const leader = site.hosts.find(({ name }) => name === situations.at(-1)?.leader);
  if (leader === undefined) throw new Error('the step is complete only with a leader');
  const killedAt = clock.now();
  const missing = await runStep(`kill ${leader.name}, the leader`, async () => {
    await constellation.kill(leader);
    report({ kind: 'killed', host: leader.name });
  });
  await clients.stop();
  const failover = summarizeFailover({ killed: leader.name, killedAt, situations, requests: clients.requests() });
  return { ok: missing === null, missing, programs, failover };
}

function missingIn(
  { leader, routes, answers, records }: Situation,
  expected: readonly HostName[],
  hasNameserver: boolean,
): string | undefined {
  const has = (hosts: readonly HostName[] | null) => hosts?.join() === expected.join();
  if (leader === null) return 'a leader';
  if (!has(routes)) return `routes to ${expected.join(', ')}`;
  if (!has(answers)) return `DNS answers with ${expected.join(', ')}`;
  if (hasNameserver && !has(records)) return `records of ${expected.join(', ')}`;
  return undefined;
}

type Clients = ReturnType<typeof startClients>;

/** One client for each service. Each uses the nameservers of all hosts, as resolvers do. */
function startClients({ site, clock }: ScenarioOptions) {
  const { hosts, ports } = site;
  const [dns, ...otherDns] = hosts.map(({ address }) => ({ address, port: ports.dns })) as [{ address: string; port: number }];
  const clients = services.map(({ name: service }) => {
    const log = createClientLog();
    const client = createDemoClient({ service, port: ports.proxy, dns, otherDns, clock, log, witness: false });
    client.start();
    return { service, client, requests: () => log.entries.filter(isRequest) };
  });
  return {
    requests: () => Object.fromEntries(clients.map(({ service, requests }) => [service, requests()])),
    /** Whether the last requests of all services succeeded. */
    isStable: () =>
      clients.every(({ requests }) => {
        const last = requests().slice(-stableRequests);
        return last.length === stableRequests && last.every(({ error }) => error === null);
      }),
    stop: async () => void (await Promise.all(clients.map(({ client }) => client.stop()))),
  };
}
