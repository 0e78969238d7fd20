/**
 * The stream connections of the simulated world, as kernels keep them. Segments arrive in order, after the latency of their link. They wait
 * while the link is cut in either direction, because TCP needs acknowledgements. Buffers have no limit, so a writer never waits.
 * On a lossy link, a lost segment and all behind it wait for its retransmission.
 *
 *     the other end                          a new connection       an open connection
 *     listens, also in a paused process      is established         receives, when the process runs
 *     does not listen, or has exited         is refused             is reset
 *     is off, cut off, or no machine         waits, then times out  waits, then times out
 *     has started again after a power loss   as above               is reset when data arrive
 */
import type { Lifetime } from '../lifetime.ts';
import type { Scheduler } from '../scheduler.ts';
import type { Links } from './links.ts';
import { giveUpMs, type Phase, retransmitsAfterMs } from './retransmission.ts';
import type { Connection, Endpoint, Listener, Place, Receive, Segment, Traffic } from './station.ts';

/** For a Unix socket, `path` replaces address and port. */
export type Destination = { readonly address: string; readonly port: number; readonly path?: string | undefined };

export interface Connections {
  /** `receive` gets `open` or `failure` first. Nothing may be sent before `open`. */
  open(lifetime: Lifetime, from: Endpoint, to: Destination, receive: Receive): Connection;
  /** Sends what has waited, after a link has healed or a machine has started. */
  retry(): void;
}

interface End {
  readonly at: Endpoint;
  readonly lifetime: Lifetime;
  readonly inbox: { readonly dueAt: number; readonly segment: Segment }[];
  readonly outbox: Segment[];
  receive: Receive;
  peer?: End;
  traffic?: Traffic | undefined;
  /** Set while it waits after so many losses in a row. */
  retransmission?: { readonly losses: number; readonly cancel: () => void } | undefined;
  /** When a segment last got through. Those of the same millisecond are in the same packet. */
  sentAt?: number;
  hasEnded?: true;
  isClosed?: true;
  release?: () => void;
}

const reset: Segment = { type: 'failure', code: 'ECONNRESET' };

