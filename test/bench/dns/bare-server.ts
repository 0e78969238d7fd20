/**
 * The UDP implementations of this project without a node: `KIND COUNT` serves this number of names, prints
 * the port, and runs until it is killed.
 *
 *     reference   the reference responder on node:dgram, one datagram at a time
 *     dgram       the answer table with node:dgram
 *     batches     the answer table with kernel batches
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { createResponder } from '../../../src/dns/authority/responder.ts';
import { answer } from '../../../src/dns/compiled/answer.ts';
import { type AnswerTable, createAnswerTable } from '../../../src/dns/compiled/answer-table.ts';
import { packetBufferOf } from '../../../src/dns/compiled/parsed-query.ts';
import { beginReading, createTableReader, endReading, type ReaderSlot, type TableBuffers } from '../../../src/dns/compiled/table-reader.ts';
import { createTableVariantSelector } from '../../../src/dns/compiled/table-variant-selector.ts';
import { createTableWriter } from '../../../src/dns/compiled/table-writer.ts';
import { zoneSet } from '../../../src/dns/zones/zones.ts';
import { loadUdp } from '../../../src/native/select-udp.ts';
import type { UdpSocketHandle } from '../../../src/native/udp-batch.ts';
import { workerUrl } from '../../../src/platform/worker-url.ts';
import { createVariantSelector } from '../../support/variant-selector.ts';
import { configure, serviceAnswer } from '../../unit/dns/authority/demo.ts';
import { addressesAt, nameAt, zoneName } from './worlds.ts';

interface Orders {
  readonly loan: UdpSocketHandle;
  readonly place: ReaderSlot;
  readonly buffers: TableBuffers;
}

const slots = 64;
const slotBytes = 4_096;

function tableOf(count: number): AnswerTable {
  const names = Array.from({ length: count }, (_, index) => nameAt(index));
  const zone = { name: zoneName, nameservers: [{ name: `ns1.${zoneName}`, address: '127.0.0.1' }] };
  const table = createAnswerTable(zoneSet(configure({ zones: [zone] }, names), '127.0.0.1:53'));
  table.publish(names.map((name, index) => serviceAnswer(name, { A: addressesAt(index) })));
  return table;
}

async function serveReference(table: AnswerTable): Promise<number> {
  const responder = createResponder(table);
  const selector = createVariantSelector(Math.random);
  const socket = createSocket({ type: 'udp4', recvBufferSize: 4 * 1024 * 1024 });
  socket.on('message', (packet, { address, port }) => {
    const { reply } = responder.respond(packet, { address, port, transport: 'udp' }, selector);
    if (reply !== null) socket.send(reply, port, address);
  });
  socket.bind(0, '127.0.0.1');
  await once(socket, 'listening');
  return socket.address().port;
}

async function startWorker(table: AnswerTable, kind: UdpSocketHandle['kind']): Promise<number> {
  const writer = createTableWriter(table, { workers: 1 });
  const udp = await loadUdp(kind);
  const [socket] = await udp.openSockets({ host: '127.0.0.1', port: 0, receiveBufferBytes: 4 * 1024 * 1024 }, 1);
  const place = { control: writer.control, workers: writer.workers, worker: 0 };
  const orders: Orders = { loan: socket!.handle, place, buffers: writer.buffers() };
  await once(new Worker(workerUrl(import.meta.url, 'bare-server'), { workerData: orders }), 'message');
  return socket!.port;
}

async function serveTable({ loan, place, buffers }: Orders): Promise<void> {
  const reader = createTableReader(place, buffers);
  const selector = createTableVariantSelector(Math.random);
  const batch = (await loadUdp(loan.kind)).batchOn([loan], { slots, slotBytes, timeoutMs: 1_000 });
  const packets = Array.from({ length: slots }, (_, slot) =>
    packetBufferOf(batch.bytes.subarray(slot * slotBytes, (slot + 1) * slotBytes)),
  );
  const client = { transport: 'udp' } as const;
  let isReported = false;
  await batch.serve({
    shouldContinue() {
      endReading(reader);
      if (!isReported) parentPort?.postMessage('serving');
      isReported = true;
      return true;
    },
    handle(count) {
      beginReading(reader, () => undefined);
      for (let slot = 0; slot < count; slot += 1) batch.reply(slot, answer(packets[slot]!, batch.lengthOf(slot), client, reader, selector));
    },
  });
}

if (isMainThread) {
  const [kind, count] = process.argv.slice(2);
  const table = tableOf(Number(count));
  const isReference = kind === 'reference';
  console.log(isReference ? await serveReference(table) : await startWorker(table, kind === 'dgram' ? 'plain' : 'linux'));
} else await serveTable(workerData as Orders);
