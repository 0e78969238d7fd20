/**
 * The records at a name: static records, addresses of services, and records made from the zone itself (SOA, keys,
 * denials). Replies, denials, signatures and exports all read them here. `AnswerSource` is the read-only view of zones and
 * answers.
 */

import { type Family, families } from '../../projections/answers/address-family.ts';
import { hasServersOf, type ServiceAnswer } from '../../projections/answers/answers.ts';
import { answerSetKey } from '../../projections/answers/client-answers.ts';
import { type AnswerSet, hasOnlyCnames } from '../../projections/routing/answer-variants.ts';
import { explorationTtlSeconds } from '../../projections/routing/learned-latency.ts';
import { cachedNsecRing, type NsecChain, nsecChain } from '../dnssec/nsec.ts';
import { dsRRset, entryPointDs } from '../dnssec/signing-key.ts';
import type { Dnssec, Signatures, ZoneSigning } from '../dnssec/zone-signing.ts';
import type { ClientMap } from '../geography/client-map.ts';
import { types } from '../protocol/codes.ts';
import type { Failure } from '../protocol/failures.ts';
import { doubtTtlSeconds } from '../protocol/limits.ts';
import { type Name, nameOf } from '../protocol/names.ts';
import { addressRdata } from '../protocol/rdata.ts';
import type { RRset, Unavailable } from '../protocol/reply.ts';
import { unreported, unresolved } from '../zones/unreported-names.ts';
import { cutAbove, soaOf, type Zone, type ZoneNode, type ZoneSet } from '../zones/zone.ts';
import type { ClientAddress } from './client-address.ts';
import { answerSetFor, withheld } from './client-answer-set.ts';
import { selectVariant, type VariantSelector } from './variant-selector.ts';

export interface AnswerSource {
  readonly zones: ZoneSet;
  /** The regions of clients, for all services. */
  readonly clients: ClientMap;
  /** Undefined before the first publication for the service: the reply is SERVFAIL. */
  answerOf(service: string): ServiceAnswer | undefined;
  /** The SOA serial. */
  serialOf(zone: Zone): number;
  /** Undefined: no zone is signed. */
  readonly dnssec: Dnssec | undefined;
}

/* Records at an existing name. */

/** A name that exists, in its zone. */
export interface ExistingName {
  readonly zone: Zone;
  readonly node: ZoneNode;
  readonly name: Name;
}

/** The records of one type; ANY selects an existing type. */
export function recordsAt(
  existingName: ExistingName,
  type: number,
  source: AnswerSource,
  client: ClientAddress,
  selector: VariantSelector,
): RRset | Unavailable | undefined {
  const { node, name } = existingName;
  if (type === types.ANY) {
    const existing = typeForAny(existingName, source);
    return existing === undefined ? undefined : recordsAt(existingName, existing, source, client, selector);
  }
  const family = families.find((each) => types[each] === type);
  if (node.service !== undefined && family !== undefined) return loadBalancedRecords(node.service, family, name, source, client, selector);
  const fixed = fixedRecords(existingName, type, source);
  return fixed !== undefined || node.service === undefined ? fixed : cnameForOtherTypes(node.service, name, source, client, selector);
}

/** Records without a selection: everything except the addresses of a service. */
export function fixedRecords(existingName: ExistingName, type: number, source: AnswerSource): RRset | undefined {
  const { zone, node, name } = existingName;
  if (type === types.SOA && name === zone.apex) return soaOf(zone, source.serialOf(zone), 'answer');
  if (type === types.DNSKEY) return signingRecords(existingName, type, source) ?? node.rrsets.get(type);
  return node.rrsets.get(type) ?? signingRecords(existingName, type, source);
}

/**
 * | type                  | exists at                    | contents                                                  |
 * |-----------------------|------------------------------|-----------------------------------------------------------|
 * | DNSKEY                | the apex of a signed zone    | its keys, and those of other signers                      |
 * | CDS, CDNSKEY          | the same, without other signers | the DS records that its parent should have; a parent would remove those of the others |
 * | DS                    | a signed zone within another | digests of the inner zone's keys; DS records of other operators' zones are in the configuration |
 * | NSEC                  | every name with records      | the types at the name, and the next name                  |
 * | RRSIG                 | every name with records      | the signature of its NSEC record (similar to RFC 8482)    |
 */
function signingRecords(
  { zone, node, name }: ExistingName,
  type: number,
  source: Pick<AnswerSource, 'zones' | 'dnssec'>,
): RRset | undefined {
  const { dnssec } = source;
  const signing = dnssec?.signingOf(zone);
  if (dnssec === undefined || signing === undefined) return undefined;
  if (type === types.NSEC || type === types.RRSIG) {
    const nsec = dnssec.denialOf(zone)?.atOrBefore(name);
    if (nsec === undefined || nsec.owner !== name) return undefined;
    return type === types.NSEC ? nsec : signatureRecords(nsec, dnssec.signaturesOver(zone, nsec));
  }
  if (type === types.DS) return ownDs(zone, name, source);
  if (name !== zone.apex) return undefined;
  const foreign = node.rrsets.get(types.DNSKEY);
  if (foreign !== undefined) return type === types.DNSKEY ? withRdata(signing.dnskey, foreign.rdata) : undefined;
  const ofApex: Readonly<Record<number, RRset | undefined>> = {
    [types.DNSKEY]: signing.dnskey,
    [types.CDS]: signing.cds,
    [types.CDNSKEY]: signing.cdnskey,
  };
  return ofApex[type];
}

