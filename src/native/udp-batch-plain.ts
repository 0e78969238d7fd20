/**
 * UDP batches on node:dgram, for systems without recvmmsg. Each batch contains one datagram, and the event loop keeps
 * running. A node:dgram socket belongs to one thread and cannot share its port, so a handle contains only the address
 * and the serving thread opens the socket. Datagrams queued in a socket are lost if its thread ends.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { kernelAddress, peerBytes, socketFamilyOf } from './kernel-address.ts';
import {
  checkBatchOptions,
  checkReply,
  type Udp,
  type UdpBatch,
  type UdpBatchOptions,
  type UdpHandler,
  type UdpSocket,
  type UdpSocketHandle,
  type UdpSocketOptions,
  udpCounterAt,
  udpCounters,
} from './udp-batch.ts';

const { batches, crowdedOut, receiveFailed, received, refused, sent, truncated, unanswerable } = udpCounterAt;

/** Maximum size of queued replies in a socket; further ones are dropped (I9). */
const unsentBytesMax = 4 * 1024 * 1024;

type PlainHandle = Extract<UdpSocketHandle, { readonly kind: 'plain' }>;

export const plainUdp: Udp = { kind: 'plain', sharesPorts: false, openSockets, batchOn: plainBatchOn };

/** Opens a socket to check the address and to find a free port, and closes it: the serving thread opens its own. */
async function openSockets({ host, port, receiveBufferBytes }: UdpSocketOptions, count: number): Promise<readonly UdpSocket[]> {
  if (count !== 1) throw new RangeError(`node:dgram has one socket on a port, not ${count}`);
  const family = socketFamilyOf(host);
  const requested: PlainHandle = { kind: 'plain', host, port, receiveBufferBytes };
  const socket = unboundSocket(requested);
  let boundPort: number;
  try {
    await bind(socket, requested);
    boundPort = socket.address().port;
  } finally {
    socket.close();
    await once(socket, 'close');
  }
  const handle: UdpSocketHandle = { kind: 'plain', host, port: boundPort, receiveBufferBytes };
  return [{ family, host, port: boundPort, receiveBufferBytes, handle, close: () => {} }];
}

/** The result of `bind` is an event, `listening` or `error`, which may be emitted before `bind` returns. */
function unboundSocket({ host, receiveBufferBytes }: PlainHandle): Socket {
  return createSocket({
    ...(socketFamilyOf(host) === 4 ? { type: 'udp4' } : { type: 'udp6', ipv6Only: true }),
    recvBufferSize: receiveBufferBytes,
    // Hosts are always addresses here; the default resolver would cost a turn of the event loop for each datagram.
    lookup: (address, _options, found) => found(null, address, socketFamilyOf(address)),
  });
}

async function bind(socket: Socket, { host, port }: PlainHandle): Promise<void> {
  const listening = once(socket, 'listening');
  socket.bind({ address: host, port, exclusive: true });
  await listening;
}

