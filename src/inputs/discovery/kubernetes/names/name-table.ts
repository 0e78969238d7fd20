/**
 * The names of a cluster, computed from the claims of its objects. A name drains while one of its Services has no serving endpoint:
 *
 *     the name                                          draining
 *     is new, or drains already                         at once
 *     Services or EndpointSlices are not being watched  not before they are
 *     else                                              after 150 ms: a slice may be replaced, and watches are not ordered among each other
 */
import { isDeepStrictEqual } from 'node:util';
import { objectKinds } from '../../../../base/values/vocabulary.ts';
import { type ClusterName, clusterLimits, type ObjectKind } from '../../../../events/kubernetes/clusters.ts';
import type { ObjectReference } from '../objects.ts';
import { type ObjectWarning, printableLine, type SetWarnings } from '../warning.ts';
import type { HostClaim } from './claims.ts';
import type { ClusterClaims } from './cluster-claims.ts';
import { mergeHostClaims } from './merge-claims.ts';
import { type Ownership, oldestFirst } from './ownership.ts';

export interface ClusterView {
  readonly now: number;
  /** The kinds that are listed, with all that they depend on. A kind never leaves. */
  readonly kinds: readonly ObjectKind[];
  readonly areEndpointsCurrent: boolean;
}

export interface NameTable {
  readonly names: ReadonlyMap<string, ClusterName>;
  /** Applies the changes in the index, and returns the names that differ. */
  update(view: ClusterView): readonly string[];
  /** When a delayed drain needs the next update. */
  nextDrainAt(): number | undefined;
  /** How many names exceed the limit. */
  excess(): number;
  /** The objects of the namespace that has the name. */
  objectsOf(name: string): readonly ObjectReference[];
}

const drainDelayMs = 150;
const { namesMax } = clusterLimits;

function lostHost({ object, host }: HostClaim, owner: string | undefined, assigned: readonly string[] | undefined): ObjectWarning {
  if (assigned !== undefined && !assigned.includes(object.namespace)) {
    const text = `${host} is assigned to the namespace ${assigned.join(' or ')}`;
    return { object, reason: 'HostNotAssigned', subject: '', text, remedy: "Use another host, or have the agent's assignments changed" };
  }
  const text = `${host} belongs to ${owner === undefined ? 'another namespace' : `the namespace ${owner}`}, which had it first`;
  const remedy = "Use another host, remove it there, or have it assigned to this namespace in the agent's settings";
  return { object, reason: 'HostConflict', subject: '', text, remedy };
}

function drainCause({ services, lacksGrant, object }: HostClaim, index: ClusterClaims): Pick<ObjectWarning, 'text' | 'remedy'> | undefined {
  if (lacksGrant) {
    const text = `HTTPRoute ${object.namespace}/${object.name} may not use a backend in another namespace`;
    return { text, remedy: 'Create a ReferenceGrant in that namespace' };
  }
  const service = services.find((key) => index.faultOf(key) !== null);
  if (service === undefined) return undefined;
  return { text: `Service ${service} ${index.faultOf(service)}`, remedy: 'Check the Service, its selector and the readiness of its pods' };
}

export function createNameTable(index: ClusterClaims, ownership: Ownership, setWarnings: SetWarnings): NameTable {
  const names = new Map<string, ClusterName>();
  /** When each delayed drain begins, the earliest first. */
  const drainsAt = new Map<string, number>();
  const excess = new Set<string>();
  let kindCount = 0;

  function mayDrain(host: string, { now, areEndpointsCurrent }: ClusterView): boolean {
    if (names.get(host)?.draining !== null) return true;
    const at = drainsAt.get(host) ?? now + drainDelayMs;
    drainsAt.set(host, at);
    return areEndpointsCurrent && at <= now;
  }

  function drainingOf(host: string, claims: readonly HostClaim[], view: ClusterView, warnings: ObjectWarning[]): string | null {
    const causes = claims.map((claim) => drainCause(claim, index));
    const first = causes.find((cause) => cause !== undefined);
    if (first !== undefined && !mayDrain(host, view)) return null;
    drainsAt.delete(host);
    if (first === undefined) return null;
    for (const [position, { object }] of claims.entries()) {
      const { text, remedy } = causes[position] ?? first;
      warnings.push({ object, reason: 'Draining', subject: '', text: `${host} is draining in this cluster: ${text}`, remedy });
    }
    return printableLine(first.text, 512);
  }

  function compute(host: string, view: ClusterView, warnings: ObjectWarning[]): ClusterName | undefined {
    const claims = index.claimsOf(host);
    const { owner, assigned } = ownership.decide(host, claims, view.kinds.length === objectKinds.length);
    const own = claims.filter(({ object }) => object.namespace === owner);
    for (const claim of claims) if (claim.object.namespace !== owner) warnings.push(lostHost(claim, owner, assigned));
    excess.delete(host);
    if (own.length === 0) return undefined;
    if (!names.has(host) && names.size >= namesMax) {
      excess.add(host);
      const text = `${host} is not served: the cluster has ${namesMax} names already`;
      for (const { object } of own) warnings.push({ object, reason: 'TooManyNames', subject: '', text, remedy: 'Use a wildcard host' });
      return undefined;
    }
    const merged = mergeHostClaims(own);
    warnings.push(...merged.warnings);
    return { ...merged.name, isAssigned: assigned !== undefined, draining: drainingOf(host, merged.counted, view, warnings) };
  }

  /** Returns whether the name differs. */
  function refresh(host: string, view: ClusterView): boolean {
    const warnings: ObjectWarning[] = [];
    const name = compute(host, view, warnings);
    setWarnings(`host ${host}`, warnings);
    if (isDeepStrictEqual(name, names.get(host))) return false;
    if (name !== undefined) names.set(host, name);
    else {
      names.delete(host);
      drainsAt.delete(host);
    }
    return true;
  }

  /** The hosts of the oldest objects get the remaining room, so a restart selects the same ones. */
  function byAge(hosts: readonly string[]): readonly string[] {
    if (names.size + hosts.length <= namesMax) return hosts;
    const oldest = new Map(hosts.map((host) => [host, index.claimsOf(host).toSorted(oldestFirst)[0]?.object.createdAt ?? 0]));
    return hosts.toSorted((one, other) => (oldest.get(one) ?? 0) - (oldest.get(other) ?? 0) || (one < other ? -1 : 1));
  }

  return {
    names,
    update(view) {
      const hosts = index.takeChangedHosts(view.kinds);
      if (view.kinds.length !== kindCount) for (const host of [...ownership.reset(), ...index.hosts()]) hosts.add(host);
      kindCount = view.kinds.length;
      for (const [host, at] of view.areEndpointsCurrent ? drainsAt : []) if (at <= view.now) hosts.add(host);
      const [present, absent] = [[...hosts].filter((host) => names.has(host)), [...hosts].filter((host) => !names.has(host))];
      const changed = present.filter((host) => refresh(host, view));
      const waiting = names.size < namesMax ? [...excess].filter((host) => !hosts.has(host)) : [];
      const added = byAge([...absent, ...waiting]).filter((host) => refresh(host, view));
      ownership.save();
      return [...changed, ...added];
    },
    nextDrainAt: () => drainsAt.values().next().value,
    excess: () => excess.size,
    objectsOf: (name) => index.claimsOf(name).flatMap(({ object }) => (object.namespace === names.get(name)?.namespace ? object : [])),
  };
}
