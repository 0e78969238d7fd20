/**
 * The DNS zone of another provider, and the store of the lease that allows one overwatch at a time to write it. Each is a process on a
 * machine of the simulated world, which the publishers and lease keepers of the overwatches reach over its network.
 */
import { createServer as createHttpServer, type Server as HttpServer } from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import { type Name, nameOf } from '../../dns/protocol/names.ts';
import { numbers16 } from '../../dns/update/message.ts';
import type { Time } from '../../platform/host/time.ts';
import { ports, zoneKey } from '../node-configurations.ts';
import { leaseStoreParty, type Parties, zoneParty } from '../parties.ts';
import type { SimulatedProcess } from '../world/process.ts';
import { stallProcess } from '../world/stall-process.ts';
import type { World } from '../world/world.ts';
import { createEtcd } from './etcd.ts';
import { createUpdatableZone } from './nameserver.ts';

export interface PublishedZone {
  /**
   *     the overwatch reaches the lease store, and the zone takes its updates    result
   *     both                                                                     writer
   *     the lease store only                                                     blocked: it may have the lease, and write nothing
   *     any other                                                                standby
   */
  roleOf(overwatch: string): 'writer' | 'blocked' | 'standby';
  addressesOf(name: string): readonly string[];
  /** The nameserver holds the updates of this overwatch back until the returned function is called. */
  delayUpdates(overwatch: string): () => void;
  /** Meanwhile, each overwatch counts as blocked. */
  stallLeaseStore(delayMs: number | undefined): () => void;
}

/** `isConditional`: whether the zone rejects updates that are based on outdated records. */
export function startPublishedZone(world: World, parties: Parties, isConditional: boolean): PublishedZone {
  const key = { name: nameOf(zoneKey.name) as Name, algorithm: zoneKey.algorithm, secret: Buffer.from(zoneKey.secret, 'base64') };
  const nameserver = createUpdatableZone({ key, isConditional, now: world.now });
  /** By the address of their sender. */
  const delayed = new Map<string, (() => void)[]>();

  function serveRequest(socket: Socket, bytes: Buffer): void {
    const request = nameserver.receive(bytes);
    if (request === undefined) return void socket.destroy();
    const respond = (): void => {
      const response = request.execute();
      if (socket.writable) socket.end(Buffer.concat([numbers16(response.length), response]));
    };
    const waiting = request.isUpdate ? delayed.get(socket.remoteAddress ?? '') : undefined;
    if (waiting === undefined) respond();
    else waiting.push(respond);
  }

  function listen(name: string, port: number, create: (time: Time) => Server): SimulatedProcess {
    const address = parties.addressOf(name);
    return world.addMachine({ name, addresses: [address] }).start(async (io) => {
      io.network.adopt(create(io.time), name).listen({ host: address, port });
      await new Promise(() => {});
    });
  }
  listen(zoneParty, ports.dns, () => createServer((socket) => readMessage(socket, serveRequest)));
  const leaseStore = listen(leaseStoreParty, ports.etcd, etcdServer);
  let stalls = 0;

  return {
    roleOf(name) {
      if (stalls > 0) return 'blocked';
      if (!world.network.isOpen(name, leaseStoreParty, 'api')) return 'standby';
      const isOnTime = !delayed.has(parties.addressOf(name)) && world.network.isReliable(name, leaseStoreParty, 'api');
      return isOnTime && world.network.isReliable(name, zoneParty, 'dns') ? 'writer' : 'blocked';
    },
    addressesOf: nameserver.addressesOf,
    stallLeaseStore(delayMs) {
      const resume = stallProcess(world.scheduler, leaseStore, delayMs);
      stalls += 1;
      return () => {
        resume();
        stalls -= 1;
      };
    },
    delayUpdates(overwatch) {
      const address = parties.addressOf(overwatch);
      const waiting = delayed.get(address) ?? [];
      delayed.set(address, waiting);
      return () => {
        delayed.delete(address);
        for (const respond of waiting.splice(0)) respond();
      };
    },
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

function etcdServer(time: Time): HttpServer {
  const etcd = createEtcd(time.wall);
  return createHttpServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const body = etcd(request.url ?? '', JSON.parse(Buffer.concat(chunks).toString()));
      response.writeHead(body === undefined ? 404 : 200, { date: new Date(time.wall()).toUTCString() }).end(JSON.stringify(body));
    });
  });
}
