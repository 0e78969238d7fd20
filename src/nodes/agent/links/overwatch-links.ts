/**
 * Sends authenticated claims and heartbeats to each overwatch, and processes acknowledgements and member updates. Links are
 * independent. Received messages are ignored unless they are authentic.
 *
 * The agent enrolls again with a known overwatch when its member returned or changed, when it reports this agent as unknown, and
 * when it acknowledges nothing for long. Messages continue meanwhile, also to a node that the gossip reports as failed, because
 * that report is not authenticated.
 */

import { assertNever } from '../../../base/assert-never.ts';
import {
  type Claims,
  type Decoded,
  decode,
  encodeAuthenticated,
  fitsDatagram,
  isAuthentic,
  type MessageMac,
  type MessageOf,
} from '../../../cluster/identity/agent-messages.ts';
import { portionsOf } from '../../../cluster/identity/connection-fields.ts';
import { rejectionText } from '../../../cluster/identity/rejections.ts';
import { onlyDefine } from '../../../inputs/labels/label-middlewares.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { AgentStatus } from '../control/control-messages.ts';
import { createEnroller, type Enroller } from './enrollment.ts';
import { createLatencyOutbox } from './latency-outbox.ts';
import { isEnrolled, type Link, type LinkEvent, type LinkOptions, type NodeAddress, problemAfter } from './link.ts';
import type { OutgoingHeartbeat } from './outbox.ts';
import { createUdpChecks, udpProblemText } from './udp-checks.ts';

type MemberAddress = NodeAddress & { readonly name: string };

export interface OverwatchLinks {
  /** Starts connecting to every overwatch. */
  start(): void;
  /** Connects to new overwatches, and sends nothing more to those that are not listed. */
  replaceNodes(addresses: readonly string[]): void;
  /** `from`: with a stream if the sender opened a connection to this agent. */
  receive(bytes: Uint8Array, from?: { readonly stream?: number }): void;
  memberJoined(member: MemberAddress): void;
  /** The member failed or left. */
  memberLost(member: MemberAddress, reason: string): void;
  /** Sets the fingerprints of the gossip keys, the primary key first, and reports them to the overwatches. */
  reportKeys(fingerprints: readonly string[]): void;
  /** Sends the messages of the outbox that are due. */
  sendDue(): void;
  /** Enrolls again with every overwatch that is connected or rejected this agent, because tokens or identity have changed. */
  enrollAgain(): void;
  /** The longest TTL of answers with this agent's backends; 0: no overwatch uses its reports; undefined: not reported yet. */
  longestTtlSeconds(): number | undefined;
  /** Sends changed latencies, and those that were not acknowledged, to every enrolled overwatch. */
  reportLatencies(changed: MessageOf<'latency'>['networks']): void;
  /** Sends connection counts to every enrolled overwatch that reads them. */
  reportConnections(endpoints: MessageOf<'connections'>['endpoints']): void;
  /** Sends a leave to every enrolled overwatch, and nothing after it. */
  leave(): void;
  status(): AgentStatus['overwatches'];
  stop(): void;
}

/** An overwatch that acknowledges nothing for so long may have lost the pin of this agent. */
const acknowledgeTimeoutMs = 15_000;
/** A connection that waits for an answer stays open about this long, so few heartbeats over TCP do. */
const listenEveryMs = 10_000;

