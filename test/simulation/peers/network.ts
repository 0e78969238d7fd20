/** The channel between peers, in memory. Messages pass through JSON and their schemas, overtake each other, and get lost. */

import { type Operation, type Peer, PeerError, type Peers } from '../../../src/cluster/peers/operation.ts';
import type { IntentChange } from '../../../src/events/intent/intent.ts';
import type { Clock } from '../../../src/platform/clock.ts';
import type { Member } from '../../../src/projections/intent/peers.ts';
import type { Draws } from '../../torture/chance.ts';

export const delayMsMax = 400;

export interface NetworkParts {
  readonly clock: Clock;
  readonly draws: Draws;
  readonly count: (what: string) => void;
  /** A running node receives changes. */
  readonly onChanges: (receiver: string, changes: readonly IntentChange[]) => void;
}

export interface Network {
  /** The share of requests, and of responses, that get lost. */
  lossShare: number;
  /** `FROM TO`: no packet passes in this direction, so requests of the other direction arrive and get no response. */
  readonly cuts: Set<string>;
  /** `FROM TO`: FROM cannot connect to TO, as behind a firewall. */
  readonly walls: Set<string>;
  /** The number of requests by path. */
  readonly requests: Map<string, number>;
  /** Requests that wait for a response or their timeout. */
  readonly waiting: Set<unknown>;
  /** For one process. After `close` it neither receives messages nor sends any. */
  open(self: Member, members: () => readonly Member[]): Peers & { close(): void };
}

type Handler = (message: never, peer: Peer) => unknown;

interface Port {
  readonly handlers: Map<string, Handler>;
  readonly peers: () => readonly Peer[];
}

/** Nodes are named by their URLs. */
export function createNetwork({ clock, draws, count, onChanges }: NetworkParts): Network {
  const ports = new Map<string, Port>();
  const lastArrivals = new Map<string, number>();

  function transmit(from: string, to: string, kind: 'request' | 'response', message: unknown, arrive: (message: unknown) => void): void {
    const path = `${from} ${to}`;
    if (network.cuts.has(path) || (kind === 'request' && network.walls.has(path))) return;
    if (draws.happens(network.lossShare)) {
      count(`${kind} lost`);
      return;
    }
    const text = JSON.stringify(message);
    const at = clock.now() + 1 + draws.whole(draws.happens(0.8) ? 20 : delayMsMax);
    if (at < (lastArrivals.get(path) ?? 0)) count('message reordered');
    lastArrivals.set(path, at);
    clock.schedule(at, () => arrive(JSON.parse(text)));
  }

  function received<M>(receiver: string, message: M): M {
    const { changes } = message as { changes?: IntentChange[] };
    if (changes !== undefined) onChanges(receiver, changes);
    return message;
  }

  function request<Request, Response>(
    from: string,
    to: string,
    { path, ...schemas }: Operation<Request, Response>,
    message: Request,
    timeoutMs: number,
  ): Promise<Response> {
    const client = ports.get(from);
    network.requests.set(path, (network.requests.get(path) ?? 0) + 1);
    return new Promise((resolve, reject) => {
      network.waiting.add(resolve);
      const end = (settle: () => void) => {
        if (network.waiting.delete(resolve) && ports.get(from) === client) settle();
        cancel();
      };
      const cancel = clock.schedule(clock.now() + timeoutMs, () => end(() => reject(new PeerError('no response'))));
      transmit(from, to, 'request', message, async (arrived) => {
        const server = ports.get(to);
        const handle = server?.handlers.get(path);
        const peer = server?.peers().find(({ url }) => url === from);
        if (handle === undefined || peer === undefined)
          return transmit(to, from, 'response', {}, () => end(() => reject(new PeerError('refused'))));
        const response = await handle(received(to, schemas.request.parse(arrived)) as never, peer);
        transmit(to, from, 'response', response, (back) => end(() => resolve(received(from, schemas.response.parse(back)))));
      });
    });
  }

  const network: Network = {
    lossShare: 0,
    waiting: new Set(),
    cuts: new Set(),
    walls: new Set(),
    requests: new Map(),
    open(self, members) {
      const known = new Map<string, Peer>();
      const peerOf = ({ url, fingerprint }: Member): Peer => {
        const peer: Peer = known.get(url) ?? {
          url,
          fingerprint,
          currentFingerprint: () => fingerprint,
          request: (operation, message, timeoutMs) => request(self.url, url, operation, message, timeoutMs),
        };
        known.set(url, peer);
        return peer;
      };
      const port: Port = { handlers: new Map(), peers: () => members().flatMap((each) => (each.url === self.url ? [] : [peerOf(each)])) };
      ports.set(self.url, port);
      return {
        peers: port.peers,
        serve: ({ path }, handle) => void port.handlers.set(path, handle),
        close: () => void ports.delete(self.url),
      };
    },
  };
  return network;
}
