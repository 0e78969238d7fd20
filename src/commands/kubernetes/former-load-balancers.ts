/**
 * Decides which load balancers a cluster keeps although it reports others now. The status of an object may name an address long before
 * that works, or flap. A kept one is an ordinary server, so checks, drains and overrides apply. The first row that matches decides:
 *
 *     the earlier server                                          result
 *     has an address that is still reported, on whichever port    follows the report
 *     has never passed a check, or was a spare                    is removed
 *     has a healthy successor that does not fail from outside     is removed
 *     any other                                                   stays
 *
 * Successors are the reported addresses of its family, or all if there are none. If some are newer than the server, only these count.
 */
import { type ClusterName, clusterLimits } from '../../events/kubernetes/clusters.ts';
import { familyOf } from '../../projections/answers/address-family.ts';
import { failsOutside, healthOf } from '../../projections/health/health.ts';
import { type Server, serverOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';

/** Implements the table above. `addresses`: the accepted ones of the report, without its spares. */
export function keptLoadBalancers(
  { health, registry }: State,
  { name, port, weight }: ClusterName,
  earlier: readonly Server[],
  { addresses, spares }: Readonly<Record<'addresses' | 'spares', readonly string[]>>,
): readonly Server[] {
  function stays(server: Server): boolean {
    if (addresses.includes(server.address) || spares.includes(server.address)) return false;
    const hasPassed = (healthOf(health, name, server.address, server.port)?.lastOkAt ?? null) !== null;
    if (!hasPassed || (server.weight === 0 && weight > 0)) return false;
    const ofFamily = narrowed(addresses, (address) => familyOf(address) === familyOf(server.address));
    const isNewer = (address: string) =>
      (serverOf(registry, name, address, port)?.registeredAt ?? Number.POSITIVE_INFINITY) > server.registeredAt;
    const successors = narrowed(ofFamily, isNewer).map((address) => healthOf(health, name, address, port));
    return !successors.some((each) => each?.status === 'healthy' && !failsOutside(each));
  }
  return earlier.filter(stays).slice(0, clusterLimits.addressesMax);
}

function narrowed(addresses: readonly string[], isPreferred: (address: string) => boolean): readonly string[] {
  return addresses.some(isPreferred) ? addresses.filter(isPreferred) : addresses;
}
