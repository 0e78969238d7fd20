/** Queries for random names that do not exist, at a constant rate, as in an attack through resolvers. */
import { createSocket, type Socket } from 'node:dgram';
import type { Machine } from '../../src/demo/machines.ts';
import { query } from '../unit/dns/authority/demo.ts';
import { nowMs } from './clients.ts';

const everyMs = 10;

/** Returns a function that sets the rate for each machine; 0 stops the flood. */
export function createFlood(machines: readonly Machine[], zone: string): (perSecond: number) => void {
  let timer: NodeJS.Timeout | undefined;
  let socket: Socket | undefined;
  let number = 0;
  return (perSecond) => {
    clearInterval(timer);
    socket?.close();
    socket = undefined;
    if (perSecond === 0) return;
    const flooding = createSocket('udp4').on('error', () => {});
    socket = flooding;
    let due = nowMs();
    timer = setInterval(() => {
      for (; due < nowMs(); due += 1_000 / perSecond) {
        number += 1;
        const packet = query(`x${number}.${zone}`, { edns: { flags: 0x8000, size: 1_232 } });
        for (const { address } of machines) flooding.send(packet, 53, address);
      }
    }, everyMs);
  };
}
