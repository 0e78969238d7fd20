/** What `status` reads from the overwatches that its context does not reach, through those that it does. Resolvers ask them all. */
import { clientOf, type NodeClient } from '../client.ts';
import { requestEach } from '../many-nodes.ts';
import { fetchReadyState } from '../node-api.ts';
import { readPeers } from '../peers.ts';
import { fetchListedProblems, type NodeProblems, noProblems } from './problems.ts';

export interface OtherOverwatches {
  readonly count: number;
  readonly ready: number;
  /** They respond to their peers, but cannot be read, for example because their API is disabled. */
  readonly unread: number;
  /** Of each that was read. Lesser problems are for `status --all`. */
  readonly critical: readonly NodeProblems[];
}

/** A peer that has just stopped responding still counts as connected. A working one may wait two seconds for such a peer. */
const timeoutMs = 4_000;

export async function fetchOtherOverwatches(clients: readonly NodeClient[]): Promise<OtherOverwatches> {
  const { relayed, reachable } = await readPeers(clients);
  const impatient = reachable.map((client) => clientOf({ ...client, send: (request) => client.send({ ...request, timeoutMs }) }));
  const outcomes = await requestEach(impatient, (client) => Promise.all([fetchReadyState(client), fetchListedProblems(client)]));
  const read = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
  return {
    count: relayed.length,
    ready: read.filter(([{ ready }]) => ready).length,
    unread: reachable.length - read.length,
    critical: read.map(([, listed]) => onlyCritical(listed)),
  };
}

function onlyCritical({
  endpoint,
  problems,
  causes,
  services,
  serviceCounts,
  overloaded,
  unlistedCritical,
  worst,
}: NodeProblems): NodeProblems {
  return {
    ...noProblems(endpoint),
    problems: problems.filter(({ severity }) => severity === 'critical'),
    causes: causes.filter(({ severity }) => severity === 'critical'),
    services,
    serviceCounts,
    overloaded,
    unlistedCritical,
    worst: worst?.severity === 'critical' ? worst : undefined,
  };
}
