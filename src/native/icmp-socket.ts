/**
 * Opens ICMP echo sockets without privileges (icmp(7), `ping_group_range`), which Node cannot create. The kernel sets the identifier and
 * the checksum, and delivers only the replies to this socket's requests; so Node can use it like a UDP socket. Linux only.
 */

import { createSocket, type Socket } from 'node:dgram';
import { kernelFamily } from './kernel-address.ts';
import { hasKoffi } from './load-koffi.ts';

/** Numbers of ICMP and ICMPv6. */
const protocols = { 4: 1, 6: 58 } as const;

/** The group of the process is not in `net.ipv4.ping_group_range`, which applies to IPv6 as well. */
const icmpNotPermitted = 'OPENGSLB_ICMP_NOT_PERMITTED';

/** Loads the system calls, which takes long the first time. An error is reported by `openIcmpSocket`. */
export async function prepareIcmp(): Promise<void> {
  if (process.platform === 'linux') await import('./udp-socket-linux.ts').catch(() => {});
}

/** Rejects with the code `icmpNotPermitted`, or with that of the system. */
export async function openIcmpSocket(family: 4 | 6): Promise<Socket> {
  if (process.platform !== 'linux') throw Object.assign(new Error('ICMP sockets require Linux'), { code: 'OPENGSLB_ICMP_NOT_SUPPORTED' });
  if (!hasKoffi()) throw Object.assign(new Error('ICMP sockets require koffi'), { code: 'OPENGSLB_ICMP_WITHOUT_KOFFI' });
  const { callFailed, datagramClosedOnExec, socket: openDescriptor } = await import('./udp-socket-linux.ts');
  const descriptor = openDescriptor(kernelFamily[family], datagramClosedOnExec, protocols[family]);
  if (descriptor < 0) {
    const failure = callFailed('socket');
    throw (failure as NodeJS.ErrnoException).code === 'EACCES' ? Object.assign(failure, { code: icmpNotPermitted }) : failure;
  }
  const socket = createSocket(`udp${family}`);
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.bind({ fd: descriptor }, () => {
      socket.off('error', reject);
      resolve(socket);
    });
  });
}
