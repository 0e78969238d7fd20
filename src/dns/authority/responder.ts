/**
 * The reference responder computes the reply to one query packet (RFC 1034 section 4.3.2, RFC 2308, RFC 8482, RFC 8906). An answer depends
 * only on the question, the client, the table and the variant selector (I7). Health was already evaluated when the answers were published.
 * This responder is written for clarity, and tests compare the compiled table with its replies.
 */

import ipaddr from 'ipaddr.js';
import { type NsecChain, nameDenial, typeDenial } from '../dnssec/nsec.ts';
import { classIn, type Rcode, types } from '../protocol/codes.ts';
import { cookieBytesMax, fullCookieBytes, type ServerCookies } from '../protocol/cookies.ts';
import type { Failure } from '../protocol/failures.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { type Name, nameOfWire, parentOf } from '../protocol/names.ts';
import {
  type Decision,
  emptyReply,
  encodeReply,
  failureReply,
  type Reply,
  type RRset,
  replyBytesMax,
  type Unavailable,
} from '../protocol/reply.ts';
import type { Transport } from '../protocol/statistics.ts';
import { type Heading, parsePacket, type Question } from '../protocol/wire.ts';
import { addressesOf, closestEncloser, closestZone, cutAbove, matchingNode, nameserverHostsOf, soaOf, type Zone } from '../zones/zone.ts';
import type { ClientAddress } from './client-address.ts';
import { type AnswerSource, type ExistingName, fixedRecords, recordsAt, signatureRecords } from './records-at.ts';
import type { VariantSelector } from './variant-selector.ts';

export interface Client {
  readonly address: string;
  readonly port: number;
  readonly transport: Transport;
}

/** The result for a packet: `reply` is null if none is sent; `name` and `type` are undefined if no question was parsed. */
export type Outcome =
  | {
      readonly reply: Buffer;
      readonly name?: Name | undefined;
      readonly type: number | undefined;
      readonly rcode: Rcode;
      readonly decision?: Decision | undefined;
      readonly unavailable?: Unavailable | undefined;
      readonly failure?: Failure | undefined;
    }
  | { readonly reply: null; readonly reason: 'short' | 'response' };

export interface Responder {
  respond(packet: Uint8Array, client: Client, selector: VariantSelector): Outcome;
}

/**
 * Without `cookies`, responses have none. `provesQuestion`: whether an answer from a wildcard includes the NSEC record that covers the
 * name in the question. The compiler omits it, because it differs for each name. `nsid`: the name of the node, for queries that request it.
 */
export function createResponder(source: AnswerSource, cookies?: ServerCookies, provesQuestion = true, nsid?: Uint8Array): Responder {
  return {
    respond(packet, client, selector) {
      const reading = parsePacket(packet);
      if (reading.kind === 'dropped') return { reply: null, reason: reading.reason };
      const dnssecOk = reading.heading.edns?.dnssecOk === true;
      const clientAddress = { address: client.address, subnet: reading.heading.edns?.clientSubnet };
      const query = { source, clientAddress, selector, dnssecOk, provesQuestion };
      const reply = reading.kind === 'rejected' ? emptyReply(reading.rcode) : replyTo(reading.question, query);
      const { rcode, unavailable, failure } = reply;
      const selected = reply.answer.find((rrset) => rrset.scopePrefix !== undefined);
      const { scopePrefix, ttlSecondsMax } = selected ?? unavailable ?? {};
      const heading = withServerCookie(reading.heading, client, cookies);
      const bytesMax = replyBytesMax(client.transport, heading);
      const sent = ttlSecondsMax === undefined ? reply : { ...reply, answer: reply.answer.map((rrset) => shortened(rrset, ttlSecondsMax)) };
      const bytes = encodeReply(heading, sent, bytesMax, scopePrefix, heading.edns?.requestsNsid ? nsid : undefined);
      const { question } = heading;
      return { reply: bytes, name: question?.name, type: question?.type, rcode, decision: selected?.decision, unavailable, failure };
    },
  };
}

/** Signatures stay valid, because they contain the original TTL (RFC 4035 section 5.3.3). */
const shortened = (rrset: RRset, ttlSecondsMax: number): RRset => ({ ...rrset, ttlSeconds: Math.min(rrset.ttlSeconds, ttlSecondsMax) });

