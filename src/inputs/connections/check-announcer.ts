/**
 * Sends each agent what it cannot know: the source ports of this node's checks of its backends, and which backends drain. Each port is
 * sent twice, because a lost one makes a check count as a client.
 */

import { sourcePortsMax } from '../../cluster/identity/connection-fields.ts';
import type { Clock } from '../../platform/clock.ts';
import { serversOfLogReader } from '../../projections/agents/log-readers.ts';
import { effectiveStatusOf } from '../../projections/servers/effective-status.ts';
import { type Endpoint, endpointText } from '../../projections/servers/endpoint.ts';
import type { Server } from '../../projections/servers/registry.ts';
import { isDrainedOrDown } from '../../projections/servers/status.ts';
import type { State } from '../../projections/state.ts';
import type { ConnectionMessages } from '../agents/connection-messages.ts';
import type { CheckConnection } from '../health/connection/check-connections.ts';
import type { Probes } from '../probes.ts';

export interface CheckAnnouncer {
  /** The agent counts the connections of this endpoint; nothing is announced for others. */
  add(agent: string, endpoint: Endpoint): void;
  /** Announces which of these servers drain. */
  announceDrains(agent: string, servers?: readonly Server[]): void;
  removeOld(): void;
  stop(): void;
}

/** Without a source port: the endpoint drains. */
type Entry = Endpoint & Partial<CheckConnection>;
/** By agent. */
type Batch = Map<string, Entry[]>;

const batchMs = 400;
const keptMs = 60_000;

export function createCheckAnnouncer(
  state: State,
  clock: Clock,
  messages: Pick<ConnectionMessages, 'sendChecks'>,
  onCheckConnection: Probes['onCheckConnection'],
): CheckAnnouncer {
  /** endpoint -> agent -> time of its last report. */
  const agentsAt = new Map<string, Map<string, number>>();
  let [sentOnce, unsent]: [Batch, Batch] = [new Map(), new Map()];
  let cancel: (() => void) | undefined;
  let unsubscribe: (() => void) | undefined;

  function queue(agent: string, entry: Entry): void {
    unsent.getOrInsertComputed(agent, () => []).push(entry);
    cancel ??= clock.schedule(clock.now() + batchMs, send);
  }

  function send(): void {
    for (const agent of new Set([...sentOnce.keys(), ...unsent.keys()])) {
      const entries = [...(sentOnce.get(agent) ?? []), ...(unsent.get(agent) ?? [])];
      const endpoints = [...Map.groupBy(entries, (entry) => keyOf(entry)).values()].map((ofEndpoint) => {
        const { address, port } = ofEndpoint[0] as Endpoint;
        const sourcePorts = ofEndpoint.flatMap(({ sourcePort }) => sourcePort ?? []);
        return { address, port, isDraining: sourcePorts.length < ofEndpoint.length, sourcePorts };
      });
      messages.sendChecks(agent, endpoints.flatMap(withinLimit));
    }
    [sentOnce, unsent] = [unsent, new Map()];
    cancel = sentOnce.size === 0 ? undefined : clock.schedule(clock.now() + batchMs, send);
  }

  function checked(connection: CheckConnection): void {
    for (const agent of agentsAt.get(keyOf(connection))?.keys() ?? []) queue(agent, connection);
  }

  return {
    add(agent, endpoint) {
      unsubscribe ??= onCheckConnection(checked);
      agentsAt.getOrInsertComputed(keyOf(endpoint), () => new Map()).set(agent, clock.now());
    },
    announceDrains(agent, servers = serversOfLogReader(state, agent)) {
      for (const server of servers) if (isLeaving(state, server)) queue(agent, { address: server.address, port: server.port });
    },
    removeOld() {
      for (const [key, agents] of agentsAt) {
        for (const [agent, at] of agents) if (at + keptMs < clock.now()) agents.delete(agent);
        if (agents.size === 0) agentsAt.delete(key);
      }
    },
    stop() {
      cancel?.();
      unsubscribe?.();
    },
  };
}

const keyOf = ({ address, port }: Endpoint) => endpointText(address, port);

function withinLimit<T extends { readonly sourcePorts: readonly number[] }>(endpoint: T): T[] {
  const { sourcePorts } = endpoint;
  return Array.from({ length: Math.max(1, Math.ceil(sourcePorts.length / sourcePortsMax)) }, (_, part) => ({
    ...endpoint,
    sourcePorts: sourcePorts.slice(part * sourcePortsMax, (part + 1) * sourcePortsMax),
  }));
}

/** Whether an operator has taken the server out of the answers, or is doing so. */
function isLeaving(state: State, server: Server): boolean {
  const status = effectiveStatusOf(state, server);
  return status.leaving || status.unready || server.weight === 0 || isDrainedOrDown(status);
}
