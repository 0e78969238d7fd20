/** The authenticated messages of an agent to one overwatch, each over UDP or TCP. A link without a session gets none. */

import { type Claims, encodeAuthenticated, fitsDatagram, type MessageOf } from '../../../cluster/identity/agent-messages.ts';
import { portionsOf } from '../../../cluster/identity/connection-fields.ts';
import type { Enroller } from './enrollment.ts';
import { isEnrolled, type Link, type LinkOptions } from './link.ts';
import type { OutgoingHeartbeat } from './outbox.ts';

/** An overwatch that acknowledges nothing for so long may have lost the pin of this agent. */
const acknowledgeTimeoutMs = 15_000;
/** A connection that waits for an answer stays open about this long, so few heartbeats over TCP do. */
const listenEveryMs = 10_000;
const listenBesideUdpEveryMs = 60_000;

export function sendHeartbeat(
  links: readonly Link[],
  { overwatch: node, boot, sequence, claims }: OutgoingHeartbeat<Claims>,
  { clock, transport, identity, intervalMs, signals, known, report }: LinkOptions,
  enroller: Enroller,
  checkUdp: (link: Link) => void,
): void {
  const link = links.find((known) => known.node === node);
  if (link?.session === undefined || link.address === undefined) return;
  const { agent } = identity();
  const message = { type: 'heartbeat', agent, boot, sequence, intervalMs, signals: signals(), claims: claims ?? null } as const;
  const bytes = encodeAuthenticated(message, link.session.key);
  // Claims without an acknowledgement may have been lost because of a firewall, or a path that drops large datagrams.
  if (claims !== undefined && link.behindSince !== undefined) checkUdp(link);
  const isUdp = usesUdp(link, bytes);
  const listens = !isUdp && claims === undefined && known !== undefined && (link.listenedAt ?? 0) + listenEveryMs <= clock.now();
  if (listens) link.listenedAt = clock.now();
  const tcp = claims === undefined && !listens ? 'tcp' : 'tcp-with-answer';
  transport.send(link.address, bytes, isUdp ? 'udp' : tcp);
  report({ kind: 'sent', node, withClaims: claims !== undefined });
  if (claims === undefined) return;
  link.behindSince ??= clock.now();
  link.unacknowledgedSince ??= clock.now();
  if (link.unacknowledgedSince + acknowledgeTimeoutMs > clock.now()) return;
  link.unacknowledgedSince = clock.now();
  enroller.enrollAgain(link);
}

/** Confirms the last list of peers that the overwatch has sent. */
export function confirmPeers(link: Link, gossipKeys: readonly string[] | null, options: LinkOptions): void {
  if (link.peers !== undefined) sendOnce(link, { type: 'peers-ack', digest: link.peers.digest, gossipKeys }, options);
}

export function confirmCredentials(link: Link, version: string, options: LinkOptions): void {
  sendOnce(link, { type: 'credentials-ack', version }, options);
}

/** Sends the latencies that the overwatch has not acknowledged. */
export function sendLatencies(link: Link, { identity, boot, outbox, transport, report }: LinkOptions): void {
  const { node, latencies, session, address } = link;
  if (session === undefined || address === undefined) return;
  const { agent } = identity();
  for (const message of latencies.take(outbox.nextSequence)) {
    const bytes = encodeAuthenticated({ type: 'latency', agent, boot, ...message }, session.key);
    transport.send(address, bytes, usesUdp(link, bytes) ? 'udp' : 'tcp-with-answer');
    report({ kind: 'latencies-sent', node });
  }
}

/** A lost message is not repeated, because the next one tells the same. */
export function sendLoss(link: Link, networks: MessageOf<'loss'>['networks'], options: LinkOptions): void {
  sendOnce(link, { type: 'loss', networks }, options);
}

/** A report without endpoints lets the overwatch announce drains to an agent that counts nothing yet. */
export function sendConnections(link: Link, all: MessageOf<'connections'>['endpoints'], options: LinkOptions): void {
  const bytesOf = ({ reason, counts }: (typeof all)[number]) => 128 + Buffer.byteLength(reason ?? '') + 32 * (counts?.networks.length ?? 0);
  for (const endpoints of all.length === 0 ? [all] : portionsOf(all, link.isUdpSuspect ? () => 2 : bytesOf))
    sendOnce(link, { type: 'connections', endpoints }, options);
}