/** What the response repeats, with the cookie that the client gets. */
function withServerCookie(heading: Heading, client: Client, cookies: ServerCookies | undefined): Heading {
  if (heading.edns?.cookie === undefined) return heading;
  const { cookie: received, ...edns } = heading.edns;
  if (cookies?.isEnabled() !== true) return { ...heading, edns };
  const cookie = new Uint8Array(cookieBytesMax);
  cookie.set(received);
  const address = Uint8Array.from(ipaddr.parse(client.address).toByteArray());
  cookies.complete(new DataView(cookie.buffer), received.length, address, 0, address.length);
  return { ...heading, edns: { ...edns, cookie: cookie.subarray(0, fullCookieBytes) } };
}

/** Everything except the question that an answer depends on (I7). */
interface QueryContext {
  readonly source: AnswerSource;
  readonly clientAddress: ClientAddress;
  readonly selector: VariantSelector;
  readonly dnssecOk: boolean;
  readonly provesQuestion: boolean;
}

function replyTo(question: Question, context: QueryContext): Reply {
  return rejectionOf(question) ?? follow(question, context);
}

/** Pseudo-types, which are never valid query types. */
const invalidQueryTypes: ReadonlySet<number> = new Set([0, types.OPT, types.NXNAME, types.TSIG]);
const transfers: ReadonlySet<number> = new Set([types.AXFR, types.IXFR]);

/**
 * Rejects questions that no zone answers:
 *
 * | question                      | reply    | reason                                                           |
 * |-------------------------------|----------|------------------------------------------------------------------|
 * | a class other than IN         | REFUSED  | no zone has another class (RFC 1035 section 4.1.1); this includes CH version.bind |
 * | type 0, OPT, NXNAME, TSIG     | FORMERR  | not a query type (RFC 6895 section 3.1, RFC 9824 section 3.5)    |
 * | AXFR, IXFR                    | REFUSED  | zone transfers are not supported (RFC 5936 section 2.2.1)        |
 * | ANY                           | -        | answered with one type (`typeForAny`)                            |
 * | any other meta type, 128..254 | NOTIMP   | RFC 8906 section 3.1.2 allows it for these only                  |
 */
function rejectionOf(question: Question): Reply | undefined {
  const { type } = question;
  if (question.class !== classIn) return failureReply('unsupported');
  if (invalidQueryTypes.has(type)) return emptyReply('FORMERR');
  if (transfers.has(type)) return failureReply('unsupported');
  if (type >= 128 && type < types.ANY) return emptyReply('NOTIMP');
  return undefined;
}

/**
 * | at the name                      | reply                                                       |
 * |----------------------------------|-------------------------------------------------------------|
 * | not in a zone of this server     | REFUSED; after a CNAME, the records so far                  |
 * | a zone that waits for its key    | SERVFAIL, so that a resolver queries another nameserver     |
 * | at or below a delegation         | referral: its NS, with the available glue                   |
 * | no such name                     | the same as at the wildcard that matches it, or NXDOMAIN with SOA |
 * | a withheld wildcard              | SERVFAIL                                                    |
 * | a CNAME, for other query types   | the CNAME, then the same for its target                     |
 * | a CNAME that a service selected  | the CNAME alone: its target could need a second selection   |
 * | records of the type              | these records, authoritative                                |
 * | addresses without an answer      | SERVFAIL, without SOA, so that it is not cached; or NODATA with SOA, and its own NSEC |
 * | no records of the type           | NODATA with SOA                                             |
 *
 * Zones that withhold denials have SERVFAIL in place of NXDOMAIN, NODATA and NSEC; those that withhold everything, for every name.
 *
 * AA applies to the first name, so a referral after a CNAME has it too (RFC 1035 section 4.1.1); the rcode applies to the last (RFC
 * 6604). With DO, authoritative records of a signed zone are followed by their signatures, and denials by their proof (RFC 4035
 * section 3.1). Every name that was answered from a wildcard has a proof that it does not exist (section 3.1.3.3).
 */
