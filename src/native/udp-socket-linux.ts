/**
 * UDP sockets as kernel descriptors, for threads that block in system calls, and the system calls themselves through the C library. Several
 * sockets on one port share its datagrams (SO_REUSEPORT); the kernel assigns each peer to one socket. Datagrams queued in a socket remain
 * when its reading thread ends.
 */
import { getSystemErrorMap } from 'node:util';
import { kernelAddress, kernelFamily, socketFamilyOf } from './kernel-address.ts';
import { cFunction, loadKoffi } from './load-koffi.ts';
import { withTerminationLock } from './termination-lock.ts';
import type { UdpFamily, UdpSocket, UdpSocketOptions } from './udp-batch.ts';

export async function openSockets(request: UdpSocketOptions, count: number): Promise<readonly UdpSocket[]> {
  if (!(Number.isInteger(count) && count >= 1)) throw new RangeError(`one port has 1 socket or more, not ${count}`);
  if (count === 1) return [openSocket(request, false)];
  // With SO_REUSEPORT, another program of the same user could share the port. Only a socket without it detects
  // whether the port is free.
  const first = openSocket(request, false);
  first.close();
  const opened: UdpSocket[] = [];
  try {
    for (let number = 0; number < count; number++) opened.push(openSocket({ ...request, port: first.port }, true));
  } catch (error) {
    for (const { close } of opened) close();
    throw error;
  }
  return opened;
}

function openSocket(request: UdpSocketOptions, isShared: boolean): UdpSocket {
  const { host, receiveBufferBytes } = request;
  const family = socketFamilyOf(host);
  const address = kernelAddress(host, request.port);
  const descriptor = socket(kernelFamily[family], datagramClosedOnExec, 0);
  if (descriptor < 0) throw callFailed('socket', request);
  try {
    if (family === 6) setOption(descriptor, 'ipv6Only', 1);
    if (isShared) setOption(descriptor, 'reusePort', 1);
    if (request.isAbsent === true) setOption(descriptor, family === 4 ? 'freeBind4' : 'freeBind6', 1);
    setOption(descriptor, 'receiveBuffer', receiveBufferBytes);
    if (bind(descriptor, address, address.length) < 0) throw callFailed('bind', request);
    const port = portOf(descriptor, family);
    // The kernel includes its own overhead, and therefore doubles the requested size (socket(7)).
    const granted = Math.min(receiveBufferBytes, readOption(descriptor, 'receiveBuffer') / 2);
    let isOpen = true;
    const closeOnce = () => {
      if (isOpen) close(descriptor);
      isOpen = false;
    };
    return { family, host, port, receiveBufferBytes: granted, handle: { kind: 'linux', descriptor, family }, close: closeOnce };
  } catch (error) {
    close(descriptor);
    throw error;
  }
}

/** Timeout of a blocking read; for the kernel, 0 means no timeout. */
export function setReceiveTimeout(descriptor: number, timeoutMs: number): void {
  const time = BigInt64Array.of(BigInt(Math.floor(timeoutMs / 1000)), BigInt((timeoutMs % 1000) * 1000));
  const [level, option] = options.receiveTimeout;
  if (setsockopt(descriptor, level, option, time, time.byteLength) < 0) throw callFailed('setsockopt');
}

function setOption(descriptor: number, name: keyof typeof options, value: number): void {
  const [level, option] = options[name];
  if (setsockopt(descriptor, level, option, Int32Array.of(value), 4) < 0) throw callFailed('setsockopt');
}

function readOption(descriptor: number, name: keyof typeof options): number {
  const [level, option] = options[name];
  const value = new Int32Array(1);
  if (getsockopt(descriptor, level, option, value, Uint32Array.of(4)) < 0) throw callFailed('getsockopt');
  return value[0] ?? 0;
}

/** Also checks that the kernel uses the expected address format. */
function portOf(descriptor: number, family: UdpFamily): number {
  const bytes = new Uint8Array(32);
  const length = Uint32Array.of(bytes.length);
  if (getsockname(descriptor, bytes, length) < 0) throw callFailed('getsockname');
  const view = new DataView(bytes.buffer);
  if (view.getUint16(0, true) !== kernelFamily[family]) throw new Error('unexpected address format of the kernel');
  return view.getUint16(2);
}

