/**
 * A small resolver without a cache: forwards each query to one nameserver, without the client's subnet. Queries without a response
 * are dropped; the client repeats them.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { decode, encode } from 'dns-packet';

export interface ForwardingResolverOptions {
  readonly address: string;
  readonly nameserver: string;
}

const dnsPort = 53;
const idsMax = 65_536;

/** Runs until the process ends. */
export async function startForwardingResolver({ address, nameserver }: ForwardingResolverOptions): Promise<void> {
  const family = address.includes(':') ? 6 : 4;
  const [clients, upstream] = [createSocket(`udp${family}`), createSocket(`udp${family}`)];
  /** By the id of the forwarded query; a later query replaces the one that had its id before. */
  const waiting = new Map<number, { readonly id: number; readonly port: number; readonly address: string }>();
  let lastId = 0;
  clients.on('message', (message, client) => {
    const { id = 0, questions = [] } = decode(message);
    lastId = (lastId + 1) % idsMax;
    waiting.set(lastId, { id, port: client.port, address: client.address });
    upstream.send(encode({ type: 'query', id: lastId, questions }));
  });
  upstream.on('message', (message) => {
    const client = waiting.get(message.readUInt16BE(0));
    if (client === undefined) return;
    waiting.delete(message.readUInt16BE(0));
    message.writeUInt16BE(client.id, 0);
    clients.send(message, client.port, client.address);
  });
  // While the nameserver restarts, queries have no response.
  upstream.on('error', () => {});
  upstream.bind(0, address);
  await once(upstream, 'listening');
  upstream.connect(dnsPort, nameserver);
  await once(upstream, 'connect');
  clients.bind(dnsPort, address);
  await once(clients, 'listening');
}
