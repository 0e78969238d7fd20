/**
 * Answers a packet from the answer table, in place: finds the name, selects a variant and copies bytes that were compiled when the
 * answer was published. The reply is byte for byte that of the reference responder; a property test compares them. Nothing is
 * allocated, thrown or logged; replies are counted.
 *
 * | question                                  | reply                                                        |
 * |-------------------------------------------|--------------------------------------------------------------|
 * | not a usual query                         | from the slow path                                           |
 * | the pulse of this node                    | its TXT record, which the reference responder lacks          |
 * | a class or type that is not supported     | an rcode                                                     |
 * | a name of the table                       | its answer set for the type, or the one for other types      |
 * | a CNAME to a load-balanced name           | the CNAME, then the response that its target selects         |
 * | another name without an ancestor          | REFUSED                                                      |
 * | another name, below a delegation or matched by a wildcard | the same, from the answers of its closest ancestor for names below |
 * | any other name                            | NXDOMAIN: the zone's SOA and the NSEC records that cover it  |
 */
import { explorationTtlSeconds } from '../../projections/routing/learned-latency.ts';
import { detourDraw, isShiftedClient, scoreOf } from '../../projections/routing/rendezvous-hashing.ts';
import { classIn, type Rcode, rcodes, types } from '../protocol/codes.ts';
import { fullCookieBytes } from '../protocol/cookies.ts';
import { dnsLimits, doubtTtlSeconds } from '../protocol/limits.ts';
import { emptyReply, encodeReply, replyBytesMax } from '../protocol/reply.ts';
import type { Transport } from '../protocol/statistics.ts';
import { type Heading, headerBytes, isUpdate, parsePacket, plainQuery } from '../protocol/wire.ts';
import { type QueryKeys, readSignedQuery } from '../update/signed-query.ts';
import { answerSetForClient } from './client-regions.ts';
import { isDoubtedIn } from './control.ts';
import { answerFailure, appendNsid, failureNumbers, optPositionOf } from './diagnostic-options.ts';
import {
  answerSetPart,
  answersPart,
  failureBits,
  failureShift,
  firstEntry,
  indexEntryWords,
  linkPart,
  nameBlock,
  noCounter,
  ruleNumbers,
  selectionKind,
  slotsPerService,
  templatePart,
  zoneEntry,
} from './layout.ts';
import { writeLinked } from './linked-response.ts';
import { hashFrom, type PacketBuffer, type ParsedQuery, packetBufferOf, parseQuery } from './parsed-query.ts';
import { answerPulse, asksForPulse } from './pulse.ts';
import {
  responseBytesMax,
  shortenTtls,
  truncated,
  writeEmptyResponse,
  writeNameError,
  writeOpt,
  writeTemplate,
} from './response-writer.ts';
import { countDropped, countResponse, type TableReader } from './table-reader.ts';
import type { TableVariantSelector } from './table-variant-selector.ts';

export interface TableClient {
  readonly transport: Transport;
  /** Dynamic updates get no reply and stay in the buffer, for the caller. Default: NOTIMP. */
  readonly keepsUpdates?: boolean;
  /** Default: the TSIG of a query is ignored, as by the reference responder. */
  readonly tsig?: QueryKeys | undefined;
}

/** The length of the reply, which overwrites the query; 0: no reply. `buffer` has space for the longest reply of its transport. */
export function answer(
  buffer: PacketBuffer,
  length: number,
  client: TableClient,
  table: TableReader,
  selector: TableVariantSelector,
): number {
  const overTcp = client.transport === 'tcp';
  table.lastService = -1;
  table.lastSelection = -1;
  table.lastAnswerSet = 0;
  table.lastClient = 0;
  table.lastCounter = noCounter;
  table.lastRule = ruleNumbers.none;
  table.lastSign = undefined;
  if (length < headerBytes) return countDropped(table, overTcp, 0);
  if (buffer.bytes[2]! >= 0x80) return countDropped(table, overTcp, 1);
  if (parseQuery(buffer, length, table.query)) return answerPlain(buffer, overTcp, table, selector);
  if (client.keepsUpdates === true && isUpdate(buffer.bytes, length)) return 0;
  return answerBySlowPath(buffer, length, client, table, selector);
}

