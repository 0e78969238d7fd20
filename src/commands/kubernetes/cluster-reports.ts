/**
 * Decides what a report of a cluster changes. Only a deletion removes a name, so whatever the agent could not see stays as it is:
 *
 *     the stored name                        the report                                     result
 *     is of a kind that was not listed       any                                            unchanged
 *     is kept for a displaced cluster        any                                            see `kept-names.ts`
 *     any other                              removes it, or has a range without it          removed
 *     has the same namespace                 has it without a load balancer                 keeps its load balancer and check
 *     is missing, and the limit is reached   has it                                         ignored; the agent has the same limit
 *     any other                              has it                                         replaced
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import { objectKinds } from '../../base/values/vocabulary.ts';
import type { NewEvent } from '../../events/event.ts';
import { type ClusterName, clusterLimits, type ReportProgress } from '../../events/kubernetes/clusters.ts';
import { trusted } from '../../projections/agents/trust.ts';
import { markedNames } from '../../projections/kubernetes/cluster-names.ts';
import { isClusterAgent, unlistedClusters } from '../../projections/kubernetes/cluster-terms.ts';
import { isAheadOf, ownProgressOf } from '../../projections/kubernetes/report-progress.ts';
import type { ReceiveNames, TakeNames } from '../agents/agent-commands.ts';
import { unknownAgent } from '../agents/agents.ts';
import type { Decision } from '../command.ts';
import type { Configured } from '../intent/intent-values.ts';
import { reconcileNames } from './cluster-servers.ts';
import { keptNameStays, markingBy, passesOnEmptyList } from './kept-names.ts';

type Names = ReadonlyMap<string, ClusterName>;

export function* receiveNames(command: ReceiveNames, state: Configured): Steps<Decision> {
  const { agent, problems } = command;
  const pin = trusted(state.trust, agent);
  if (pin === undefined || !isClusterAgent(pin)) return unknownAgent(agent);
  const keptFor = markingBy(command, state);
  const stored: Names = state.clusterNames.get(agent) ?? new Map();
  const changes = changesOf(command, keptFor === undefined ? stored : markedNames(stored, keptFor), state);
  const known = state.clusterStatuses.get(agent);
  const isListed = known?.isListed === true || completesList(command);
  const progress = progressAfter(command, state, isListed);
  const news = { ...(progress && { progress }), ...(keptFor !== undefined && { marking: { keptFor } }) };
  if (changes.size + Object.keys(news).length === 0 && isListed === known?.isListed && isSame(problems, known.problems)) return [];
  const names = [...changes.values()].filter((report) => report !== undefined);
  const removed = [...changes].flatMap(([name, report]) => (report === undefined ? [name] : []));
  const effects = yield* reconcileNames(state, changes.keys(), { cluster: agent, names: changes });
  return [{ type: 'cluster.reported', data: { agent, names, removed, isListed, problems: [...problems], ...news } }, ...effects];
}

/**
 * Undefined: it stays as it is. A message that changes no name counts too: the agent will not repeat what it contains, so no earlier
 * report of a peer may replace that.
 *
 *     the message                                                     latest      complete
 *     has no listed kind, or is a poll that completes nothing new     unchanged   unchanged
 *     completes a list                                                its mark    its mark
 *     has all pending changes, after a list of the same start         its mark    its mark
 *     any other                                                       its mark    unchanged
 */
function progressAfter(command: ReceiveNames, state: Configured, isListed: boolean): ReportProgress | undefined {
  const { agent, mark, kinds, names, removed, range } = command;
  if (mark === undefined || kinds.length === 0) return undefined;
  const holder = state.trust.get(agent)?.holder?.uid ?? null;
  const known = state.clusterStatuses.get(agent)?.progress;
  const before = known?.holder === holder ? known.complete : null;
  const count = names.length + removed.length;
  if (range === null && count === 0 && (!completesList(command) || isSame(before, known?.latest))) return undefined;
  const hasAllChanges = range === null && count < clusterLimits.reportedMax && isListed && before?.boot === mark.boot;
  const invitedAt = Math.max(command.invitedAt ?? 0, known?.invitedAt ?? 0);
  const complete = completesList(command) || hasAllChanges ? mark : before;
  return { holder, ...(invitedAt > 0 && { invitedAt }), at: state.at, latest: mark, complete };
}

