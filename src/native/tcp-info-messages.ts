/**
 * Messages of the Linux kernel about TCP connections (sock_diag(7)): the request with its port filter, and a parser that accepts any bytes.
 * Numbers are little-endian; ports and addresses are big-endian.
 *
 *     request   header 16 | family 16, protocol 17, attributes 18, states 20, cookie 64 | port filter 72
 *     message   header 16 | family 16, state 17, local port 20, remote address 40, cookie 60 | attributes 88
 *     header    length 0 u32 | type 4 u16 | flags 6 u16 | sequence 8 u32
 *     attribute length 0 u16 | type 2 u16 | value, padded to 4 bytes
 */
import type { Connection } from './tcp-info-sampler.ts';

export interface PortRange {
  readonly first: number;
  readonly last: number;
}

/** The kernel compares each connection with the ranges in turn. More of them cost more than some unwanted connections. */
const rangesMax = 100;

/** The smallest ranges that contain all ports. Too many ranges are joined where the gaps are smallest. */
export function portRanges(ports: readonly number[]): readonly PortRange[] {
  const sorted = [...new Set(ports)].sort((a, b) => a - b);
  const gaps = sorted.slice(1).map((port, index) => ({ port, gap: port - sorted[index]! }));
  const starts = gaps
    .filter(({ gap }) => gap > 1)
    .sort((a, b) => b.gap - a.gap)
    .slice(0, rangesMax - 1)
    .map(({ port }) => port);
  const firsts = [...sorted.slice(0, 1), ...starts.sort((a, b) => a - b)];
  return firsts.map((first, index) => ({ first, last: sorted.findLast((port) => port < (firsts[index + 1] ?? Infinity))! }));
}

const diagnosticFamily = { 4: 2, 6: 10 } as const;
const headerBytes = 16;
const messageType = { error: 2, done: 3, connection: 20 } as const;
const interruptedFlag = 0x10;

const filterAt = 72;
/** Instructions of the port filter: code, bytes to the next one if it matches, and if not (u16). Those with a port have a second part. */
const instruction = { jump: 1, atLeast: 2, atMost: 3 } as const;
const rangeBytes = 20;

/** Requests all established connections of a family with a local port in the ranges. */
export function connectionsRequest(family: 4 | 6, ranges: readonly PortRange[], sequence: number): Uint8Array<ArrayBuffer> {
  // The last range needs no jump to the end.
  const filterBytes = ranges.length * rangeBytes - 4;
  const view = new DataView(new ArrayBuffer(filterAt + 4 + filterBytes));
  view.setUint32(0, view.byteLength, true);
  view.setUint16(4, messageType.connection, true);
  // NLM_F_REQUEST and NLM_F_DUMP.
  view.setUint16(6, 0x301, true);
  view.setUint32(8, sequence, true);
  view.setUint8(16, diagnosticFamily[family]);
  const [tcp, withTcpInfo, established] = [6, 1 << (tcpInfoAttribute - 1), 1 << 1];
  view.setUint8(17, tcp);
  view.setUint8(18, withTcpInfo);
  view.setUint32(20, established, true);
  view.setBigUint64(64, 2n ** 64n - 1n, true);
  view.setUint16(filterAt, 4 + filterBytes, true);
  // INET_DIAG_REQ_BYTECODE.
  view.setUint16(filterAt + 2, 1, true);
  const write = (at: number, code: number, yes: number, no: number, port?: number) => {
    view.setUint8(at, code);
    view.setUint8(at + 1, yes);
    view.setUint16(at + 2, no, true);
    if (port !== undefined) view.setUint16(at + 6, port, true);
  };
  for (const [index, { first, last }] of ranges.entries()) {
    const start = index * rangeBytes;
    const at = filterAt + 4 + start;
    // A jump to the next range; after the last one it leads past the end, which rejects the connection.
    write(at, instruction.atLeast, 8, rangeBytes, first);
    write(at + 8, instruction.atMost, 8, rangeBytes - 8, last);
    if (index < ranges.length - 1) write(at + 16, instruction.jump, 4, filterBytes - start - 16);
  }
  return new Uint8Array(view.buffer);
}

