/**
 * Writes a response from a template of the table. The SOA goes between the answer and the other sections; its signatures
 * are added only for queries with DO. An answer from a wildcard also gets the NSEC record that covers the name.
 */

import { rcodes, types } from '../protocol/codes.ts';
import { cookieOption } from '../protocol/cookies.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { headerBytes } from '../protocol/wire.ts';
import { additionalNeeded, denialBlock, nsecsShift, soaBlock, soaShift, soaUse, templatePart, ttlOffset, zoneEntry } from './layout.ts';
import { copyInto, type PacketBuffer, type ParsedQuery } from './parsed-query.ts';
import type { TableReader } from './table-reader.ts';

export const authoritative = 0x0400;
export const truncated = 0x0200;
/** AA and rcode. */
const keptFlags = 0x040f;

/** `zoneAbove`: the entry of the zone if the name does not exist, otherwise 0. Returns the length of the reply. */
export function writeTemplate(buffer: PacketBuffer, table: TableReader, at: number, bytesMax: number, zoneAbove: number): number {
  const { words, query } = table;
  const flags = words[at + templatePart.flags]!;
  const use = (flags >> soaShift) & 3;
  const ownerBytes = words[at + templatePart.soa]! >>> 24;
  const soa = use === soaUse.none ? 0 : soaBlockOf(table, table.zonesAt + zoneEntry.words * (words[at + templatePart.soa]! & 0xffffff));
  const soaTotal = soa === 0 ? 0 : soaBytes(table, soa, ownerBytes);

  let bodyBytes = words[at + templatePart.bytes]!;
  let additionals = words[at + templatePart.additionals]! & 0xffff;
  const proof = zoneAbove === 0 ? 0 : wildcardProof(table, at, zoneAbove);
  const proofBytes = proof === 0 ? 0 : words[proof + denialBlock.bytes]!;
  const fixed = query.questionEnd + soaTotal + proofBytes + optBytesOf(query);
  if (fixed + bodyBytes > bytesMax) {
    bodyBytes = words[at + templatePart.sections]! >>> 16;
    additionals = 0;
    if ((flags & additionalNeeded) !== 0 || fixed + bodyBytes > bytesMax)
      return writeEmptyResponse(buffer, (flags & 0xffff) | truncated, query);
  }
  const counts = words[at + templatePart.counts]!;
  const soaRecords = soa === 0 ? 0 : soaCount(table, soa);
  const answers = (counts & 0xffff) + (use === soaUse.answer ? soaRecords : 0);
  const proofRecords = proof === 0 ? 0 : words[proof + denialBlock.records]!;
  const authorities = (counts >>> 16) + (use === soaUse.denial ? soaRecords : 0) + proofRecords;
  writeHeader(buffer, flags & 0xffff, answers, authorities, additionals + (query.hasOpt ? 1 : 0));

  const owner = 4 * (at + templatePart.data);
  const body = 4 * at + words[at + templatePart.body]!;
  let end = query.questionEnd;
  if (zoneAbove !== 0) {
    end = writeBelow(buffer, table, at, bodyBytes, soa, proof, zoneAbove);
  } else if (soa === 0) {
    copyInto(buffer, end, table.memory, body, bodyBytes);
    end += bodyBytes;
  } else {
    const answerBytes = words[at + templatePart.sections]! & 0xffff;
    copyInto(buffer, end, table.memory, body, answerBytes);
    end = writeSoa(buffer, end + answerBytes, table, soa, use, table.memory, owner, ownerBytes);
    copyInto(buffer, end, table.memory, body + answerBytes, bodyBytes - answerBytes);
    end += bodyBytes - answerBytes;
  }
  return writeOpt(buffer, end, query);
}

/* Names that do not exist, below a delegation or matched by a wildcard: pointers to the zone depend on the name in the question. */

/** The block of the NSEC record that covers the name; 0: the response needs none, or the template contains it. */
export function wildcardProof(table: TableReader, at: number, zone: number): number {
  const { words, query, memory } = table;
  const flags = words[at + templatePart.flags]!;
  // Referrals and errors are not authoritative.
  if (!query.dnssecOk || words[zone + zoneEntry.sortedCount] === 0 || (flags & authoritative) === 0) return 0;
  const covering = lastBefore(table, zone);
  const nsecs = flags >>> nsecsShift;
  const from = templateBytes(words, at) + 2 * (words[at + templatePart.additionals]! >>> 16);
  for (let index = 0; index < nsecs; index += 1) if (rankOf(words, zone, memory.view.getUint32(from + 4 * index)) === covering) return 0;
  return Atomics.load(words, zone + words[zone + zoneEntry.sortedAt]! + covering);
}