function plainBatchOn(handles: readonly UdpSocketHandle[], options: UdpBatchOptions): UdpBatch {
  checkBatchOptions(handles, options);
  const plainHandles = handles.map(plainHandle);
  const { slotBytes, timeoutMs, counters = new Float64Array(udpCounters.length) } = options;
  const bytes = new Uint8Array(slotBytes);
  const peers = new Uint8Array(peerBytes);
  let filled = 0;
  let length = 0;
  let wasTruncated = false;
  let replyLength = 0;
  let source: { readonly socket: Socket; readonly peer: RemoteInfo } | undefined;
  /** By address and port. */
  const sockets = new Map<string, Socket>();
  let onDatagram: (socket: Socket, packet: Buffer, peer: RemoteInfo) => void = () => {};
  let onBindError: (error: unknown) => void = () => {};

  /** Closes the other sockets at once, and resolves when the new ones are bound. */
  const keepOpen = async (wanted: readonly PlainHandle[]): Promise<void> => {
    const missing = new Map(wanted.map((handle) => [`${handle.host} ${handle.port}`, handle]));
    for (const [key, socket] of sockets) {
      if (missing.delete(key)) continue;
      socket.close();
      sockets.delete(key);
    }
    const binding = Array.from(missing, async ([key, handle]) => {
      const socket = unboundSocket(handle);
      sockets.set(key, socket);
      socket.on('message', (packet, peer) => onDatagram(socket, packet, peer));
      await bind(socket, handle);
      socket.on('error', () => {
        counters[receiveFailed]! += 1;
      });
    });
    await Promise.all(binding);
  };

  const storeDatagram = (packet: Buffer, peer: RemoteInfo): void => {
    filled = 1;
    length = Math.min(packet.length, slotBytes);
    wasTruncated = packet.length > slotBytes;
    replyLength = 0;
    bytes.set(packet.subarray(0, length));
    peers.set(kernelAddress(withoutZone(peer.address), peer.port));
    counters[batches]! += 1;
    counters[received]! += 1;
    if (wasTruncated) counters[truncated]! += 1;
  };

  const send = (socket: Socket, peer: RemoteInfo): void => {
    filled = 0;
    if (replyLength === 0) return;
    if (socket.getSendQueueSize() > unsentBytesMax) {
      counters[crowdedOut]! += 1;
      return;
    }
    // Sends a copy, because the slot may be overwritten before the kernel reads it.
    socket.send(Buffer.from(bytes.subarray(0, replyLength)), peer.port, peer.address, (error) => {
      counters[error ? refused : sent]! += 1;
    });
  };

  return {
    slots: 1,
    slotBytes,
    bytes,
    peers,
    counters,
    lengthOf: () => length,
    isTruncated: () => wasTruncated,
    reply(slot, replied) {
      checkReply(slot, replied, filled, slotBytes);
      if (replied > 0 && peers[2] === 0 && peers[3] === 0) counters[unanswerable]! += 1;
      else replyLength = replied;
    },
    replyLater() {
      const { socket, peer } = source!;
      return (reply) => {
        if (peer.port === 0 || ![...sockets.values()].includes(socket)) return;
        socket.send(reply, peer.port, peer.address, (error) => {
          counters[error ? refused : sent]! += 1;
        });
      };
    },
    async serve(handler) {
      try {
        await keepOpen(plainHandles);
        await serveOpen(handler);
      } finally {
        await keepOpen([]);
      }
    },
    replaceSockets(next) {
      checkBatchOptions(next, options);
      keepOpen(next.map(plainHandle)).catch(onBindError);
    },
  };

  /** Runs until `shouldContinue` returns false; rejects with any error thrown meanwhile. */
  function serveOpen({ shouldContinue, handle }: UdpHandler): Promise<void> {
    return new Promise((resolve, reject) => {
      let isServing = true;
      const turn = (work: () => void): void => {
        if (!isServing) return;
        try {
          work();
          if (shouldContinue()) return;
          resolve();
        } catch (error) {
          reject(error);
        }
        isServing = false;
        clearInterval(timer);
      };
      const timer = setInterval(turn, timeoutMs, () => {});
      onBindError = (error) =>
        turn(() => {
          throw error;
        });
      onDatagram = (socket, packet, peer) =>
        turn(() => {
          source = { socket, peer };
          storeDatagram(packet, peer);
          handle(1);
          send(socket, peer);
        });
      turn(() => {});
    });
  }
}

function plainHandle(handle: UdpSocketHandle): PlainHandle {
  if (handle.kind === 'plain') return handle;
  throw new TypeError(`a socket of the ${handle.kind} kind must be served by the implementation that opened it`);
}

/** Removes the interface from a peer address; the kernel receives the complete address. */
function withoutZone(address: string): string {
  const end = address.indexOf('%');
  return end === -1 ? address : address.slice(0, end);
}
