/**
 * A reply as data, and its encoding (RFC 1035 section 4). Owner names are compressed against the question and its zone,
 * which also preserves the client's letter case; names within rdata are not compressed. Sections that do not fit are
 * omitted by rule, never cut.
 */

import { type Rcode, rcodes } from './codes.ts';
import { encodeOpt } from './edns.ts';
import { type Failure, failures } from './failures.ts';
import { dnsLimits } from './limits.ts';
import { isAtOrBelow, type Name, rootName } from './names.ts';
import { encodeRecords, pointerTo, recordCountOf } from './records.ts';
import { type Heading, headerBytes } from './wire.ts';

/** Records of one name and type, which share a TTL (RFC 2181 section 5). */
export interface RRset {
  readonly owner: Name;
  readonly type: number;
  readonly ttlSeconds: number;
  readonly rdata: readonly Uint8Array[];
  /** The TTL in the zone, which is signed, if the records are sent with a shorter one. */
  readonly zoneTtlSeconds?: number;
  /** The wildcard from which the records were synthesized, which is signed as their owner (RFC 4592 section 3.3.1). */
  readonly wildcard?: Name;
  /** Defined if the addresses were selected from several variants. */
  readonly decision?: Decision;
  /** The prefix around the client within which they are the same; omitted: they are valid for all clients. */
  readonly scopePrefix?: number;
  /** The limit for the TTLs of all answer records of the response, during an exploration or a doubt. */
  readonly ttlSecondsMax?: number | undefined;
}

/** The selected addresses of a service, for counting. */
export interface Decision {
  readonly service: string;
  readonly algorithm: string;
  readonly addresses: readonly string[];
  /** The target, if the response was a CNAME instead. */
  readonly cname?: string;
  /** With client regions: the region that the answer was for; null: the default. */
  readonly region?: string | null;
}

/** How often each decision was answered, in a fixed number of periods, which are numbered from 0. */
export interface DecisionTally {
  /** Adds new answers to the current period. The counts of replaced answers are reported, and leave the tally. */
  gather(onReplaced: (decision: Decision, count: number, period: number) => void): void;
  /** Reports the sums over all periods. Unlike `gather`, this allocates for each decision. */
  read(report: (decision: Decision, count: number) => void): void;
  /** The same by the name in the query, without looking up a decision. Replaced answers may be missing. */
  readNames(report: (name: string, count: number) => void): void;
  /** Clears a period and makes it the current one. Call `gather` first. */
  begin(period: number): void;
}

/** A type of a service that exists, without an available server for the client. */
export interface Unavailable {
  readonly service: string;
  /** Undefined: another type, at a name that answers other clients with a CNAME. */
  readonly family: 'A' | 'AAAA' | undefined;
  /** Why the response is SERVFAIL; undefined: it is NODATA. */
  readonly failure: Failure | undefined;
  readonly scopePrefix: number;
  readonly ttlSecondsMax?: number | undefined;
}

export interface Reply {
  readonly rcode: Rcode;
  readonly authoritative: boolean;
  readonly answer: readonly RRset[];
  readonly authority: readonly RRset[];
  readonly additional: readonly RRset[];
  /** Whether the additional records are required (glue of a referral) or may be omitted for size. */
  readonly additionalNeeded: boolean;
  /** The zone of the question; owner names in it end with a pointer to it. */
  readonly zone?: Name;
  /** Defined if the response is negative because no server is available. */
  readonly unavailable?: Unavailable | undefined;
  /** The cause of SERVFAIL or REFUSED. */
  readonly failure?: Failure;
}

/** A reply with only an rcode. */
export function emptyReply(rcode: Rcode): Reply {
  return { rcode, authoritative: false, answer: [], authority: [], additional: [], additionalNeeded: false };
}

/** SERVFAIL or REFUSED, with its cause. */
export function failureReply(failure: Failure): Reply {
  return { ...emptyReply(failures[failure].rcode), failure };
}

/** Limit for the length of a reply. */
export function replyBytesMax(transport: 'udp' | 'tcp', heading: Heading): number {
  if (transport === 'tcp') return dnsLimits.tcpReplyBytesMax;
  // Sizes below 512 bytes are treated as 512 (RFC 6891 section 6.2.3).
  const advertised = Math.max(heading.edns?.udpSizeBytes ?? 0, dnsLimits.plainReplyBytesMax);
  return Math.min(advertised, dnsLimits.udpReplyBytesMax);
}

