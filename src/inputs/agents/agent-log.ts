/**
 * Problems of agents that a person has to solve, for the log and the status of an overwatch. Any holder of the gossip key can invent
 * names, so agents without a pin are limited to a few at a time.
 *
 *     rejection                                               pinned name    other name
 *     wrong token of a known service                          reported       reported, up to `unpinnedMax` names
 *     a release that is too old                               reported       the same
 *     two hosts with one identity, or a host with a new one   reported       -
 *     unknown service                                         reported       -
 *     any other                                               -              -
 *
 * Rejected backends of an enrolled agent are logged once for each reason, and again when the first of them changes.
 */

import { hostOf } from '../../base/values/host-port.ts';
import { clusterRejectionText, rejectionText } from '../../cluster/identity/rejections.ts';
import type { AgentRejectionReason } from '../../events/agents/agents.ts';
import type { EventOf } from '../../events/event.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { RejectedAgentFacts } from '../../projections/problems/facts.ts';
import { type Sender, sourceText } from './agent-messenger.ts';
import { agentLimits } from './limits.ts';
import { unknownAgent } from './rejection-log.ts';

const reportedIfPinned: ReadonlySet<AgentRejectionReason> = new Set([
  'fingerprint-mismatch',
  'in-use-elsewhere',
  'superseded-certificate',
  'too-old-boot',
  'unknown-service',
  'unknown-version',
  'wrong-token',
]);
const reportedAlways: ReadonlySet<AgentRejectionReason> = new Set(['unknown-version', 'wrong-token']);

const ofRivals: ReadonlySet<AgentRejectionReason> = new Set(['fingerprint-mismatch', 'in-use-elsewhere']);

const unpinnedMax = 10;
/** A rejected agent retries within 30 s, and its rejections are recorded once a minute. */
const recentMs = 2 * agentLimits.rejectionIntervalMs;

/** Rejections of backends that are remembered, so that each is logged once. */
const rejectedBackendsMax = 10_000;

/** After one lost message an agent uses TCP for two seconds; more heartbeats over TCP in a row show that UDP is blocked. */
const heartbeatsOverTcp = 3;

export interface RejectedAgent extends RejectedAgentFacts {
  readonly reason: AgentRejectionReason;
  readonly at: number;
}

export interface AgentLog {
  /** Agents that were rejected in the last minutes. */
  rejectedAgents(): readonly RejectedAgent[];
  rejected(rejection: Pick<EventOf<'agent.rejected'>['data'], 'agent' | 'reason' | 'address'>): void;
  /** Receives every rejection, whereas `rejected` is up to a minute late. */
  noticed(agent: string, reason: AgentRejectionReason, address: string | null): void;
  /** Receives every authentic heartbeat. */
  heard(agent: string, from: Sender): void;
  /** The host from which the agent of a cluster last sent one. */
  sourceOf(agent: string): string | undefined;
  /** `address`: the service and the endpoint of the first of `count` backends. */
  backendsRejected(rejection: EventOf<'agent.rejected'>['data']): void;
  /** An agent sends heartbeats without changes over TCP only if UDP does not work. */
  heartbeat(agent: string, from: Sender): void;
  /** Whether the last ones came over TCP. */
  isUdpBlocked(agent: string): boolean;
}

export interface AgentLogOptions {
  readonly clock: Pick<Clock, 'now'>;
  readonly logger: Pick<Logger, 'warn'>;
  readonly isPinned: (agent: string) => boolean;
  /** Whether a Kubernetes cluster of that name is invited. Default: none is. */
  readonly isCluster?: (agent: string) => boolean;
  /** Since when its present cluster has had the identity. Undefined: it is not bound. */
  readonly boundAt?: (agent: string) => number | undefined;
}

