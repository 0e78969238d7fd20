/**
 * Asks peers for their checks of the load balancers that this overwatch bypasses (`projections/health/outside-checks.ts`), and records each
 * change as `balancer.reported`. If this overwatch bypasses no load balancer, it sends nothing. The first row that applies decides:
 *
 *     the checks of peers                                                                   the load balancer
 *     pass on one peer                                                                      works
 *     fail on one peer, and that peer and this node have reached each other ever since      fails
 *     have given neither result for a minute                                                works: the checks of this node decide
 *     otherwise                                                                             as before, so a restart changes nothing
 */

import { z } from 'zod';
import type { Clock } from '../../platform/clock.ts';
import { linkedResultOf } from '../../projections/decision/paths.ts';
import { resultKinds } from '../../projections/health/check-results.ts';
import { failsOutside, hostReportOf } from '../../projections/health/health.ts';
import { type BalancerResult, balancerResultsOf, forEachChecked } from '../../projections/health/outside-checks.ts';
import type { Facts } from '../../projections/problems/facts.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { Exchange } from '../peers/exchange.ts';
import { type Peer, unanswered } from '../peers/operation.ts';
import type { PeerParts } from '../peers/peer-parts.ts';
import { requestCheckResults } from './check-results.ts';

const limits = {
  askEveryMs: 1_000,
  /** A peer sends a request back before it responds, so the first timeout must be shorter than the second. */
  returnMsMax: 2_000,
  requestMsMax: 4_000,
  silenceMsMax: 60_000,
  addressesMax: 1_024,
} as const;

const balancerResults = {
  path: '/v1/balancer-results',
  request: z.object({ addresses: z.array(z.string().max(45)).max(limits.addressesMax) }),
  response: z.object({
    reachesCaller: z.boolean(),
    results: z.array(z.object({ address: z.string(), port: z.int(), result: z.enum(resultKinds), checkAgeMs: z.number() })),
  }),
  requestBytesMax: 64 * limits.addressesMax,
  responseBytesMax: 4 * 1024 * 1024,
};

export interface BalancerParts extends PeerParts {
  /** address -> the cluster that has this load balancer and this overwatch. */
  readonly bypassed: () => ReadonlyMap<string, string>;
}

export interface BalancerReports {
  unchecked(): Facts['uncheckedBalancers'];
  start(): void;
  stop(): void;
}

/** One port of a load balancer. Times begin when this node first asks for it. */
interface Balancer {
  readonly address: string;
  /** The peers from which it fails; undefined: not decided since the start, so the log applies. */
  fails: string[] | undefined;
  decidedAt: number;
  /** When a peer last had any result. */
  checkedAt: number;
}

interface PeerResult extends Pick<BalancerResult, 'result'> {
  readonly peer: string;
}

/** Call it before the port of peers opens. */
export function createBalancerReports({ engine, clock, channel, exchange, bypassed }: BalancerParts): BalancerReports {
  const { state } = engine;
  const ask = createAsker(clock, exchange);
  /** By endpoint: those with a server that is bypassed, or whose failure is recorded. */
  let balancers = new Map<string, Balancer>();
  let cancel: (() => void) | undefined;
  let isStopped = false;

  channel.serve(balancerResults, async ({ addresses }, caller) => {
    const reachesCaller = (await requestCheckResults(caller, [], limits.returnMsMax)) !== undefined;
    const own = new Set([...bypassed().keys(), ...Array.from(balancers.values(), ({ address }) => address)]);
    return { reachesCaller, results: balancerResultsOf(state, new Set(addresses.filter((address) => !own.has(address))), clock.now()) };
  });

  /** Records the servers whose report is outdated, and lists the load balancers anew. */
  function update(): void {
    const [before, addresses, now] = [balancers, bypassed(), clock.now()];
    balancers = new Map();
    forEachChecked(state, (health, endpoint) => {
      const { service, address, port } = health.last;
      if (hostReportOf(health) !== undefined || (!addresses.has(address) && !failsOutside(health))) return;
      const known = () => before.get(endpoint) ?? { address, fails: undefined, decidedAt: now, checkedAt: now };
      const { fails } = balancers.getOrInsertComputed(endpoint, known);
      if (fails !== undefined && failsOutside(health) !== fails.length > 0)
        engine.observe({ type: 'balancer.reported', data: { service, address, port, fails } });
    });
  }

  async function round(): Promise<void> {
    const results = await ask([...new Set(Array.from(balancers.values(), ({ address }) => address))].slice(0, limits.addressesMax));
    if (isStopped) return;
    const addresses = bypassed();
    for (const [endpoint, balancer] of balancers)
      decide(balancer, results.get(endpoint) ?? [], addresses.has(balancer.address), clock.now());
    if (addresses.size + balancers.size > 0) update();
    cancel = clock.schedule(clock.now() + limits.askEveryMs, () => void round());
  }

  return {
    unchecked() {
      const addresses = bypassed();
      return [...balancers].flatMap(([endpoint, { address, checkedAt: since }]) => {
        const cluster = addresses.get(address);
        return cluster !== undefined && clock.now() - since >= limits.silenceMsMax ? [{ cluster, endpoint, since }] : [];
      });
    },
    start() {
      update();
      void round();
    },
    stop() {
      isStopped = true;
      cancel?.();
    },
  };
}

/** Implements the table above. A failure ends by silence too if the address is no longer bypassed, or the agent has not reported that. */
function decide(balancer: Balancer, results: readonly PeerResult[], isBypassed: boolean, now: number): void {
  const fails = results.flatMap(({ result, peer }) => (result === 'failing' && isBypassed ? [peer] : []));
  const passes = results.some(({ result }) => result === 'passing');
  if (results.length > 0) balancer.checkedAt = now;
  if (!passes && fails.length === 0 && now - balancer.decidedAt < limits.silenceMsMax) return;
  balancer.fails = passes ? [] : fails;
  balancer.decidedAt = now;
}

/** The function returns the results by endpoint. A failure that may be one of the network between the two sites becomes undecided. */
function createAsker(
  clock: Clock,
  exchange: Pick<Exchange, 'views'>,
): (addresses: string[]) => Promise<ReadonlyMap<string, readonly PeerResult[]>> {
  /** Since when each request to the peer has been followed by one back. */
  let linkedSince = new Map<Peer, number>();
  return async (addresses) => {
    const peers = addresses.length === 0 ? [] : exchange.views().filter(({ connection }) => connection === 'connected');
    const [askedAt, before] = [clock.now(), linkedSince];
    const byEndpoint = new Map<string, PeerResult[]>();
    const responses = await Promise.all(
      peers.map(({ peer }) => peer.request(balancerResults, { addresses }, limits.requestMsMax).catch(unanswered)),
    );
    linkedSince = new Map();
    for (const [index, { peer, name }] of peers.entries()) {
      const { reachesCaller = false, results = [] } = responses[index] ?? {};
      if (reachesCaller) linkedSince.set(peer, before.get(peer) ?? clock.now());
      const linkedMs = askedAt - (linkedSince.get(peer) ?? Number.POSITIVE_INFINITY);
      for (const each of results)
        byEndpoint
          .getOrInsertComputed(endpointText(each.address, each.port), () => [])
          .push({
            peer: name,
            result: linkedResultOf(each, linkedMs),
          });
    }
    return byEndpoint;
  };
}
