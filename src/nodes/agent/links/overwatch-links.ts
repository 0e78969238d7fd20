/**
 * Sends authenticated claims and heartbeats to each overwatch, and processes acknowledgements and member updates. Links are
 * independent. Received messages are ignored unless they are authentic.
 *
 * The agent enrolls again with a known overwatch when its member returned or changed, when it reports this agent as unknown, and
 * when it acknowledges nothing for long. Messages continue meanwhile, also to a node that the gossip reports as failed, because
 * that report is not authenticated.
 */

import { assertNever } from '../../../base/assert-never.ts';
import type { Address } from '../../../cluster/gossip/swim/address.ts';
import { type Decoded, decodeAgentMessage, isAuthentic, type MessageOf } from '../../../cluster/identity/agent-messages.ts';
import { decryptCredentials } from '../../../cluster/identity/credentials.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { AgentStatus } from '../control/control-messages.ts';
import { createEnroller, type Enroller } from './enrollment.ts';
import { createLatencyOutbox } from './latency-outbox.ts';
import { isEnrolled, type Link, type LinkEvent, type LinkOptions, problemAfter } from './link.ts';
import { linkStatuses } from './link-status.ts';
import {
  type BypassedFrom,
  confirmCredentials,
  confirmPeers,
  type OutgoingNames,
  type RequestReport,
  sendConnections,
  sendHeartbeat,
  sendLatencies,
  sendLeave,
  sendLoss,
  sendNames,
  sendRequests,
} from './outgoing-messages.ts';
import { createUdpChecks } from './udp-checks.ts';

type MemberAddress = Address & { readonly name: string };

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
  /** Sends segment counts to every enrolled overwatch that reads them. */
  reportLoss(networks: MessageOf<'loss'>['networks']): void;
  /** Sends connection counts to every enrolled overwatch that reads them. */
  reportConnections(endpoints: MessageOf<'connections'>['endpoints']): void;
  /** Sends the counts of access logs to every enrolled overwatch that reads them. */
  reportRequests(reportFor: (overwatch: string) => RequestReport): void;
  /** The names and addresses of the overwatches with a session. */
  enrolled(): readonly { readonly overwatch: string; readonly address: string }[];
  /** Returns false if the overwatch has no link any more. */
  sendNames(message: OutgoingNames, bypassedFrom: BypassedFrom): boolean;
  /** Sends a leave to every enrolled overwatch, and nothing after it. */
  leave(): void;
  status(): AgentStatus['overwatches'];
  stop(): void;
}

