/**
 * Adds the TXT records of ACME challenges to zones. A record at `_acme-challenge.app` makes `app` exist, so a wildcard no longer matches it
 * or the names below it (RFC 4592 section 2.2.1). Each ancestor that begins to exist therefore gets a copy of that wildcard, at itself and
 * below itself.
 */

import type { Challenge } from '../../projections/intent/challenges.ts';
import { types } from '../protocol/codes.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { type Name, nameOf, suffixesOf, textOf, wildcardBelow } from '../protocol/names.ts';
import { withChangedNodes, type ZonesWithCopies } from './host-records.ts';
import { challengeTtlSeconds, closestEncloser, closestZone, cutAbove, type Zone, type ZoneNode, type ZoneSet } from './zone.ts';

const empty: ZoneNode = { rrsets: new Map(), service: undefined };

/** Leaves out challenges that DNS could not answer with: outside the zones, below a delegation, or beside a CNAME. */
export function withChallenges(base: ZoneSet, challenges: readonly Pick<Challenge, 'name' | 'value'>[]): ZonesWithCopies {
  const changed = new Map<Zone, Map<Name, ZoneNode>>();
  const copies = new Map<string, string[]>();
  for (const { name, value } of challenges) {
    const owner = nameOf(name);
    const zone = owner && closestZone(base.zones, owner);
    if (!owner || !zone || cutAbove(zone, owner) !== undefined || zone.nodes.get(owner)?.rrsets.has(types.CNAME)) continue;
    const nodes = changed.getOrInsertComputed(zone, () => new Map());
    const wildcard = zone.nodes.get(wildcardBelow(closestEncloser(zone, owner)));
    for (const ancestor of suffixesOf(owner).slice(1)) {
      if (nodes.has(ancestor) || zone.nodes.has(ancestor) || owner === zone.apex) break;
      nodes.set(ancestor, empty);
      if (wildcard === undefined) continue;
      for (const each of [ancestor, wildcardBelow(ancestor)]) {
        const rrsets = new Map(Array.from(wildcard.rrsets, ([type, rrset]) => [type, { ...rrset, owner: each }]));
        nodes.set(each, { rrsets, service: wildcard.service === undefined ? undefined : textOf(each) });
        if (wildcard.service !== undefined) copies.getOrInsertComputed(wildcard.service, () => []).push(textOf(each));
      }
    }
    nodes.set(owner, withText(nodes.get(owner) ?? zone.nodes.get(owner) ?? empty, owner, value));
  }
  return { zones: withChangedNodes(base, changed), copies };
}

/** Static TXT records of the name stay. */
function withText(node: ZoneNode, owner: Name, value: string): ZoneNode {
  const added = Buffer.concat([Buffer.of(value.length), Buffer.from(value, 'latin1')]);
  const rdata = [...(node.rrsets.get(types.TXT)?.rdata ?? []).filter((each) => !added.equals(each)), added];
  // Peers in a partition can together exceed the limits that each of them applies.
  if (rdata.reduce((bytes, { length }) => bytes + length + 12, 0) > dnsLimits.rrsetBytesMax) return node;
  return { ...node, rrsets: new Map([...node.rrsets, [types.TXT, { owner, type: types.TXT, ttlSeconds: challengeTtlSeconds, rdata }]]) };
}