/** Result of a dump, or of a stream of closed connections. */
export interface Reading {
  isDone: boolean;
  /** Error number of the kernel; 0: none. */
  errorNumber: number;
  /** Whether the connections changed so much meanwhile that some may be missing. */
  isInterrupted: boolean;
  /** Whether bytes did not have the expected format. */
  isMalformed: boolean;
  /** Whether the kernel's statistics lack the fields that are needed. */
  isTooOld: boolean;
}

export const startReading = (): Reading => ({ isDone: false, errorNumber: 0, isInterrupted: false, isMalformed: false, isTooOld: false });

const tcpInfoAttribute = 2;
const attributesAt = 88;
/** Fields of `struct tcp_info`. Newer kernels append fields. */
const infoAt = { retransmitted: 100, lowestRttUs: 148, sent: 156, delivered: 192 } as const;
/** Linux 4.18, the oldest that Node supports, has all of these fields. */
const infoBytesMin = 196;
const closedState = 7;

/**
 * Parses one datagram, the bytes from `start` to `end`, and calls `onConnection` after it filled `connection` for each of them. Messages
 * with another sequence number are answers to an earlier request, and are ignored.
 */
export function readMessages(
  view: DataView,
  start: number,
  end: number,
  sequence: number,
  reading: Reading,
  connection: Connection,
  onConnection: () => void,
): void {
  for (let at = start; at < end; ) {
    const left = end - at;
    const length = left < headerBytes ? 0 : view.getUint32(at, true);
    if (length < headerBytes || length > left) {
      reading.isMalformed = true;
      return;
    }
    if (view.getUint32(at + 8, true) === sequence) readMessage(view, at, length, reading, connection, onConnection);
    at += aligned(length);
  }
}

function readMessage(view: DataView, at: number, length: number, reading: Reading, connection: Connection, onConnection: () => void): void {
  const type = view.getUint16(at + 4, true);
  if ((view.getUint16(at + 6, true) & interruptedFlag) !== 0) reading.isInterrupted = true;
  if (type === messageType.connection) {
    const info = tcpInfoOf(view, at + attributesAt, at + length, reading);
    if (info === -1) return;
    fill(connection, view, at, info);
    onConnection();
  } else if (type === messageType.done || type === messageType.error) {
    reading.isDone = true;
    // The end of a dump can report an error as well, for example a protocol without a kernel module.
    if (length >= headerBytes + 4) reading.errorNumber = Math.max(0, -view.getInt32(at + headerBytes, true));
  }
}

/** Position of the statistics; -1: the message has none that can be used. */
function tcpInfoOf(view: DataView, start: number, end: number, reading: Reading): number {
  for (let at = start; at + 4 <= end; ) {
    const length = view.getUint16(at, true);
    if (length < 4 || at + length > end) break;
    if ((view.getUint16(at + 2, true) & 0x3fff) === tcpInfoAttribute) {
      if (length - 4 >= infoBytesMin) return at + 4;
      reading.isTooOld = true;
      return -1;
    }
    at += aligned(length);
  }
  reading.isMalformed = true;
  return -1;
}

function fill(connection: Connection, view: DataView, at: number, info: number): void {
  const { remote } = connection;
  if (view.getUint8(at + 16) === diagnosticFamily[4]) {
    remote[0] = remote[1] = 0;
    remote[2] = 0xffff;
    remote[3] = view.getUint32(at + 40);
  } else for (let word = 0; word < 4; word++) remote[word] = view.getUint32(at + 40 + 4 * word);
  connection.localPort = view.getUint16(at + 20);
  connection.idLow = view.getUint32(at + 60, true);
  connection.idHigh = view.getUint32(at + 64, true);
  connection.rttUs = view.getUint32(info + infoAt.lowestRttUs, true);
  connection.sentSegments = view.getUint32(info + infoAt.sent, true);
  connection.retransmittedSegments = view.getUint32(info + infoAt.retransmitted, true);
  connection.isClosed = view.getUint8(at + 17) === closedState;
  const delivered = view.getUint32(info + infoAt.delivered, true);
  // The kernel counts the segment that closes the connection too, but it is no new measurement.
  connection.acknowledgedSegments = connection.isClosed ? Math.max(0, delivered - 1) : delivered;
}

const aligned = (length: number): number => (length + 3) & ~3;
