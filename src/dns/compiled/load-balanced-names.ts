/**
 * Compiles the table entries of a name that is only load-balanced, without querying the reference responder. Nearly every name is
 * one, and querying the reference for each type and variant takes a hundred times as long. The result must equal that of
 * compile.ts; a property test compares them.
 *
 * | query type   | the service has          | reply                                                |
 * |--------------|--------------------------|------------------------------------------------------|
 * | A, AAAA      | no published answer yet  | SERVFAIL                                             |
 * |              | no server of the family  | as other types                                       |
 * |              | an empty answer set      | after a selection: SERVFAIL, or NODATA with a proof of its own |
 * |              | an answer set            | one for each variant; without addresses, that NODATA |
 * |              | answer sets by client    | the same for each of them                            |
 * | ANY          | A or AAAA, as above      | the same, A first                                    |
 * | NSEC, RRSIG  | -                        | in a signed zone the name's own; otherwise as other types |
 * | others       | -                        | NODATA, with proof if the zone is signed             |
 *
 * While denials are withheld, SERVFAIL takes the place of NODATA, of NSEC, and of NXDOMAIN for the names below.
 */

import { type Family, families } from '../../projections/answers/address-family.ts';
import type { FamilyAnswer, ServiceAnswer } from '../../projections/answers/answers.ts';
import type { AnswerSet, AnswerVariant } from '../../projections/routing/answer-variants.ts';
import { type AnswerSource, failureOfService, isDenied, signatureRecords, variantRecords } from '../authority/records-at.ts';
import { rcodes, types } from '../protocol/codes.ts';
import type { Failure } from '../protocol/failures.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { type Name, rootName, wildcardBelow } from '../protocol/names.ts';
import { addressRdata } from '../protocol/rdata.ts';
import { encodeRecords, pointerTo, recordCountOf } from '../protocol/records.ts';
import type { RRset } from '../protocol/reply.ts';
import { headerBytes } from '../protocol/wire.ts';
import { cutAbove, type Zone } from '../zones/zone.ts';
import type { CompiledAnswerSet, CompiledName, CompiledVariant, Proof, ResponseTemplate } from './compiled-name.ts';
import { withRegions } from './with-regions.ts';

/** Whether the name has only the addresses of a service, is authoritative in its zone, and has no wildcard below that answers. */
export function isPlainLoadBalancedName(zone: Zone, name: Name, source: AnswerSource): boolean {
  const node = zone.nodes.get(name);
  if (node?.service === undefined || node.rrsets.size > 0 || source.answerOf(node.service)?.cname !== undefined) return false;
  if (source.zones.withheld === 'everything' || source.dnssec?.waitsForKey(zone) || node.isWithheld) return false;
  const wildcard = zone.nodes.get(wildcardBelow(name));
  if (wildcard !== undefined && !wildcard.isWithheld) return false;
  return name !== zone.apex && zone.apex !== rootName && cutAbove(zone, name) === undefined;
}

/** `isPlainLoadBalancedName` must be true for the name. */
export function compileLoadBalancedName(zone: Zone, name: Name, service: string, source: AnswerSource): CompiledName {
  const proof = proofAt(zone, name, source);
  const entries = addressEntries(zone, name, service, source);
  // Before ANY.
  if (proof !== undefined) entries.splice(-1, 0, ...proofEntries(proof, source));
  if (source.zones.withheld !== undefined) return { ...withheldNames.restored, entries, proof };
  const below = zone.nodes.has(wildcardBelow(name)) ? withheldNames.noReport.below : undefined;
  return { entries, otherTypes: nodata(zone, name, proof), below, dependsOn: nothing, proof };
}

/** The answers for RRSIG and NSEC; the second only while denials are served. */
export function proofEntries({ nsec, signatures }: Proof, { zones }: AnswerSource): CompiledName['entries'] {
  const ofRrsig = { type: types.RRSIG, answerSet: fixedAnswer(answered([signatureRecords(nsec, signatures)])) };
  return zones.withheld === undefined ? [ofRrsig, { type: types.NSEC, answerSet: recordsAnswer(nsec, signatures) }] : [ofRrsig];
}

/** For records of the name in the question. */
export function recordsAnswer(rrset: RRset, signatures: readonly Uint8Array[]): CompiledAnswerSet {
  const plain = answered([rrset]);
  return fixedAnswer(plain, signatures.length === 0 ? plain : answered([rrset, signatureRecords(rrset, signatures)]));
}

const nothing: CompiledName['dependsOn'] = new Set();
const authoritative = 0x0400;
const truncated = 0x0200;

/** Undefined: the zone is not signed. `without`: a type to omit, which the name has at other times. */
export function proofAt(zone: Zone, name: Name, { dnssec }: AnswerSource, without?: number): Proof | undefined {
  const chain = dnssec?.denialOf(zone);
  const nsec = without === undefined ? chain?.atOrBefore(name) : chain?.without(name, without);
  return nsec === undefined ? undefined : { nsec, signatures: dnssec?.signaturesOver(zone, nsec) ?? [] };
}

/** The answers for A, AAAA and ANY. */
export function addressEntries(
  zone: Zone,
  name: Name,
  service: string,
  source: AnswerSource,
): { readonly type: number; readonly answerSet: CompiledAnswerSet }[] {
  const answer = source.answerOf(service);
  const entries: { readonly type: number; readonly answerSet: CompiledAnswerSet }[] = [];
  for (const family of families) {
    if (answer === undefined) entries.push({ type: types[family], answerSet: failedAnswer(failureOfService(service, answer)) });
    else if (answer.families[family] !== undefined) {
      entries.push({ type: types[family], answerSet: compileFamily(zone, name, service, family, answer, source) });
    }
  }
  const first = entries.find(({ type }) => !isDenied(answer, type)) ?? entries[0];
  if (first !== undefined) entries.push({ type: types.ANY, answerSet: first.answerSet });
  return entries;
}

