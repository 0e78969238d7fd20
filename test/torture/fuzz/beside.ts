/**
 * Sends a packet to the reference responder and to the answer table, which must return equal bytes. The table gets it twice,
 * in buffers with different surrounding bytes, to detect reads outside the packet and writes outside the response.
 */
import assert from 'node:assert/strict';
import ipaddr from 'ipaddr.js';
import { createResponder } from '../../../src/dns/authority/responder.ts';
import type { answer } from '../../../src/dns/compiled/answer.ts';
import { controlOf, cookieSecretsIn, setNsidIn } from '../../../src/dns/compiled/control.ts';
import { packetBufferOf } from '../../../src/dns/compiled/parsed-query.ts';
import { beginReading, createTableReader, endReading } from '../../../src/dns/compiled/table-reader.ts';
import { createTableVariantSelector } from '../../../src/dns/compiled/table-variant-selector.ts';
import type { TableWriter } from '../../../src/dns/compiled/table-writer.ts';
import { rcodes } from '../../../src/dns/protocol/codes.ts';
import { createServerCookies } from '../../../src/dns/protocol/cookies.ts';
import { dnsLimits, workerLimits } from '../../../src/dns/protocol/limits.ts';
import { createVariantSelector } from '../../support/variant-selector.ts';
import { drawsFrom } from '../chance.ts';
import type { Secrets } from './secrets.ts';
import { type Expected, expectedOf, type TsigResult, verify } from './signatures.ts';
import type { World } from './world.ts';

export type Answer = typeof answer;

export interface Asker {
  readonly text: string;
  readonly bytes: Uint8Array;
}

export function askerOf(text: string): Asker {
  return { text, bytes: Uint8Array.from(ipaddr.parse(text).toByteArray()) };
}

export type Transport = 'udp' | 'tcp';

export interface Beside {
  /** The fault in the table's response; undefined: none. */
  compare(packet: Uint8Array, length: number, transport: Transport, asker: Asker): string | undefined;
}

const fillers = [0x00, 0xff];
/** Bytes before and after a packet buffer. */
const margin = 64;
const roomBytes = { udp: workerLimits.slotBytes, tcp: dnsLimits.tcpReplyBytesMax + dnsLimits.queryBytesMax };

/** The number of queries with each kind of signature and of cookie. */
export type Proofs = Partial<Record<TsigResult | 'validCookie' | 'otherCookie', number>>;

/** Returns a function that gives the reply which the table must send, and whether the server cookie is valid if it computes one. */
function reference({ source, writer }: World, secrets: Secrets, seed: number, proofs: Proofs) {
  const shared = cookieSecretsIn(controlOf(writer.control, writer.workers));
  secrets.cookies.forEach((byte, at) => void shared.setUint8(at, byte));
  const cookies = createServerCookies(shared, () => 1_000 * secrets.nowSeconds);
  let isCookieValid: boolean | undefined;
  // A long name often lacks room.
  const nodeName = 'n'.repeat(200);
  setNsidIn(controlOf(writer.control, writer.workers), nodeName);
  const watched: typeof cookies = { ...cookies, complete: (...given) => (isCookieValid = cookies.complete(...given)) };
  const responder = createResponder(source, watched, true, Buffer.from(nodeName));
  const draw = createVariantSelector(drawsFrom(seed).fraction);
  const count = (kind: keyof Proofs) => (proofs[kind] = (proofs[kind] ?? 0) + 1);
  return (packet: Buffer, transport: Transport, asker: Asker) => {
    const respond = (): Expected => {
      const outcome = responder.respond(packet, { address: asker.text, port: 1024, transport }, draw);
      if (outcome.reply === null) return { reply: null, rcode: undefined };
      assert.ok(
        outcome.reply.length <= longestReply(outcome.reply, transport),
        `a reply of ${outcome.reply.length} bytes over ${transport}`,
      );
      return outcome;
    };
    isCookieValid = undefined;
    const verified = secrets.keys && verify(packet, secrets.keys, secrets.nowSeconds);
    const expected = verified === undefined ? respond() : expectedOf(packet, transport, verified, respond);
    count(verified?.result ?? 'unsigned');
    if (isCookieValid !== undefined) count(isCookieValid ? 'validCookie' : 'otherCookie');
    return { expected, isCookieValid };
  };
}

