/**
 * Finds the primaries with `failback: manual` that a change moves, because they do not return by themselves:
 *
 *     after the change, the earlier primary                        cause
 *     is answered until its successor is healthy                   replacement
 *     is none of the servers                                       removal
 *     is drained or down                                           drain
 *     belongs to a name that has no `failback: manual` any more    failback
 *     is any other standby                                         change
 *
 * A name without a server that could take over keeps its primary, so nothing moves, unless the fallback answers another server instead.
 */

import { memoize } from '../../base/memoize.ts';
import { affects, type NewEvent } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { answerOf, candidatesWithin } from '../../projections/answers/answers.ts';
import { failoverTarget, leadingAddress, primariesOfService, primaryPlace } from '../../projections/answers/primaries.ts';
import { isTakenOut } from '../../projections/decision/contest.ts';
import { isSelected } from '../../projections/explain/candidates.ts';
import { serviceOfPrimary, valueOfPrimary } from '../../projections/intent/primary-entries.ts';
import { stateAfter } from '../../projections/preview.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import { isWaitingSuccessor, replacedPrimariesOf } from '../../projections/servers/replaced-servers.ts';
import type { State } from '../../projections/state.ts';
import { completed, hasOnePrimary } from '../../projections/traffic-moves/traffic-moves.ts';

export interface MovedPrimary {
  readonly service: string;
  readonly from: string;
  readonly to: string;
  readonly cause: 'replacement' | 'removal' | 'drain' | 'failback' | 'change';
  /** The target of the failover that returns it. */
  readonly returnTo: string;
}

interface NotedPrimary {
  readonly address: string;
  /** What clients notice of it. */
  readonly place: string | null;
  /** The server that is to replace it. */
  readonly successor: string | undefined;
  /** False: it was removed earlier, and no server could take over. */
  readonly isServer: boolean;
}

/** By service. The state changes in place, so they are noted before a command runs. */
export type NotedPrimaries = ReadonlyMap<string, NotedPrimary>;

const manualNamesIn = memoize((domains: ReadonlyMap<string, Domain>) =>
  [...domains.values()].filter(hasOnePrimary).map(({ name }) => name),
);

export function notePrimaries(state: State): NotedPrimaries {
  const noted = new Map<string, NotedPrimary>();
  for (const service of state.configuration === undefined ? [] : manualNamesIn(state.configuration.domains)) {
    const address = leadingAddress(primariesOfService(state, service)[0]);
    if (address === null) continue;
    const [place, successor] = [primaryPlace(state, service, address), successorOf(state, service, address)];
    noted.set(service, { address, place, successor, isServer: hasServer(state, service, address) });
  }
  return noted;
}

/**
 * `pending`: the events that have not had their effect yet: all in a dry run, or the last step of a gradual drain. `entries`: those of the
 * change. They name what a drain has moved if this node had received it from a peer before the command.
 */
export function movedPrimaries(
  before: NotedPrimaries,
  state: State,
  pending: readonly NewEvent[] = [],
  entries: readonly IntentEntry[] = [],
): readonly MovedPrimary[] {
  if (before.size === 0) return [];
  const events = pending.filter((event) => (affects(event, 'service') ? before.has(event.data.service) : !affects(event, 'clients')));
  const { services, after } = stateAfter(state, events.map(completed), { keepsReplaced: true });
  const previewed = new Set(services);
  const found = [...before].flatMap(([service, noted]) => moveOf(previewed.has(service) ? after : state, service, noted) ?? []);
  const drained = entries.flatMap((entry) => drainedBy(entry, state) ?? []);
  return [...new Map([...found, ...drained].map((moved) => [moved.service, moved])).values()];
}

function drainedBy(entry: IntentEntry, state: State): MovedPrimary | undefined {
  const service = serviceOfPrimary(entry);
  const value = service === undefined ? undefined : valueOfPrimary(entry);
  const to = leadingAddress(value?.primaries[0]);
  if (service === undefined || value?.from === undefined || to === null) return undefined;
  return { service, from: value.from, to, cause: 'drain', returnTo: failoverTarget(state, service, value.from) };
}

/** Implements the table above. */
function moveOf(after: State, service: string, { address: from, place, successor, isServer }: NotedPrimary): MovedPrimary | undefined {
  const isManual = hasOnePrimary(after.configuration?.domains.get(service));
  const kept = isManual ? leadingAddress(primariesOfService(after, service)[0]) : null;
  const isRemoved = kept === from && isServer && !hasServer(after, service, from);
  const primary = kept === null || isRemoved ? firstAnswered(after, service) : kept;
  const next = primary === from ? successorOf(after, service, from) : undefined;
  const to = next === undefined || next === successor ? primary : next;
  if (to === undefined || to === from || primaryPlace(after, service, to) === place) return undefined;
  const move = { service, from, to, returnTo: failoverTarget(after, service, from) };
  if (next !== undefined) return { ...move, cause: 'replacement', returnTo: from };
  const earlier = candidatesWithin(after, service, undefined).find(({ address }) => address === from);
  if (earlier === undefined) return { ...move, cause: 'removal', returnTo: from };
  if (earlier.servers.some(({ server }) => server.weight > 0) && isTakenOut(earlier)) return { ...move, cause: 'drain' };
  return { ...move, cause: isManual ? 'change' : 'failback' };
}

function hasServer(state: State, service: string, address: string): boolean {
  return [...serversOf(state.registry, service), ...replacedPrimariesOf(state, service)].some((server) => server.address === address);
}

function firstAnswered(state: State, service: string): string | undefined {
  const answer = answerOf(state, service);
  return answer?.candidates.find((candidate) => isSelected(candidate, answer))?.address;
}

function successorOf(state: State, service: string, address: string): string | undefined {
  const replaced = replacedPrimariesOf(state, service).find((server) => server.address === address);
  return replaced && [...serversOf(state.registry, service)].find((server) => isWaitingSuccessor(state, server, replaced))?.address;
}