/** An operator may copy all keys of the other signer, and ours is among them. An RRset has no duplicates (RFC 2181 section 5). */
function withRdata(rrset: RRset, more: readonly Uint8Array[]): RRset {
  const added = more.filter((rdata) => rrset.rdata.every((own) => Buffer.compare(own, rdata) !== 0));
  return { ...rrset, rdata: [...rrset.rdata, ...added] };
}

/** The RRSIG records of an RRset, with the same owner and TTL. */
export function signatureRecords(rrset: RRset, signatures: readonly Uint8Array[]): RRset {
  return { owner: rrset.owner, type: types.RRSIG, ttlSeconds: rrset.ttlSeconds, rdata: signatures };
}

/** The DS records of a delegation to another zone of this server. Resolvers may still ask another signer of that zone for its keys. */
function ownDs(zone: Zone, name: Name, { zones, dnssec }: Pick<AnswerSource, 'zones' | 'dnssec'>): RRset | undefined {
  const child = name === zone.apex ? undefined : zones.zones.get(name);
  const signing = child === undefined ? undefined : dnssec?.signingOf(child);
  const foreign = child?.nodes.get(name)?.rrsets.get(types.DNSKEY)?.rdata ?? [];
  return signing && withRdata(dsRRset(name, signing), entryPointDs(name, foreign));
}

/** The types that exist at a name except NSEC and RRSIG, lowest first. At a delegation the zone has only NS and DS. */
export function typesAt(existingName: ExistingName, source: Pick<AnswerSource, 'zones' | 'answerOf' | 'dnssec'>): number[] {
  const { zone, node, name } = existingName;
  const ofZones = name === zone.apex ? [types.DNSKEY, types.CDS, types.CDNSKEY] : [types.DS];
  const signedOnly = ofZones.filter((type) => signingRecords(existingName, type, source) !== undefined);
  if (cutAbove(zone, name) === name) return [types.NS, ...(node.rrsets.has(types.DS) ? [types.DS] : signedOnly)];

  const existing = [...node.rrsets.keys(), ...signedOnly.filter((type) => !node.rrsets.has(type))];
  if (name === zone.apex) existing.push(types.SOA);
  if (node.service !== undefined) existing.push(...typesOfService(source.answerOf(node.service)));
  return existing.sort((a, b) => a - b);
}

/**
 * The type that ANY is answered with: the first one that exists (RFC 8482 section 4.1). A real RRset instead of a synthesized HINFO
 * agrees with the denials of other types, signed or not. For a load-balanced name it is A or AAAA.
 */
export function typeForAny(existingName: ExistingName, source: Pick<AnswerSource, 'zones' | 'answerOf' | 'dnssec'>): number | undefined {
  const { service } = existingName.node;
  const answer = service === undefined ? undefined : source.answerOf(service);
  const existing = typesAt(existingName, source);
  return existing.find((type) => !isDenied(answer, type)) ?? existing[0];
}

/**
 * The address families of a service's servers; both before the first publication. CNAME only while every query gets one: an NSEC record
 * with CNAME proves no NODATA (RFC 6840 section 4.3), and one without A or AAAA would deny other clients their addresses (RFC 8198).
 */
export function typesOfService(answer: ServiceAnswer | undefined): readonly number[] {
  return answer?.cname === 'always'
    ? [types.CNAME]
    : families.filter((family) => hasServersOf(answer, family)).map((family) => types[family]);
}

/** Whether the type belongs to a family whose default answer is NODATA. */
export function isDenied(answer: ServiceAnswer | undefined, type: number): boolean {
  return families.some((family) => types[family] === type && answer?.families[family]?.answerSet.isNodata === true);
}

/**
 * | the service has             | answer                                                |
 * |-----------------------------|-------------------------------------------------------|
 * | no published answer yet     | unavailable: SERVFAIL                                 |
 * | no server of this family    | no records of the type                                |
 * | servers, but no variants    | unavailable: SERVFAIL, or NODATA with `isNodata`      |
 * | an answer set               | the selected variant, in its order                    |
 * | a variant with a CNAME      | the CNAME, if it is selected                          |
 * | a variant without addresses | unavailable: NODATA, if it is selected                |
 * | answer sets by region       | the same, for the region of the client                |
 */
