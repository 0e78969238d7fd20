/** The DNS worker of a simulated overwatch. It reads the compiled table as a thread does, one datagram at a time. */
import { once } from 'node:events';
import { isIP } from 'node:net';
import { createTableVariantSelector } from '../../../dns/compiled/table-variant-selector.ts';
import { isUpdate } from '../../../dns/protocol/wire.ts';
import type { DnsWorkers, OpenWorkers, WorkerParts } from '../../../dns/server/dns-workers.ts';
import { answerFromTable, createQueryProcessor } from '../../../dns/server/query-processor.ts';
import type { ReaderCounts } from '../../../dns/server/reader-counts.ts';
import type { TcpOptions } from '../../../dns/server/tcp.ts';
import type { Host } from '../../../platform/host/host.ts';
import { type ListenAddress, listenAddressesOf, listenError, plainAddress } from '../../../platform/listen.ts';

export function simulatedDnsWorkers(host: Host): DnsWorkers {
  return { count: 1, open: (parts) => openWorker(host, parts), close: async () => {} };
}

async function openWorker(host: Host, parts: WorkerParts): Promise<OpenWorkers> {
  const answer = datagramAnswer(host, parts);
  const opened: Listening[] = [];
  const close = async (): Promise<void> => opened.splice(0).forEach((each) => void each.close());
  for (const address of parts.listen) {
    try {
      opened.push(await listen(host, parts, address, answer));
    } catch (error) {
      await close();
      throw listenError('dns', address, error);
    }
  }
  return {
    port: opened[0]?.port ?? 0,
    kind: 'plain',
    pool: { serving: 1, crashes: 0, isAnswering: () => true },
    addresses: () => parts.listen.flatMap((address) => listenAddressesOf(host.network, address.host, host.network.interfaces())),
    close,
  };
}

interface Listening {
  readonly port: number;
  close(): void;
}

async function listen({ network }: Host, { tcp }: WorkerParts, address: ListenAddress, answer: TcpOptions['answer']): Promise<Listening> {
  const { port, stop } = await tcp.listen(address);
  const socket = network.createSocket({ type: isIP(address.host) === 4 ? 'udp4' : 'udp6' });
  socket.on('message', async (packet, from) => {
    const response = await answer(packet, { address: plainAddress(from.address), port: from.port, transport: 'udp' });
    if (response !== null) socket.send(response, from.port, from.address);
  });
  await once(socket.bind({ address: address.host || '::', port }), 'listening');
  return {
    port,
    close() {
      stop();
      socket.close();
    },
  };
}

function datagramAnswer({ randomness, time }: Host, { readers, updates, onError }: WorkerParts): TcpOptions['answer'] {
  const { control, workers } = readers.writer;
  const counts = readers.counts[0] as ReaderCounts;
  let hasUpdate = false;
  const processor = createQueryProcessor({
    slot: { control, workers, worker: 0 },
    buffers: readers.updateFor(0).buffers,
    counts,
    transport: 'udp',
    selector: createTableVariantSelector(randomness.number),
    tsig: updates && { keys: () => updates.keys(), nowSeconds: () => Math.floor(time.wall() / 1_000) },
    onError,
    receive() {
      if (!hasUpdate) return undefined;
      hasUpdate = false;
      return readers.updateFor(0);
    },
  });
  readers.onUpdate(() => {
    hasUpdate = true;
  });
  const answer = answerFromTable(processor, { isSampled: () => false, counts, onSample() {}, tap: undefined });
  return (packet, client) =>
    updates !== undefined && isUpdate(packet, packet.length) ? updates.respond(packet, client.address) : answer(packet, client);
}