/** Answers the query in `table.query`. */
function answerPlain(buffer: PacketBuffer, overTcp: boolean, table: TableReader, selector: TableVariantSelector): number {
  const { query } = table;
  if (query.cookieBytes !== 0) completeCookie(table);
  const rejection = rejectionOf(query);
  if (rejection !== 0) {
    if (asksForPulse(table)) return answerPulse(buffer, overTcp, table);
    if (rejection === rcodes.REFUSED) return answerFailure(buffer, overTcp, table, failureNumbers.unsupported);
    return writeEmptyReply(buffer, overTcp, table, rejection);
  }
  const bytesMax = responseBytesMax(query, overTcp);
  table.lastName = query.hash;

  const exact = query.labels === 0 ? 0 : find(table, 0, query.hash);
  if (exact !== 0) {
    const pairs = exact + nameBlock.bytes + ((query.nameBytes + 3) >> 2);
    return writeAnswer(buffer, overTcp, table, selector, exact, exact + nameBlock.answers, pairs, bytesMax, 0);
  }
  for (let label = 1; label < query.labels; label += 1) {
    const start = query.starts[label]!;
    const hash = hashFrom(query, start);
    const encloser = find(table, start, hash);
    if (encloser === 0) continue;
    const zone = table.zonesAt + zoneEntry.words * table.words[encloser + nameBlock.zone]!;
    const below = table.words[encloser + nameBlock.below]!;
    if (below !== 0) {
      table.lastName = hash;
      const answers = encloser + below;
      return writeAnswer(buffer, overTcp, table, selector, encloser, answers, answers + answersPart.pairs, bytesMax, zone);
    }
    countResponse(table, overTcp, query.type, rcodes.NXDOMAIN);
    return writeNameError(buffer, table, zone, table.words[encloser + nameBlock.wildcard]!, bytesMax);
  }
  return answerFailure(buffer, overTcp, table, failureNumbers.otherZone);
}

/** Puts the cookie of the response in place of that of the query. */
function completeCookie(table: TableReader): void {
  const { query, cookies, peer, peerAt, peerBytes } = table;
  const isEnabled = cookies.isEnabled();
  if (isEnabled) table.isCookieValid = cookies.complete(query.cookie.view, query.cookieBytes, peer, peerAt, peerBytes);
  query.cookieBytes = isEnabled ? fullCookieBytes : 0;
}

/** Same rules as `rejectionOf` of the reference responder; 0: the question is answered from a zone. */
function rejectionOf({ type, class: queryClass }: ParsedQuery): number {
  if (queryClass !== classIn) return rcodes.REFUSED;
  if (type >= types.ANY || (type < types.NXNAME && type !== 0 && type !== types.OPT)) return 0;
  if (type === 0 || type === types.OPT || type === types.NXNAME || type === types.TSIG) return rcodes.FORMERR;
  return type === types.AXFR || type === types.IXFR ? rcodes.REFUSED : rcodes.NOTIMP;
}

/** The block of the name that begins at `start` in the question; 0: not in the table. */
function find(table: TableReader, start: number, hash: number): number {
  const { words, indexAt, indexMask, query } = table;
  const length = query.nameBytes - start;
  for (let entry = firstEntry(hash, indexMask); ; entry = (entry + 1) & indexMask) {
    const at = indexAt + indexEntryWords * entry;
    const block = Atomics.load(words, at + 1);
    if (block === 0) return 0;
    if (words[at] === hash && words[block + nameBlock.length] === length && isSame(table, block, start, length)) return block;
  }
}

function isSame({ words, memory, query }: TableReader, block: number, start: number, length: number): boolean {
  if (start === 0) {
    const { nameWords } = query;
    const end = (length + 3) >> 2;
    for (let word = 0; word < end; word += 1) if (words[block + nameBlock.bytes + word] !== nameWords[word]) return false;
    return true;
  }
  const { name } = query;
  const from = 4 * (block + nameBlock.bytes);
  for (let index = 0; index < length; index += 1) if (memory.bytes[from + index] !== name[start + index]) return false;
  return true;
}

/** The answer set for a type: its own, or the one for other types. `answers` and `pairs`: their positions. */
export function answerSetAt(words: Int32Array, block: number, answers: number, pairs: number, type: number): number {
  const end = pairs + 2 * words[answers + answersPart.entries]!;
  for (let at = pairs; at < end; at += 2) {
    const entry = words[at]!;
    if (entry === type) return block + words[at + 1]!;
    if (entry > type) break;
  }
  return block + words[answers + answersPart.otherTypes]!;
}