function compileFamily(
  zone: Zone,
  name: Name,
  service: string,
  family: Family,
  answer: ServiceAnswer,
  source: AnswerSource,
): CompiledAnswerSet {
  const { ttlSeconds, algorithm } = answer;
  // An address occurs in many variants of an answer set, and a variant in several answer sets.
  const rdataByAddress = new Map<string, Uint8Array>();
  const rdataOf = (address: string) => rdataByAddress.getOrInsertComputed(address, () => addressRdata(family, address));
  const templatesByAddresses = new Map<string, Pick<CompiledVariant, 'plain' | 'signed'>>();
  /** The order of records does not affect their signature. */
  const signaturesBySet = new Map<string, readonly Uint8Array[]>();
  const denied = () =>
    source.zones.withheld === undefined ? nodata(zone, name, proofAt(zone, name, source, types[family])) : failedAnswer('restored');
  const compileVariant = ({ addresses, weight }: AnswerVariant): CompiledVariant => {
    const { plain, signed } = templatesByAddresses.getOrInsertComputed(addresses.join(), () => {
      if (addresses.length === 0) return denied().variants[0] as CompiledVariant;
      const records = variantRecords(name, family, addresses, ttlSeconds, rdataOf);
      const signatures = signaturesBySet.getOrInsertComputed(
        addresses.toSorted().join(),
        () => source.dnssec?.signaturesOver(zone, records) ?? [],
      );
      const plain = answered([records]);
      return { plain, signed: signatures.length === 0 ? plain : answered([records, signatureRecords(records, signatures)]) };
    });
    return { weight, plain, signed, decision: addresses.length === 0 ? undefined : { service, algorithm, addresses } };
  };
  const withoutAddresses = ({ isNodata }: AnswerSet) => (isNodata ? denied() : failedAnswer(failureOfService(service, answer)));
  let counters = 0;
  const compileSet = (region: string | undefined, answerSet: AnswerSet): CompiledAnswerSet => {
    const firstCounter = counters;
    counters += answerSet.variants.length;
    const variants = answerSet.variants.length > 0 ? answerSet.variants.map(compileVariant) : withoutAddresses(answerSet).variants;
    const selectionKey = region === undefined ? { service, family } : { service, family, region };
    const compiled = { selection: answerSet.selection, selectionKey, variants, firstCounter };
    return answerSet.selection === 'client' && answerSet.variants.length > 0 ? { ...compiled, sticky: answerSet } : compiled;
  };
  const ofFamily = answer.families[family] as FamilyAnswer;
  return withRegions(answer, ofFamily, compileSet(undefined, ofFamily.answerSet), compileSet);
}

function fixedAnswer(plain: ResponseTemplate, signed = plain): CompiledAnswerSet {
  return { selection: 'none', selectionKey: undefined, variants: [{ weight: 1, plain, signed, decision: undefined }] };
}

const noBytes = new Uint8Array(0);

function failedAnswer(failure: Failure): CompiledAnswerSet {
  return fixedAnswer({ ...partsOf(rcodes.SERVFAIL, { body: noBytes }), failure });
}

/** SERVFAIL for every type, and for all names below. */
export const withheldNames = {
  recovering: withheldName('recovering'),
  restored: withheldName('restored'),
  noReport: withheldName('noReport'),
} as const;

function withheldName(failure: Failure): CompiledName {
  const answers = { entries: [], otherTypes: failedAnswer(failure) };
  return { ...answers, below: answers, dependsOn: nothing };
}

function answered(rrsets: readonly RRset[]): ResponseTemplate {
  const body = bodyOf(rrsets);
  if (body.length > dnsLimits.tcpReplyBytesMax) return partsOf(authoritative | truncated, { body: noBytes });
  return partsOf(authoritative, { answers: recordCountOf(rrsets), answerBytes: body.length, body });
}

function nodata(zone: Zone, name: Name, proof: Proof | undefined): CompiledAnswerSet {
  // The question is in the zone, so the owner of the SOA is a pointer.
  const offset = headerBytes + name.length - zone.apex.length;
  const soa = { use: 'denial', apex: zone.apex, owner: Uint8Array.of(0xc0 | (offset >> 8), offset & 0xff) } as const;
  const plain = partsOf(authoritative, { body: noBytes, soa });
  if (proof === undefined) return fixedAnswer(plain);
  const proven = [proof.nsec, signatureRecords(proof.nsec, proof.signatures)];
  return fixedAnswer(plain, partsOf(authoritative, { authorities: recordCountOf(proven), body: bodyOf(proven), soa }));
}

interface Contents {
  readonly answers?: number;
  readonly authorities?: number;
  readonly answerBytes?: number;
  readonly body: Uint8Array;
  readonly soa?: ResponseTemplate['soa'];
}

function partsOf(flags: number, { answers = 0, authorities = 0, answerBytes = 0, body, soa }: Contents): ResponseTemplate {
  const counts = [answers, authorities, 0] as const;
  const additionalAt = body.length;
  return { flags, failure: undefined, counts, answerBytes, additionalAt, body, additionalNeeded: false, soa, patches: [], nsecs: [] };
}

const pointerToQuestion = pointerTo(headerBytes);

/** Encodes records whose owner is the name in the question. */
const bodyOf = (rrsets: readonly RRset[]): Uint8Array => Buffer.concat(rrsets.map((rrset) => encodeRecords(pointerToQuestion, rrset)));