/** The index in the zone's sorted names of the NSEC record with this number. */
function rankOf(words: Int32Array, zone: number, number: number): number {
  return words[zone + words[zone + zoneEntry.sortedAt]! + words[zone + zoneEntry.sortedCount]! + number]!;
}

/** Position of the data after the owner of the SOA. */
export function templateBytes(words: Int32Array, at: number): number {
  return 4 * (at + templatePart.data) + (words[at + templatePart.soa]! >>> 24);
}

/** Writes the records of all sections; returns their end. */
function writeBelow(
  buffer: PacketBuffer,
  table: TableReader,
  at: number,
  bodyBytes: number,
  soa: number,
  proof: number,
  zone: number,
): number {
  const { words, memory, query } = table;
  const apexOffset = apexOffsetOf(table, zone);
  const answerBytes = words[at + templatePart.sections]! & 0xffff;
  const authorityEnd = words[at + templatePart.sections]! >>> 16;
  const patches = words[at + templatePart.additionals]! >>> 16;
  const list = templateBytes(words, at);
  const body = 4 * at + words[at + templatePart.body]!;

  let end = copyRecords(buffer, query.questionEnd, memory, body, 0, answerBytes, list, patches, apexOffset);
  if (soa !== 0) end = writeSoaOf(buffer, end, table, at, soa, apexOffset);
  end = copyRecords(buffer, end, memory, body, answerBytes, authorityEnd, list, patches, apexOffset);
  if (proof !== 0) end = writeNsec(buffer, end, table, proof, apexOffset);
  return copyRecords(buffer, end, memory, body, authorityEnd, bodyBytes, list, patches, apexOffset);
}

/** Writes the SOA with the owner that the template at `at` has for it. `apexOffset`: 0: its pointer stays as it is. */
export function writeSoaOf(buffer: PacketBuffer, end: number, table: TableReader, at: number, soa: number, apexOffset: number): number {
  const { words, memory, query } = table;
  const { owner } = query;
  const ownerBytes = words[at + templatePart.soa]! >>> 24;
  const use = (words[at + templatePart.flags]! >> soaShift) & 3;
  copyInto(owner, 0, memory, 4 * (at + templatePart.data), ownerBytes);
  if (apexOffset !== 0 && owner.bytes[ownerBytes - 2]! >= 0xc0) owner.view.setUint16(ownerBytes - 2, 0xc000 | apexOffset);
  return writeSoa(buffer, end, table, soa, use, owner, 0, ownerBytes);
}

/** Position of the zone's name in the question. */
export function apexOffsetOf({ words, query }: TableReader, zone: number): number {
  return headerBytes + query.nameBytes - words[zone + zoneEntry.apexLength]!;
}

/* The SOA: one block for each zone, because it changes with every serial and is part of every negative answer. */

/** The current SOA block; `zone`: the zone's entry. */
export function soaBlockOf({ words }: TableReader, zone: number): number {
  return Atomics.load(words, zone + zoneEntry.soa);
}

/** Bytes of the SOA and its signatures, each with an owner of `ownerBytes`. */
export function soaBytes({ words, query }: TableReader, soa: number, ownerBytes: number): number {
  let total = ownerBytes + words[soa + soaBlock.bytes]!;
  if (!query.dnssecOk) return total;
  const signatures = words[soa + soaBlock.signatures]!;
  for (let index = 0; index < signatures; index += 1) total += ownerBytes + words[soa + soaBlock.first + index]!;
  return total;
}

export function soaCount({ words, query }: TableReader, soa: number): number {
  return query.dnssecOk ? 1 + words[soa + soaBlock.signatures]! : 1;
}

/** Copies the owner from `owners` at `owner`. Returns the end of the SOA and its signatures. */
function writeSoa(
  buffer: PacketBuffer,
  at: number,
  table: TableReader,
  soa: number,
  use: number,
  owners: PacketBuffer,
  owner: number,
  ownerBytes: number,
): number {
  const { words } = table;
  const records = soaCount(table, soa);
  const ttl = words[soa + (use === soaUse.answer ? soaBlock.answerTtl : soaBlock.denialTtl)]!;
  let from = 4 * (soa + soaBlock.first + words[soa + soaBlock.signatures]!);
  let end = at;
  for (let index = 0; index < records; index += 1) {
    const length = words[index === 0 ? soa + soaBlock.bytes : soa + soaBlock.first + index - 1]!;
    copyInto(buffer, end, owners, owner, ownerBytes);
    end += ownerBytes;
    copyInto(buffer, end, table.memory, from, length);
    buffer.view.setInt32(end + ttlOffset, ttl);
    from += length;
    end += length;
  }
  return end;
}

/*
 * NXDOMAIN: composed from the zone's SOA and, with DO, the NSEC records that cover the name and the wildcard, found by
 * binary search in canonical order (RFC 4034 section 6.1).
 */