export function createConnections(scheduler: Scheduler, links: Links): Connections {
  const waiting = new Map<End, { readonly again: () => void; readonly cancel: () => void }>();
  const isUp = (one: Place, other: Place, traffic: Traffic | undefined) =>
    links.passes(one, other, traffic) && links.passes(other, one, traffic);

  function wait(end: End, limitMs: number, again: () => void): void {
    if (waiting.has(end)) return;
    const cancel = scheduler.schedule(scheduler.now() + limitMs, () => {
      stopWaiting(end);
      end.outbox.length = 0;
      deliver(end, { type: 'failure', code: 'ETIMEDOUT' }, 0);
    });
    waiting.set(end, { again, cancel });
  }

  function stopWaiting(end: End): void {
    waiting.get(end)?.cancel();
    waiting.delete(end);
    end.retransmission?.cancel();
    end.retransmission = undefined;
  }

  /** Returns whether the packet gets through. If not, `again` is called after a cut has healed, or when the retransmission is due. */
  function transmit(end: End, to: Place, phase: Phase, again: () => void): boolean {
    const { at: from, traffic, retransmission } = end;
    if (to.station !== undefined && isUp(from, to, traffic)) {
      const losses = retransmission?.losses ?? 0;
      const waitMs = end.sentAt === scheduler.now() ? undefined : retransmitsAfterMs(links, { phase, from, to, traffic }, losses);
      if (waitMs === undefined) {
        stopWaiting(end);
        end.sentAt = scheduler.now();
        return true;
      }
      retransmission?.cancel();
      end.retransmission = { losses: losses + 1, cancel: scheduler.schedule(scheduler.now() + waitMs, again) };
    }
    wait(end, giveUpMs[phase], again);
    return false;
  }

  /** Segments of the same millisecond are one event, so that the events do not depend on how a writer divides its bytes. */
  function deliver(to: End, segment: Segment, delayMs: number): void {
    if (to.isClosed) return;
    const lastAt = to.inbox.at(-1)?.dueAt ?? 0;
    const dueAt = Math.max(scheduler.now() + delayMs, lastAt);
    to.inbox.push({ dueAt, segment });
    if (dueAt !== lastAt) to.lifetime.after(dueAt - scheduler.now(), () => readInbox(to));
  }

  function readInbox(end: End): void {
    while (!end.isClosed && end.inbox[0] !== undefined && end.inbox[0].dueAt <= scheduler.now())
      end.receive((end.inbox.shift() as End['inbox'][number]).segment);
  }

  function flush(from: End): void {
    const to = from.peer as End;
    if (!transmit(from, to.at, 'send', () => flush(from))) return;
    const latencyMs = links.latencyMs(from.at, to.at, from.traffic);
    for (const segment of from.outbox.splice(0)) {
      if (!to.isClosed) deliver(to, segment, latencyMs);
      else if (segment.type !== 'end' || !to.hasEnded) deliver(from, reset, latencyMs + links.latencyMs(to.at, from.at, from.traffic));
    }
  }

  function send(from: End, segment: Segment): void {
    if (from.isClosed || from.peer === undefined) return;
    if (segment.type === 'end') from.hasEnded = true;
    from.outbox.push(segment);
    if (from.retransmission === undefined) flush(from);
  }

  function close(end: End, last: Segment): void {
    if (end.peer === undefined) stopWaiting(end);
    if (!end.hasEnded) send(end, last);
    end.isClosed = true;
    end.release?.();
  }

  function losePower(end: End): void {
    stopWaiting(end);
    end.isClosed = true;
    const { peer } = end;
    if (peer === undefined || end.inbox.length === 0) return;
    // The sender repeats what was not acknowledged.
    peer.outbox.unshift(...end.inbox.map(({ segment }) => segment));
    wait(peer, giveUpMs.send, () => flush(peer));
  }

  function connectionOf(end: End): Connection {
    end.release = end.lifetime.onEnd((ending) => (ending === 'exit' ? close(end, reset) : losePower(end)));
    return { send: (segment) => send(end, segment), close: () => close(end, { type: 'end' }) };
  }

  /** The request for a connection has reached its destination. */
  function arrive(client: End, to: Destination): void {
    if (client.isClosed) return;
    const place = links.placeOf(to.address, client.at.station);
    client.traffic = place.station?.ports.traffic.get(to.port);
    if (!transmit(client, place, 'connect', () => request(client, to))) return;
    const at = { ...place, port: to.port } as Endpoint;
    const { tcp, paths } = at.station.ports;
    const listener = to.path === undefined ? tcp.find(to.address, to.port) : paths.get(to.path);
    if (listener !== undefined) establish(client, at, listener);
    else deliver(client, { type: 'failure', code: to.path ? 'ENOENT' : 'ECONNREFUSED' }, links.latencyMs(at, client.at, client.traffic));
  }

  function establish(client: End, at: Endpoint, listener: Listener): void {
    const latencyMs = links.latencyMs(at, client.at, client.traffic);
    const accept = () => {
      server.receive = listener.accept(connection, at, client.at);
    };
    const server: End = { at, lifetime: listener.lifetime, inbox: [], outbox: [], receive: accept, peer: client, traffic: client.traffic };
    const connection = connectionOf(server);
    client.peer = server;
    deliver(client, { type: 'open' }, latencyMs);
    deliver(server, { type: 'open' }, latencyMs + links.latencyMs(client.at, at, client.traffic));
  }

  function request(client: End, to: Destination): void {
    const place = links.placeOf(to.address, client.at.station);
    const latencyMs = links.latencyMs(client.at, place, place.station?.ports.traffic.get(to.port));
    scheduler.schedule(scheduler.now() + latencyMs, () => client.peer === undefined && arrive(client, to));
  }

  return {
    open(lifetime, at, to, receive) {
      const client: End = { at, lifetime, inbox: [], outbox: [], receive };
      if (!lifetime.isEnded()) request(client, to);
      return connectionOf(client);
    },
    retry() {
      for (const { again } of [...waiting.values()]) again();
    },
  };
}