/*
 * System calls and their constants. Constants and offsets are those of 64-bit little-endian processors with the generic ABI;
 * `select-udp.ts` verifies them before use.
 */

/** Processors that use this layout of `struct msghdr` and these socket options. */
export const knownProcessors: readonly string[] = ['x64', 'arm64', 'riscv64', 'loong64'];

const koffi = loadKoffi();

export const pointerBytes = withTerminationLock(() => koffi.sizeof('void *'));

/** A memory address: a fixed address, or bytes that stay allocated during the call. */
type Memory = bigint | ArrayBufferView;

export const socket = cFunction('int socket(int family, int type, int protocol)') as (
  family: number,
  type: number,
  protocol: number,
) => number;
export const bind = cFunction('int bind(int fd, const void *address, uint32_t length)') as (
  fd: number,
  address: Memory,
  length: number,
) => number;
export const getsockname = cFunction('int getsockname(int fd, void *address, void *length)') as (
  fd: number,
  address: Memory,
  length: Memory,
) => number;
export const setsockopt = cFunction('int setsockopt(int fd, int level, int option, const void *value, uint32_t length)') as (
  fd: number,
  level: number,
  option: number,
  value: Memory,
  length: number,
) => number;
export const getsockopt = cFunction('int getsockopt(int fd, int level, int option, void *value, void *length)') as (
  fd: number,
  level: number,
  option: number,
  value: Memory,
  length: Memory,
) => number;
export const sendto = cFunction(
  'intptr_t sendto(int fd, const void *data, size_t length, int flags, const void *peer, uint32_t peerLength)',
) as (fd: number, data: Memory, length: number, flags: number, peer: Memory, peerLength: number) => number;
export const recvmmsg = cFunction('int recvmmsg(int fd, void *headers, uint32_t count, int flags, void *timeout)') as (
  fd: number,
  headers: Memory,
  count: number,
  flags: number,
  timeout: null,
) => number;
export const sendmmsg = cFunction('int sendmmsg(int fd, void *headers, uint32_t count, int flags)') as (
  fd: number,
  headers: Memory,
  count: number,
  flags: number,
) => number;
export const poll = cFunction('int poll(void *descriptors, unsigned long count, int timeoutMs)') as (
  descriptors: Memory,
  count: number,
  timeoutMs: number,
) => number;
export const close = cFunction('int close(int fd)') as (fd: number) => number;

/** Error number of the last call in this thread; read it immediately. */
export const errno = (): number => koffi.errno();

/** Address of a buffer in memory. The buffer must own its memory, and the caller must keep a reference to it. */
export const addressOf = (view: ArrayBufferView<ArrayBuffer>): bigint => koffi.address(view) as bigint;

export const datagramClosedOnExec = 2 | 0o2000000;
export const flags = { dontWait: 0x40, truncated: 0x20, waitForOne: 0x1_0000 } as const;
export const options = {
  receiveBuffer: [1, 8],
  reusePort: [1, 15],
  receiveTimeout: [1, 20],
  ipv6Only: [41, 26],
  freeBind4: [0, 15],
  freeBind6: [41, 78],
} as const satisfies Readonly<Record<string, readonly [level: number, option: number]>>;
export const pollIn = 1;
export const pollOut = 4;

/** Creates an error in the format of Node's system errors, so that both are handled in one place. */
export function callFailed(syscall: string, endpoint?: { readonly host: string; readonly port: number }, code = errno()): Error {
  const [name, sentence] = getSystemErrorMap().get(-code) ?? [`E${code}`, 'unknown to this program'];
  const endpointText = endpoint === undefined ? '' : ` ${endpoint.host}:${endpoint.port}`;
  const error = new Error(`${syscall} ${name}${endpointText}: ${sentence}`);
  return Object.assign(
    error,
    { code: name, errno: -code, syscall },
    endpoint === undefined ? {} : { address: endpoint.host, port: endpoint.port },
  );
}
