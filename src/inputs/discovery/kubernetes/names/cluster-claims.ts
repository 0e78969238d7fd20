/**
 * Holds the objects of a cluster, and finds the hosts that a change concerns. Indexes lead from a host to its claims, from a Service to
 * the claims that use it, and from a Gateway to its routes, so the cost of a change does not depend on the number of objects.
 */
import type { z } from 'zod';
import type { ObjectKind } from '../../../../events/kubernetes/clusters.ts';
import { createObjectStore, type ObjectStore } from '../object-store.ts';
import {
  endpointSliceSchema,
  type Gateway,
  gatewaySchema,
  ingressSchema,
  type LabelledObject,
  listenerSetSchema,
  type ObjectReference,
  objectKey,
  parentKey,
  routeSchema,
  type Service,
  serviceSchema,
} from '../objects.ts';
import type { ResourceName } from '../resources.ts';
import type { SetWarnings } from '../warning.ts';
import { claimsOfObject, type HostClaim, type ObjectClaims } from './claims.ts';

export interface ClusterClaims {
  readonly stores: Readonly<Record<ResourceName, ObjectStore<unknown>>>;
  /** Reads the changed objects of these kinds, and returns the hosts that may have changed since the last call. */
  takeChangedHosts(kinds: readonly ObjectKind[]): Set<string>;
  hosts(): Iterable<string>;
  services(): Iterable<Service>;
  /** False for ListenerSets while no route names one. */
  needs(resource: ResourceName): boolean;
  claimsOf(host: string): readonly HostClaim[];
  /** Why the Service takes no requests, as the end of a sentence; null: it does. */
  faultOf(service: string): string | null;
  /** Whether the object exists, and its label is not "false". */
  isLabelled(object: ObjectReference): boolean;
}

/** Arrays would make a removal from a large group slow. */
class Groups<T> extends Map<string, Set<T>> {
  include(key: string, member: T, isMember: boolean): void {
    const members = this.get(key) ?? new Set();
    if (isMember) this.set(key, members.add(member));
    else if (members.delete(member) && members.size === 0) this.delete(key);
  }
}