export function createOverwatchLinks(linkOptions: LinkOptions): OverwatchLinks {
  const { clock, random, outbox, reconnect } = linkOptions;
  const linkTo = (node: string): Link => ({ node, latencies: createLatencyOutbox() });
  const links: Link[] = reconnect.nodes().map(({ address }) => linkTo(address));
  const report = (event: LinkEvent) => {
    const link = links.find(({ node }) => node === event.node);
    if (link !== undefined) {
      link.problem = problemAfter(event, link.problem, linkOptions.identity().agent);
      if (event.kind === 'rejected') link.isRejected = true;
      else if (event.kind === 'enrolled' || event.kind === 'unreachable') link.isRejected = false;
    }
    linkOptions.report(event);
  };
  const options: LinkOptions = { ...linkOptions, report };
  let cancel = () => {};
  let isRunning = false;
  let gossipKeys: readonly string[] | null = null;

  /** Sends everything that is due, and schedules the next call. */
  const sendDue = () => {
    if (!isRunning) return;
    const now = clock.now();
    for (const heartbeat of outbox.take(now)) sendHeartbeat(links, heartbeat, options, enroller, udpChecks.check);
    const due = reconnect.take(now, random);
    for (const link of links) if (due.includes(link.node)) void enroller.connect(link);
    enroller.runDue();
    cancel();
    const deadlines = [outbox.nextDeadline(), reconnect.nextDeadline(), enroller.nextDeadline()].filter((at) => at !== undefined);
    cancel = deadlines.length === 0 ? () => {} : clock.schedule(Math.min(...deadlines), sendDue);
  };
  const enroller = createEnroller(links, options, sendDue);
  const udpChecks = createUdpChecks(links, options, enroller);
  const stop = () => {
    isRunning = false;
    cancel();
    udpChecks.stop();
  };
  const linksOf = ({ address, port, name }: MemberAddress) =>
    links.filter(
      (link) =>
        link.session?.overwatch === name ||
        link.node === endpointText(address, port) ||
        (link.address?.address === address && link.address.port === port),
    );

  function replaceNodes(addresses: readonly string[]): void {
    for (const link of links.filter(({ node }) => !addresses.includes(node))) {
      links.splice(links.indexOf(link), 1);
      reconnect.remove(link.node);
      outbox.remove(link.node);
    }
    for (const node of addresses) {
      if (links.some((link) => link.node === node)) continue;
      links.push(linkTo(node));
      reconnect.add(node);
    }
    sendDue();
  }

  function receivePeers(message: MessageOf<'peers'>, mac: MessageMac | undefined): void {
    const { known, boot } = options;
    const link = links.find(({ session }) => session?.overwatch === message.overwatch && isAuthentic({ message, mac }, session.key));
    if (known === undefined || link === undefined || message.boot !== boot || message.sequence < (link.peers?.sequence ?? 0)) return;
    if (known.receive(message)) {
      link.peers = { digest: message.digest, sequence: message.sequence };
      confirmPeers(link);
    }
    replaceNodes(known.addresses());
  }

  /** Only to an overwatch that has sent a list: one of an earlier release would log the message as malformed. */
  function confirmPeers({ peers, session, address, isUdpSuspect }: Link): void {
    if (peers === undefined || session === undefined || address === undefined) return;
    const sender = { agent: options.identity().agent, boot: options.boot, sequence: outbox.nextSequence() };
    const bytes = encodeAuthenticated({ type: 'peers-ack', ...sender, digest: peers.digest, gossipKeys }, session.key);
    options.transport.send(address, bytes, fitsDatagram(bytes) && isUdpSuspect !== true ? 'udp' : 'tcp');
  }

  return {
    start() {
      isRunning = true;
      udpChecks.start();
      sendDue();
    },
    replaceNodes,
    receive(bytes, from) {
      if (isRunning) receive(links, decode(bytes), from?.stream !== undefined, options, enroller, receivePeers);
      sendDue();
    },
    reportKeys(fingerprints) {
      gossipKeys = fingerprints;
      if (isRunning) links.forEach(confirmPeers);
    },
    memberJoined(member) {
      for (const link of linksOf(member)) {
        link.address ??= { address: member.address, port: member.port };
        enroller.enrollAgain(link);
      }
      sendDue();
    },
    memberLost(member, reason) {
      for (const link of linksOf(member).filter((known) => isEnrolled(known, reconnect))) {
        // Any holder of the gossip key can cause this report, so the session continues: messages to a failed node cost little, and
        // one that was only disconnected receives them as soon as it returns.
        link.attempt = undefined;
        reconnect.lost(link.node, clock.now(), random());
        report({ kind: 'lost', node: link.node, error: reason });
      }
      sendDue();
    },
    sendDue,
    enrollAgain() {
      for (const link of links) if (link.session !== undefined || link.isRejected === true) enroller.sendHello(link);
      sendDue();
    },
    longestTtlSeconds() {
      const reported = links.filter(({ session }) => session !== undefined).map(({ ttlSeconds }) => ttlSeconds);
      const ttls = reported.filter((ttl) => typeof ttl === 'number');
      return ttls.length === 0 && reported.includes(undefined) ? undefined : Math.max(0, ...ttls);
    },
    reportLatencies(changed) {
      for (const { latencies, session, address, isUdpSuspect } of links) {
        latencies.add(changed);
        if (!isRunning || session === undefined || address === undefined) continue;
        const { agent } = options.identity();
        for (const message of latencies.take(outbox.nextSequence)) {
          const bytes = encodeAuthenticated({ type: 'latency', agent, boot: options.boot, ...message }, session.key);
          options.transport.send(address, bytes, fitsDatagram(bytes) && isUdpSuspect !== true ? 'udp' : 'tcp-with-answer');
        }
      }
    },
    reportConnections(all) {
      const bytesOf = ({ reason, counts }: (typeof all)[number]) =>
        128 + Buffer.byteLength(reason ?? '') + 32 * (counts?.networks.length ?? 0);
      for (const { session, address, isUdpSuspect } of links) {
        if (!isRunning || session?.readsConnections !== true || address === undefined) continue;
        for (const endpoints of portionsOf(all, isUdpSuspect ? () => 2 : bytesOf)) {
          const sender = { agent: options.identity().agent, boot: options.boot, sequence: outbox.nextSequence() };
          const bytes = encodeAuthenticated({ type: 'connections', ...sender, endpoints }, session.key);
          options.transport.send(address, bytes, fitsDatagram(bytes) && isUdpSuspect !== true ? 'udp' : 'tcp');
        }
      }
    },
    leave() {
      // A later heartbeat could arrive first, over UDP, and the leave would be rejected as replayed.
      stop();
      for (const { session, address } of links) {
        if (session === undefined || address === undefined) continue;
        const mark = { boot: options.boot, sequence: outbox.nextSequence() };
        const bytes = encodeAuthenticated({ type: 'leave', agent: options.identity().agent, ...mark }, session.key);
        options.transport.send(address, bytes, 'tcp');
      }
    },
    status: () => statusOf(links, options),
    stop,
  };
}