function loadBalancedRecords(
  service: string,
  family: Family,
  owner: Name,
  source: AnswerSource,
  client: ClientAddress,
  selector: VariantSelector,
): RRset | Unavailable | undefined {
  const answer = source.answerOf(service);
  if (answer === undefined) return { service, family, failure: failureOfService(service, answer), scopePrefix: 0 };
  const ofFamily = answer.families[family];
  if (ofFamily === undefined) return undefined;
  const { view, region, scope, answerSet, clientNumber, isShortLived } = answerSetFor(answer, ofFamily, source.clients, client, selector);
  const caching = { scopePrefix: scope, ...ttlLimitOf(answer, isShortLived) };
  const variant = selectVariant(answerSet, service, family, answerSetKey(view, region), clientNumber, selector);
  if (variant === undefined) {
    const failure = answerSet === withheld ? 'noLocations' : failureOfService(service, answer);
    return { service, family, failure: answerSet.isNodata ? undefined : failure, ...caching };
  }
  const { cname, addresses } = variant;
  if (cname !== undefined) {
    return {
      decision: { service, algorithm: answer.algorithm, addresses, cname },
      ...caching,
      ...cnameRecord(owner, cname, answer.ttlSeconds),
    };
  }
  if (addresses.length === 0) return { service, family, failure: undefined, ...caching };
  const decision = { service, algorithm: answer.algorithm, addresses: variant.addresses };
  return { decision, ...caching, ...variantRecords(owner, family, variant.addresses, answer.ttlSeconds) };
}

/** Why a service without addresses has SERVFAIL. */
export function failureOfService(service: string, answer: ServiceAnswer | undefined): Failure {
  if (service === unreported) return 'noReport';
  if (service === unresolved) return 'unresolvedAlias';
  return answer === undefined || answer.isIncomplete ? 'starting' : 'noHealthyServer';
}

/** Selects nothing, and leaves the turn of the addresses as it is. */
const noCname: AnswerSet = { selection: 'random', variants: [], isNodata: true };

/**
 * A CNAME applies to every type (RFC 1034 section 3.6.2). But a resolver also caches it for every type, so one that is selected at random
 * is left to address queries, or each further type would raise its share:
 *
 * | the addresses of this client are | answer |
 * |----------------------------------|--------|
 * | always a CNAME, also by `sticky` | CNAME  |
 * | sometimes or never a CNAME       | NODATA |
 * | withheld, because of a fault     | SERVFAIL |
 */
function cnameForOtherTypes(
  service: string,
  owner: Name,
  source: AnswerSource,
  client: ClientAddress,
  selector: VariantSelector,
): RRset | Unavailable | undefined {
  const answer = source.answerOf(service);
  if (answer?.cname === undefined || answer.families.A === undefined) return undefined;
  const { view, region, scope, answerSet, clientNumber, isShortLived } = answerSetFor(
    answer,
    answer.families.A,
    source.clients,
    client,
    selector,
  );
  const caching = { scopePrefix: scope, ...ttlLimitOf(answer, isShortLived) };
  const used = answerSet.selection === 'client' || hasOnlyCnames(answerSet) ? answerSet : noCname;
  const cname = selectVariant(used, service, 'A', answerSetKey(view, region), clientNumber, selector)?.cname;
  if (cname === undefined) return { service, family: undefined, failure: answerSet === withheld ? 'noLocations' : undefined, ...caching };
  return { ...caching, ...cnameRecord(owner, cname, answer.ttlSeconds) };
}

export function cnameRecord(owner: Name, target: string, ttlSeconds: number): RRset {
  return { owner, type: types.CNAME, ttlSeconds, rdata: [Buffer.from(nameOf(target) as Name, 'latin1')] };
}

/** An answer variant as records. */
export function variantRecords(
  owner: Name,
  family: Family,
  addresses: readonly string[],
  ttlSeconds: number,
  rdataOf = (address: string): Uint8Array => addressRdata(family, address),
): RRset {
  return { owner, type: types[family], ttlSeconds, rdata: addresses.map(rdataOf) };
}

/*
 * DNSSEC for a set of zones: the given keys and signatures, and the denials that follow from zones and answers. The ring
 * of names is computed once per zone; the types at a name are read each time, because answers change.
 */

/** Keys and signatures of zones, from any source. */
export interface ZoneSigningSource {
  /** Undefined: the zone is not signed. */
  readonly signingOf: (zone: Zone) => ZoneSigning | undefined;
  readonly signatures: Signatures;
  /** Whether the zone should be signed but has no key yet. Default: never. */
  readonly waitsForKey?: (zone: Zone) => boolean;
}

export function zoneDnssec({ signingOf, signatures, waitsForKey = () => false }: ZoneSigningSource, source: () => AnswerSource): Dnssec {
  return {
    signingOf,
    waitsForKey,
    signaturesOver: (zone, rrset) => signatures.signaturesOver(zone, rrset),
    denialOf(zone): NsecChain | undefined {
      if (signingOf(zone) === undefined) return undefined;
      return nsecChain(cachedNsecRing(zone), (name: Name) => typesAt({ zone, node: zone.nodes.get(name) as ZoneNode, name }, source()));
    },
  };
}

function ttlLimitOf({ isDoubted }: ServiceAnswer, isExploration = false): Pick<RRset, 'ttlSecondsMax'> {
  if (isDoubted) return { ttlSecondsMax: doubtTtlSeconds };
  return isExploration ? { ttlSecondsMax: explorationTtlSeconds } : {};
}
