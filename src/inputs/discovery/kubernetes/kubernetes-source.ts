/**
 * The names of a Kubernetes cluster, as its labelled objects have them. Watches fill the stores of the claims; the name table
 * computes the names that a change concerns; warnings become Kubernetes events. No name is reported before each resource is listed or
 * forbidden, because the oldest object of a host may be of any kind. A resource that fails otherwise delays the others for 30 s.
 */
import { isDeepStrictEqual } from 'node:util';
import { objectKinds } from '../../../base/values/vocabulary.ts';
import {
  type ClusterName,
  clusterLimits,
  type ObjectKind,
  type SourceProblem,
  type UnservedName,
} from '../../../events/kubernetes/clusters.ts';
import { bypassedBalancers } from './bypassed-balancers.ts';
import type { KubernetesError } from './kubernetes-error.ts';
import { type ClusterClaims, createClusterClaims } from './names/cluster-claims.ts';
import { createNameTable } from './names/name-table.ts';
import { type Assignments, createOwnership, type HolderStorage } from './names/ownership.ts';
import { startObjectEvents } from './object-events.ts';
import { type ResourceWatch, type ResourceWatchOptions, watchResource } from './resource-watch.ts';
import { type ResourceName, resourceNames, resources, resourcesOfKind } from './resources.ts';
import { trackUnservedNames } from './unserved-names.ts';
import { printableLine } from './warning.ts';

export interface KubernetesSourceOptions extends Pick<ResourceWatchOptions, 'client' | 'clock' | 'random' | 'logger'> {
  /** The name of the pod, for events. */
  readonly instance: string;
  readonly assignments: Assignments;
  /** Read once, at the start. */
  readonly holders: HolderStorage;
  /** The names that are new, different or removed; none if only the kinds or the problems changed. */
  readonly changed: (names: readonly string[]) => void;
}

/** Names, kinds and problems change only just before a call of `changed`. */
export interface KubernetesSource {
  names(): ReadonlyMap<string, ClusterName>;
  /** The kinds of which `names` has all. A kind stays during later failures, with its names. */
  kinds(): readonly ObjectKind[];
  problems(): readonly SourceProblem[];
  /** The load balancers that the checks of an overwatch with this address bypass; undefined: no kind is listed yet. */
  bypassedFrom(overwatch: string): readonly string[] | undefined;
  /** Replaces the list of that overwatch; the objects of its names get events. */
  setUnserved(overwatch: string, names: readonly UnservedName[]): void;
  stop(): void;
}

/** Changes that arrive together are computed together. */
const batchMs = 10;
const listWaitMs = 30_000;

function watchProblem(resource: ResourceName, error: KubernetesError | null): SourceProblem | null {
  if (error === null) return null;
  // A failed connection is one problem for all resources.
  if (error.status !== 403) return { reason: error.message, remedy: error.remedy };
  const remedy = `grant its service account "list" and "watch" on ${resource} in all namespaces; "helm upgrade" restores the roles of the chart`;
  return { reason: `the agent cannot read ${resource}: ${error.message}`, remedy };
}

function eventProblem({ status, message, remedy }: KubernetesError): SourceProblem {
  const grant = 'grant its service account "create" on events in all namespaces; "helm upgrade" restores the roles of the chart';
  return { reason: `the agent cannot create events: ${message}`, remedy: status === 403 ? grant : remedy };
}

function formProblem(resource: ResourceName, { stores }: ClusterClaims): SourceProblem | undefined {
  const [first] = stores[resource].unreadable;
  if (first === undefined) return undefined;
  return {
    reason: `an object of ${resource} has an unexpected form: ${first[0]}, ${first[1].flaw}`,
    remedy: 'correct the object, or upgrade the agent',
  };
}

const limitProblem: SourceProblem = {
  reason: `the cluster has more than ${clusterLimits.namesMax} names, and the others are not served`,
  remedy: 'replace hosts by wildcards; "kubectl get events -A --field-selector reason=TooManyNames" lists the objects',
};

/** Starts to list immediately. */
export function startKubernetesSource(options: KubernetesSourceOptions): KubernetesSource {
  const { clock, assignments, holders, changed } = options;
  let kinds: readonly ObjectKind[] = [];
  let problems: readonly SourceProblem[] = [];
  let firstKindAt: number | undefined;
  let next: { readonly at: number; readonly cancel: () => void } | undefined;
  let isStopped = false;

  const updateSoon = () => updateAt(clock.now() + batchMs);
  const events = startObjectEvents({ ...options, isLabelled: (object) => index.isLabelled(object), errorChanged: updateSoon });
  const index = createClusterClaims(events.set, updateSoon);
  const table = createNameTable(index, createOwnership(assignments, holders), events.set);
  const unserved = trackUnservedNames(events, table.objectsOf);
  const watches = Object.fromEntries(
    resourceNames.map((name) => [
      name,
      watchResource({ ...options, resource: resources[name], sink: index.stores[name], stateChanged: updateSoon }),
    ]),
  ) as Record<ResourceName, ResourceWatch>;
  const stateOf = (resource: ResourceName) => watches[resource].state();

  function updateAt(at: number | undefined): void {
    if (isStopped || at === undefined || (next !== undefined && next.at <= at)) return;
    next?.cancel();
    next = { at, cancel: clock.schedule(at, update) };
  }

  function listedKinds(): readonly ObjectKind[] {
    const listed = objectKinds.filter((kind) => resourcesOfKind[kind].every((resource) => stateOf(resource).isListed));
    if (listed.length === 0 || kinds.length > 0) return listed;
    firstKindAt ??= clock.now();
    const isSettled = resourceNames.map(stateOf).every(({ isListed, error }) => isListed || error?.status === 403);
    if (isSettled || clock.now() >= firstKindAt + listWaitMs) return listed;
    updateAt(firstKindAt + listWaitMs);
    return [];
  }

  function currentProblems(): readonly SourceProblem[] {
    const eventError = events.error();
    const all = [
      ...resourceNames.filter(index.needs).map((resource) => watchProblem(resource, stateOf(resource).error)),
      ...resourceNames.map((resource) => formProblem(resource, index)),
      table.excess() > 0 ? limitProblem : null,
      eventError && eventProblem(eventError),
    ];
    const remedies = new Map(all.flatMap((entry) => (entry ? [[entry.reason, entry.remedy]] : [])));
    return [...remedies].map(([reason, remedy]) => ({ reason: printableLine(reason, 1_000), remedy: printableLine(remedy, 1_000) }));
  }

  function update(): void {
    next = undefined;
    const before = { kinds, problems };
    kinds = listedKinds();
    const areEndpointsCurrent = stateOf('services').isCurrent && stateOf('endpointslices').isCurrent;
    const names = table.update({ now: clock.now(), kinds, areEndpointsCurrent });
    if (areEndpointsCurrent) updateAt(table.nextDrainAt());
    for (const name of names) unserved.refresh(name);
    problems = currentProblems();
    if (names.length > 0 || !isDeepStrictEqual(before, { kinds, problems })) changed(names);
  }

  return {
    names: () => table.names,
    kinds: () => kinds,
    problems: () => problems,
    bypassedFrom: (overwatch) => (kinds.length === 0 ? undefined : bypassedBalancers(overwatch, index.services(), table.names.values())),
    setUnserved: unserved.set,
    stop() {
      isStopped = true;
      next?.cancel();
      events.stop();
      for (const watch of Object.values(watches)) watch.stop();
    },
  };
}
