/** The record sets of one zone as DNS serves them at this moment, in text. Keys, signatures and denials are left out: each signer has its own. */
import type { Steps } from '../../base/steps.ts';
import { type Family, families } from '../../projections/answers/address-family.ts';
import { variantsOf } from '../../projections/answers/client-answers.ts';
import type { AnswerVariant } from '../../projections/routing/answer-variants.ts';
import { type AnswerSource, type ExistingName, fixedRecords } from '../authority/records-at.ts';
import { types } from '../protocol/codes.ts';
import { isAtOrBelow, type Name } from '../protocol/names.ts';
import type { RRset } from '../protocol/reply.ts';
import { isPlaceholder, unreported } from '../zones/unreported-names.ts';
import { addressesOf, nameserverHostsOf, soaOf, type Zone } from '../zones/zone.ts';
import { absoluteNameText, mnemonicOfType, recordDataText } from './record-text.ts';

export interface ServedSet {
  /** With the final dot. */
  readonly name: string;
  readonly type: string;
  readonly ttl: number;
  /** Empty: the name has no address of this type at the moment. */
  readonly data: string[];
  /** `static`, `load-balanced`, `alias`, or `nested-zone` for the delegation to another zone of this node. */
  readonly source: string;
  /** Of an alias. */
  readonly target?: string | undefined;
  /** Records of a load-balanced name that only some clients receive, each as its type and data. */
  readonly others?: string[] | undefined;
}

interface ServedZone {
  /** The SOA is first, and each name is followed by the names below it. */
  readonly sets: ServedSet[];
  /** False: names may be missing, because the node lacks its data or the list of a cluster. */
  readonly isComplete: boolean;
}

/** `aliases`: the target of each name with an ALIAS record. One name per step. */
export function* servedZoneOf(zone: Zone, source: AnswerSource, aliases: ReadonlyMap<Name, string>): Steps<ServedZone> {
  const byName: (readonly [key: string, sets: readonly ServedSet[]])[] = [];
  let isComplete = source.zones.withheld === undefined;
  for (const [name, node] of zone.nodes) {
    isComplete &&= node.service !== unreported && node.isWithheld !== true;
    byName.push([orderKeyOf(name), setsAt({ zone, node, name }, source, aliases.get(name))]);
    yield;
  }
  byName.sort(([one], [other]) => (one < other ? -1 : 1));
  const soa = textSet(soaOf(zone, source.serialOf(zone), 'answer'), 'static');
  return { sets: [soa, ...byName.flatMap(([, sets]) => sets)], isComplete };
}

function orderKeyOf(name: Name): string {
  return absoluteNameText(name).split('.').reverse().join(' ');
}

function textSet({ owner, type, ttlSeconds, rdata }: RRset, source: string): ServedSet {
  const data = rdata.map((bytes) => recordDataText(type, Buffer.from(bytes)));
  return { name: absoluteNameText(owner), type: mnemonicOfType(type), ttl: ttlSeconds, data, source };
}

function setsAt(existing: ExistingName, source: AnswerSource, target: string | undefined): readonly ServedSet[] {
  const { zone, node, name } = existing;
  if (name !== zone.apex && source.zones.zones.has(name)) return nestedDelegation(existing, source);
  const rrsets = [...node.rrsets.values()].filter(({ type }) => type !== types.DNSKEY).sort((a, b) => a.type - b.type);
  const sets = [...rrsets.map((rrset) => textSet(rrset, 'static')), ...loadBalancedSets(existing, source)];
  if (target === undefined) return sets;
  const isAddress = ({ type }: ServedSet): boolean => type === 'A' || type === 'AAAA';
  const addresses = sets.some(isAddress) ? sets.filter(isAddress) : [withoutAddress(name)];
  return [...addresses.map((set) => ({ ...set, source: 'alias', target })), ...sets.filter((set) => !isAddress(set))];
}

/** The DS records follow from the keys of the nested zone, and its glue is stored in that zone. */
function nestedDelegation(existing: ExistingName, source: AnswerSource): readonly ServedSet[] {
  const { zone, node, name } = existing;
  const nameservers = node.rrsets.get(types.NS);
  const hosts = (nameservers === undefined ? [] : nameserverHostsOf(nameservers)).filter((host) => isAtOrBelow(host, name));
  const glue = hosts.flatMap((host) => (host !== name && zone.nodes.has(host) ? [] : addressesOf(source.zones.zones, host)));
  return [nameservers, fixedRecords(existing, types.DS, source), ...glue].flatMap((rrset) => (rrset ? textSet(rrset, 'nested-zone') : []));
}

const withoutAddress = (name: Name): ServedSet => ({ name: absoluteNameText(name), type: 'A', ttl: 0, data: [], source: 'load-balanced' });

/**
 * A zone file has one answer for all clients, and no CNAME beside other records. A mix of all regions could send clients to addresses
 * that only another network reaches, so the first row that applies is taken, and the rest is listed in `others`:
 *
 * | clients without a region receive | other clients receive | records         |
 * |----------------------------------|-----------------------|-----------------|
 * | addresses                        | anything              | these addresses |
 * | only a CNAME                     | anything              | the first CNAME |
 * | nothing                          | addresses or a CNAME  | those           |
 * | nothing                          | nothing               | an empty set    |
 */
function loadBalancedSets({ zone, node, name }: ExistingName, source: AnswerSource): readonly ServedSet[] {
  if (node.service === undefined || isPlaceholder(node.service)) return [];
  const answer = source.answerOf(node.service);
  const recordsFor = (clients: 'default' | 'all'): readonly TypedData[] =>
    families.flatMap((family) => {
      const ofFamily = answer?.families[family];
      if (ofFamily === undefined) return [];
      return (clients === 'all' ? variantsOf(ofFamily) : ofFamily.answerSet.variants).flatMap((variant) => recordsIn(variant, family));
    });
  const [usual, all] = [recordsFor('default'), recordsFor('all')];
  const offered = usual.length > 0 ? usual : all;
  const addresses = offered.filter(({ type }) => type !== 'CNAME');
  const taken = addresses.length > 0 || node.rrsets.size > 0 || name === zone.apex ? addresses : offered.slice(0, 1);
  const others = new Set(all.map(({ type, data }) => `${type} ${data}`));
  for (const { type, data } of taken) others.delete(`${type} ${data}`);
  const sets = [...new Set(taken.map(({ type }) => type))].map((type) => ({
    ...withoutAddress(name),
    type,
    ttl: answer?.ttlSeconds ?? 0,
    data: [...new Set(taken.filter((record) => record.type === type).map(({ data }) => data))].sort(),
  }));
  const [first = withoutAddress(name), ...rest] = sets;
  return [{ ...first, ...(others.size > 0 && { others: [...others] }) }, ...rest];
}

interface TypedData {
  readonly type: Family | 'CNAME';
  readonly data: string;
}

function recordsIn({ cname, addresses }: AnswerVariant, family: Family): readonly TypedData[] {
  return cname === undefined ? addresses.map((data) => ({ type: family, data })) : [{ type: 'CNAME', data: `${cname}.` }];
}
