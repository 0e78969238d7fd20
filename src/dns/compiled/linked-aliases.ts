/**
 * Compiles a CNAME that leads to a load-balanced name as a link: it contains no address, and stays as it is when the answer of its target
 * changes. The chain is followed as the reference responder does, and a property test compares them.
 */

import { type AnswerSource, signatureRecords } from '../authority/records-at.ts';
import { classIn, types } from '../protocol/codes.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { type Name, nameOfWire, parentOf } from '../protocol/names.ts';
import { emptyReply, encodeReply, type RRset } from '../protocol/reply.ts';
import { questionBytes } from '../protocol/wire.ts';
import { closestZone, cutAbove, type MatchingNode, matchingNode, type Zone } from '../zones/zone.ts';
import { type CompiledAnswerSet, type CompiledAnswers, type ResponseTemplate, responseTemplateOf } from './compiled-name.ts';
import { proofAt, proofEntries, recordsAnswer } from './load-balanced-names.ts';

export interface Link {
  /** The node of the load-balanced name. */
  readonly target: Name;
  readonly answerSet: CompiledAnswerSet;
  /** The types that do not get the response of the target, lowest first. */
  readonly ownTypes: readonly number[];
  /** The answers for those of them that are known without the reference responder, which takes several times as long. */
  readonly known: CompiledAnswers['entries'];
}

/** A name of the chain. */
interface Hop extends MatchingNode {
  readonly zone: Zone;
  readonly name: Name;
}

/** Undefined: the name is no CNAME, or its chain ends elsewhere. */
export function linkFrom(queryName: Name, source: AnswerSource): Link | undefined {
  const hops = hopsFrom(queryName, source);
  const [aliases, target] = [hops.slice(0, -1), hops.at(-1)];
  if (aliases.length === 0 || target?.node.service === undefined) return undefined;
  const variants = [false, true].map((isDenial) => {
    const plain = frameOf(aliases, target, isDenial, undefined);
    const isSigned = hops.some(({ zone }) => source.dnssec?.signingOf(zone) !== undefined);
    return { weight: 1, plain, signed: isSigned ? frameOf(aliases, target, isDenial, source.dnssec) : plain, decision: undefined };
  });
  const link = { name: target.owner, service: target.node.service };
  return {
    target: target.owner,
    answerSet: { selection: 'link', selectionKey: undefined, variants, link },
    ownTypes: ownTypesOf(aliases, target, source),
    known: knownEntries(aliases[0] as Hop, source),
  };
}

function knownEntries({ zone, node, name, owner }: Hop, source: AnswerSource): CompiledAnswers['entries'] {
  if (name !== owner) return [];
  const alias = node.rrsets.get(types.CNAME) as RRset;
  const answerSet = recordsAnswer(alias, source.dnssec?.signaturesOver(zone, alias) ?? []);
  const proof = proofAt(zone, name, source);
  return [{ type: types.CNAME, answerSet }, ...(proof === undefined ? [] : proofEntries(proof, source)), { type: types.ANY, answerSet }];
}

/** Up to the first name without a CNAME; none if there is no such name, or if it is not answered. */
function hopsFrom(queryName: Name, { zones, dnssec }: AnswerSource): readonly Hop[] {
  const hops: Hop[] = [];
  for (let name = queryName; hops.length <= dnsLimits.aliasesMax;) {
    const zone = closestZone(zones.zones, name);
    const match = zone && matchingNode(zone, name);
    if (zone === undefined || match === undefined || dnssec?.waitsForKey(zone) || cutAbove(zone, name) !== undefined) break;
    hops.push({ ...match, zone, name });
    const [next] = match.node.rrsets.get(types.CNAME)?.rdata ?? [];
    if (next === undefined) return hops;
    name = nameOfWire(Buffer.from(next));
  }
  return [];
}

/**
 * | type             | has no link if                    | because                               |
 * |------------------|-----------------------------------|---------------------------------------|
 * | CNAME, ANY       | always                            | the first CNAME is the answer         |
 * | NSEC, RRSIG      | a CNAME is in a signed zone       | it has these records itself           |
 * | NS, SOA          | the target is an apex             | its response has records of others    |
 * | DS               | the target is a nested zone       | the parent zone answers               |
 */
function ownTypesOf(aliases: readonly Hop[], target: Hop, { zones, dnssec }: AnswerSource): number[] {
  const own: number[] = [types.CNAME, types.ANY];
  if (aliases.some(({ zone }) => dnssec?.signingOf(zone) !== undefined)) own.push(types.NSEC, types.RRSIG);
  const above = target.name === target.zone.apex ? parentOf(target.name) : undefined;
  if (above !== undefined) own.push(types.NS, types.SOA);
  if (above !== undefined && closestZone(zones.zones, above) !== undefined) own.push(types.DS);
  return own.sort((a, b) => a - b);
}

/** A record of which only the owner is used. */
const placeholder = (owner: Name, type: number): RRset => ({ owner, type, ttlSeconds: 0, rdata: [new Uint8Array(0)] });

/** `dnssec`: undefined: for queries without DO. */
function frameOf(aliases: readonly Hop[], target: Hop, isDenial: boolean, dnssec: AnswerSource['dnssec']): ResponseTemplate {
  const signed = (zone: Zone, rrset: RRset): RRset[] => {
    const signatures = dnssec?.signaturesOver(zone, rrset) ?? [];
    return signatures.length === 0 ? [rrset] : [rrset, signatureRecords(rrset, signatures)];
  };
  const answer = aliases.flatMap(({ zone, node, name, owner }) => {
    const alias = node.rrsets.get(types.CNAME) as RRset;
    return signed(zone, owner === name ? alias : { ...alias, owner: name, wildcard: owner });
  });
  // The denial of the target has its own NSEC record.
  const nsecs = isDenial && dnssec?.signingOf(target.zone) !== undefined ? [target.owner] : [];
  const authority = isDenial ? [placeholder(target.zone.apex, types.SOA)] : [];
  for (const { zone, name, owner } of [...aliases.slice(1), target].reverse()) {
    const nsec = owner === name ? undefined : dnssec?.denialOf(zone)?.atOrBefore(name);
    if (nsec === undefined || nsecs.includes(nsec.owner)) continue;
    nsecs.push(nsec.owner);
    authority.push(...signed(zone, nsec));
  }
  const { name, zone } = aliases[0] as Hop;
  const question = { name, type: types.A, class: classIn, bytes: questionBytes(name, types.A) };
  const additional = [placeholder(isDenial ? target.owner : target.name, types.A)];
  const reply = { ...emptyReply('NOERROR'), authoritative: true, answer, authority, additional, zone: zone.apex };
  const bytes = encodeReply({ id: 0, opcode: 0, recursionDesired: false, question }, reply, dnsLimits.tcpReplyBytesMax);
  return { ...responseTemplateOf(bytes), nsecs };
}
