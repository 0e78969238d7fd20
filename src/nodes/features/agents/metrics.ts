/**
 * Metrics of agents and their messages. Agent status is read from the state at each scrape; message counts come from
 * the components that receive the messages. Labels with an agent's name exist only while the agent is trusted.
 */

import { agentRejectionReasons } from '../../../base/values/vocabulary.ts';
import type { Agents } from '../../../inputs/agents/agents.ts';
import { labelling } from '../../../outputs/metrics/detail.ts';
import { createLabelledCounter, type Exposition, type Sample } from '../../../outputs/metrics/exposition.ts';
import type { MetricHooks } from '../../../outputs/metrics/metrics.ts';
import type { Clock } from '../../../platform/clock.ts';
import { agentStatusOf } from '../../../projections/agents/agent-status.ts';
import { claimOn } from '../../../projections/agents/claims.ts';
import type { Pin } from '../../../projections/agents/trust.ts';
import { healthOf } from '../../../projections/health/health.ts';
import { serverOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

const secondsPerMs = 1e-3;
const signalLabels = { cpu: 'cpu', memory: 'memory', errorRate: 'error_rate' } as const;

export interface AgentMetricsOptions {
  readonly state: State;
  readonly clock: Pick<Clock, 'now'>;
  /** Undefined: gossip is off, and the metric names are exposed without values. */
  readonly agents: Agents | undefined;
}

export function agentMetrics(exposition: Exposition, { state, clock, agents }: AgentMetricsOptions): MetricHooks {
  const staleEvents = createLabelledCounter();
  const signals = createLabelledCounter();
  const vetoes = createLabelledCounter();
  /** The signals that exceeded their thresholds at the last evaluation of the agent. */
  const exceededBy = new Map<string, readonly string[]>();
  const enrolled = () => [...state.trust.values()].filter(({ revokedAt }) => revokedAt === null);

  agentGauges(exposition, { state, clock, agents }, enrolled);
  messageCounters(exposition, agents);
  exposition.counter(
    { name: 'agent_stale_events_total', help: 'How often an agent became stale.', labels: ['agent_id'] },
    staleEvents.samples,
  );
  exposition.counter(
    {
      name: 'gossip_predictive_signals_total',
      help: 'Signals of agents that exceeded their threshold: cpu, memory, error_rate.',
      labels: ['signal'],
      known: Object.values(signalLabels),
    },
    signals.samples,
  );
  exposition.counter(
    {
      name: 'overwatch_vetoes_total',
      help: 'Servers that health checks set to unhealthy while their agents reported them healthy.',
      labels: ['service', 'reason'],
    },
    vetoes.samples,
  );

  function countSignals(agent: string): void {
    const bad = state.weightReductions.get(agent)?.bad ?? [];
    const before = exceededBy.get(agent) ?? [];
    for (const name of bad) if (!before.includes(name)) signals.add(signalLabels[name]);
    if (bad.length === 0) exceededBy.delete(agent);
    else exceededBy.set(agent, bad);
  }

  return {
    onChange({ cause, services }) {
      if ('deadline' in cause) {
        if (cause.deadline.kind === 'agent-stale') staleEvents.add(cause.deadline.key);
        return;
      }
      const { type, data } = cause.event;
      if (type === 'heartbeat.received') {
        for (const { agent, signals: measured } of data.heartbeats) if (measured !== undefined) countSignals(agent);
      } else if (type === 'validation.recorded' && services.length > 0) {
        const server = serverOf(state.registry, data.service, data.address, data.port);
        const isDown = healthOf(state.health, data.service, data.address, data.port)?.status === 'unhealthy';
        if (isDown && !data.ok && server !== undefined && claimOn(state.claims, server)?.healthy === true) {
          vetoes.add(labelling(exposition.detail)(data.service), 'checks-fail');
        }
      }
    },
    forget({ trust, registry }) {
      const isEnrolled = (agent = '') => trust.get(agent)?.revokedAt === null;
      staleEvents.retain(([agent]) => isEnrolled(agent));
      vetoes.retain(([service = '']) => registry.has(service));
      for (const agent of exceededBy.keys()) if (!isEnrolled(agent)) exceededBy.delete(agent);
    },
  };
}

function agentGauges(exposition: Exposition, { state, clock, agents }: AgentMetricsOptions, enrolled: () => readonly Pin[]): void {
  const countWithStatus = (wanted: string) => enrolled().filter((pin) => agentStatusOf(state, pin) === wanted).length;
  /**
   * Seconds since the last heartbeat of each agent. Uses the clock, because without heartbeats no event updates the
   * state.
   */
  const ages = () =>
    enrolled().flatMap((pin) => {
      const heardAt = state.liveness.get(pin.agent)?.heardAt;
      return heardAt === undefined ? [] : [{ pin, seconds: Math.max(0, clock.now() - heardAt) * secondsPerMs }];
    });

  exposition.gauge({ name: 'overwatch_agents_registered', help: 'Enrolled agents.' }, () => [[enrolled().length]]);
  exposition.gauge({ name: 'overwatch_agent_certs_pinned', help: 'Enrolled agents with a certificate.' }, () => [
    [enrolled().filter(({ fingerprint }) => fingerprint !== null).length],
  ]);
  exposition.gauge(
    { name: 'overwatch_agents_unauthenticated', help: 'Enrolled agents of the original, which have no certificate.' },
    () => [[enrolled().filter(({ legacy }) => legacy).length]],
  );
  exposition.gauge({ name: 'overwatch_stale_agents_total', help: 'Stale agents.' }, () => [[countWithStatus('stale')]]);
  exposition.gauge(
    { name: 'overwatch_agent_heartbeat_age_seconds', help: 'Seconds since the last heartbeat.', labels: ['agent_id', 'region'] },
    () => ages().map(({ pin: { agent, region }, seconds }): Sample => [seconds, agent, region]),
  );
  exposition.gauge(
    { name: 'agent_heartbeat_age_seconds', help: 'Seconds since the last heartbeat, by agent only.', labels: ['agent_id'] },
    () => ages().map(({ pin: { agent }, seconds }): Sample => [seconds, agent]),
  );
  exposition.gauge(
    { name: 'agent_connected', help: '1 if the agent is a member of the gossip, otherwise 0.', labels: ['agent_id', 'region'] },
    () =>
      agents === undefined
        ? []
        : enrolled().map(({ agent, region, address }): Sample => [agents.isConnected(agent, address) ? 1 : 0, agent, region]),
  );
  exposition.gauge({ name: 'agent_backends_registered_per_agent', help: 'Backends that the agent reports.', labels: ['agent_id'] }, () =>
    enrolled().map(({ agent }): Sample => [state.claims.get(agent)?.backends.size ?? 0, agent]),
  );
}

/** Counters of the components that receive agent messages. */
function messageCounters(exposition: Exposition, agents: Agents | undefined): void {
  const counts = agents?.counts;
  const total = (name: string, help: string, read: (of: NonNullable<typeof counts>) => number) =>
    exposition.counter({ name, help }, () => (counts === undefined ? [] : [[read(counts)]]));
  const labelled = (
    name: string,
    help: string,
    label: string,
    read: (of: NonNullable<typeof counts>) => Iterable<readonly [string, number]>,
    known: readonly string[] = [],
  ) =>
    exposition.counter({ name, help, labels: [label], known: counts === undefined ? [] : known }, () =>
      counts === undefined ? [] : [...read(counts)].map(([value, count]): Sample => [count, value]),
    );

  total('overwatch_agent_auth_success_total', 'Successful enrollments.', ({ enrollments }) => enrollments.accepted);
  labelled(
    'overwatch_agent_auth_failures_total',
    'Rejected enrollments.',
    'reason',
    ({ enrollments }) => enrollments.rejected,
    agentRejectionReasons,
  );
  labelled(
    'overwatch_agent_rejections_total',
    'All rejected messages and claims of agents, including those that the log summarizes once a minute.',
    'reason',
    ({ rejections }) => rejections(),
    agentRejectionReasons,
  );
  total(
    'overwatch_agent_enrollments_dropped_total',
    'Enrollment messages that were dropped because of the rate limit.',
    ({ enrollments }) => enrollments.skipped,
  );
  total(
    'overwatch_agent_messages_dropped_total',
    'Messages of agents that were dropped because too many were waiting.',
    ({ droppedMessages }) => droppedMessages(),
  );
  total(
    'overwatch_agent_updates_dropped_total',
    'Updates of agents that were replaced by newer ones before they were processed.',
    ({ droppedCommands }) => droppedCommands(),
  );
  labelled('overwatch_agent_messages_received_total', 'Decoded messages of agents.', 'type', ({ received }) => received());
  labelled(
    'overwatch_agent_messages_sent_total',
    'Messages to agents: challenge, accept, reject, ack, latency-ack, peers, unserved.',
    'type',
    ({ sent }) => sent(),
  );
  total('gossip_health_updates_received_total', 'Heartbeats with changes.', ({ heartbeats }) => heartbeats().changes);
  total('gossip_node_joins_total', 'Members that joined.', ({ membership }) => membership.joins);
  total('gossip_node_leaves_total', 'Members that left or failed.', ({ membership }) => membership.leaves);
}