function follow(question: Question, { source, clientAddress, selector, dnssecOk, provesQuestion }: QueryContext): Reply {
  const { zones, withheld } = source.zones;
  const questionZone = zoneFor(zones, question.name, question.type)?.apex;
  const chain: RRset[] = [];
  /** Owners in the zone. A wildcard has one target, so following it twice is a loop. */
  const aliases = new Set<Name>();
  /** For each name that was answered from a wildcard, the question last. */
  const wildcardProofs: (readonly RRset[])[] = [];
  const signed = (zone: Zone, rrset: RRset) => (dnssecOk ? withSignatures(zone, rrset, source) : [rrset]);
  const answered = ({ authority = [], ...reply }: Partial<Reply>): Reply => ({
    ...emptyReply('NOERROR'),
    authoritative: true,
    answer: chain,
    authority: withProofs(authority, wildcardProofs),
    ...(questionZone === undefined ? {} : { zone: questionZone }),
    ...reply,
  });

  let name = question.name;
  for (;;) {
    const zone = zoneFor(zones, name, question.type);
    if (zone === undefined) return aliases.size === 0 ? failureReply('otherZone') : answered({});
    if (withheld === 'everything') return failureReply('recovering');
    if (waitsForKey(source, zone, name, question.type)) return failureReply('noKey');
    const denials = dnssecOk ? source.dnssec?.denialOf(zone) : undefined;
    const denied = (proof: (denials: NsecChain) => readonly RRset[], rcode: Rcode = 'NOERROR'): Reply => {
      if (withheld !== undefined) return failureReply('restored');
      const records = [soaOf(zone, source.serialOf(zone), 'denial'), ...(denials === undefined ? [] : proof(denials))];
      return answered({ rcode, authority: records.flatMap((rrset) => signed(zone, rrset)) });
    };

    const delegation = delegationOf(zone, name, question.type);
    if (delegation !== undefined) {
      const dsRecords = denials === undefined ? [] : dsOrDenial(zone, delegation.owner, denials, source);
      const authority = [delegation, ...dsRecords.flatMap((rrset) => signed(zone, rrset))];
      return answered({ authoritative: aliases.size > 0, authority, ...addressesFor(delegation, zones, signed) });
    }
    // A resolver may deny names by an NSEC record that it has cached (RFC 8198).
    if (withheld !== undefined && question.type === types.NSEC) return failureReply('restored');
    const match = matchingNode(zone, name);
    if (match === undefined) return denied((chain) => nameDenial(chain, name, closestEncloser(zone, name)), 'NXDOMAIN');

    const { node, owner } = match;
    if (node.isWithheld) return failureReply(withheld === undefined ? 'noReport' : 'restored');
    const isSynthesized = owner !== name;
    if (isSynthesized && denials !== undefined && (provesQuestion || aliases.size > 0)) {
      wildcardProofs.unshift(signed(zone, denials.atOrBefore(name)));
    }
    const existingName = { zone, node, name: owner };
    const alias = node.rrsets.get(types.CNAME);
    const isFollowed = alias !== undefined && !isBesideAlias(existingName, question.type, source);
    const atOwner = isFollowed ? alias : recordsAt(existingName, question.type, source, clientAddress, selector);
    if (atOwner === undefined) return denied((chain) => typeDenial(chain, owner));
    if ('failure' in atOwner) {
      const { family, failure } = atOwner;
      const proof = (chain: NsecChain) => (family === undefined ? typeDenial(chain, owner) : [chain.without(owner, types[family])]);
      return { ...(failure === undefined ? denied(proof) : failureReply(failure)), unavailable: atOwner };
    }
    const found = isSynthesized ? { ...atOwner, owner: name, wildcard: owner } : atOwner;
    const answer = [...chain, ...signed(zone, found)];
    if (!isFollowed || question.type === types.ANY) {
      const hosts = found.type === types.NS ? nameserverHostsOf(found) : [];
      return answered({ answer, additional: hosts.flatMap((host) => signedAddresses(host, zones, signed)) });
    }
    // A CNAME loop or a chain that is too long ends with the records so far; the resolver may continue from there.
    if (aliases.size === dnsLimits.aliasesMax || aliases.has(owner)) return answered({});
    aliases.add(owner);
    chain.push(...signed(zone, found));
    name = targetOf(found, name);
  }
}

/** Adds the proofs, each an NSEC record with its signatures. One record may prove several names. */
function withProofs(authority: readonly RRset[], proofs: readonly (readonly RRset[])[]): readonly RRset[] {
  const all = [...authority];
  for (const proof of proofs) {
    if (!all.some(({ type, owner }) => type === types.NSEC && owner === proof[0]?.owner)) all.push(...proof);
  }
  return all;
}

