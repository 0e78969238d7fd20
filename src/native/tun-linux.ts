/**
 * TUN devices: network interfaces whose packets this process receives and sends, instead of hardware. They disappear when the process
 * ends. Creating them needs CAP_NET_ADMIN. Documentation: Documentation/networking/tuntap.rst of the Linux kernel.
 */
import { closeSync, constants, openSync } from 'node:fs';
import { callInThread } from './call-in-thread.ts';
import { cFunction } from './load-koffi.ts';
import { callFailed, poll, pollIn } from './udp-socket-linux.ts';

export interface TunDevices {
  /** Waits for packets, at most 100 ms, and calls `onPacket` for each. `device` is the index of its name. */
  receive(onPacket: (packet: Buffer, device: number) => void): Promise<void>;
  /** Sends an IP packet out of the device. Packets to a device that is down are lost. */
  send(packet: Buffer, device: number): void;
  /** Removes the devices. Only after the last `receive`. */
  close(): void;
}

const ioctl = cFunction('int ioctl(int fd, unsigned long request, ...)');
const read = cFunction('intptr_t read(int fd, void *data, size_t length)');
const write = cFunction('intptr_t write(int fd, const void *data, size_t length)');

/** TUNSETIFF with `struct ifreq`: the name, then the flags IFF_TUN and IFF_NO_PI. */
const [setInterface, requestBytes, flagsAt, tunWithoutHeader] = [0x4004_54ca, 40, 16, 0x1001];
/** `struct pollfd`: descriptor, requested events and returned events. */
const [entryBytes, eventsAt, returnedAt] = [8, 4, 6];
const [waitMs, packetBytesMax, batchMax] = [100, 65_536, 32];

function openTun(name: string): number {
  const descriptor = openSync('/dev/net/tun', constants.O_RDWR | constants.O_NONBLOCK);
  const request = Buffer.alloc(requestBytes);
  request.write(name);
  request.writeUInt16LE(tunWithoutHeader, flagsAt);
  if (ioctl(descriptor, setInterface, 'void *', request) === 0) return descriptor;
  const failure = callFailed('ioctl');
  closeSync(descriptor);
  throw new Error(`cannot create the TUN device ${name}: ${failure.message}`);
}

export function openTunDevices(names: readonly string[]): TunDevices {
  const descriptors = names.map(openTun);
  const entries = Buffer.alloc(entryBytes * names.length);
  for (const [device, descriptor] of descriptors.entries()) {
    entries.writeInt32LE(descriptor, entryBytes * device);
    entries.writeInt16LE(pollIn, entryBytes * device + eventsAt);
  }
  const buffer = Buffer.alloc(packetBytesMax);
  return {
    async receive(onPacket) {
      await callInThread(poll, entries, names.length, waitMs);
      for (const [device, descriptor] of descriptors.entries()) {
        if ((entries.readInt16LE(entryBytes * device + returnedAt) & pollIn) === 0) continue;
        for (let packet = 0; packet < batchMax; packet++) {
          const length = Number(read(descriptor, buffer, buffer.length));
          if (length <= 0) break;
          onPacket(Buffer.from(buffer.subarray(0, length)), device);
        }
      }
    },
    send: (packet, device) => void write(descriptors[device]!, packet, packet.length),
    close() {
      for (const descriptor of descriptors) closeSync(descriptor);
    },
  };
}
