/**
 * Watches the requests between real overwatches, and disturbs them as a proxy between them could: messages are late, overtake each other,
 * and get lost. The network of the world, which has the partitions, loses no data of a connection.
 */
import type { IncomingMessage, RequestListener, Server } from 'node:http';
import type { IntentChange } from '../../../src/events/intent/intent.ts';
import type { Network } from '../../../src/platform/host/network.ts';
import { readLimited } from '../../../src/platform/read-limited.ts';
import type { Lifetime } from '../../../src/simulation/world/lifetime.ts';
import type { Draws } from '../../torture/chance.ts';

const delayMsMax = 400;
const sentAt = 'x-sent-at';

export interface TrafficParts {
  /** True time. */
  readonly now: () => number;
  readonly draws: Draws;
  readonly count: (what: string) => void;
  /** An overwatch has accepted a message with changes, which was on its way for so long. */
  readonly onChanges: (receiver: string, changes: readonly IntentChange[], transitMs: number) => void;
}

export type Traffic = ReturnType<typeof createTraffic>;

/** Overwatches are named by their addresses. */
export function createTraffic({ now, draws, count, onChanges }: TrafficParts) {
  const lastArrivals = new Map<string, number>();
  const held = new Map<string, (() => void)[]>();

  /** Calls `deliver` with the content when the receiver may read the message; never if it is lost. */
  async function transmit(lifetime: Lifetime, from: string, to: string, message: IncomingMessage, deliver: (content) => void) {
    const body = await readLimited(message, Infinity).catch(() => undefined);
    if (body === undefined) return;
    if (draws.happens(traffic.lossShare)) return count(message.method ? 'request lost' : 'response lost');
    const delayMs = draws.happens(0.8) ? 0 : draws.whole(delayMsMax);
    if (now() + delayMs < (lastArrivals.get(`${from} ${to}`) ?? 0)) count('message reordered');
    lastArrivals.set(`${from} ${to}`, now() + delayMs);
    async function* readAgain() {
      yield body;
    }
    Object.assign(message, { [Symbol.asyncIterator]: readAgain });
    function arrive(): void {
      if (held.has(to)) held.get(to)?.push(() => lifetime.after(0, arrive));
      else deliver(JSON.parse(String(body) || 'null') ?? {});
    }
    if (delayMs === 0) arrive();
    else lifetime.after(delayMs, arrive);
  }

  function accepted(receiver: string, { headers }: IncomingMessage, { changes }): void {
    if (Array.isArray(changes)) onChanges(receiver, changes, now() - Number(headers[sentAt]));
  }

  function tapServer(server: Server, own: string, lifetime: Lifetime): void {
    const answer = server.listeners('request')[0] as RequestListener;
    server.off('request', answer).on('request', (request, response) => {
      const from = request.socket.remoteAddress as string;
      if (traffic.walls.has(`${from} ${own}`)) return;
      void transmit(lifetime, from, own, request, (content) => {
        response.setHeader(sentAt, now());
        const status = traffic.rejection(request.url as string, content);
        if (status !== undefined) return void response.writeHead(status).end();
        answer(request, response);
        // The sender is rejected at once, or not at all.
        setImmediate(() => response.statusCode === 200 && accepted(own, request, content));
      });
    });
  }

  function tapRequests(send: Network['request'], own: string, lifetime: Lifetime): Network['request'] {
    return (url, options, onResponse) => {
      traffic.paths.add(url.pathname);
      const sent = send(url, { ...options, headers: { ...options.headers, [sentAt]: now() } }, (response) => {
        void transmit(lifetime, url.hostname, own, response, (content) => {
          if (!end(response.statusCode === 200)) return;
          accepted(own, response, content);
          onResponse(response);
        });
      });
      const forget = lifetime.onEnd(() => traffic.waiting.delete(sent));
      function end(isAnswered: boolean): boolean {
        if (!traffic.waiting.delete(sent)) return false;
        forget();
        if (url.pathname.startsWith('/v1/intent/')) traffic.unanswered[isAnswered ? 'delete' : 'add'](`${own} ${url.hostname}`);
        return true;
      }
      traffic.waiting.add(sent);
      // Node considers the request complete while its response is kept back here.
      options.signal?.addEventListener('abort', () => end(false) && sent.emit('error', options.signal?.reason));
      return sent.on('error', () => end(false));
    };
  }

  const traffic = {
    /** The share of requests, and of responses, that get lost. */
    lossShare: 0,
    /** `FROM TO`: no request of FROM reaches TO, as behind a firewall. */
    walls: new Set<string>(),
    /** The status with which a request is rejected before its receiver sees it. */
    rejection: (_path: string, _content: Record<string, unknown>): number | undefined => undefined,
    /** Of the requests so far. */
    paths: new Set<string>(),
    /** Requests that wait for a response or their timeout. */
    waiting: new Set<unknown>(),
    /** `FROM TO`: the last request about intent failed. */
    unanswered: new Set<string>(),
    /** Call it before the process uses its network. */
    tap(network: Network, own: string, lifetime: Lifetime): void {
      const { adopt, request } = network;
      const adoptTapped = (server: Server, listener: string) => {
        if (listener === 'key-sync') tapServer(server, own, lifetime);
        return adopt(server, listener);
      };
      Object.assign(network, { adopt: adoptTapped, request: tapRequests(request, own, lifetime) });
    },
    /** Messages for the receiver wait until the returned function is called. */
    hold(receiver: string): () => void {
      const arrivals: (() => void)[] = [];
      held.set(receiver, arrivals);
      return () => {
        held.delete(receiver);
        for (const arrive of arrivals) arrive();
      };
    },
  };
  return traffic;
}