/** Whether the zone waits for its key or, for DS queries, the zone below: a missing DS would declare that zone unsigned. */
function waitsForKey({ zones, dnssec }: AnswerSource, zone: Zone, name: Name, type: number): boolean {
  if (dnssec === undefined) return false;
  const below = type === types.DS ? zones.zones.get(name) : undefined;
  return dnssec.waitsForKey(zone) || (below !== undefined && dnssec.waitsForKey(below));
}

/** Records with their signatures. Signatures themselves are not signed. */
function withSignatures(zone: Zone, rrset: RRset, { dnssec }: AnswerSource): RRset[] {
  const signatures = rrset.type === types.RRSIG ? [] : (dnssec?.signaturesOver(zone, rrset) ?? []);
  return signatures.length === 0 ? [rrset] : [rrset, signatureRecords(rrset, signatures)];
}

/** Whether the zone has this type beside a CNAME (RFC 4035 section 2.5). */
function isBesideAlias(existingName: ExistingName, type: number, source: AnswerSource): boolean {
  if (type === types.CNAME) return true;
  return (type === types.NSEC || type === types.RRSIG) && fixedRecords(existingName, type, source) !== undefined;
}

/** DNSSEC records of a delegation in a signed zone: the DS, or the proof that there is none (RFC 4035 section 3.1.4). */
function dsOrDenial(zone: Zone, cut: Name, denials: NsecChain, source: AnswerSource): readonly RRset[] {
  const node = zone.nodes.get(cut);
  const ds = node === undefined ? undefined : fixedRecords({ zone, node, name: cut }, types.DS, source);
  return ds === undefined ? typeDenial(denials, cut) : [ds];
}

/**
 * Addresses of the nameservers in a referral. Glue is required: without it the reply is truncated (RFC 9471). Authoritative
 * addresses are signed and optional, because a resolver can look them up and a reply must not be truncated for signatures alone
 * (RFC 4035 section 3.1.1). They are never sent together with glue.
 *
 * | addresses of its nameservers | sent                                      |
 * |------------------------------|-------------------------------------------|
 * | none is signed               | all, required                             |
 * | some are signed, some glue   | the glue, required                        |
 * | all are signed               | all with their signatures, if they fit    |
 */
function addressesFor(
  delegation: RRset,
  zones: ReadonlyMap<Name, Zone>,
  signed: (zone: Zone, rrset: RRset) => RRset[],
): Pick<Reply, 'additional' | 'additionalNeeded'> {
  const hosts = nameserverHostsOf(delegation);
  const additional = hosts.flatMap((host) => signedAddresses(host, zones, signed));
  if (!additional.some(({ type }) => type === types.RRSIG)) return { additional, additionalNeeded: true };
  const glue = hosts.filter((host) => isGlue(zones, host)).flatMap((host) => addressesOf(zones, host));
  return glue.length > 0 ? { additional: glue, additionalNeeded: true } : { additional, additionalNeeded: false };
}

function isGlue(zones: ReadonlyMap<Name, Zone>, host: Name): boolean {
  const zone = closestZone(zones, host);
  return zone !== undefined && cutAbove(zone, host) !== undefined;
}

/** The addresses of a nameserver, with signatures unless they are glue (RFC 4035 section 3.1.1). */
function signedAddresses(host: Name, zones: ReadonlyMap<Name, Zone>, signed: (zone: Zone, rrset: RRset) => RRset[]): RRset[] {
  const zone = closestZone(zones, host);
  const addresses = addressesOf(zones, host);
  return zone === undefined || isGlue(zones, host) ? addresses : addresses.flatMap((rrset) => signed(zone, rrset));
}

function targetOf(alias: RRset, name: Name): Name {
  const [rdata] = alias.rdata;
  return rdata === undefined ? name : nameOfWire(Buffer.from(rdata));
}

/** The closest zone that contains the name. For DS it is the zone above (RFC 4035 section 3.1.4.1), if this server has it. */
function zoneFor(zones: ReadonlyMap<Name, Zone>, name: Name, type: number): Zone | undefined {
  const zone = closestZone(zones, name);
  const above = parentOf(name);
  if (type !== types.DS || zone?.apex !== name || above === undefined) return zone;
  return closestZone(zones, above) ?? zone;
}

function delegationOf(zone: Zone, name: Name, type: number): RRset | undefined {
  const cut = cutAbove(zone, name);
  if (cut === undefined || (cut === name && type === types.DS)) return undefined;
  return zone.nodes.get(cut)?.rrsets.get(types.NS);
}