/** The list stays incomplete, because the peer may lack names too. */
export function* takeNames(command: TakeNames, state: Configured): Steps<Decision> {
  const { cluster, peer, since, progress, names, removed } = command;
  const own = ownProgressOf(state, cluster);
  if (!unlistedClusters(state).includes(cluster) || !isSame(own, since) || !isAheadOf(progress, own)) return [];
  if (passesOnEmptyList(command, state)) return [];
  const stored = state.clusterNames.get(cluster);
  const changes = new Map<string, ClusterName | undefined>(removed.map((name) => [name, undefined]));
  for (const report of names) if (!isSame(report, stored?.get(report.name))) changes.set(report.name, report);
  const status = { agent: cluster, isListed: false, problems: [...(state.clusterStatuses.get(cluster)?.problems ?? [])], progress, peer };
  const all = [...changes];
  const reports: NewEvent[] = [];
  // No event is larger than a message of the agent.
  for (let first = 0; first === 0 || first < all.length; first += clusterLimits.reportedMax) {
    const part = all.slice(first, first + clusterLimits.reportedMax);
    const deleted = part.flatMap(([name, report]) => (report === undefined ? [name] : []));
    reports.push({ type: 'cluster.reported', data: { ...status, names: part.flatMap(([, report]) => report ?? []), removed: deleted } });
  }
  return [...reports, ...(yield* reconcileNames(state, changes.keys(), { cluster, names: changes }))];
}

/** The last page does, and so does a poll, which an agent sends only after that. */
function completesList({ kinds, names, removed, range }: ReceiveNames): boolean {
  const isLast = range === null ? names.length + removed.length === 0 : range.through === null;
  return isLast && objectKinds.every((kind) => kinds.includes(kind));
}

/** Undefined as a value: the name is removed. */
function changesOf(command: ReceiveNames, stored: Names, state: Configured): ReadonlyMap<string, ClusterName | undefined> {
  const isKept = (known: ClusterName, reported?: ClusterName) =>
    known.keptFor !== undefined && keptNameStays(state, command, known, reported);
  const mayChange = (known: ClusterName | undefined, reported?: ClusterName) =>
    known === undefined || (command.kinds.includes(known.kind) && !isKept(known, reported));
  const changes = new Map<string, ClusterName | undefined>();
  for (const name of deletedNames(command, stored)) if (stored.has(name) && mayChange(stored.get(name))) changes.set(name, undefined);
  let size = stored.size - changes.size;
  for (const reported of command.names) {
    const known = stored.get(reported.name);
    const next = withLoadBalancer(reported, known);
    if (!mayChange(known, reported) || isSame(next, known) || (known === undefined && size >= clusterLimits.namesMax)) continue;
    if (known === undefined) size += 1;
    changes.set(next.name, next);
  }
  return changes;
}

function deletedNames({ names, removed, range }: ReceiveNames, stored: Names): readonly string[] {
  const reported = new Set(names.map(({ name }) => name));
  const isInRange = (name: string) => name > (range?.after ?? '') && name <= (range?.through ?? name);
  return [...removed, ...(range === null ? [] : [...stored.keys()].filter(isInRange))].filter((name) => !reported.has(name));
}

function withLoadBalancer(reported: ClusterName, known: ClusterName | undefined): ClusterName {
  if (reported.addresses.length + reported.dnsNames.length > 0 || known?.namespace !== reported.namespace) return reported;
  const { addresses, dnsNames, port, check, healthPath, weight, spares } = known;
  return { ...reported, addresses, dnsNames, port, check, healthPath, weight, ...(spares && { spares }) };
}
