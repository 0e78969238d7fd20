/**
 * Supports agents of the original OpenGSLB. They do not authenticate: any holder of the gossip key can send in their name.
 * They are accepted only if the configuration allows it, are marked as legacy, and cannot change a pinned agent.
 * Full reports become claims, empty reports become heartbeats. Leaving the gossip counts as leave.
 *
 *     `legacy_agents`   name               heartbeat            result
 *     refuse            any                any                  legacy-refused
 *     accept            a pinned agent's   any                  legacy-refused
 *     accept            free               without backends     ignored: nothing to enroll
 *     accept            free, or its own   with backends        pinAgent if services, region or address changed, then as below
 *     accept            its own            unchanged or empty   a heartbeat
 *     accept            its own            changed              a command
 */

import type { MemberUpdate } from '../../cluster/gossip/host/gossip.ts';
import { decodeLegacy, type LegacyHeartbeat } from '../../cluster/identity/legacy-messages.ts';
import { heartbeatNeedsCommand } from '../../commands/agents/claims.ts';
import { type Command, isRejection } from '../../commands/command.ts';
import type { Outcome } from '../../engine/engine.ts';
import type { AgentRejectionReason } from '../../events/agents/agents.ts';
import type { AgentClaims, Heartbeat } from '../../events/agents/heartbeats.ts';
import { missedThresholdDefault, staleSinceOf } from '../../projections/agents/agent-status.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { type Pin, trusted } from '../../projections/agents/trust.ts';
import type { State } from '../../projections/state.ts';
import { addressText, type Sender } from './agent-messenger.ts';
import { rejectionOf } from './enrollment.ts';
import type { HeartbeatOptions } from './heartbeats.ts';
import { unknownAgent } from './rejection-log.ts';

/** Legacy agents send a full report twice a minute, regardless of their configuration. */
const legacyIntervalMs = 30_000;

export interface LegacyAgents {
  receive(bytes: Uint8Array, from: Sender): void;
  /** Legacy agents that leave the gossip are removed. */
  membersChanged(updates: readonly MemberUpdate[]): void;
  /** Messages by type; types that no agent sends are counted as `unknown`. */
  readonly counts: ReadonlyMap<string, number>;
}

export interface LegacyAgentsOptions extends Pick<HeartbeatOptions, 'state' | 'clock' | 'commands' | 'batcher' | 'rejections'> {
  readonly accepts: () => boolean;
}

