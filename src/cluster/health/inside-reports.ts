/**
 * Asks peers every second about the servers on their hosts that have never passed here (`projections/health/inside-reports.ts`).
 * Without such a server, nothing is sent.
 *
 *     the overwatch on the host of the server                  the report
 *     says that the server passes                              begins
 *     says that the server fails                               ends
 *     is undecided, or its host refuses the connection         ends after two minutes, which outlast a restart
 *     is silent                                                ends after 15 s
 */
import { z } from 'zod';
import type { Listener } from '../../engine/engine.ts';
import { errorCode } from '../../platform/error-code.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { providerZoneOf } from '../../projections/configuration/provider-zone.ts';
import { resultKinds } from '../../projections/health/check-results.ts';
import type { BackendHealth } from '../../projections/health/health.ts';
import { insideResultOf, takesInsideReport } from '../../projections/health/inside-reports.ts';
import { forEachChecked } from '../../projections/health/outside-checks.ts';
import { type Peer, PeerError } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import type { PeerParts } from '../peers/peer-parts.ts';

/** Waits are counted in rounds, so that neither a stall nor a restart of this overwatch counts as silence of a peer. */
const limits = { roundMs: 1_000, silentRounds: 15, undecidedRounds: 120, requestMsMax: 3_000, addressesMax: 1_024 } as const;

const result = z.object({ service: z.string(), address: z.string(), port: z.int(), result: z.enum(resultKinds), error: z.string() });
const insideResults = {
  path: '/v1/inside-results',
  request: z.object({ addresses: z.array(z.string().max(45)).max(limits.addressesMax) }),
  response: z.object({ results: z.array(result) }),
  requestBytesMax: 64 * limits.addressesMax,
  responseBytesMax: 32 * 1024 * 1024,
};

export interface InsideParts extends PeerParts {
  readonly ownAddresses: () => ReadonlySet<string>;
}

/** Call it before the port of peers opens. */
export function createInsideReports(parts: InsideParts): { readonly listener: Listener; start(): void; stop(): void } {
  const { engine, clock, channel, exchange, ownAddresses } = parts;
  const { state } = engine;
  const startedAt = clock.now();
  /** For each report, the rounds in which its host last responded, and in which the server last passed. */
  let renewals = new Map<string, { heard: number; passed: number }>();
  const asking = new Set<Peer>();
  let [rounds, isRunning] = [0, false];
  let cancel: (() => void) | undefined;

  const isAtProvider = (): boolean => providerZoneOf(state.configuration?.configuration) !== undefined;
  const mayBeReported = ({ last }: BackendHealth): boolean => takesInsideReport(state, last) && !ownAddresses().has(last.address);

  function record({ last: { service, address, port } }: BackendHealth, peers: string[], error?: string): void {
    const data = { service, address, port, kind: 'inside' as const, peers, ...(error !== undefined && { error: error.slice(0, 200) }) };
    engine.observe({ type: 'outside.reported', data });
  }

  async function ask({ peer, name }: PeerView, servers: readonly BackendHealth[], addresses: string[]): Promise<void> {
    asking.add(peer);
    const response = await peer.request(insideResults, { addresses }, limits.requestMsMax).catch((error) => {
      if (!(error instanceof PeerError)) throw error;
      return errorCode(error.cause) === 'ECONNREFUSED' ? { results: [] } : undefined;
    });
    asking.delete(peer);
    if (response === undefined || !isRunning) return;
    const results = new Map(response.results.map((each) => [backendKey(each), each]));
    for (const health of servers) {
      const [key, { inside, status }] = [backendKey(health.last), health];
      const [found, renewal] = [results.get(key), renewals.get(key)];
      if (renewal !== undefined && inside?.peer === name) renewal.heard = rounds;
      if (found?.result === 'passing') renewals.set(key, { heard: rounds, passed: rounds });
      if (found?.result === 'passing' && status !== 'healthy') record(health, [name]);
      const error = found?.result === 'failing' ? `${found.error.slice(0, 150)} (check on ${name})`.slice(0, 200) : undefined;
      if (error !== undefined && inside !== undefined && inside.error !== error && (inside.peer ?? name) === name)
        record(health, [], error);
    }
  }

  function round(): void {
    rounds += 1;
    const [servers, before] = [[] as BackendHealth[], renewals];
    renewals = new Map();
    forEachChecked(state, (health) => {
      const [isAsked, peer] = [mayBeReported(health), health.inside?.peer];
      if (isAsked) servers.push(health);
      if (peer === undefined) return;
      const key = backendKey(health.last);
      const { heard, passed } = renewals.getOrInsertComputed(key, () => before.get(key) ?? { heard: rounds, passed: rounds });
      if (!isAsked) record(health, [], `not reached from here, and the check on ${peer} no longer counts`);
      else if (rounds - heard > limits.silentRounds || rounds - passed > limits.undecidedRounds)
        record(health, [], `no result from ${peer}, the only overwatch that reaches it`);
    });
    const addresses = [...new Set(servers.map(({ last }) => last.address))].slice(0, limits.addressesMax);
    for (const view of servers.length === 0 ? [] : exchange.views()) if (!asking.has(view.peer)) void ask(view, servers, addresses);
    cancel = isAtProvider() ? clock.schedule(clock.now() + limits.roundMs, round) : undefined;
  }

  channel.serve(insideResults, ({ addresses }) => {
    const asked = new Set(addresses.filter((address) => ownAddresses().has(address)));
    // While the log cannot be written, repeated results are not applied, so their age means nothing.
    const since = engine.logError === undefined ? startedAt : 0;
    const results: z.output<typeof result>[] = [];
    forEachChecked(state, (health) => {
      const { service, address, port } = health.last;
      if (asked.has(address)) results.push({ service, address, port, ...insideResultOf(state, health, since) });
    });
    return { results };
  });

  return {
    listener() {
      if (isRunning && cancel === undefined && isAtProvider()) cancel = clock.schedule(clock.now(), round);
    },
    start() {
      isRunning = true;
      round();
    },
    stop() {
      isRunning = false;
      cancel?.();
    },
  };
}
