/**
 * Probes whether an address answers over UDP. The pings contain no source address, so the answers return the way the pings came,
 * also through address translation.
 */
import type { Clock } from '../../../platform/clock.ts';
import type { Address } from '../swim/address.ts';
import type { Message } from '../wire/messages.ts';

/** When the pings are sent, and the timeout of the last one. */
const pingAtMs = [0, 300, 900] as const;
const timeoutMs = 2_000;

/** The membership protocol uses sequence numbers from 1, and never reaches this one in practice. */
const firstSequence = 2 ** 31;

export interface UdpProbes {
  start(to: Address, done: (isAnswered: boolean) => void): void;
  /** Returns whether the acknowledgement belongs to one of these probes. */
  acknowledged(seqNo: number): boolean;
  stop(): void;
}

export function createUdpProbes(clock: Clock, send: (message: Message, to: Address) => void): UdpProbes {
  const pending = new Map<number, (isAnswered: boolean) => void>();
  let count = 0;
  return {
    start(to, done) {
      const seqNo = firstSequence + (count++ % firstSequence);
      const now = clock.now();
      const timers = pingAtMs.map((atMs) => clock.schedule(now + atMs, () => send({ type: 'ping', seqNo, node: '' }, to)));
      const finish = (isAnswered: boolean) => {
        pending.delete(seqNo);
        for (const cancel of timers) cancel();
        done(isAnswered);
      };
      timers.push(clock.schedule(now + timeoutMs, () => finish(false)));
      pending.set(seqNo, finish);
    },
    acknowledged(seqNo) {
      const finish = pending.get(seqNo);
      finish?.(true);
      return finish !== undefined;
    },
    stop() {
      for (const finish of pending.values()) finish(false);
    },
  };
}