/**
 * | fits into `bytesMax`           | sent                                               |
 * |--------------------------------|----------------------------------------------------|
 * | everything                     | everything                                         |
 * | all except optional additional records | all except these, without TC (RFC 2181 section 9) |
 * | neither                        | TC and no records, so that the client retries over TCP |
 *
 * `scopePrefix`: the client subnet prefix for which the answer is valid; 0: for all clients. `nsid` is added to
 * what is sent if room remains, so it never costs a record.
 */
export function encodeReply(heading: Heading, reply: Reply, bytesMax: number, scopePrefix = 0, nsid?: Uint8Array): Buffer {
  const encode = (sent: Reply, truncated: boolean): Buffer => {
    const named = encodeMessage(heading, sent, scopePrefix, truncated, nsid);
    return nsid === undefined || named.length <= bytesMax ? named : encodeMessage(heading, sent, scopePrefix, truncated, undefined);
  };
  const complete = encode(reply, false);
  if (complete.length <= bytesMax) return complete;
  if (!reply.additionalNeeded) {
    const withoutAdditional = encode({ ...reply, additional: [] }, false);
    if (withoutAdditional.length <= bytesMax) return withoutAdditional;
  }
  return encode({ ...reply, answer: [], authority: [], additional: [] }, true);
}

function encodeMessage(heading: Heading, reply: Reply, scopePrefix: number, truncated: boolean, nsid: Uint8Array | undefined): Buffer {
  const { question, edns } = heading;
  const { answer, authority, additional, rcode, failure } = reply;
  const zone = zoneWithin(heading, reply.zone);
  const records = [...answer, ...authority, ...additional].map((rrset) =>
    encodeRecords(encodeOwner(rrset.owner, question?.name, zone), rrset),
  );
  const opt = edns === undefined ? [] : [encodeOpt(edns, rcodes[rcode], scopePrefix, { failure, nsid })];

  const header = Buffer.alloc(headerBytes);
  header.writeUInt16BE(heading.id, 0);
  header.writeUInt16BE(flagsOf(heading, reply, truncated), 2);
  header.writeUInt16BE(question === undefined ? 0 : 1, 4);
  header.writeUInt16BE(recordCountOf(answer), 6);
  header.writeUInt16BE(recordCountOf(authority), 8);
  header.writeUInt16BE(recordCountOf(additional) + opt.length, 10);
  return Buffer.concat([header, question?.bytes ?? Buffer.alloc(0), ...records, ...opt]);
}

/**
 * Sets QR, AA as in `reply`, and RD as in the query. RA, Z and AD are never set; CD is cleared, because an authoritative server
 * does not validate (RFC 4035 section 3.1.6).
 */
function flagsOf(heading: Heading, reply: Reply, truncated: boolean): number {
  const bit = (on: boolean, flag: number) => (on ? flag : 0);
  return (
    0x8000 |
    (heading.opcode << 11) |
    bit(reply.authoritative, 0x0400) |
    bit(truncated, 0x0200) |
    bit(heading.recursionDesired, 0x0100) |
    (rcodes[reply.rcode] & 0xf)
  );
}

/** The zone's name as a suffix of the name in the question. */
interface ZoneWithin {
  readonly apex: Name;
  /** Its position in the message. */
  readonly offset: number;
}

function zoneWithin(heading: Heading, apex: Name | undefined): ZoneWithin | undefined {
  const name = heading.question?.name;
  // A pointer to the root would be longer than the root itself.
  if (name === undefined || apex === undefined || apex === rootName || !isAtOrBelow(name, apex)) return undefined;
  return { apex, offset: headerBytes + name.length - apex.length };
}

/**
 * Only two positions are used for pointers, so that replies can be compiled in advance:
 *
 * | owner                     | encoded as                               |
 * |---------------------------|------------------------------------------|
 * | the name in the question  | a pointer to it                          |
 * | in the question's zone    | its labels, then a pointer to the zone   |
 * | any other                 | complete                                 |
 */
function encodeOwner(owner: Name, queryName: Name | undefined, zone: ZoneWithin | undefined): string {
  if (owner === queryName && owner !== rootName) return pointerTo(headerBytes);
  if (zone === undefined || !isAtOrBelow(owner, zone.apex)) return owner;
  return owner.slice(0, owner.length - zone.apex.length) + pointerTo(zone.offset);
}