const pointerBytes = 2;

/**
 * `zone`: the zone's entry; `wildcard`: number of the NSEC record that covers the wildcard. Returns the length of the
 * reply.
 */
export function writeNameError(buffer: PacketBuffer, table: TableReader, zone: number, wildcard: number, bytesMax: number): number {
  const { words, query } = table;
  const apexOffset = apexOffsetOf(table, zone);
  const soa = soaBlockOf(table, zone);
  const isSigned = query.dnssecOk && words[zone + zoneEntry.sortedCount] !== 0;
  const sortedAt = zone + words[zone + zoneEntry.sortedAt]!;
  const covering = isSigned ? lastBefore(table, zone) : 0;
  const first = isSigned ? Atomics.load(words, sortedAt + covering) : 0;
  const ofWildcard = isSigned ? rankOf(words, zone, wildcard) : 0;
  const second = covering === ofWildcard ? 0 : Atomics.load(words, sortedAt + ofWildcard);

  const proofBytes = (first === 0 ? 0 : words[first + denialBlock.bytes]!) + (second === 0 ? 0 : words[second + denialBlock.bytes]!);
  const total = query.questionEnd + soaBytes(table, soa, pointerBytes) + proofBytes + optBytesOf(query);
  const flags = authoritative | rcodes.NXDOMAIN;
  if (total > bytesMax) return writeEmptyResponse(buffer, flags | truncated, query);
  const records = (first === 0 ? 0 : words[first + denialBlock.records]!) + (second === 0 ? 0 : words[second + denialBlock.records]!);
  writeHeader(buffer, flags, 0, soaCount(table, soa) + records, query.hasOpt ? 1 : 0);

  // The question is in this zone, so the owner of its SOA is a pointer.
  query.owner.view.setUint16(0, 0xc000 | apexOffset);
  let end = writeSoa(buffer, query.questionEnd, table, soa, soaUse.denial, query.owner, 0, pointerBytes);
  if (first !== 0) end = writeNsec(buffer, end, table, first, apexOffset);
  if (second !== 0) end = writeNsec(buffer, end, table, second, apexOffset);
  return writeOpt(buffer, end, query);
}

export function writeNsec(buffer: PacketBuffer, at: number, { words, memory }: TableReader, block: number, apexOffset: number): number {
  const length = words[block + denialBlock.bytes]!;
  const from = 4 * (block + denialBlock.data) + words[block + denialBlock.keyBytes]!;
  return copyRecords(buffer, at, memory, from, 0, length, from + length, words[block + denialBlock.patches]!, apexOffset);
}

