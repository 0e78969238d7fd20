/**
 * The nameserver of a published zone in a simulation. It takes queries, zone transfers (RFC 5936) and dynamic updates (RFC 2136), all signed
 * with TSIG, and knows only the forms that `outputs/publishers/dns-update` sends.
 */
import { createServer, type Socket } from 'node:net';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { classIn, types } from '../../dns/protocol/codes.ts';
import { isAtOrBelow, type Name, readName, textOf, wireNameOf } from '../../dns/protocol/names.ts';
import { encodeRdata, type RecordBody } from '../../dns/protocol/rdata.ts';
import { headerBytes } from '../../dns/protocol/wire.ts';
import { encodeRecord, numbers16, opcodes, rcodes, readSections, type WireRecord } from '../../dns/update/message.ts';
import { signatureErrorOf, signedFor, verifyRequest } from '../../dns/update/signed-request.ts';
import { classAny } from '../../dns/update/tsig.ts';
import { nameIn, textIn } from '../../outputs/publishers/dns-update/zone-transfer.ts';
import type { ZoneRecord } from '../judge/truth.ts';
import { ports, zoneKey } from '../node-configurations.ts';
import type { Admit, DnsProvider, RecordType } from './provider-zone.ts';

export interface NameserverOptions {
  /** Whether it evaluates the prerequisites of updates. */
  readonly isConditional: boolean;
  readonly now: () => number;
}

interface Outcome {
  readonly rcode: number;
  readonly answers?: readonly WireRecord[];
}

/** Two root names and five numbers, which no client reads. */
const soaRdata = Buffer.alloc(22);

const keyOf = ({ name, type }: Pick<WireRecord, 'name' | 'type'>): string => `${type} ${name}`;
const contentOf = (records: readonly WireRecord[]): string => String(records.map(({ rdata }) => rdata.toString('hex')).sort());

function zoneRecordOf({ name, type, rdata, ttlSeconds: ttl }: WireRecord): ZoneRecord {
  const record = (typeName: RecordType, content = ''): ZoneRecord => ({ name: textOf(name), type: typeName, content, ttl });
  if (type === types.A) return record('A', rdata.join('.'));
  if (type === types.AAAA) return record('AAAA', canonicalAddress(rdata.toString('hex').replace(/.{4}(?!$)/g, '$&:')));
  if (type === types.NS) return record('NS', nameIn(rdata));
  return type === types.MX ? record('MX', nameIn(rdata.subarray(2))) : record('TXT', textIn(rdata));
}

/** The API of a provider may have its texts in quotes. */
export function recordBodyOf(type: string, content: string): RecordBody {
  if (type === 'MX') return { type, data: { preference: 10, exchange: content } };
  return type === 'TXT' ? { type, data: [content.replace(/^"|"$/g, '')] } : { type: type as 'A' | 'AAAA' | 'NS', data: content };
}

