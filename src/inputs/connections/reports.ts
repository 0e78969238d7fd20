/**
 * The latest connection counts of each agent, in memory, and what they mean for a server.
 *
 *     server                                                      state
 *     it is a load balancer of a Kubernetes cluster               unsupported
 *     no agent claims it, and its host has no log reader          no_agent
 *     its agent is one of the original OpenGSLB                   unsupported
 *     its agent is stale, has left or is revoked                  stale
 *     no report of this start of the agent, or an overdue one     stale
 *     the agent has seen no check of an overwatch, but soon will  stale
 *     otherwise                                                   as reported
 */

import { formatTime } from '../../base/format-time.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { durationText } from '../../base/values/duration.ts';
import type { MessageOf } from '../../cluster/identity/agent-messages.ts';
import { identityLimits } from '../../cluster/identity/limits.ts';
import { agentStatusOf } from '../../projections/agents/agent-status.ts';
import { claimOn } from '../../projections/agents/claims.ts';
import { logReaderOf } from '../../projections/agents/log-readers.ts';
import { checkSettingsOf, isValidationEnabled } from '../../projections/health/check-settings.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { type Endpoint, endpointText } from '../../projections/servers/endpoint.ts';
import type { Server } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { ServerConnections } from './server-connections.ts';

type Reported = MessageOf<'connections'>['endpoints'][number];

interface Stored {
  readonly reported: Reported;
  /** By the clock of this node. */
  readonly measuredAt: number;
  /** The last counts, also of an earlier report. `since`: their `countingSince` by the clock of this node. */
  readonly counted: { readonly countingSince: number; readonly since: number; readonly newTotal: number } | undefined;
}

export interface Reports {
  /** Returns the endpoints with a newer measurement, and their new connections since the previous one. */
  add(message: MessageOf<'connections'>, now: number): (Endpoint & { readonly added: number })[];
  connectionsOf(server: Server, now: number): ServerConnections;
  /** The agents that have reported recently. */
  agents(): Iterable<string>;
  removeOld(now: number): void;
}

/** Beyond three intervals: the wait of a measurement for announcements, and its transport. */
const delayMsMax = 4_000;
const keptMs = 300_000;

export function createReports(state: State): Reports {
  const byAgent = new Map<string, { readonly boot: number; readonly endpoints: Map<string, Stored> }>();

  function measurementOf(server: Server, now: number): Omit<ServerConnections, 'service' | 'address' | 'port' | 'region' | 'agent'> {
    if (isOfCluster(server))
      return without('unsupported', `the agent of cluster ${server.agent} counts no connections; see the metrics of its load balancer`);
    const isClaimed = claimOn(state.claims, server) !== undefined;
    const agent = isClaimed ? server.agent : logReaderOf(state, server);
    const pin = agent === undefined ? undefined : state.trust.get(agent);
    if (agent === undefined || pin === undefined) return without('no_agent', 'no agent reports this server; run one on its host');
    if (pin.legacy) return without('unsupported', `agent ${agent} is one of the original OpenGSLB; replace it`);
    const status = agentStatusOf(state, pin);
    if (status !== 'healthy')
      return without('stale', `agent ${agent} has the status ${status}; see "${shellCommand`opengslb agents show ${agent}`}"`);
    const reports = byAgent.get(agent);
    const stored = reports !== undefined && reports.boot >= pin.boot ? reports.endpoints.get(keyOf(server)) : undefined;
    if (stored === undefined && !isClaimed)
      return without('stale', `agent ${agent} counts connections only during a drain; if this is one, wait ten seconds`);
    if (stored === undefined) return without('stale', `agent ${agent} has not reported connections yet; wait ten seconds`);
    const { reported, measuredAt, counted } = stored;
    const { counts } = reported;
    if (now > measuredAt + 3 * reported.intervalMs + delayMsMax) {
      const age = durationText(Math.round((now - measuredAt) / 1_000) * 1_000);
      return without('stale', `the last measurement of agent ${agent} is ${age} old; see "opengslb agent status" on its host`);
    }
    if (reported.state !== 'measured') return without(reported.state, reported.reason);
    if (counts === null || counted === undefined) return without('stale', `agent ${agent} reported no counts`);
    if (!counts.isConfirmed && awaitsCheck(state, server, reported.at - counts.countingSince))
      return without('stale', `agent ${agent} has not seen a check of an overwatch yet; wait for the next one`);
    return {
      state: 'measured',
      reason: null,
      measured_at: formatTime(measuredAt),
      new_total: counts.newTotal,
      counting_since: formatTime(counted.since),
      new_per_second: counts.newPerSecond,
      quiet_seconds: counts.quietMs / 1_000,
      open: counts.open,
      networks: [...counts.networks],
    };
  }

  return {
    add({ agent, boot, endpoints: all }, now) {
      if (boot > (byAgent.get(agent)?.boot ?? -1)) byAgent.set(agent, { boot, endpoints: new Map() });
      const known = byAgent.get(agent);
      if (known?.boot !== boot) return [];
      return all.flatMap((reported) => {
        const { address, port, at, counts } = reported;
        const before = known.endpoints.get(keyOf(reported));
        // The placeholder before the first measurement has the time of the first poll.
        const isOld = before !== undefined && (at < before.reported.at || (at === before.reported.at && before.reported.state !== 'stale'));
        if (isOld || (before === undefined && known.endpoints.size >= 2 * identityLimits.backendsMax)) return [];
        const measuredAt = now - reported.ageMs;
        let counted = before?.counted;
        let added = 0;
        if (counts !== null) {
          const { countingSince, newTotal } = counts;
          const same = counted?.countingSince === countingSince ? counted : undefined;
          added = Math.max(0, newTotal - (same?.newTotal ?? newTotal));
          const since = same?.since ?? Math.min(measuredAt, Math.max(0, measuredAt - (at - countingSince)));
          counted = { countingSince, newTotal, since };
        }
        known.endpoints.set(keyOf(reported), { reported, measuredAt, counted });
        return [{ address, port, added }];
      });
    },
    connectionsOf(server, now) {
      const { service, address, port, region, agent = null } = server;
      return { service, address, port, region, agent, ...measurementOf(server, now) };
    },
    agents: () => byAgent.keys(),
    removeOld(now) {
      for (const [agent, { endpoints }] of byAgent) {
        for (const [key, { measuredAt }] of endpoints) if (measuredAt + keptMs < now) endpoints.delete(key);
        if (endpoints.size === 0) byAgent.delete(agent);
      }
    },
  };
}

/** For the first report, the announcement of a check, and the poll after it. */
const confirmationMs = 15_000;

/** Some checks open no connection to the port of the server, so the wait ends. */
function awaitsCheck({ configuration }: State, server: Server, countedMs: number): boolean {
  if (configuration === undefined || !isValidationEnabled(configuration)) return false;
  return countedMs < checkSettingsOf(configuration, server).intervalMs + confirmationMs;
}

const keyOf = ({ address, port }: Endpoint) => endpointText(address, port);

function without(state: ServerConnections['state'], reason: string | null) {
  const numbers = { measured_at: null, new_total: null, counting_since: null, new_per_second: null, quiet_seconds: null, open: null };
  return { state, reason, ...numbers, networks: [] };
}