/** Selects a variant and writes it. `zoneAbove`: the entry of the zone if the name does not exist, otherwise 0. */
function writeAnswer(
  buffer: PacketBuffer,
  overTcp: boolean,
  table: TableReader,
  selector: TableVariantSelector,
  own: number,
  answers: number,
  pairs: number,
  bytesMax: number,
  zoneAbove: number,
): number {
  const { words } = table;
  table.lastService = words[answers + answersPart.service]!;
  let block = own;
  let at = answerSetAt(words, block, answers, pairs, table.query.type);
  const link = words[at + answerSetPart.selection] === selectionKind.link ? at : 0;
  if (link !== 0) {
    block = targetOf(table, link);
    if (block === 0) return answerFailure(buffer, overTcp, table, failureNumbers.starting);
    const pairsOfTarget = block + nameBlock.bytes + ((words[block + nameBlock.length]! + 3) >> 2);
    at = answerSetAt(words, block, block + nameBlock.answers, pairsOfTarget, table.query.type);
  }
  table.lastAnswerSet = at;
  if (words[at + answerSetPart.regions] !== 0) at = answerSetForClient(table, selector, block, at);
  if (at === 0) return answerFailure(buffer, overTcp, table, failureNumbers.noLocations);
  const kind = words[at + answerSetPart.selection]!;
  const variant = kind === selectionKind.none ? 0 : selectVariant(table, selector, block, at, kind);
  const variantAt = at + answerSetPart.firstVariant + answerSetPart.variantWords * variant;
  const counter = words[variantAt + 2]!;
  table.lastCounter = counter;
  if (counter >= 0 && counter < table.counterCapacity) table.counters[table.countersAt + counter]! += 1;
  const template = block + words[table.query.dnssecOk ? variantAt + 1 : variantAt]!;
  const flags = words[template + templatePart.flags]!;
  if ((flags & failureBits) !== 0) return answerFailure(buffer, overTcp, table, (flags & failureBits) >> failureShift);
  countResponse(table, overTcp, table.query.type, flags & 0xf);
  const length =
    link === 0
      ? writeTemplate(buffer, table, template, bytesMax, zoneAbove)
      : writeLinked(buffer, table, own, link, template, bytesMax, zoneAbove);
  if (table.lastRule === ruleNumbers.exploration) shortenTtls(buffer, table.query, explorationTtlSeconds);
  const service = selectingService(table);
  if (service >= 0 && isDoubtedIn(table.control, service)) shortenTtls(buffer, table.query, doubtTtlSeconds);
  return length;
}

/** The number of the service that has selected the last response, also behind a CNAME; -1: none. */
export function selectingService({ words, lastAnswerSet }: TableReader): number {
  const isSelected = lastAnswerSet !== 0 && words[lastAnswerSet + answerSetPart.selection] !== selectionKind.none;
  return isSelected ? (words[lastAnswerSet + answerSetPart.slot]! / slotsPerService) | 0 : -1;
}

/** The block of the name that a link leads to. A service has one name, so its number identifies it. */
function targetOf({ words, indexAt, indexMask }: TableReader, link: number): number {
  const hash = words[link + linkPart.hash]!;
  for (let entry = firstEntry(hash, indexMask); ; entry = (entry + 1) & indexMask) {
    const at = indexAt + indexEntryWords * entry;
    const block = Atomics.load(words, at + 1);
    if (block === 0) return 0;
    if (words[at] === hash && words[block + nameBlock.answers + answersPart.service] === words[link + linkPart.service]) return block;
  }
}