function receive(
  links: readonly Link[],
  decoded: Decoded,
  isConnectedBack: boolean,
  options: LinkOptions,
  enroller: Enroller,
  receivePeers: (message: MessageOf<'peers'>, mac: MessageMac | undefined) => void,
) {
  if ('rejected' in decoded) return;
  const { message } = decoded;
  switch (message.type) {
    case 'challenge':
      return enroller.receiveChallenge(message, isConnectedBack);
    case 'accept':
      return enroller.receiveAccept(decoded, message);
    case 'reject':
      return enroller.receiveReject(message);
    case 'ack':
      return receiveAck(links, decoded, message, options);
    case 'unserved':
      for (const { node, session } of links)
        if (session?.overwatch === message.overwatch && message.boot === options.boot && isAuthentic(decoded, session.key))
          options.unserved?.(node, message.backends);
      return;
    case 'latency-ack':
      for (const { session, latencies } of links)
        if (session?.overwatch === message.overwatch && message.boot === options.boot && isAuthentic(decoded, session.key))
          latencies.acknowledge(message.sequence);
      return;
    case 'checks': {
      const link = links.find(({ session }) => session?.overwatch === message.overwatch && isAuthentic(decoded, session.key));
      if (link === undefined || message.boot !== options.boot || message.sequence < (link.checksSequence ?? 0)) return;
      link.checksSequence = message.sequence;
      return options.checks?.(message);
    }
    case 'peers':
      return receivePeers(message, decoded.mac);
    case 'connections':
    case 'peers-ack':
    case 'hello':
    case 'enroll':
    case 'heartbeat':
    case 'latency':
    case 'leave':
      // Messages for an overwatch.
      return;
    default:
      return assertNever(message);
  }
}

function receiveAck(
  links: readonly Link[],
  decoded: Decoded,
  message: MessageOf<'ack'>,
  { clock, outbox, report, contest }: LinkOptions,
): void {
  if ('rejected' in decoded) return;
  for (const link of links) {
    if (link.session?.overwatch !== message.overwatch || !isAuthentic(decoded, link.session.key)) continue;
    if (!outbox.acknowledge(link.node, message.boot, message.sequence)) continue;
    Object.assign(link, { unacknowledgedSince: undefined, ttlSeconds: message.ttlSeconds, rejectedBackend: message.rejected });
    if (message.contested !== undefined) contest?.(message.contested);
    const isCurrent = outbox.deliveries().some(({ overwatch, isCurrent: is }) => overwatch === link.node && is);
    // Earlier claims are acknowledged, but not the latest.
    if (!isCurrent) continue;
    report({ kind: 'acknowledged', node: link.node, afterMs: clock.now() - (link.behindSince ?? clock.now()) });
    link.behindSince = undefined;
  }
}