/** Index of the zone's last name before the queried one. The apex is the first, and sorts before all. */
function lastBefore(table: TableReader, zone: number): number {
  const { words } = table;
  const keyBytes = writeKey(table, table.query.nameBytes - words[zone + zoneEntry.apexLength]!);
  const sortedAt = zone + words[zone + zoneEntry.sortedAt]!;
  let low = 0;
  let high = words[zone + zoneEntry.sortedCount]! - 1;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if (isBefore(table, Atomics.load(words, sortedAt + middle), keyBytes)) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** Writes the query's labels below the apex in the format of `canonicalKey`. */
function writeKey({ query }: TableReader, end: number): number {
  const { name, key, starts } = query;
  let written = 0;
  for (let label = query.labels - 1; label >= 0; label -= 1) {
    const start = starts[label]!;
    if (start >= end) continue;
    if (written > 0) key[written++] = 0;
    for (let at = start + 1, until = start + name[start]!; at <= until; at += 1) {
      const byte = name[at]!;
      if (byte <= 1) key[written++] = 1;
      key[written++] = byte <= 1 ? byte + 1 : byte;
    }
  }
  return written;
}

function isBefore({ words, memory, query }: TableReader, block: number, keyBytes: number): boolean {
  const { key } = query;
  const length = words[block + denialBlock.keyBytes]!;
  const from = 4 * (block + denialBlock.data);
  const shorter = length < keyBytes ? length : keyBytes;
  for (let at = 0; at < shorter; at += 1) {
    const difference = memory.bytes[from + at]! - key[at]!;
    if (difference !== 0) return difference < 0;
  }
  return length <= keyBytes;
}

/*
 * Common parts of a response, which is written over its query: the question stays in position. Size limits are those of
 * protocol/reply.ts.
 */

export const optBytes = 11;
export const optionHeaderBytes = 4;
const clientSubnetOption = 8;
const dnssecOkFlag = 0x8000;

/** Limit for the length of the reply. */
export function responseBytesMax(query: ParsedQuery, overTcp: boolean): number {
  if (overTcp) return dnsLimits.tcpReplyBytesMax;
  const { udpBytes } = query;
  if (udpBytes <= dnsLimits.plainReplyBytesMax) return dnsLimits.plainReplyBytesMax;
  return udpBytes < dnsLimits.udpReplyBytesMax ? udpBytes : dnsLimits.udpReplyBytesMax;
}

/** Bytes of the OPT in the reply. */
export function optBytesOf(query: ParsedQuery): number {
  return query.hasOpt ? optBytes + optionBytesOf(query) : 0;
}

function optionBytesOf({ subnetBytes, cookieBytes }: ParsedQuery): number {
  return (subnetBytes === 0 ? 0 : optionHeaderBytes + subnetBytes) + (cookieBytes === 0 ? 0 : optionHeaderBytes + cookieBytes);
}

/** `flags`: AA, TC and rcode. RD is copied from the query; its id and the number of questions stay. */
export function writeHeader({ view }: PacketBuffer, flags: number, answers: number, authorities: number, additionals: number): void {
  view.setUint16(2, 0x8000 | ((view.getUint8(2) & 1) << 8) | flags);
  view.setUint16(6, answers);
  view.setUint16(8, authorities);
  view.setUint16(10, additionals);
}

/** Writes the OPT if the query had one; returns the end of the message. */
export function writeOpt(buffer: PacketBuffer, at: number, query: ParsedQuery): number {
  if (!query.hasOpt) return at;
  const { view } = buffer;
  const dataBytes = optionBytesOf(query);
  view.setUint8(at, 0);
  view.setUint16(at + 1, types.OPT);
  view.setUint16(at + 3, dnsLimits.udpReplyBytesMax);
  view.setUint32(at + 5, query.dnssecOk ? dnssecOkFlag : 0);
  view.setUint16(at + 9, dataBytes);
  if (dataBytes === 0) return at + optBytes;
  const { subnet, subnetBytes, cookie, cookieBytes } = query;
  let end = at + optBytes;
  if (subnetBytes !== 0) {
    end = writeOption(buffer, end, clientSubnetOption, subnet, subnetBytes);
    view.setUint8(at + 18, query.scope);
  }
  return cookieBytes === 0 ? end : writeOption(buffer, end, cookieOption, cookie, cookieBytes);
}

export function writeOption(buffer: PacketBuffer, at: number, code: number, contents: PacketBuffer, bytes: number): number {
  buffer.view.setUint16(at, code);
  buffer.view.setUint16(at + 2, bytes);
  copyInto(buffer, at + optionHeaderBytes, contents, 0, bytes);
  return at + optionHeaderBytes + bytes;
}

/** Writes a reply without records: an rcode, or TC. Returns its length. */
export function writeEmptyResponse(buffer: PacketBuffer, flags: number, query: ParsedQuery): number {
  writeHeader(buffer, flags, 0, 0, query.hasOpt ? 1 : 0);
  return writeOpt(buffer, query.questionEnd, query);
}

/**
 * Replaces the response to a valid query with one without records and with TC, so that the client repeats it over TCP. Returns its
 * length.
 */
export function truncateResponse(buffer: PacketBuffer, query: ParsedQuery): number {
  return writeEmptyResponse(buffer, (buffer.view.getUint16(2) & keptFlags) | truncated, query);
}

/**
 * Copies the bytes of `body` from `start` to `end`, and writes the pointers to the zone in them. `list`: their positions in the body, two
 * bytes each. Returns the end of the copy.
 */
export function copyRecords(
  buffer: PacketBuffer,
  at: number,
  memory: PacketBuffer,
  body: number,
  start: number,
  end: number,
  list: number,
  patches: number,
  apexOffset: number,
): number {
  if (end <= start) return at;
  copyInto(buffer, at, memory, body + start, end - start);
  for (let index = 0; index < patches; index += 1) {
    const position = memory.view.getUint16(list + 2 * index);
    if (position >= start && position < end) buffer.view.setUint16(at + position - start, 0xc000 | apexOffset);
  }
  return at + end - start;
}

/** Lowers the TTLs in the answer section of a written response. */
export function shortenTtls({ view }: PacketBuffer, query: ParsedQuery, ttlSecondsMax: number): void {
  let at = query.questionEnd;
  for (let records = view.getUint16(6); records > 0; records -= 1) {
    // The owner ends with the root or with a pointer.
    while (view.getUint8(at) !== 0 && view.getUint8(at) < 0xc0) at += 1 + view.getUint8(at);
    const ttlAt = at + (view.getUint8(at) === 0 ? 1 : 2) + ttlOffset;
    view.setUint32(ttlAt, Math.min(view.getUint32(ttlAt), ttlSecondsMax));
    at = ttlAt + 6 + view.getUint16(ttlAt + 4);
  }
}
