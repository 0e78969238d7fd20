/** Limits the incoming streams, in total and of each client. Connections that send nothing cannot keep others out. */

import type { Socket } from 'node:net';
import type { TransportCounts, TransportLimits } from './transport-limits.ts';

export interface StreamAdmission {
  /** Counts the socket until it closes. False: there is no room for it. */
  admit(socket: Socket, client: string): boolean;
  /** Its message has arrived, so it is not closed to make room. */
  received(socket: Socket): void;
}

export function createStreamAdmission(limits: TransportLimits, counts: TransportCounts): StreamAdmission {
  const incoming = new Map<string, number>();
  /** Accepted streams without a message yet, by client, the oldest first. */
  const silent = new Map<Socket, string>();
  let accepted = 0;

  /** At a limit, the stream that has waited longest for its message is closed. Without one, the new stream is refused. */
  function makeRoom(client: string): boolean {
    const isFull = accepted >= limits.streamsIn;
    if (!isFull && (incoming.get(client) ?? 0) < limits.streamsInPerAddress) return true;
    for (const [socket, other] of silent) {
      if (!isFull && other !== client) continue;
      counts.dropped['streams-in'] += 1;
      silent.delete(socket);
      socket.destroy();
      return true;
    }
    return false;
  }

  return {
    admit(socket, client) {
      if (!makeRoom(client)) return false;
      accepted += 1;
      incoming.set(client, (incoming.get(client) ?? 0) + 1);
      silent.set(socket, client);
      socket.once('close', () => {
        accepted -= 1;
        silent.delete(socket);
        const left = (incoming.get(client) ?? 1) - 1;
        if (left === 0) incoming.delete(client);
        else incoming.set(client, left);
      });
      return true;
    },
    received(socket) {
      silent.delete(socket);
    },
  };
}