/** `changed` is called when `takeChangedHosts` has work. */
export function createClusterClaims(setWarnings: SetWarnings, changed: () => void): ClusterClaims {
  const objects = new Map<string, ObjectClaims>();
  const claimsByHost = new Groups<HostClaim>();
  const claimsByService = new Groups<HostClaim>();
  const routesByGateway = new Groups<string>();
  const setsByGateway = new Groups<string>();
  const routesWithSets = new Set<string>();
  const servingSlices = new Map<string, number>();
  const changedKeys = { Ingress: new Set<string>(), HTTPRoute: new Set<string>(), Service: new Set<string>() };
  let changedHosts = new Set<string>();

  function storeOf<T>(kind: ObjectKind | null, schema: z.ZodType<T | null>, receive: (key: string, now?: T, before?: T) => void) {
    return createObjectStore<T>({
      schema,
      changed(key, now, before) {
        receive(key, now, before);
        changed();
      },
      unreadableChanged(key, object) {
        changed();
        if (kind === null) return;
        const text = `The agent cannot read ${object?.flaw}; an earlier version of the object stays in use`;
        const warning = { reason: 'UnreadableObject', subject: '', text, remedy: 'Correct the field' } as const;
        setWarnings(`form of ${kind} ${key}`, object === undefined ? [] : [{ ...warning, object: { ...object, kind } }]);
      },
    });
  }

  const stores = {
    ingresses: storeOf('Ingress', ingressSchema, (key) => changedKeys.Ingress.add(key)),
    httproutes: storeOf('HTTPRoute', routeSchema, (key) => changedKeys.HTTPRoute.add(key)),
    gateways: storeOf(null, gatewaySchema, (key) => {
      const gateway = parentKey('Gateway', key);
      for (const parent of [gateway, ...(setsByGateway.get(gateway) ?? [])]) parentChanged(parent);
    }),
    listenersets: storeOf(null, listenerSetSchema, (key, now, before) => {
      const set = parentKey('ListenerSet', key);
      if (before !== undefined) setsByGateway.include(before.gateway, set, false);
      if (now !== undefined) setsByGateway.include(now.gateway, set, true);
      parentChanged(set);
    }),
    services: storeOf('Service', serviceSchema, (key, now, before) => {
      if (now?.labelled || before?.labelled) changedKeys.Service.add(key);
      if (now?.isExternalName !== before?.isExternalName) serviceChanged(key);
    }),
    endpointslices: storeOf(null, endpointSliceSchema, (_key, now, before) => {
      if (now?.isServing) countSlices(now.service, 1);
      if (before?.isServing) countSlices(before.service, -1);
    }),
  };

  function parentChanged(parent: string): void {
    for (const route of routesByGateway.get(parent) ?? []) changedKeys.HTTPRoute.add(route);
  }

  function gatewayOf(parent: string): Gateway | undefined {
    const [kind, key = ''] = parent.split(' ');
    if (kind === 'Gateway') return stores.gateways.get(key);
    const set = stores.listenersets.get(key);
    return set && { listeners: set.listeners, addresses: gatewayOf(set.gateway)?.addresses ?? [] };
  }

  function serviceChanged(service: string): void {
    for (const { host } of claimsByService.get(service) ?? []) changedHosts.add(host);
  }

  function countSlices(service: string, difference: number): void {
    const before = servingSlices.get(service) ?? 0;
    if (before + difference === 0) servingSlices.delete(service);
    else servingSlices.set(service, before + difference);
    if (before === 0 || before + difference === 0) serviceChanged(service);
  }

  function labelledObject(kind: ObjectKind, key: string): LabelledObject | undefined {
    if (kind === 'Service') return stores.services.get(key)?.labelled ?? undefined;
    return kind === 'Ingress' ? stores.ingresses.get(key) : stores.httproutes.get(key);
  }

  function link(key: string, { object, claims }: ObjectClaims, isLinked: boolean): void {
    for (const { gateway } of object.kind === 'HTTPRoute' ? object.parents : []) {
      routesByGateway.include(gateway, key, isLinked);
      if (gateway.startsWith('ListenerSet')) routesWithSets[isLinked ? 'add' : 'delete'](key);
    }
    for (const claim of claims) {
      changedHosts.add(claim.host);
      claimsByHost.include(claim.host, claim, isLinked);
      for (const service of claim.services) claimsByService.include(service, claim, isLinked);
    }
  }

  function readObject(kind: ObjectKind, key: string): void {
    const id = `${kind} ${key}`;
    const [object, before] = [labelledObject(kind, key), objects.get(id)];
    if (before !== undefined) link(key, before, false);
    const read = object && claimsOfObject(object, before?.object.uid === object.uid ? before : undefined, gatewayOf);
    if (read === undefined) objects.delete(id);
    else {
      objects.set(id, read.result);
      link(key, read.result, true);
    }
    setWarnings(id, read?.warnings ?? []);
  }

  return {
    stores,
    takeChangedHosts(kinds) {
      for (const kind of kinds) {
        for (const key of changedKeys[kind]) readObject(kind, key);
        changedKeys[kind].clear();
      }
      const hosts = changedHosts;
      changedHosts = new Set();
      return hosts;
    },
    hosts: () => claimsByHost.keys(),
    services: stores.services.values,
    needs: (resource) => resource !== 'listenersets' || routesWithSets.size > 0,
    claimsOf: (host) => [...(claimsByHost.get(host) ?? [])],
    faultOf(key) {
      const service = stores.services.get(key);
      if (service === undefined && !stores.services.unreadable.has(key)) return 'does not exist';
      return service?.isExternalName || servingSlices.has(key) ? null : 'has no serving endpoint';
    },
    isLabelled(reference) {
      const object = labelledObject(reference.kind, objectKey(reference));
      return object?.uid === reference.uid && object.enabled !== 'false';
    },
  };
}
