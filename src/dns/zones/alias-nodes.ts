/**
 * Adds the names of ALIAS records to zones. Their addresses are ordinary records there, so they are compiled and signed as any others.
 *
 *     the alias has          its name gets
 *     addresses              A and AAAA records
 *     a service as target    a copy of the answer of that service
 *     no address             the service without an answer: SERVFAIL, and an NSEC record that denies neither family
 */

import type { AliasRecord } from '../../projections/configuration/alias-records.ts';
import { type AliasTargets, aliasAddressesOf } from '../../projections/configuration/alias-targets.ts';
import { types } from '../protocol/codes.ts';
import { type Name, nameOf, suffixesOf } from '../protocol/names.ts';
import { addressRRsets, withChangedNodes, type ZonesWithCopies } from './host-records.ts';
import { unresolved } from './unreported-names.ts';
import { closestZone, type Zone, type ZoneNode, type ZoneSet } from './zone.ts';

const empty: ZoneNode = { rrsets: new Map(), service: undefined };

export function withAliases(base: ZoneSet, aliases: Iterable<AliasRecord>, targets: AliasTargets): ZonesWithCopies {
  const changed = new Map<Zone, Map<Name, ZoneNode>>();
  const copies = new Map<string, string[]>();
  for (const alias of aliases) {
    const owner = nameOf(alias.owner);
    const zone = owner && closestZone(base.zones, owner);
    if (!owner || !zone) continue;
    const node = zone.nodes.get(owner) ?? empty;
    // A nameserver of an overwatch that joined later keeps its address.
    if (node.rrsets.has(types.A) || node.rrsets.has(types.AAAA)) continue;
    const nodes = changed.getOrInsertComputed(zone, () => new Map());
    for (const name of suffixesOf(owner)) {
      if (zone.nodes.has(name) || nodes.has(name)) break;
      nodes.set(name, empty);
    }
    nodes.set(owner, aliasNode(node, owner, alias, targets));
    if (alias.source.kind === 'service') copies.getOrInsertComputed(alias.source.service, () => []).push(alias.owner);
  }
  return { zones: withChangedNodes(base, changed), copies };
}

/** Implements the table above. */
function aliasNode({ rrsets }: ZoneNode, name: Name, { owner, source, ttlSeconds }: AliasRecord, targets: AliasTargets): ZoneNode {
  if (source.kind === 'service') return { rrsets, service: owner };
  const { addresses } = aliasAddressesOf(targets, owner, source);
  if (addresses.length === 0) return { rrsets, service: unresolved };
  return { rrsets: new Map([...rrsets, ...addressRRsets(name, { addresses, ttlSeconds })]), service: undefined };
}
