/** The shared table beside the reference responder: both get the same packets and the same draws, and must say the same bytes. */

import assert from 'node:assert/strict';
import ipaddr from 'ipaddr.js';
import type { Steps } from '../../src/base/steps.ts';
import { createResponder } from '../../src/dns/authority/responder.ts';
import { answer } from '../../src/dns/compiled/answer.ts';
import type { AnswerTable } from '../../src/dns/compiled/answer-table.ts';
import { controlOf, cookieSecretsIn, setNsidIn } from '../../src/dns/compiled/control.ts';
import { packetBufferOf } from '../../src/dns/compiled/parsed-query.ts';
import { createPrefetch } from '../../src/dns/compiled/prefetch.ts';
import type { InitialSizes } from '../../src/dns/compiled/table-memory.ts';
import { beginReading, createTableReader, endReading, type TableReader } from '../../src/dns/compiled/table-reader.ts';
import { createTableVariantSelector, type TableVariantSelector } from '../../src/dns/compiled/table-variant-selector.ts';
import { createTableWriter, type TableWriter, type TableWriterOptions } from '../../src/dns/compiled/table-writer.ts';
import type { StepRunner } from '../../src/dns/compiled/zone-builds.ts';
import { createServerCookies } from '../../src/dns/protocol/cookies.ts';
import { createVariantSelector } from './variant-selector.ts';

/** A source of chance that repeats itself. */
function chanceFrom(seed: number): () => number {
  let state = seed >>> 0 || 1;
  return () => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) / 2 ** 32;
  };
}

/** A pace that a test sets: zones that are replaced aside come as far as they are let. */
export interface ManualSteps {
  readonly runInBackground: StepRunner;
  /** None: every difference is built aside. */
  readonly namesAtOnceMax: number;
  /** Does so many steps more, where any are left. */
  go(count: number): void;
}

export function manualSteps(): ManualSteps {
  let work: { readonly steps: Steps<void>; readonly onDone: () => void } | undefined;
  return {
    namesAtOnceMax: 0,
    runInBackground(steps, onDone) {
      const mine = { steps, onDone };
      work = mine;
      return () => {
        if (work === mine) work = undefined;
      };
    },
    go(count) {
      for (let step = 0; step < count && work !== undefined; step += 1) {
        if (work.steps.next().done !== true) continue;
        const { onDone } = work;
        work = undefined;
        onDone();
      }
    },
  };
}

/** Every part of the table grows with nearly every name. */
export const smallestSizes: InitialSizes = {
  builderWords: 1,
  unsignedNameWords: 0,
  signedNameWords: 0,
  spareWords: 0,
  counters: 1,
  countedFamilies: 1,
};

export interface Pair {
  readonly writer: TableWriter;
  readonly readers: readonly TableReader[];
  /** Asks both; fails where they differ, or where a byte is touched that is none of the reply's. */
  compare(packet: Uint8Array, transport: 'udp' | 'tcp', address?: string): void;
  /** What the table alone says. */
  ask(packet: Uint8Array, transport?: 'udp' | 'tcp'): Buffer | null;
}

/** What stands in memory around the packets; the table must neither read nor write it. */
const surroundings = [0x00, 0xff];
const roomBytes = { udp: 4096 + 600, tcp: 70_000 };

/** Secrets of DNS cookies, and the time: of the examples of RFC 9018 appendix A.2. */
const cookieSecrets = Buffer.from('e5e973e5a6b2a43f48e7dc849e37bfcfdd3bdf9344b678b185a6f5cb60fca715', 'hex');
export const nodeName = 'ns1.eu-west';
const wallMs = () => 1_559_734_385_000;

export function pairOver(
  source: AnswerTable,
  seed = 1,
  options: Pick<TableWriterOptions, 'runInBackground' | 'sizes' | 'namesAtOnceMax'> = {},
): Pair {
  const writer = createTableWriter(source, { workers: surroundings.length, sizes: smallestSizes, ...options });
  const secrets = cookieSecretsIn(controlOf(writer.control, writer.workers));
  cookieSecrets.forEach((byte, at) => void secrets.setUint8(at, byte));
  setNsidIn(controlOf(writer.control, writer.workers), nodeName);
  const responder = createResponder(source, createServerCookies(secrets, wallMs), true, Buffer.from(nodeName));
  const draw = createVariantSelector(chanceFrom(seed));
  const sides = surroundings.map((filler, worker) => ({
    filler,
    reader: createTableReader({ control: writer.control, workers: writer.workers, worker }, writer.buffers(), wallMs),
    draws: createTableVariantSelector(chanceFrom(seed)),
    room: Buffer.alloc(roomBytes.tcp, filler),
  }));
  return {
    writer,
    readers: sides.map(({ reader }) => reader),
    compare(packet, transport, address = '192.0.2.200') {
      const outcome = responder.respond(packet, { address, port: 1024, transport }, draw);
      const { reply } = outcome;
      if (outcome.reply !== null)
        assert.equal(outcome.failure !== undefined, /SERVFAIL|REFUSED/.test(outcome.rcode), 'each failure has a cause');
      const peer = Uint8Array.from([7, ...ipaddr.parse(address).toByteArray()]);
      for (const { reader } of sides) Object.assign(reader, { peer, peerAt: 1, peerBytes: peer.length - 1 });
      for (const side of sides) checkSide(side, packet, transport, writer, reply);
    },
    ask(packet, transport = 'udp') {
      const [side] = sides as unknown as readonly [Side];
      const { length, room } = asked(side, packet, transport, writer);
      return length === 0 ? null : Buffer.from(room.subarray(0, length));
    },
  };
}

interface Side {
  readonly filler: number;
  readonly reader: TableReader;
  readonly draws: TableVariantSelector;
  readonly room: Buffer;
}

function asked({ reader, draws, room, filler }: Side, packet: Uint8Array, transport: 'udp' | 'tcp', writer: TableWriter) {
  const view = room.subarray(0, roomBytes[transport]).fill(filler);
  view.set(packet);
  let isSent = false;
  beginReading(reader, () => {
    if (isSent) return undefined;
    isSent = true;
    return writer.buffers();
  });
  // As in a worker: whatever the packet is, this must neither throw nor change the reply.
  const buffer = packetBufferOf(view);
  createPrefetch(reader, {
    packets: [buffer, buffer],
    lengthOf: () => packet.length,
    readSequence: () => 0,
    readQueries: () => 0,
    indexEntriesMin: 0,
  })(2);
  const length = answer(buffer, packet.length, { transport }, reader, draws);
  endReading(reader);
  return { length, room: view };
}

function checkSide(side: Side, packet: Uint8Array, transport: 'udp' | 'tcp', writer: TableWriter, reply: Buffer | null): void {
  const { length, room } = asked(side, packet, transport, writer);
  const expected = Buffer.alloc(room.length, side.filler);
  expected.set(packet);
  if (reply !== null) expected.set(reply);
  assert.equal(length, reply?.length ?? 0, `reply to ${Buffer.from(packet).toString('hex')} over ${transport}`);
  if (Buffer.compare(room, expected) !== 0) {
    const show = (bytes: Buffer) => bytes.subarray(0, Math.max(length, packet.length) + 16).toString('hex');
    assert.equal(show(room), show(expected), `reply to ${Buffer.from(packet).toString('hex')} over ${transport}`);
    assert.fail('bytes were written behind the reply');
  }
}
