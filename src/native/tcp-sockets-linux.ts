/**
 * TCP client sockets as kernel descriptors, and one epoll(7) instance that reports their changes, for a thread that blocks in system calls.
 * No call blocks but `wait`. A failure is returned as the negated error number, because errors of connections are ordinary results here.
 */
import { constants } from 'node:os';
import type { DescriptorSet } from './descriptor-set.ts';
import { cFunction } from './load-koffi.ts';
import { callFailed, close, errno, flags, getsockname, getsockopt, knownProcessors, sendto, socket } from './udp-socket-linux.ts';

export interface TcpSockets {
  /** Starts to connect to an address in kernel format, and returns the descriptor. */
  connect(address: Uint8Array): number;
  /** Why the socket failed; 0 if it has not. */
  errorOf(descriptor: number): number;
  /** 0 if it is unknown. */
  localPortOf(descriptor: number): number;
  /** Both return the number of bytes. `receive` returns 0 at the end of the stream, and `wouldBlock` if nothing has arrived. */
  send(descriptor: number, bytes: Uint8Array, length: number): number;
  receive(descriptor: number, bytes: Uint8Array): number;
  /** Ends the sending direction. */
  shutdown(descriptor: number): void;
  close(descriptor: number): void;
  /**
   * Calls `onChange` for sockets that have connected, failed or received something, once for each change (edge-triggered). Returns whether
   * it reported all of them.
   */
  wait(timeoutMs: number, onChange: (descriptor: number, hasFailed: boolean, isReadable: boolean) => void): boolean;
}

export const wouldBlock = -constants.errno.EAGAIN;

const connect = cFunction('int connect(int fd, const void *address, uint32_t length)');
const recv = cFunction('int recv(int fd, void *data, size_t length, int flags)');
const shutdown = cFunction('int shutdown(int fd, int how)');
const epollCreate = cFunction('int epoll_create1(int flags)');
const epollControl = cFunction('int epoll_ctl(int epoll, int operation, int fd, const void *event)');
const epollWait = cFunction('int epoll_wait(int epoll, void *events, int count, int timeoutMs)');

const closedOnExec = 0o2000000;
const nonBlockingStream = 1 | 0o4000 | closedOnExec;
const noSignal = 0x4000;
const [socketLevel, socketError, shutWrite, epollAdd] = [1, 4, 1, 1];
const epollFlags = { in: 1, out: 4, error: 8, edgeTriggered: 1 << 31 } as const;
/** `struct epoll_event` in words of 32 bits: the flags, then 64 bits of data. It is packed on x86-64 only. */
const [eventWords, dataAt] = process.arch === 'x64' ? [3, 1] : [4, 2];
const eventsMax = 256;

/** Throws on an unsupported machine. `open` gets every descriptor, also that of the instance, for the caller to close. */
export function openTcpSockets(open: DescriptorSet): TcpSockets {
  if (!knownProcessors.includes(process.arch)) throw new Error(`unsupported processor: ${process.arch}`);
  const epoll: number = epollCreate(closedOnExec);
  if (epoll < 0) throw callFailed('epoll_create1');
  open[epoll] = 1;
  const events = new Int32Array(eventsMax * eventWords);
  const interest = new Int32Array(eventWords);
  interest[0] = epollFlags.in | epollFlags.out | epollFlags.edgeTriggered;
  const orError = (result: number) => (result < 0 ? -errno() : result);
  const closeSocket = (descriptor: number): void => {
    open[descriptor] = 0;
    close(descriptor);
  };
  return {
    connect(address) {
      const descriptor = socket(address[0] as number, nonBlockingStream, 0);
      if (descriptor < 0) return -errno();
      open[descriptor] = 1;
      interest[dataAt] = descriptor;
      let result = orError(connect(descriptor, address, address.length));
      if (result === 0 || result === -constants.errno.EINPROGRESS) result = orError(epollControl(epoll, epollAdd, descriptor, interest));
      if (result === 0) return descriptor;
      closeSocket(descriptor);
      // The limit of watched descriptors (`fs.epoll.max_user_watches`) is a lack of memory, not of disk space.
      return result === -constants.errno.ENOSPC ? -constants.errno.ENOMEM : result;
    },
    errorOf(descriptor) {
      const value = new Int32Array(1);
      return orError(getsockopt(descriptor, socketLevel, socketError, value, Uint32Array.of(4))) || -(value[0] as number);
    },
    localPortOf(descriptor) {
      const address = Buffer.alloc(28);
      return getsockname(descriptor, address, Uint32Array.of(address.length)) < 0 ? 0 : address.readUInt16BE(2);
    },
    send: (descriptor, bytes, length) => orError(Number(sendto(descriptor, bytes, length, noSignal, 0n, 0))),
    receive: (descriptor, bytes) => orError(recv(descriptor, bytes, bytes.length, flags.dontWait)),
    shutdown: (descriptor) => void shutdown(descriptor, shutWrite),
    close: closeSocket,
    wait(timeoutMs, onChange) {
      const count = orError(epollWait(epoll, events, eventsMax, timeoutMs));
      if (count < 0 && count !== -constants.errno.EINTR) throw callFailed('epoll_wait', undefined, -count);
      for (let at = 0; at < count * eventWords; at += eventWords) {
        const changes = events[at] as number;
        onChange(events[at + dataAt] as number, (changes & epollFlags.error) !== 0, (changes & ~epollFlags.out) !== 0);
      }
      return count >= 0 && count < eventsMax;
    },
  };
}
