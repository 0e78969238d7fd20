/**
 * Asks peers what their checks find for the names of which no server passes here, and records each change as `peers.reported`. While all
 * names have a passing server, nothing is sent. A peer that does not respond reports nothing.
 */

import type { Follower } from '../../engine/engine.ts';
import type { DataOf } from '../../events/event.ts';
import { returnsLastHealthy } from '../../projections/answers/fallback.ts';
import { provenAddresses } from '../../projections/decision/paths.ts';
import { hasPeerReports, unseenAddresses } from '../../projections/health/reports.ts';
import type { State } from '../../projections/state.ts';
import type { PeerView } from '../peers/peer-links.ts';
import type { PeerParts } from '../peers/peer-parts.ts';
import { type ResultsByService, requestCheckResults } from './check-results.ts';

const limits = { askEveryMs: 1_000, requestMsMax: 2_000, servicesInRequest: 200 } as const;

interface Response {
  readonly view: PeerView;
  readonly results: ResultsByService;
}

export function createPeerReports({ engine, clock, exchange }: PeerParts): Follower {
  const { state } = engine;
  /** The services that have changed since the last round, and those that were unseen in it. */
  const due = new Set<string>();
  let cancel: (() => void) | undefined;
  let isStopped = false;

  function record(services: readonly string[], responses: readonly Response[]): void {
    for (const service of services) {
      const unseen = addressesToAskFor(state, service);
      const addresses = reportedAddresses(unseen, responses, service);
      if (unseen.size > 0 && !hasPeerReports(state, service, addresses))
        engine.observe({ type: 'peers.reported', data: { service, addresses } });
    }
  }

  async function round(): Promise<void> {
    let peers = exchange.views().filter(({ connection }) => connection === 'connected');
    for (const service of due) if (addressesToAskFor(state, service).size === 0) due.delete(service);
    const unseen = [...due];
    for (let first = 0; first < unseen.length; first += limits.servicesInRequest) {
      const services = unseen.slice(first, first + limits.servicesInRequest);
      const responses = (await Promise.all(peers.map((view) => askPeer(view, services)))).flat();
      if (isStopped) return;
      record(services, responses);
      // A silent peer must not delay each further request of this round.
      peers = responses.map(({ view }) => view);
    }
    cancel = clock.schedule(clock.now() + limits.askEveryMs, () => void round());
  }

  return {
    listener({ services }) {
      for (const service of services) if (state.failoverStates.has(service)) due.add(service);
    },
    start() {
      for (const service of state.failoverStates.keys()) due.add(service);
      void round();
    },
    stop() {
      isStopped = true;
      cancel?.();
    },
  };
}

/** Empty: no report could change an answer of the service. Reports never remove its only address. */
function addressesToAskFor(state: State, service: string): ReadonlySet<string> {
  const [domain, remembered] = [state.configuration?.domains.get(service), state.failoverStates.get(service)];
  if (domain === undefined || remembered === undefined || !returnsLastHealthy(state, domain) || state.frozenServices.has(service))
    return new Set();
  const unseen = unseenAddresses(state, service, remembered);
  return unseen.size > 1 ? unseen : new Set();
}

async function askPeer(view: PeerView, services: string[]): Promise<Response[]> {
  const results = await requestCheckResults(view.peer, services, limits.requestMsMax);
  return results === undefined ? [] : [{ view, results }];
}

/** Other addresses than the `unseen` ones are ignored, so a peer cannot make the log grow. */
function reportedAddresses(
  unseen: ReadonlySet<string>,
  responses: readonly Response[],
  service: string,
): DataOf<'peers.reported'>['addresses'] {
  const byAddress = new Map<string, { address: string; passes: string[]; fails: string[] }>();
  const entriesOf = (addresses: readonly string[]) =>
    addresses
      .filter((address) => unseen.has(address))
      .map((address) => byAddress.getOrInsertComputed(address, () => ({ address, passes: [], fails: [] })));
  for (const { view, results } of responses) {
    const { passing, failing } = provenAddresses(results.get(service) ?? []);
    for (const { passes } of entriesOf(passing)) passes.push(view.name);
    for (const { fails } of entriesOf(failing)) fails.push(view.name);
  }
  return [...byAddress.values()];
}