export function createOverwatchLinks(linkOptions: LinkOptions): OverwatchLinks {
  const { clock, random, outbox, reconnect } = linkOptions;
  const links: Link[] = reconnect.nodes().map(({ address }) => linkTo(address));
  const report = (event: LinkEvent) => {
    recordEvent(links, event, linkOptions);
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
  const udpChecks = createUdpChecks(links, options, (link) => {
    enroller.sendHello(link);
    // Without a new timer, the hello would be repeated over TCP only at the next heartbeat, after the check has ended.
    sendDue();
  });
  const stop = () => {
    isRunning = false;
    cancel();
    udpChecks.stop();
  };

  function replaceNodes(addresses: readonly string[]): void {
    replaceLinks(links, addresses, options);
    sendDue();
  }

  function receivePeers(link: Link, message: MessageOf<'peers'>): void {
    const { known, whenStored = (confirm) => confirm() } = options;
    if (known === undefined || message.sequence < (link.peers?.sequence ?? 0)) return;
    const endSessions = (overwatch: string) => {
      const others = links.flatMap(({ node, session }) => (session?.overwatch === overwatch ? [] : [node]));
      replaceLinks(links, others, options);
    };
    if (known.receive(message, endSessions))
      whenStored(() => {
        link.peers = { digest: message.digest, sequence: message.sequence };
        confirmPeers(link, gossipKeys, options);
      });
    replaceNodes(known.addresses());
  }

  return {
    start() {
      isRunning = true;
      udpChecks.start();
      sendDue();
    },
    replaceNodes,
    receive(bytes, from) {
      if (isRunning) receive(links, decodeAgentMessage(bytes), from?.stream !== undefined, options, enroller, receivePeers);
      sendDue();
    },
    reportKeys(fingerprints) {
      gossipKeys = fingerprints;
      if (isRunning) for (const link of links) confirmPeers(link, gossipKeys, options);
    },
    memberJoined(member) {
      for (const link of linksOf(links, member)) {
        link.address ??= { address: member.address, port: member.port };
        if (isRunning) enroller.enrollAgain(link);
      }
      sendDue();
    },
    memberLost(member, reason) {
      for (const link of linksOf(links, member).filter((known) => isEnrolled(known, reconnect))) loseLink(link, reason, options);
      sendDue();
    },
    sendDue,
    enrollAgain() {
      for (const link of links) if (link.session !== undefined || link.isRejected === true) enroller.sendHello(link);
      sendDue();
    },
    longestTtlSeconds: () => longestTtlSeconds(links),
    reportLatencies(changed) {
      for (const link of links) {
        link.latencies.add(changed);
        if (isRunning) sendLatencies(link, options);
      }
    },
    reportLoss(networks) {
      if (isRunning) for (const link of links) sendLoss(link, networks, options);
    },
    reportConnections(endpoints) {
      if (isRunning) for (const link of links) sendConnections(link, endpoints, options);
    },
    reportRequests(reportFor) {
      if (isRunning) for (const link of links) sendRequests(link, reportFor, options);
    },
    enrolled: () =>
      links.flatMap(({ session, address }) => (session && address ? { overwatch: session.overwatch, address: address.address } : [])),
    sendNames: (message, bypassedFrom) => sendNames(links, message, bypassedFrom, options),
    leave() {
      // A later heartbeat could arrive first, over UDP, and the leave would be rejected as replayed.
      stop();
      for (const link of links) sendLeave(link, options);
    },
    status: () => linkStatuses(links, options),
    stop,
  };
}

const linkTo = (node: string): Link => ({ node, latencies: createLatencyOutbox() });

function linksOf(links: readonly Link[], { address, port, name }: MemberAddress): readonly Link[] {
  return links.filter(
    (link) =>
      link.session?.overwatch === name ||
      link.node === endpointText(address, port) ||
      (link.address?.address === address && link.address.port === port),
  );
}

/** Changes the list in place, because the enroller and the UDP checks read it. */
function replaceLinks(links: Link[], addresses: readonly string[], { reconnect, outbox }: LinkOptions): void {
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
}

/** Keeps what the status shows of the event. */
function recordEvent(links: readonly Link[], event: LinkEvent, { identity }: LinkOptions): void {
  const link = links.find(({ node }) => node === event.node);
  if (link === undefined) return;
  link.problem = problemAfter(event, link.problem, identity().agent);
  if (event.kind === 'rejected') link.isRejected = true;
  else if (event.kind === 'enrolled' || event.kind === 'unreachable') link.isRejected = false;
}

/**
 * Any holder of the gossip key can report a member as failed, so the session continues: messages to a failed node cost little, and
 * one that was only disconnected receives them as soon as it returns.
 */
function loseLink(link: Link, reason: string, { clock, random, reconnect, report }: LinkOptions): void {
  link.attempt = undefined;
  reconnect.lost(link.node, clock.now(), random());
  report({ kind: 'lost', node: link.node, error: reason });
}

function longestTtlSeconds(links: readonly Link[]): number | undefined {
  const reported = links.filter(({ session }) => session !== undefined).map(({ ttlSeconds }) => ttlSeconds);
  const ttls = reported.filter((ttl) => typeof ttl === 'number');
  return ttls.length === 0 && reported.includes(undefined) ? undefined : Math.max(0, ...ttls);
}

function receive(
  links: readonly Link[],
  decoded: Decoded,
  isConnectedBack: boolean,
  options: LinkOptions,
  enroller: Enroller,
  receivePeers: (link: Link, message: MessageOf<'peers'>) => void,
): void {
  if ('rejected' in decoded) return;
  const { message } = decoded;
  // The links whose session authenticates the message, if it is meant for this start of the agent.
  const senders =
    'overwatch' in message && 'boot' in message && message.boot === options.boot
      ? links.filter(({ session }) => session?.overwatch === message.overwatch && isAuthentic(decoded, session.key))
      : [];
  const [link] = senders;
  switch (message.type) {
    case 'challenge':
      enroller.receiveChallenge(message, isConnectedBack);
      return;
    case 'accept':
      enroller.receiveAccept(decoded, message);
      return;
    case 'reject':
      enroller.receiveReject(message);
      return;
    case 'ack':
      for (const sender of senders) receiveAck(sender, message, options);
      return;
    case 'unserved':
      for (const { node } of senders) options.unserved?.(node, message.backends);
      return;
    case 'latency-ack':
      for (const { latencies } of senders) latencies.acknowledge(message.sequence);
      return;
    case 'checks':
      if (link === undefined || message.sequence < (link.checksSequence ?? 0)) return;
      link.checksSequence = message.sequence;
      options.checks?.(message);
      return;
    case 'request-names':
      if (link === undefined || message.sequence <= (link.requestNamesSequence ?? 0)) return;
      link.requestNamesSequence = message.sequence;
      options.requestNames?.(message);
      return;
    case 'peers':
      if (link !== undefined) receivePeers(link, message);
      return;
    case 'credentials':
      if (link !== undefined) void receiveCredentials(link, message, options);
      return;
    case 'names-ack':
      if (link !== undefined) options.namesAck?.(message);
      return;
    case 'names':
    case 'credentials-ack':
    case 'connections':
    case 'peers-ack':
    case 'hello':
    case 'enroll':
    case 'heartbeat':
    case 'latency':
    case 'loss':
    case 'requests':
    case 'leave':
      // Messages for an overwatch.
      return;
    default:
      assertNever(message);
  }
}

/** Their version orders them, so a replayed message changes nothing. */
async function receiveCredentials(link: Link, message: MessageOf<'credentials'>, options: LinkOptions): Promise<void> {
  const credentials = link.session && decryptCredentials(message.encrypted, link.session.key);
  if (credentials !== undefined && (await options.credentials?.(message.overwatch, credentials)))
    confirmCredentials(link, credentials.version, options);
}

function receiveAck(link: Link, message: MessageOf<'ack'>, { clock, outbox, report, contest }: LinkOptions): void {
  if (!outbox.acknowledge(link.node, message.boot, message.sequence)) return;
  Object.assign(link, { unacknowledgedSince: undefined, ttlSeconds: message.ttlSeconds, rejectedBackend: message.rejected });
  if (message.contested !== undefined) contest?.(message.contested);
  const isCurrent = outbox.deliveries().some(({ overwatch, isCurrent: is }) => overwatch === link.node && is);
  // Earlier claims are acknowledged, but not the latest.
  if (!isCurrent) return;
  report({ kind: 'acknowledged', node: link.node, afterMs: clock.now() - (link.behindSince ?? clock.now()) });
  link.behindSince = undefined;
}
