/** Clients of the sites of `site-hosts.ts`, which send real DNS queries and real requests from twenty networks. */
import { createSocket } from 'node:dgram';
import { connect, type Socket } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { decode, encode } from 'dns-packet';
import type { Machine } from '../../src/demo/machines.ts';
import { createDraws } from '../bench/lost-requests/draws.ts';
import { clientAddresses, hosts, type Site, webPorts } from './site-hosts.ts';

export interface Answer {
  /** They are sorted. */
  readonly addresses: readonly string[];
  readonly ttlSeconds: number;
}

export interface SentRequest {
  /** It is a value of `performance.now()`. */
  readonly at: number;
  readonly address: string;
  /** A request without a response has the status 0. */
  readonly status: number;
}

/** Each page has a fifth of the requests. */
export const pages = ['/front-page', '/catalogue', '/offers', '/my-account', '/checkout'] as const;

/** The defaults are those of ordinary visitors. */
interface ClientHabits {
  readonly clients?: readonly string[];
  readonly paths?: readonly string[];
  readonly forMs?: number;
}

interface Connection {
  readonly socket: Socket;
  onStatus?: (status: number) => void;
}

/** The kept connections that have no open request, by their two ends. */
const idleConnections = new Map<string, Set<Connection>>();

/** Returns a function that queries the overwatch of a host, and repeats the query until a response arrives. */
export function createLookUp(): (host: Machine, name: string) => Promise<Answer> {
  const open = new Map<number, (answer: Answer) => void>();
  let nextId = 0;
  const socket = createSocket('udp4', (message) => {
    const { id = 0, answers = [] } = decode(message);
    const records = answers.flatMap((record) => (record.type === 'A' ? [record] : []));
    open.get(id)?.({ addresses: records.map(({ data }) => data).sort(), ttlSeconds: records[0]?.ttl ?? 0 });
  });
  return (host, name) =>
    new Promise((resolve) => {
      const id = nextId++ % 65_536;
      const send = () => socket.send(encode({ type: 'query', id, questions: [{ type: 'A', name }] }), 53, host.address);
      const again = setInterval(send, 1_000);
      open.set(id, (answer) => {
        clearInterval(again);
        open.delete(id);
        resolve(answer);
      });
      send();
    });
}

function openConnection(localAddress: string, host: string, port: number, idle: Set<Connection>): Connection {
  const socket = connect({ localAddress, host, port, noDelay: true });
  const connection: Connection = { socket };
  socket.on('data', (data) => {
    const response = data.toString('latin1');
    if (!/connection: close/i.test(response)) idle.add(connection);
    connection.onStatus?.(Number(response.split(' ', 2)[1]));
  });
  for (const event of ['end', 'error'])
    socket.on(event, () => {
      idle.delete(connection);
      connection.onStatus?.(0);
    });
  return connection;
}

/** Returns the status, or 0 if the connection ends. As in the application, plain sockets save CPU time, and a response is one segment. */
export function request({ name, webServer }: Site, localAddress: string, address: string, path: string): Promise<number> {
  const port = webPorts[webServer];
  const idle = idleConnections.getOrInsertComputed(`${localAddress} ${address} ${port}`, () => new Set());
  const [connection = openConnection(localAddress, address, port, idle)] = idle;
  idle.delete(connection);
  connection.socket.write(`GET ${path} HTTP/1.1\r\nHost: ${port === 80 ? name : `${name}:${port}`}\r\nUser-Agent: Mozilla/5.0\r\n\r\n`);
  return new Promise((resolve) => (connection.onStatus = resolve));
}

/**
 * Sends requests at random times, from random networks, until the process or their time ends, and returns the growing list of them. A network asks
 * either overwatch, selects one address of the answer, and keeps that address for the TTL. No request is repeated.
 */
export function startClients(
  site: Site,
  perSecond: number,
  lookUp: (host: Machine, name: string) => Promise<Answer>,
  { clients = clientAddresses, paths = pages, forMs = Infinity }: ClientHabits = {},
): readonly SentRequest[] {
  const draw = createDraws(1, site.name);
  const endsAt = performance.now() + forMs;
  const caches = new Map<string, { readonly address: string | undefined; readonly expiresAt: number }>();
  const requests: SentRequest[] = [];

  async function addressFor(client: string): Promise<string | undefined> {
    const cached = caches.get(client);
    if (cached !== undefined && performance.now() < cached.expiresAt) return cached.address;
    const { addresses, ttlSeconds } = await lookUp(draw.oneOf(hosts), site.name);
    const address = draw.oneOf(addresses);
    // The first answers have different ages, or else all caches would expire together.
    const share = cached === undefined ? draw.between(0, 1) : 1;
    caches.set(client, { address, expiresAt: performance.now() + 1_000 * ttlSeconds * share });
    return address;
  }

  async function visit(client: string, page: string): Promise<void> {
    const address = await addressFor(client);
    const at = performance.now();
    requests.push({ at, address: address ?? '', status: address === undefined ? 0 : await request(site, client, address, page) });
  }

  async function send(): Promise<void> {
    for (let due = performance.now(); due < endsAt; due += (-1_000 / perSecond) * Math.log(1 - draw.between(0, 1))) {
      if (due > performance.now()) await setTimeout(due - performance.now());
      void visit(draw.oneOf(clients), draw.oneOf(paths));
    }
  }

  void send();
  return requests;
}
