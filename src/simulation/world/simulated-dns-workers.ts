/** The DNS worker of a simulated overwatch. It reads the compiled table as a thread does, one datagram at a time. */
import { once } from 'node:events';
import { isIP } from 'node:net';
import { controlOf, epochOf, generationOf, isDoubtedIn } from '../../dns/compiled/control.ts';
import { createTableVariantSelector, type TableVariantSelector } from '../../dns/compiled/table-variant-selector.ts';
import { isUpdate } from '../../dns/protocol/wire.ts';
import type { DnsWorkers, OpenWorkers, WorkerParts } from '../../dns/server/dns-workers.ts';
import { answerFromTable, createQueryProcessor } from '../../dns/server/query-processor.ts';
import type { ReaderCounts } from '../../dns/server/reader-counts.ts';
import type { TcpOptions } from '../../dns/server/tcp.ts';
import { errorCode } from '../../platform/error-code.ts';
import type { Host } from '../../platform/host/host.ts';
import { type ListenAddress, listenAddressesOf, listenError, plainAddress } from '../../platform/listen.ts';

/** Gives queries to the worker without the network, so that an observer can afford to see every answer. */
export interface DnsProbe {
  /** Changes with each update of the answer table, and with each TTL that becomes short or full again. */
  version(): string;
  /** The responses for so many selections, which are spread evenly. The selections of other queries do not change. */
  ask(packet: Buffer, client: string, selections: number): readonly Buffer[];
  /** The response that a datagram from this address would get, with the next selection of the worker. */
  query(packet: Buffer, client: string): Buffer | undefined;
}

/** Its multiples, modulo 1, leave the smallest gaps. */
const goldenRatio = (Math.sqrt(5) - 1) / 2;

export function simulatedDnsWorkers(host: Host, onOpen: (probe: DnsProbe) => void): DnsWorkers {
  return { count: 1, open: (parts) => openWorker(host, parts, onOpen), close: async () => {} };
}

async function openWorker(host: Host, parts: WorkerParts, onOpen: (probe: DnsProbe) => void): Promise<OpenWorkers> {
  const { answer, probe } = createResponder(host, parts);
  onOpen(probe);
  const opened: Listening[] = [];
  const close = async (): Promise<void> => opened.splice(0).forEach((each) => void each.close());
  for (const address of parts.listen) {
    try {
      opened.push(await listen(host, parts, address, answer));
    } catch (error) {
      // As with real sockets, one address is enough.
      if (errorCode(error) === 'EADDRNOTAVAIL' && (opened.length > 0 || address !== parts.listen.at(-1))) continue;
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

interface Responder {
  readonly answer: TcpOptions['answer'];
  readonly probe: DnsProbe;
}

function createResponder({ randomness, time }: Host, { readers, updates, onError }: WorkerParts): Responder {
  const { control, workers } = readers.writer;
  const counts = readers.counts[0] as ReaderCounts;
  const usual = createTableVariantSelector(randomness.number);
  let selector: TableVariantSelector = usual;
  let hasUpdate = false;
  const shared = controlOf(control, workers);
  const processor = createQueryProcessor({
    slot: { control, workers, worker: 0 },
    buffers: readers.updateFor(0).buffers,
    counts,
    transport: 'udp',
    selector: { sequence: (slot) => selector.sequence(slot), random: (total) => selector.random(total) },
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

  function ask(packet: Buffer, address: string, selections: number): readonly Buffer[] {
    const client = { address, port: 53, transport: 'udp' } as const;
    const responses = Array.from({ length: selections }, (_, index) => {
      selector = { sequence: () => index, random: (total) => Math.floor((((index + 0.5) * goldenRatio) % 1) * total) };
      return answer(packet, client);
    });
    selector = usual;
    return responses.filter((response) => Buffer.isBuffer(response));
  }

  function query(packet: Buffer, address: string): Buffer | undefined {
    const response = answer(packet, { address, port: 53, transport: 'udp' });
    return Buffer.isBuffer(response) ? response : undefined;
  }

  function version(): string {
    const doubted = [...readers.writer.serviceNumbers().values()].filter((service) => isDoubtedIn(shared, service));
    return `${readers.writer.publication.number + epochOf(shared) + generationOf(shared)} ${doubted}`;
  }

  return {
    probe: { version, ask, query },
    answer: (packet, client) =>
      updates !== undefined && isUpdate(packet, packet.length) ? updates.respond(packet, client.address) : answer(packet, client),
  };
}