export type RequestReport = Pick<MessageOf<'requests'>, 'namesDigest' | 'logs' | 'names' | 'unlogged'>;

/** A long list of names fits no datagram, and an agent behind NAT accepts no connection. So some reports open one, and wait for the list. */
export function sendRequests(link: Link, reportFor: (overwatch: string) => RequestReport, options: LinkOptions): void {
  const { session, address, requestsListenedAt = Number.NEGATIVE_INFINITY } = link;
  if (session === undefined || address === undefined) return;
  const report = reportFor(session.overwatch);
  const bytes = encodeAuthenticated({ type: 'requests', ...nextHeader(options), ...report }, session.key);
  const carrier = usesUdp(link, bytes) ? 'udp' : 'tcp';
  const everyMs = carrier === 'udp' && report.namesDigest !== '' ? listenBesideUdpEveryMs : listenEveryMs;
  const listens = requestsListenedAt + everyMs <= options.clock.now();
  if (listens) link.requestsListenedAt = options.clock.now();
  options.transport.send(address, bytes, listens ? 'tcp-with-answer' : carrier);
}

/** A `names` message to one overwatch. */
export interface OutgoingNames {
  readonly overwatch: string;
  readonly sequence: number;
  readonly content: Pick<MessageOf<'names'>, 'kinds' | 'names' | 'removed' | 'range' | 'problems'>;
  readonly kind: 'changes' | 'page' | 'poll';
  /** Messages since the last acknowledgement, without this one. */
  readonly repeats: number;
  /** When the first of them was sent, or this one. */
  readonly waitingSince: number;
}

/** The load balancers that the checks of an overwatch with this address bypass; undefined: not known yet. */
export type BypassedFrom = (overwatch: string) => readonly string[] | undefined;

/**
 * Returns false if the overwatch has no link any more. One with several addresses gets the message once, and each repetition at the next.
 * The answer to a poll may not fit into a datagram, and a message may be repeated because datagrams do not arrive.
 */
export function sendNames(
  links: readonly Link[],
  { overwatch, sequence, content, kind, repeats }: OutgoingNames,
  bypassedFrom: BypassedFrom,
  options: LinkOptions,
): boolean {
  const own = links.filter(({ session }) => session?.overwatch === overwatch);
  const connected = own.filter((link) => isEnrolled(link, options.reconnect));
  const candidates = connected.length > 0 ? connected : own;
  const link = candidates[repeats % candidates.length];
  if (link?.session === undefined || link.address === undefined) return false;
  const { identity, boot, transport } = options;
  const bypassed = kind === 'poll' ? bypassedFrom(link.address.address) : undefined;
  const bytes = encodeAuthenticated({ type: 'names', agent: identity().agent, boot, sequence, ...content, bypassed }, link.session.key);
  transport.send(link.address, bytes, kind !== 'poll' && repeats === 0 && usesUdp(link, bytes) ? 'udp' : 'tcp-with-answer');
  return true;
}

export function sendLeave({ session, address }: Link, options: LinkOptions): void {
  if (session === undefined || address === undefined) return;
  options.transport.send(address, encodeAuthenticated({ type: 'leave', ...nextHeader(options) }, session.key), 'tcp');
}

type Unanswered = 'peers-ack' | 'credentials-ack' | 'loss' | 'connections';
type Content = { [Type in Unanswered]: Omit<MessageOf<Type>, 'agent' | 'boot' | 'sequence'> }[Unanswered];

function sendOnce(link: Link, content: Content, options: LinkOptions): void {
  const { session, address } = link;
  if (session === undefined || address === undefined) return;
  const bytes = encodeAuthenticated({ ...nextHeader(options), ...content }, session.key);
  options.transport.send(address, bytes, usesUdp(link, bytes) ? 'udp' : 'tcp');
}

/** Takes a sequence number. */
function nextHeader({ identity, boot, outbox }: LinkOptions): Pick<MessageOf<'leave'>, 'agent' | 'boot' | 'sequence'> {
  return { agent: identity().agent, boot, sequence: outbox.nextSequence() };
}

function usesUdp({ isUdpSuspect }: Link, bytes: Uint8Array): boolean {
  return fitsDatagram(bytes) && isUdpSuspect !== true;
}
