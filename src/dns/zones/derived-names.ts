/**
 * Adds the names of Kubernetes clusters to zones. A new name hides a wildcard from itself, from its new ancestors and from everything below
 * them (RFC 4592 section 2.2.1), so these get copies of the wildcard:
 *
 *     name                    records              addresses
 *     the new one             of the wildcard      its own
 *     a new ancestor          of the wildcard      of the wildcard
 *     below either of them    of the wildcard      of the wildcard; left out below the new name if the wildcard has nothing
 *
 * A name that still waits for an address is added only if the zone would deny it. It then gets the service that has no answer.
 */

import { patched } from '../../base/patched-map.ts';
import { types } from '../protocol/codes.ts';
import { isWildcard, type Name, nameOf, suffixesOf, textOf, wildcardBelow } from '../protocol/names.ts';
import type { ZonesWithCopies } from './host-records.ts';
import { unreported } from './unreported-names.ts';
import { closestZone, cutAbove, type Zone, type ZoneNode, type ZoneSet } from './zone.ts';

interface Draft {
  readonly zone: Zone;
  readonly nodes: Map<Name, ZoneNode>;
  /** By the service of a copy, that of its wildcard. */
  readonly originals: Map<string, string>;
}

/** A name that has addresses in its zone, or is delegated, stays as it is. `isUsed`: whether a wildcard's service has anything to answer. */
export function withDerivedNames(
  base: ZoneSet,
  services: readonly string[],
  isUsed: (wildcard: string) => boolean,
  waiting: ReadonlySet<string>,
): ZonesWithCopies {
  const { nodes, copies } = derivedNodes(base, services, isUsed, waiting);
  if (nodes.size === 0) return { zones: base, copies };
  const zones = new Map(base.zones);
  for (const [apex, patch] of nodes) {
    const zone = zones.get(apex) as Zone;
    zones.set(apex, { ...zone, nodes: patched(zone.nodes, patch) });
  }
  return { zones: { ...base, zones }, copies };
}

interface DerivedNodes extends Pick<ZonesWithCopies, 'copies'> {
  /** By the apex of their zone. */
  readonly nodes: ReadonlyMap<Name, Zone['nodes']>;
}

/** The nodes that `withDerivedNames` adds or replaces. */
export function derivedNodes(
  base: ZoneSet,
  services: readonly string[],
  isUsed: (wildcard: string) => boolean,
  waiting: ReadonlySet<string>,
): DerivedNodes {
  const drafts = new Map<Zone, Draft>();
  const originals = new Map<string, string>();
  // A name copies the closest wildcard, which may be a derived one.
  const wildcards = services.filter((service) => service.startsWith('*')).sort((one, other) => one.length - other.length);
  // No name may copy a waiting wildcard, because the copy would keep the answer that it had before.
  const ofWaiting = [...waiting].sort(
    (one, other) => Number(one.startsWith('*')) - Number(other.startsWith('*')) || other.length - one.length,
  );
  for (const name of [...wildcards, ...services.filter((each) => !each.startsWith('*')), ...ofWaiting]) {
    const owner = nameOf(name);
    const zone = owner && closestZone(base.zones, owner);
    if (!owner || !zone || cutAbove(zone, owner) !== undefined) continue;
    addName(
      drafts.getOrInsertComputed(zone, () => ({ zone, nodes: new Map(), originals })),
      owner,
      waiting.has(name) ? unreported : name,
      isUsed,
    );
  }
  const copies = new Map<string, string[]>();
  for (const [copy, wildcard] of originals) copies.getOrInsertComputed(wildcard, () => []).push(copy);
  return { nodes: new Map(Array.from(drafts.values(), ({ zone, nodes }) => [zone.apex, nodes])), copies };
}

const noRecords: ZoneNode['rrsets'] = new Map();
const addressTypes: readonly number[] = [types.A, types.AAAA, types.CNAME];

function addName({ zone, nodes, originals }: Draft, owner: Name, service: string, isUsed: (wildcard: string) => boolean): void {
  const nodeAt = (name: Name) => nodes.get(name) ?? zone.nodes.get(name);
  const known = nodeAt(owner);
  if (known !== undefined && addressTypes.some((type) => known.rrsets.has(type))) return;
  const names = suffixesOf(owner);
  const added = names.slice(0, names.findIndex(nodeAt));
  const wildcard = added.length === 0 ? undefined : nodeAt(wildcardBelow(names[added.length] as Name));
  if (service === unreported && answersAddresses(known ?? wildcard, originals, isUsed)) return;
  const original = wildcard?.service && (originals.get(wildcard.service) ?? wildcard.service);
  const hasAnything = wildcard !== undefined && (wildcard.rrsets.size > 0 || (original !== undefined && isUsed(original)));
  const below = added.filter((name) => wildcard !== undefined && !isWildcard(name) && (name !== owner || hasAnything));
  // A name that is too long for a label below it hides nothing.
  for (const name of [...added.slice(1), ...below.map(wildcardBelow).filter((each) => nameOf(textOf(each)) !== undefined)]) {
    nodes.set(name, { rrsets: recordsAt(name, wildcard), service: original && textOf(name) });
    if (original !== undefined) originals.set(textOf(name), original);
  }
  const inherited = [...recordsAt(owner, wildcard)].filter(([type]) => !addressTypes.includes(type));
  nodes.set(owner, { rrsets: known?.rrsets ?? (inherited.length === 0 ? noRecords : new Map(inherited)), service });
  originals.delete(service === unreported ? textOf(owner) : service);
}

function answersAddresses(node: ZoneNode | undefined, originals: Draft['originals'], isUsed: (wildcard: string) => boolean): boolean {
  if (node?.service === undefined) return addressTypes.some((type) => node?.rrsets.has(type));
  return isUsed(originals.get(node.service) ?? node.service);
}

function recordsAt(owner: Name, wildcard: ZoneNode | undefined): ZoneNode['rrsets'] {
  if (wildcard === undefined || wildcard.rrsets.size === 0) return noRecords;
  return new Map(Array.from(wildcard.rrsets, ([type, rrset]) => [type, { ...rrset, owner }]));
}
