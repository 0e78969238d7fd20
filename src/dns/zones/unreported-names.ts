/**
 * Keeps zones from denying names that a Kubernetes cluster may have, while this node lacks its list. Such names get a service that never
 * has an answer, so resolvers receive SERVFAIL and ask another nameserver. Below the wildcards of the invitation:
 *
 *     a name                                      gets
 *     has addresses, a CNAME or a service         no change
 *     has only other records, or names below it   that service
 *     has no wildcard below it                    a withheld wildcard with that service
 *     is a wildcard with nothing to answer        withheld
 *
 * The NSEC record of each name then ends at its own wildcard, so it covers no host name that a resolver could deny by it (RFC 8198).
 */

import { patched } from '../../base/patched-map.ts';
import { types } from '../protocol/codes.ts';
import { isAtOrBelow, isWildcard, type Name, nameOf, parentOf, textOf, wildcardBelow } from '../protocol/names.ts';
import type { ZonesWithCopies } from './host-records.ts';
import { closestZone, cutAbove, type Zone, type ZoneNode, type ZoneSet } from './zone.ts';

/** The service without an answer. No zone has this name (RFC 6761), and its queries are counted as those of other names. */
export const unreported = 'unreported.invalid';
/** The same for an ALIAS record without addresses. */
export const unresolved = 'unresolved.invalid';
export const isPlaceholder = (service: string | undefined): boolean => service === unreported || service === unresolved;
const placeholder: ZoneNode = { rrsets: new Map(), service: unreported };

/** `wildcards`: the domains below which names may be missing. `isUsed`: whether the service of one has anything to answer. */
export function withUnreportedNames(
  { zones: base, copies }: ZonesWithCopies,
  wildcards: readonly string[],
  isUsed: (wildcard: string) => boolean,
): ZoneSet {
  if (wildcards.length === 0) return base;
  const unused = new Set(wildcards.flatMap((wildcard) => (isUsed(wildcard) ? [] : [wildcard, ...(copies.get(wildcard) ?? [])])));
  const parents = wildcards.flatMap((wildcard) => nameOf(wildcard) ?? []).flatMap((name) => parentOf(name) ?? []);
  const zones = new Map(base.zones);
  for (const zone of new Set(parents.flatMap((parent) => closestZone(base.zones, parent) ?? []))) {
    const scope = new Set(parents.filter((parent) => isAtOrBelow(parent, zone.apex)));
    zones.set(zone.apex, { ...zone, nodes: patched(zone.nodes, changedNodes(zone, scope, unused)) });
  }
  return { ...base, zones };
}

function changedNodes(zone: Zone, scope: ReadonlySet<Name>, unused: ReadonlySet<string>): Map<Name, ZoneNode> {
  // An ACME client that sends updates first asks for the SOA at its challenge, and gives up after SERVFAIL.
  const withheld = (node: ZoneNode): ZoneNode => (zone.expectsChallenges ? node : { ...node, isWithheld: true });
  const below = withheld(placeholder);
  const changed = new Map<Name, ZoneNode>();
  for (const [name, node] of zone.nodes) {
    if (!isInScope(name, scope) || cutAbove(zone, name) !== undefined) continue;
    if (!hasAddresses(node)) changed.set(name, { ...node, service: unreported });
    else if (isWildcard(name) && node.rrsets.size === 0 && unused.has(node.service ?? '')) changed.set(name, withheld(node));
    const wildcard = wildcardBelow(name);
    // A name that is too long for a label below it hides nothing.
    if (!isWildcard(name) && !zone.nodes.has(wildcard) && nameOf(textOf(wildcard)) !== undefined) changed.set(wildcard, below);
  }
  return changed;
}

function hasAddresses({ service, rrsets }: ZoneNode): boolean {
  return service !== undefined || [types.A, types.AAAA, types.CNAME].some((type) => rrsets.has(type));
}

/** Whether the name is below one of the scope. No host has a label that begins with an underscore. */
function isInScope(name: Name, scope: ReadonlySet<Name>): boolean {
  const parent = parentOf(name);
  return parent !== undefined && name[1] !== '_' && (scope.has(parent) || isInScope(parent, scope));
}