export function createLegacyAgents({ state, clock, accepts, commands, batcher, rejections }: LegacyAgentsOptions): LegacyAgents {
  const counts = new Map<string, number>();
  let lastSequence = 0;

  /** Legacy messages have no sequence numbers. The order of arrival applies, also after a restart. */
  function nextMark(): Pick<Heartbeat, 'boot' | 'sequence'> {
    lastSequence = Math.max(clock.now(), lastSequence + 1);
    return { boot: 0, sequence: lastSequence };
  }

  function submit(agent: string, from: Sender, command: Command, settled: (outcome: Outcome) => void = () => {}): void {
    commands.submit(agent, { command, actor: { kind: 'agent', name: agent, address: from.address } }, settled);
  }

  const reject = (agent: string, from: Sender, reason: AgentRejectionReason) => rejections.record(agent, reason, addressText(from));

  function receiveHeartbeat(heartbeat: LegacyHeartbeat, from: Sender) {
    const { agent } = heartbeat;
    if (heartbeat.invalidBackends > 0) reject(agent, from, 'malformed');
    const pin = trusted(state.trust, agent);
    const requested = pinOf(state, heartbeat, from);
    if (requested === undefined || (pin !== undefined && matchesPin(pin, requested))) return pin && record(pin, heartbeat, from);
    submit(agent, from, { kind: 'pinAgent', ...requested }, (outcome) => {
      const after = trusted(state.trust, agent);
      if (!isRejection(outcome)) return after && record(after, heartbeat, from);
      const reason = rejectionOf(outcome);
      if (reason !== undefined) reject(agent, from, reason);
    });
  }

  function record({ agent }: Pin, heartbeat: LegacyHeartbeat, from: Sender) {
    const claims = heartbeat.backends === null ? undefined : claimsOf(heartbeat);
    const isChanged = claims !== undefined && !isClaimed(state, agent, claims);
    const converted: Heartbeat = {
      agent,
      ...nextMark(),
      intervalMs: legacyIntervalMs,
      ...signalsOf(heartbeat),
      ...(isChanged && { claims }),
    };
    if (heartbeatNeedsCommand(state, converted)) {
      batcher.discard(agent);
      return submit(agent, from, { kind: 'receiveClaims', heartbeat: converted }, (outcome) => {
        if (!isRejection(outcome)) rejections.countRecorded(outcome.events);
      });
    }
    batcher.add(converted, { atOnce: staleSinceOf(state.liveness, agent) !== null });
  }

  return {
    counts,
    receive(bytes, from) {
      const decoded = decodeLegacy(bytes);
      if ('rejected' in decoded) return reject(unknownAgent, from, decoded.rejected);
      const type = decoded.type === 'heartbeat' ? 'heartbeat' : decoded.messageType;
      counts.set(type, (counts.get(type) ?? 0) + 1);
      const pinned = trusted(state.trust, decoded.agent);
      if (!accepts() || pinned?.legacy === false) return reject(decoded.agent, from, 'legacy-refused');
      if (decoded.type === 'heartbeat') receiveHeartbeat(decoded, from);
    },
    membersChanged(updates) {
      if (!accepts()) return;
      const left = new Map(updates.flatMap(({ change, member }) => (change === 'left' ? [[addressText(member), member] as const] : [])));
      if (left.size === 0) return;
      for (const { agent, legacy, address, revokedAt } of state.trust.values()) {
        const member = left.get(address);
        if (legacy && revokedAt === null && member !== undefined) submit(agent, member, { kind: 'agentLeft', agent, ...nextMark() });
      }
    },
  };
}

type LegacyPin = Omit<Extract<Command, { kind: 'pinAgent' }>, 'kind'>;

/** The enrollment that a full report asks for; undefined if this node serves none of its services. */
function pinOf({ configuration }: State, { agent, region, backends }: LegacyHeartbeat, from: Sender): LegacyPin | undefined {
  const services = [...new Set(backends?.map(({ service }) => service))].filter((service) => configuration?.domains.has(service)).sort();
  if (services.length === 0) return undefined;
  return { agent, fingerprint: null, certificate: null, region, services, address: addressText(from), legacy: true };
}

function matchesPin(pin: Pin, { services, region, address }: LegacyPin): boolean {
  return pin.region === region && pin.address === address && pin.services.join() === services.join();
}

function claimsOf({ backends, predictive }: LegacyHeartbeat): AgentClaims {
  const isDraining = predictive?.bleeding === true;
  const reason = predictive?.bleedReason.trim() || 'host overloaded';
  // A repeated address is one backend: the last entry applies, as in the original.
  const unique = new Map((backends ?? []).map((backend) => [backendKey(backend), backend]));
  const claimed = [...unique.values()].map((backend) => ({
    ...backend,
    // In the original, 0 means that no weight is set.
    weight: backend.weight === 0 ? 100 : backend.weight,
    draining: isDraining ? reason : null,
  }));
  return { missedThreshold: missedThresholdDefault, backends: claimed };
}

function isClaimed({ claims }: State, agent: string, { backends }: AgentClaims): boolean {
  const current = claims.get(agent)?.backends;
  if (current === undefined || current.size !== backends.length) return false;
  return backends.every((backend) => {
    const known = current.get(backendKey(backend));
    return known?.healthy === backend.healthy && known.weight === backend.weight && known.draining === backend.draining;
  });
}

function signalsOf({ predictive }: LegacyHeartbeat): Pick<Heartbeat, 'signals'> {
  if (predictive === undefined) return {};
  return { signals: { cpu: predictive.cpuPercent, memory: predictive.memPercent, errorRate: predictive.errorRate } };
}