export function createUpdatableZone({ isConditional, now }: NameserverOptions): DnsProvider {
  const key = { name: wireNameOf(zoneKey.name), algorithm: zoneKey.algorithm, secret: Buffer.from(zoneKey.secret, 'base64') };
  const sets = new Map<string, readonly WireRecord[]>();
  const setOf = (record: Pick<WireRecord, 'name' | 'type'>) => sets.get(keyOf(record)) ?? [];
  const nowSeconds = (): number => Math.floor(now() / 1_000);

  function query(name: Name, type: number): Outcome {
    if (type !== types.AXFR) return { rcode: rcodes.NOERROR, answers: setOf({ name, type }) };
    const soa = { name, type: types.SOA, class: classIn, ttlSeconds: 0, rdata: soaRdata };
    return { rcode: rcodes.NOERROR, answers: [soa, ...[...sets.values()].flat().filter((each) => isAtOrBelow(each.name, name)), soa] };
  }

  /** Section 3.2. */
  function failureOf(prerequisite: WireRecord, all: readonly WireRecord[]): number | undefined {
    const found = setOf(prerequisite);
    if (prerequisite.class === classAny) return found.length > 0 ? undefined : rcodes.NXRRSET;
    if (prerequisite.class !== classIn) return found.length === 0 ? undefined : rcodes.YXRRSET;
    const required = all.filter((other) => keyOf(other) === keyOf(prerequisite));
    return contentOf(found) === contentOf(required) ? undefined : rcodes.NXRRSET;
  }

  function update(prerequisites: readonly WireRecord[], updates: readonly WireRecord[]): Outcome {
    for (const prerequisite of isConditional ? prerequisites : []) {
      const rcode = failureOf(prerequisite, prerequisites);
      if (rcode !== undefined) return { rcode };
    }
    for (const record of updates) {
      const others = record.class === classAny ? [] : setOf(record).filter(({ rdata }) => !rdata.equals(record.rdata));
      sets.set(keyOf(record), record.class === classIn ? [...others, record] : others);
    }
    return { rcode: rcodes.NOERROR };
  }

  /** The signature is verified at the arrival. The request may then wait for any time. A rate limit closes the connection. */
  function serve(socket: Socket, bytes: Buffer, admit: Admit): void {
    const question = readName(bytes, headerBytes);
    const questionEnd = (question?.end ?? 0) + 4;
    const [prerequisites = [], updates = []] = readSections(bytes) ?? [];
    const signed = question && verifyRequest(bytes, () => [key]);
    if (question === undefined || typeof signed !== 'object' || 'error' in signed) return void socket.destroy();
    const error = signatureErrorOf(signed, nowSeconds());
    const isUpdate = bytes.readUInt8(2) >> 3 === opcodes.update;
    const isAbsent = (record: WireRecord) => !setOf(record).some(({ rdata }) => rdata.equals(record.rdata));
    const isTrial = isUpdate && updates.every((each) => ![classIn, classAny].includes(each.class) && isAbsent(each));
    const respond: Parameters<Admit>[2] = (fault) => {
      if (fault === 'rate_limit') return void socket.destroy();
      const outcome = (): Outcome => {
        if (error !== 0) return { rcode: rcodes.NOTAUTH };
        if (fault !== undefined) return { rcode: fault === 'token' ? rcodes.REFUSED : rcodes.SERVFAIL };
        return isUpdate ? update(prerequisites, updates) : query(question.name, bytes.readUInt16BE(question.end));
      };
      const response = signedFor(signed, responseTo(bytes, questionEnd, outcome()), nowSeconds(), error);
      if (socket.writable) socket.end(Buffer.concat([numbers16(response.length), response]));
    };
    admit(socket.remoteAddress ?? '', isUpdate, respond, isTrial);
  }

  return {
    port: ports.dns,
    token: zoneKey.secret,
    flags: (address) => ['--provider', 'rfc2136', '--provider-server', address, '--provider-key-name', zoneKey.name],
    records: () => [...sets.values()].flat().map(zoneRecordOf),
    replace(name, type, contents) {
      const set = { name: wireNameOf(name), type: types[type], class: classIn, ttlSeconds: 300 };
      sets.set(
        keyOf(set),
        contents.map((text) => ({ ...set, rdata: encodeRdata(recordBodyOf(type, text)) })),
      );
    },
    createServer: (admit) => createServer((socket) => readMessage(socket, (_, bytes) => serve(socket, bytes, admit))),
  };
}

/** Each connection has one request, after its length. */
export function readMessage(socket: Socket, onMessage: (socket: Socket, bytes: Buffer) => void): void {
  let received = Buffer.alloc(0);
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    if (received.length >= 2 && received.length === 2 + received.readUInt16BE(0)) onMessage(socket, received.subarray(2));
  });
}

function responseTo(request: Buffer, questionEnd: number, { rcode, answers = [] }: Outcome): Buffer {
  const header = numbers16(request.readUInt16BE(0), 0x8000 | request.readUInt16BE(2) | rcode, 1, answers.length, 0, 0);
  return Buffer.concat([header, request.subarray(headerBytes, questionEnd), ...answers.map(encodeRecord)]);
}
