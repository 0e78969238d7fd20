/**
 * Finds the load balancers that the checks of an overwatch bypass, because it runs in this cluster. That is so if the agent reaches it at an
 * address of a Service of type LoadBalancer. The status of an Ingress or a Gateway has no `ipMode`, so the Services decide for these too.
 */
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { type ClusterName, clusterLimits } from '../../../events/kubernetes/clusters.ts';
import type { Service } from './objects.ts';

/** `overwatch`: its address. Returns only addresses of names. */
export function bypassedBalancers(overwatch: string, services: Iterable<Service>, names: Iterable<ClusterName>): readonly string[] {
  const balancers = Array.from(services).flatMap(({ balancer }) => balancer ?? []);
  const canonical = (texts: readonly string[]) => new Set(texts.flatMap((text) => canonicalAddress(text) ?? []));
  if (!canonical(balancers.flatMap(({ addresses }) => addresses)).has(canonicalAddress(overwatch) ?? '')) return [];
  const bypassed = canonical(balancers.flatMap((balancer) => balancer.bypassed));
  const used = new Set(
    Array.from(names).flatMap(({ addresses, spares }) => [...addresses, ...(spares ?? [])].filter((address) => bypassed.has(address))),
  );
  return [...used].sort().slice(0, clusterLimits.bypassedMax);
}
