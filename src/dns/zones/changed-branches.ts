/**
 * Adds the names of clusters to zones by changing the previous result. A *branch* is a name with everything below it. If the zone has the
 * parent of that name, the nodes of the branch depend only on the zone, the derived names in the branch, and the wildcard beside it. So only
 * the branches with a change are derived again. The result equals that of `withDerivedNames`; a property test compares them.
 */
import { removedAndAppended } from '../../base/lists.ts';
import { patched } from '../../base/patched-map.ts';
import { isAtOrBelow, isWildcard, type Name, nameOf, parentOf, suffixesOf, textOf, wildcardBelow } from '../protocol/names.ts';
import { derivedNodes, withDerivedNames } from './derived-names.ts';
import type { ZonesWithCopies } from './host-records.ts';
import { closestZone, differingNodes, type Zone, type ZoneNode, type ZoneSet } from './zone.ts';

interface Sources {
  readonly base: ZoneSet;
  readonly services: readonly string[];
  readonly waiting: readonly string[];
}

export interface DerivedZones extends ZonesWithCopies {
  readonly sources: Sources;
  /** The results of `isUsed` that the zones depend on. */
  readonly uses: ReadonlyMap<string, boolean>;
}

type IsUsed = (wildcard: string) => boolean;

/** Each branch is searched in the list of names. For more changes, deriving all names costs less. */
const changesMax = 32;

export function derivedZonesAfter(before: DerivedZones | undefined, sources: Sources, isUsed: IsUsed): DerivedZones {
  const { base, services, waiting } = sources;
  const isRelative = before !== undefined && services.length > 0 && [...before.uses].every(([name, wasUsed]) => isUsed(name) === wasUsed);
  const branches = isRelative ? changedBranches(before.sources, sources) : undefined;
  const uses = new Map(branches && before?.uses);
  const notingUse: IsUsed = (wildcard) => uses.getOrInsertComputed(wildcard, () => isUsed(wildcard));
  const built = before && branches && withBranches(before, sources, branches, notingUse);
  return { ...(built ?? withDerivedNames(base, services, notingUse, new Set(waiting))), sources, uses };
}

interface Branches {
  /** The highest name of each branch. */
  readonly tops: readonly Name[];
  /** The names that differ without any derived name. */
  readonly ofBase: readonly Name[];
}

/** Undefined: too much differs. */
function changedBranches(old: Sources, { base, services, waiting }: Sources): Branches | undefined {
  if (old.base.zones.size !== base.zones.size) return undefined;
  const ofBase: Name[] = [];
  for (const [apex, zone] of base.zones) {
    const oldZone = old.base.zones.get(apex);
    if (oldZone === undefined) return undefined;
    for (const name of differingNodes(zone, oldZone)) ofBase.push(name);
  }
  const lists = [removedAndAppended(old.services, services), removedAndAppended(old.waiting, waiting)];
  const derived = lists.flatMap(({ removed, appended }) => [...removed, ...appended]);
  if (ofBase.length + derived.length > changesMax) return undefined;
  const names = [...ofBase, ...derived.flatMap((name) => nameOf(name) ?? [])];
  return { tops: names.flatMap((name) => topOfBranch(base, name) ?? []), ofBase };
}

/** A wildcard affects everything below its parent. Undefined: the name is in no zone. */
function topOfBranch({ zones }: ZoneSet, name: Name): Name | undefined {
  const zone = closestZone(zones, name);
  return zone && suffixesOf(name).find((each) => each === zone.apex || (!isWildcard(each) && zone.nodes.has(parentOf(each) as Name)));
}

function withBranches(before: DerivedZones, sources: Sources, { tops, ofBase }: Branches, isUsed: IsUsed): ZonesWithCopies {
  const isChanged = inBranches(tops);
  const beside = new Set(tops.map((top) => textOf(wildcardBelow(parentOf(top) as Name))));
  const isNeeded = (name: string): boolean => isChanged(name) || beside.has(name);
  const derive = ({ base, services, waiting }: Sources) =>
    derivedNodes(base, services.filter(isNeeded), isUsed, new Set(waiting.filter(isNeeded)));
  const [old, next] = [derive(before.sources), derive(sources)];
  const zones = new Map<Name, Zone>();
  for (const [apex, zone] of sources.base.zones) {
    const { nodes } = before.zones.zones.get(apex) as Zone;
    const patch = new Map<Name, ZoneNode | undefined>();
    for (const name of [...ofBase, ...(old.nodes.get(apex)?.keys() ?? []), ...(next.nodes.get(apex)?.keys() ?? [])]) {
      const node = next.nodes.get(apex)?.get(name) ?? zone.nodes.get(name);
      if (node !== nodes.get(name) && tops.some((top) => isAtOrBelow(name, top))) patch.set(name, node);
    }
    zones.set(apex, nodes === zone.nodes && patch.size === 0 ? zone : { ...zone, nodes: patched(nodes, patch) });
  }
  const copies = new Map(before.copies);
  for (const wildcard of new Set([...old.copies.keys(), ...next.copies.keys()])) {
    const kept = copies.get(wildcard)?.filter((name) => !isChanged(name)) ?? [];
    const names = kept.concat(next.copies.get(wildcard)?.filter(isChanged) ?? []);
    if (names.length > 0) copies.set(wildcard, names);
    else copies.delete(wildcard);
  }
  return { zones: { ...sources.base, zones }, copies };
}

/** Compares texts, because encoding thousands of names takes as long as deriving them. */
function inBranches(tops: readonly Name[]): (name: string) => boolean {
  const texts = tops.map((top) => textOf(top));
  return (name) => texts.some((top) => name.endsWith(top) && (name === top || name.at(-top.length - 1) === '.'));
}
