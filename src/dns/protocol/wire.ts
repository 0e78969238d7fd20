/**
 * Parses a packet into one validated question (RFC 1035 section 4, RFC 6891), and encodes the plain query for a question.
 * Counts are checked before records, lengths
 * before contents. The result is a query, an error response or a drop; parsing never throws (I9).
 */
import { classIn, opcodeQuery, type Rcode, types } from './codes.ts';
import { type Edns, encodeOpt, type ParsedOpt, parseOpt } from './edns.ts';
import { dnsLimits } from './limits.ts';
import { type Name, readName, rootName, skipName } from './names.ts';

export const headerBytes = 12;
const responseFlag = 0x8000;
const recursionDesiredFlag = 0x0100;

export interface Question {
  readonly name: Name;
  readonly type: number;
  readonly class: number;
  /** Name, type and class as received, in the client's letter case. */
  readonly bytes: Uint8Array;
}

/** Fields that every reply repeats. */
export interface Heading {
  readonly id: number;
  readonly opcode: number;
  readonly recursionDesired: boolean;
  /** Undefined: the packet was rejected before its question was parsed. */
  readonly question?: Question;
  /** Defined if the query had an OPT record; then the reply has one too. */
  readonly edns?: Edns;
}

/**
 * | packet                                                  | result           | reason              |
 * |---------------------------------------------------------|------------------|---------------------|
 * | shorter than a header                                   | dropped          | no id to reply to   |
 * | a response                                              | dropped          | two servers could reply to each other forever |
 * | any opcode except QUERY                                 | NOTIMP, no question | RFC 8906 section 3.1.4 |
 * | too long, not exactly one question, or with answers     | FORMERR          | RFC 9619, RFC 8906  |
 * | malformed question, records or lengths, or extra bytes  | FORMERR          | RFC 1035            |
 * | two OPT records, or one that is not at the root         | FORMERR          | RFC 6891 6.1.1      |
 * | an error after a valid OPT record                       | FORMERR with OPT | RFC 6891 7          |
 * | EDNS version above 0                                    | BADVERS          | RFC 6891 6.1.3      |
 * | a malformed option or client subnet                     | FORMERR with OPT | RFC 6891 7, RFC 7871 |
 * | anything else                                           | query            |                     |
 */
export type ParsedPacket =
  | { readonly kind: 'query'; readonly heading: Heading; readonly question: Question }
  | { readonly kind: 'rejected'; readonly heading: Heading; readonly rcode: Rcode }
  | { readonly kind: 'dropped'; readonly reason: 'short' | 'response' };

export function parsePacket(packet: Uint8Array): ParsedPacket {
  const bytes = Buffer.from(packet.buffer, packet.byteOffset, packet.byteLength);
  if (bytes.length < headerBytes) return { kind: 'dropped', reason: 'short' };
  const flags = bytes.readUInt16BE(2);
  if ((flags & responseFlag) !== 0) return { kind: 'dropped', reason: 'response' };

  const opcode = (flags >> 11) & 0xf;
  // The meaning of the other bits depends on the opcode, so RD is repeated only for QUERY.
  const recursionDesired = opcode === opcodeQuery && (flags & recursionDesiredFlag) !== 0;
  const header: Heading = { id: bytes.readUInt16BE(0), opcode, recursionDesired };
  if (opcode !== opcodeQuery) return { kind: 'rejected', heading: header, rcode: 'NOTIMP' };
  if (bytes.length > dnsLimits.queryBytesMax || !countsArePlausible(bytes)) return { kind: 'rejected', heading: header, rcode: 'FORMERR' };

  const question = readQuestion(bytes);
  if (question === undefined) return { kind: 'rejected', heading: header, rcode: 'FORMERR' };
  const withQuestion: Heading = { question, ...header };

  const { opt, isMalformed } = readRecords(bytes, question);
  if (isMalformed)
    return {
      kind: 'rejected',
      heading: opt === undefined ? withQuestion : { edns: withoutOptions(opt.edns), ...withQuestion },
      rcode: 'FORMERR',
    };
  if (opt === undefined) return { kind: 'query', heading: withQuestion, question };
  const heading: Heading = { edns: opt.edns, ...withQuestion };
  return opt.rcode === undefined ? { kind: 'query', heading, question } : { kind: 'rejected', heading, rcode: opt.rcode };
}