export function beside(world: World, secrets: Secrets, { seed, answer, proofs }: { seed: number; answer: Answer; proofs: Proofs }): Beside {
  const { writer } = world;
  const { keys, nowSeconds } = secrets;
  const tsig = keys && { keys: () => keys, nowSeconds: () => nowSeconds };
  const askReference = reference(world, secrets, seed, proofs);
  const sides = fillers.map((filler, worker) => ({
    reader: createTableReader({ control: writer.control, workers: writer.workers, worker }, writer.buffers(), () => 1_000 * nowSeconds),
    draws: createTableVariantSelector(drawsFrom(seed).fraction),
    rooms: { udp: surrounded(roomBytes.udp, filler), tcp: surrounded(roomBytes.tcp, filler) },
  }));

  return {
    compare(packet, length, transport, asker) {
      const own = Buffer.from(packet.subarray(0, length));
      let expected: Expected;
      let isCookieValid: boolean | undefined;
      try {
        ({ expected, isCookieValid } = askReference(own, transport, asker));
      } catch (error) {
        return `the reference failed: ${(error as Error).stack}`;
      }
      for (const { reader, draws, rooms } of sides) {
        const { all, clean, bytes, room } = rooms[transport];
        bytes.set(own);
        Object.assign(reader, { peer: asker.bytes, peerAt: 0, peerBytes: asker.bytes.length });
        let said = 0;
        beginReading(reader, onceGiving(writer));
        try {
          said = answer(room, length, { transport, tsig }, reader, draws);
        } catch (error) {
          return `the table failed: ${(error as Error).stack}`;
        } finally {
          endReading(reader);
        }
        const fault = faultOf(bytes, own, said, expected, reader.lastRcode);
        const touched = Math.max(length, said, expected.discardedBytes ?? 0);
        bytes.set(clean.subarray(margin, margin + touched));
        if (fault !== undefined) return fault;
        if (isCookieValid === !reader.isCookieValid) return `the cookie is ${isCookieValid ? 'valid' : 'invalid'} only for the reference`;
        if (Buffer.compare(all, clean) !== 0) {
          clean.copy(all);
          return 'bytes were written outside the reply';
        }
      }
      return undefined;
    },
  };
}

function surrounded(size: number, filler: number) {
  const all = Buffer.alloc(size + 2 * margin, filler);
  const bytes = all.subarray(margin, margin + size);
  return { all, clean: Buffer.from(all), bytes, room: packetBufferOf(bytes) };
}

function onceGiving(writer: TableWriter) {
  let isGiven = false;
  return () => {
    if (isGiven) return undefined;
    isGiven = true;
    return writer.buffers();
  };
}

function faultOf(bytes: Buffer, packet: Buffer, said: number, { reply, rcode, discardedBytes = 0 }: Expected, saidRcode: number) {
  if (reply === null) {
    if (said !== 0) return `the reference says nothing, the table ${bytes.toString('hex', 0, said)}`;
    return bytes.compare(packet, 0, packet.length, 0, packet.length) === 0 ? undefined : 'a packet without a reply was changed';
  }
  if (said !== reply.length || bytes.compare(reply, 0, reply.length, 0, reply.length) !== 0) {
    return `the reference says ${reply.toString('hex')}, the table ${bytes.toString('hex', 0, said)}`;
  }
  // A short response is followed by the rest of the query.
  const end = Math.max(said, discardedBytes);
  if (packet.length > end && bytes.compare(packet, end, packet.length, end, packet.length) !== 0)
    return 'bytes behind the reply were changed';
  return saidRcode === rcodes[rcode!] ? undefined : `the reference counts rcode ${rcode}, the table ${saidRcode}`;
}

/** The maximum length for transport and client, as far as the response shows it. */
function longestReply(reply: Buffer, transport: Transport): number {
  if (transport === 'tcp') return dnsLimits.tcpReplyBytesMax;
  return reply.readUInt16BE(10) === 0 ? dnsLimits.plainReplyBytesMax : dnsLimits.udpReplyBytesMax;
}