function sendHeartbeat(
  links: readonly Link[],
  { overwatch: node, boot, sequence, claims }: OutgoingHeartbeat<Claims>,
  { clock, transport, identity, intervalMs, signals, known, report }: LinkOptions,
  enroller: Enroller,
  checkUdp: (link: Link) => void,
): void {
  const link = links.find((known) => known.node === node);
  if (link?.session === undefined || link.address === undefined) return;
  const { agent } = identity();
  const sent = claims === undefined || link.session.readsLabels ? claims : withoutLabelled(claims);
  const message = { type: 'heartbeat', agent, boot, sequence, intervalMs, signals: signals(), claims: sent ?? null } as const;
  const bytes = encodeAuthenticated(message, link.session.key);
  // Claims without an acknowledgement may have been lost because of a firewall, or a path that drops large datagrams.
  if (claims !== undefined && link.behindSince !== undefined) checkUdp(link);
  const isUdp = fitsDatagram(bytes) && link.isUdpSuspect !== true;
  const listens = !isUdp && claims === undefined && known !== undefined && (link.listenedAt ?? 0) + listenEveryMs <= clock.now();
  if (listens) link.listenedAt = clock.now();
  transport.send(link.address, bytes, isUdp ? 'udp' : claims === undefined && !listens ? 'tcp' : 'tcp-with-answer');
  report({ kind: 'sent', node, withClaims: claims !== undefined });
  if (claims === undefined) return;
  link.behindSince ??= clock.now();
  link.unacknowledgedSince ??= clock.now();
  if (link.unacknowledgedSince + acknowledgeTimeoutMs > clock.now()) return;
  link.unacknowledgedSince = clock.now();
  enroller.enrollAgain(link);
}

/** Without their labels, private containers would be public. */
function withoutLabelled(claims: Claims): Claims {
  return {
    ...claims,
    backends: claims.backends.flatMap(({ labels = [], derived: _, ...backend }) => (onlyDefine(labels) ? [backend] : [])),
  };
}

/** Its other backends may be accepted. */
function rejectedText(node: string, agent: string, backend: NonNullable<MessageOf<'ack'>['rejected']>): string {
  const { reason, service } = backend;
  return `${node} rejects ${service} at ${backend.address} (${reason}): ${rejectionText(reason, agent, backend)} "opengslb agents show ${agent}" there lists all backends`;
}

function statusOf(links: readonly Link[], { outbox, reconnect, identity, isOfContainer }: LinkOptions): AgentStatus['overwatches'] {
  return reconnect.nodes().map(({ address, isReached, failures }) => {
    const {
      session,
      isRejected = false,
      rejectedBackend = null,
      udpProblem,
      ttlSeconds = null,
      problem,
    } = links.find(({ node }) => node === address) ?? {};
    // An overwatch names the first rejected backend, and configured ones precede containers. A wrong region is a fault of the agent.
    const isAboutContainer =
      problem === undefined &&
      rejectedBackend !== null &&
      isOfContainer?.(rejectedBackend) === true &&
      (rejectedBackend.reason !== 'region-unknown' || ttlSeconds !== null);
    const name = session?.overwatch ?? null;
    const delivery = outbox.deliveries().find(({ overwatch }) => overwatch === address);
    const { sent = 0, acknowledged = 0, isCurrent: current = false } = delivery ?? {};
    return {
      address,
      name,
      reached: isReached,
      rejected: isRejected && !isReached,
      failures,
      sent,
      acknowledged,
      current,
      problem: problem ?? (rejectedBackend && rejectedText(address, identity().agent, rejectedBackend)),
      ...(isAboutContainer && { container_rejected: true }),
      ...(udpProblem !== undefined && { warning: udpProblemText(address, udpProblem) }),
    };
  });
}
