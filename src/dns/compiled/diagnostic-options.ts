/**
 * Writes the EDNS options that are for people: the extended error of a failure (RFC 8914), and the name of the node (RFC 5001). They
 * follow the other options of a finished response, so ordinary responses do not pass through this file. `writeOpt` removes them again.
 */
import { rcodes } from '../protocol/codes.ts';
import { nsidOption } from '../protocol/edns.ts';
import { extendedErrorOf, extendedErrorOption, type Failure, failures } from '../protocol/failures.ts';
import { nsidIn } from './control.ts';
import { type PacketBuffer, type ParsedQuery, packetBufferOf } from './parsed-query.ts';
import { optBytes, optBytesOf, optionHeaderBytes, writeEmptyResponse, writeOption } from './response-writer.ts';
import { countResponse, type TableReader } from './table-reader.ts';

const names = Object.keys(failures) as readonly Failure[];
const prepared = names.map((name) => ({ rcode: rcodes[failures[name].rcode], contents: packetBufferOf(extendedErrorOf(name)) }));

/** The numbers of failures in templates. They begin at 1, because 0 marks every other response. */
export const failureNumbers = Object.fromEntries(names.map((name, index) => [name, index + 1])) as Readonly<Record<Failure, number>>;

/** Counts and writes SERVFAIL or REFUSED. `failure`: one of `failureNumbers`. Returns the length of the response, and allocates nothing. */
export function answerFailure(buffer: PacketBuffer, overTcp: boolean, table: TableReader, failure: number): number {
  countResponse(table, overTcp, table.query.type, prepared[failure - 1]!.rcode);
  return writeFailureResponse(buffer, table.query, failure);
}

/** The same without counting. */
export function writeFailureResponse(buffer: PacketBuffer, query: ParsedQuery, failure: number): number {
  const { rcode, contents } = prepared[failure - 1]!;
  const end = writeEmptyResponse(buffer, rcode, query);
  return query.hasOpt ? appendOption(buffer, query.questionEnd, end, extendedErrorOption, contents) : end;
}

/** Whether the last response is one of `writeFailureResponse`. */
export function isFailureResponse({ lastRcode }: TableReader): boolean {
  return lastRcode === rcodes.SERVFAIL || lastRcode === rcodes.REFUSED;
}

/** The position of the OPT in the last response, which has this length and no NSID yet. Without an OPT: its end. */
export function optPositionOf(table: TableReader, length: number): number {
  return isFailureResponse(table) ? table.query.questionEnd : length - optBytesOf(table.query);
}

/** Adds the name of the node to the OPT at `optAt`, if there is a name and it fits. Returns the length of the response. */
export function appendNsid(buffer: PacketBuffer, optAt: number, length: number, table: TableReader, bytesMax: number): number {
  const nsid = nsidIn(table.control);
  if (nsid === undefined || length + optionHeaderBytes + nsid.length > bytesMax) return length;
  return appendOption(buffer, optAt, length, nsidOption, packetBufferOf(nsid));
}

function appendOption(buffer: PacketBuffer, optAt: number, length: number, code: number, contents: PacketBuffer): number {
  const end = writeOption(buffer, length, code, contents, contents.bytes.length);
  // The length of the options ends the fixed part of the OPT.
  buffer.view.setUint16(optAt + optBytes - 2, end - optAt - optBytes);
  return end;
}