function selectVariant(table: TableReader, selector: TableVariantSelector, block: number, at: number, kind: number): number {
  const { words, doubles } = table;
  const variants = words[at + answerSetPart.variants]!;
  const ends = words[at + answerSetPart.cumulativeWeights]!;
  if (kind === selectionKind.client) return variantForClient(table, (block + ends) >> 1, variants);
  if (ends === 0) {
    const selection = kind === selectionKind.sequence ? selector.sequence(words[at + answerSetPart.slot]!) : selector.random(variants);
    table.lastSelection = selection;
    return (selection >>> 0) % variants;
  }
  const total = doubles[(at + answerSetPart.totalWeight) >> 1]!;
  const selection = kind === selectionKind.sequence ? selector.sequence(words[at + answerSetPart.slot]!) : selector.random(total);
  table.lastSelection = selection;
  let low = 0;
  let high = variants - 1;
  const rest = selection % total;
  const endsAt = (block + ends) >> 1;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (doubles[endsAt + middle]! > rest) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** `weightsAt`: see `cumulativeWeights` in layout.ts. As in projections/routing/rendezvous-hashing.ts. */
function variantForClient(table: TableReader, weightsAt: number, variants: number): number {
  const { doubles } = table;
  table.lastSelection = table.clientNumber;
  const leaders = doubles[weightsAt + 1]! | 0;
  const leadersAt = weightsAt + 3;
  const variantsAt = leadersAt + 3 * leaders;
  if (isShiftedClient(table.clientNumber, doubles[weightsAt]!)) return highestScore(table, variantsAt, variants, 0);
  const group = leaders === 0 ? anyGroup : doubles[leadersAt + 3 * highestScore(table, leadersAt, leaders, anyGroup) + 2]! | 0;
  return highestScore(table, variantsAt, variants, afterDetour(table, variantsAt + 3 * variants, doubles[weightsAt + 2]! | 0, group));
}

function afterDetour({ doubles, clientNumber }: TableReader, first: number, count: number, group: number): number {
  for (let at = first; at < first + 3 * count; at += 3) {
    if (doubles[at] === group && detourDraw(clientNumber) < doubles[at + 2]!) return doubles[at + 1]! | 0;
  }
  return group;
}

const anyGroup = -1;

function highestScore({ doubles, clientNumber }: TableReader, first: number, count: number, group: number): number {
  let best = 0;
  let bestScore = -1;
  for (let index = 0, at = first; index < count; index += 1, at += 3) {
    if (group !== anyGroup && doubles[at + 2] !== group) continue;
    const score = scoreOf(clientNumber, doubles[at]!, doubles[at + 1]!);
    if (score <= bestScore) continue;
    best = index;
    bestScore = score;
  }
  return best;
}

function writeEmptyReply(buffer: PacketBuffer, overTcp: boolean, table: TableReader, rcode: number): number {
  countResponse(table, overTcp, table.query.type, rcode);
  return writeEmptyResponse(buffer, rcode, table.query);
}

/*
 * The slow path: malformed packets, other opcodes, signatures, NSID and unusual records. The reference parser reads them; errors get
 * their rcode, and valid queries are normalized and answered from the table. It may allocate.
 */

function answerBySlowPath(
  buffer: PacketBuffer,
  length: number,
  client: TableClient,
  table: TableReader,
  selector: TableVariantSelector,
): number {
  const overTcp = client.transport === 'tcp';
  const packet = buffer.bytes.subarray(0, length);
  const reading = parsePacket(packet);
  if (reading.kind === 'dropped') return 0;
  const { heading } = reading;
  const { rcode, sign } = client.tsig !== undefined && length <= dnsLimits.queryBytesMax ? readSignedQuery(packet, client.tsig) : {};
  table.lastSign = sign;
  if (reading.kind === 'rejected') {
    const written = writeRejection(buffer, heading, rcode === 'NOTAUTH' ? rcode : reading.rcode, client.transport, table);
    return signInPlace(buffer, written, table);
  }

  const plain = plainQuery(reading.question.bytes, heading);
  parseQuery(packetBufferOf(plain), plain.length, table.query);
  if (rcode !== undefined) {
    table.query.cookieBytes = 0;
    return signInPlace(buffer, writeEmptyReply(buffer, overTcp, table, rcodes[rcode]), table);
  }
  const answered = answerPlain(buffer, overTcp, table, selector);
  const bytesMax = responseBytesMax(table.query, overTcp);
  const optAt = optPositionOf(table, answered);
  const complete = heading.edns?.requestsNsid ? appendNsid(buffer, optAt, answered, table, bytesMax) : answered;
  return signWithin(buffer, complete, optAt, table, bytesMax);
}

/**
 * | fits with its TSIG                           | sent                                     |
 * |----------------------------------------------|------------------------------------------|
 * | the whole response                           | the whole response                       |
 * | the response without extended error and NSID | that                                     |
 * | neither                                      | TC and no records (RFC 8945 section 5.3) |
 */
function signWithin(buffer: PacketBuffer, length: number, optAt: number, table: TableReader, bytesMax: number): number {
  const { lastSign, query } = table;
  if (lastSign === undefined) return length;
  const signed = lastSign(Buffer.from(buffer.bytes.subarray(0, length)));
  if (signed.length <= bytesMax) {
    buffer.bytes.set(signed);
    return signed.length;
  }
  const shorter = writeOpt(buffer, optAt, query);
  const fits = shorter + signed.length - length <= bytesMax;
  return signInPlace(buffer, fits ? shorter : writeEmptyResponse(buffer, truncated, query), table);
}

function writeRejection(buffer: PacketBuffer, heading: Heading, rcode: Rcode, transport: Transport, table: TableReader): number {
  const reply = encodeReply(heading, emptyReply(rcode), replyBytesMax(transport, heading));
  buffer.bytes.set(reply);
  // A signature can make it longer than its query, and then the rate limit may truncate it.
  table.query.questionEnd = headerBytes + (heading.question?.bytes.length ?? 0);
  table.query.hasOpt = false;
  countResponse(table, transport === 'tcp', heading.question?.type ?? -1, rcodes[rcode]);
  return reply.length;
}

/** Adds the TSIG to the response, if its query had one. Returns its length. */
export function signInPlace({ bytes }: PacketBuffer, length: number, { lastSign }: TableReader): number {
  if (lastSign === undefined) return length;
  const signed = lastSign(Buffer.from(bytes.buffer, bytes.byteOffset, length));
  bytes.set(signed);
  return signed.length;
}