/** An error response has an OPT record, but none of the query's options. */
function withoutOptions({ udpSizeBytes, dnssecOk }: Edns): Edns {
  return { udpSizeBytes, dnssecOk };
}

function countsArePlausible(bytes: Buffer): boolean {
  const [questions, answers, authorities, additionals] = [4, 6, 8, 10].map((at) => bytes.readUInt16BE(at)) as [
    number,
    number,
    number,
    number,
  ];
  return questions === 1 && answers === 0 && authorities <= 1 && additionals <= dnsLimits.additionalRecordsMax;
}

function readQuestion(bytes: Buffer): Question | undefined {
  const name = readName(bytes, headerBytes);
  if (name === undefined || name.end + 4 > bytes.length) return undefined;
  return {
    name: name.name,
    type: bytes.readUInt16BE(name.end),
    class: bytes.readUInt16BE(name.end + 2),
    bytes: bytes.subarray(headerBytes, name.end + 4),
  };
}

interface Records {
  /** The first OPT record in the additional section. */
  readonly opt: ParsedOpt | undefined;
  readonly isMalformed: boolean;
}

/** Skips the records after the question and parses the OPT record among them. */
function readRecords(bytes: Buffer, question: Question): Records {
  const authorities = bytes.readUInt16BE(8);
  const records = authorities + bytes.readUInt16BE(10);
  let opt: ParsedOpt | undefined;
  const malformed = () => ({ opt, isMalformed: true });
  let at = headerBytes + question.bytes.length;
  for (let index = 0; index < records; index += 1) {
    const fixed = skipName(bytes, at);
    if (fixed === undefined || fixed + 10 > bytes.length) return malformed();
    const end = fixed + 10 + bytes.readUInt16BE(fixed + 8);
    if (bytes.readUInt16BE(fixed) === types.OPT) {
      const atRoot = fixed - at === rootName.length;
      if (!atRoot || index < authorities || opt !== undefined || end > bytes.length) return malformed();
      opt = parseOpt({
        udpSizeBytes: bytes.readUInt16BE(fixed + 2),
        ttl: bytes.readUInt32BE(fixed + 4),
        rdata: bytes.subarray(fixed + 10, end),
      });
    }
    // If a record is longer than the packet, `at` ends beyond it, and so do all later records.
    at = end;
  }
  // Only IXFR queries have an authority record, with the client's version of the zone (RFC 1995 section 3).
  const isMisplaced = authorities > 0 && question.type !== types.IXFR;
  return { opt, isMalformed: isMisplaced || at !== bytes.length };
}

/** Whether the first `length` bytes are a request with the opcode UPDATE (RFC 2136). */
export function isUpdate(packet: Uint8Array, length: number): boolean {
  return length >= headerBytes && packet[2]! >> 3 === 5;
}

export const questionBytes = (name: Name, type: number): Buffer =>
  Buffer.from(name + String.fromCharCode(type >> 8, type & 0xff, 0, classIn), 'latin1');

/** A query with only a question, and an OPT with at most a client subnet and a cookie. */
export function plainQuery(question: Uint8Array, { id = 0, recursionDesired = false, edns }: Partial<Heading> = {}): Buffer {
  const opt = edns === undefined ? [] : [encodeOpt(edns, 0, 0)];
  const header = Uint8Array.of(id >> 8, id & 0xff, recursionDesired ? 1 : 0, 0, 0, 1, 0, 0, 0, 0, 0, opt.length);
  if (edns !== undefined) opt[0]?.writeUInt16BE(edns.udpSizeBytes, 3);
  return Buffer.concat([header, question, ...opt]);
}
