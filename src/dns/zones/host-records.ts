/**
 * Adds the addresses of single hosts to zones. A record at `*.host1` makes `host1` exist, so the wildcard above no longer matches it (RFC 4592
 * section 2.2.1). It therefore gets a copy of that wildcard, as do other ancestors that begin to exist, also below themselves.
 */

import { patched } from '../../base/patched-map.ts';
import type { HostName } from '../../projections/agents/host-names.ts';
import { familyOf } from '../../projections/answers/address-family.ts';
import { types } from '../protocol/codes.ts';
import { type Name, nameOf, suffixesOf, textOf, wildcardBelow } from '../protocol/names.ts';
import { encodeRdata } from '../protocol/rdata.ts';
import type { RRset } from '../protocol/reply.ts';
import { closestEncloser, closestZone, cutAbove, type Zone, type ZoneNode, type ZoneSet } from './zone.ts';

export interface ZonesWithCopies {
  readonly zones: ZoneSet;
  /** By the service of a wildcard or of the target of an alias, the further services that need its answer. */
  readonly copies: ReadonlyMap<string, readonly string[]>;
}

export function withChangedNodes(base: ZoneSet, changed: ReadonlyMap<Zone, Map<Name, ZoneNode>>): ZoneSet {
  if (changed.size === 0) return base;
  const zones = new Map(base.zones);
  for (const [zone, nodes] of changed) zones.set(zone.apex, { ...zone, nodes: patched(zone.nodes, nodes) });
  return { ...base, zones };
}

/** A name that the zone has, or delegates, stays as it is. */
export function withHosts(base: ZoneSet, hosts: readonly HostName[]): ZonesWithCopies {
  const changed = new Map<Zone, Map<Name, ZoneNode>>();
  const copies = new Map<string, string[]>();
  for (const host of hosts) {
    const owner = nameOf(host.name);
    const zone = owner && closestZone(base.zones, owner);
    if (!owner || !zone || cutAbove(zone, owner) !== undefined || zone.nodes.has(owner)) continue;
    const nodes = changed.getOrInsertComputed(zone, () => new Map());
    nodes.set(owner, { rrsets: addressRRsets(owner, host), service: undefined });
    const wildcard = zone.nodes.get(wildcardBelow(closestEncloser(zone, owner)));
    const added = suffixesOf(owner).filter((name) => name.length > zone.apex.length && !zone.nodes.has(name) && !nodes.has(name));
    for (const name of added.flatMap((each) => (wildcard === undefined ? [each] : [each, wildcardBelow(each)]))) {
      if (nodes.has(name)) continue;
      const rrsets = new Map(Array.from(wildcard?.rrsets ?? [], ([type, rrset]) => [type, { ...rrset, owner: name }]));
      nodes.set(name, { rrsets, service: wildcard?.service === undefined ? undefined : textOf(name) });
      if (wildcard?.service !== undefined) copies.getOrInsertComputed(wildcard.service, () => []).push(textOf(name));
    }
  }
  return { zones: withChangedNodes(base, changed), copies };
}

export function addressRRsets(
  owner: Name,
  { addresses, ttlSeconds }: Pick<HostName, 'addresses' | 'ttlSeconds'>,
): ReadonlyMap<number, RRset> {
  const rrsets = new Map<number, RRset>();
  for (const data of addresses) {
    const family = familyOf(data);
    const type = types[family];
    rrsets.set(type, { owner, type, ttlSeconds, rdata: [...(rrsets.get(type)?.rdata ?? []), encodeRdata({ type: family, data })] });
  }
  return rrsets;
}