export function createAgentLog({ clock, logger, isPinned, isCluster = () => false, boundAt = () => undefined }: AgentLogOptions): AgentLog {
  /** The last reported rejection of each agent. */
  const rejections = new Map<string, RejectedAgent>();
  /** The first rejected backend, by agent and reason. */
  const rejectedBackends = new Map<string, string | null>();
  /** Heartbeats over TCP since the last one over UDP, by agent. */
  const overTcp = new Map<string, number>();
  /** Of each bound identity: the last rejection of another cluster, and the source of its own heartbeats. */
  const rivals = new Map<string, Pick<RejectedAgent, 'address' | 'at'>>();
  const sources = new Map<string, string>();
  const isRecent = ({ at }: RejectedAgent) => clock.now() - at <= recentMs;
  /** The agent has enrolled since then, or its cluster was invited again. */
  const isSolved = (one: RejectedAgent) =>
    one.isPinned !== isPinned(one.agent) || (one.reason === 'unknown-service' && isCluster(one.agent));

  /** A cluster that was rejected before a takeover may be the holder now. If it is not, it is rejected again. */
  function withLatestRival(one: RejectedAgent): readonly RejectedAgent[] {
    const rival = ofRivals.has(one.reason) ? rivals.get(one.agent) : undefined;
    if (rival === undefined) return [one];
    return rival.at < (boundAt(one.agent) ?? 0) ? [] : [{ ...one, address: rival.address }];
  }

  function hasRoomForUnpinned(): boolean {
    const unpinned = [...rejections.values()].filter((rejection) => !rejection.isPinned);
    for (const old of unpinned.filter((rejection) => !isRecent(rejection))) rejections.delete(old.agent);
    return unpinned.filter(isRecent).length < unpinnedMax;
  }

  return {
    rejectedAgents: () => [...rejections.values()].filter((one) => isRecent(one) && !isSolved(one)).flatMap(withLatestRival),
    noticed(agent, reason, address) {
      if (ofRivals.has(reason) && boundAt(agent) !== undefined) rivals.set(agent, { address, at: clock.now() });
    },
    heard(agent, from) {
      if (boundAt(agent) !== undefined) sources.set(agent, from.address);
    },
    sourceOf: (agent) => sources.get(agent),
    isUdpBlocked: (agent) => (overTcp.get(agent) ?? 0) >= heartbeatsOverTcp,
    rejected({ agent, reason, address }) {
      const pinned = isPinned(agent);
      if (agent === unknownAgent || !(pinned ? reportedIfPinned : reportedAlways).has(reason)) return;
      const last = rejections.get(agent);
      if (!pinned && last === undefined && !hasRoomForUnpinned()) return;
      rejections.set(agent, { agent, reason, address, at: clock.now(), isPinned: pinned });
      if (last?.reason === reason && last.address === address) return;
      const remedy = isCluster(agent) ? clusterRejectionText(reason, agent) : rejectionText(reason, agent);
      logger.warn({ agent, address, reason, remedy }, 'agent rejected');
    },
    backendsRejected({ agent, reason, address, count }) {
      const key = `${agent} ${reason}`;
      if (rejectedBackends.get(key) === address) return;
      if (rejectedBackends.size >= rejectedBackendsMax) rejectedBackends.clear();
      rejectedBackends.set(key, address);
      const [service = '', endpoint = ''] = address?.split(' ') ?? [];
      const remedy = rejectionText(reason, agent, { service, address: hostOf(endpoint) });
      logger.warn({ agent, address, reason, backends: count, remedy }, 'agent rejected');
    },
    heartbeat(agent, from) {
      if (from.stream === undefined) return void overTcp.delete(agent);
      const count = (overTcp.get(agent) ?? 0) + 1;
      overTcp.set(agent, count);
      if (count !== heartbeatsOverTcp) return;
      const remedy = `allow UDP between this host and ${from.address} on the gossip ports; "opengslb agent status" there shows the blocked direction`;
      logger.warn({ agent, address: sourceText(from), remedy }, 'UDP blocked, agent uses TCP');
    },
  };
}
