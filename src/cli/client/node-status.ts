/** Collects the status of a node from its API: version, log position, services and overrides. */

import { listAgents } from '../../api/operations/agents/agents.ts';
import { listCheckDelays } from '../../api/operations/delays.ts';
import { getDnssecStatus } from '../../api/operations/dnssec.ts';
import { getLogStart } from '../../api/operations/events.ts';
import { listVantagePoints } from '../../api/operations/health.ts';
import { listLeases } from '../../api/operations/leases.ts';
import { listPublishers } from '../../api/operations/publishers.ts';
import { listServices } from '../../api/operations/services.ts';
import { formatTime } from '../../base/format-time.ts';
import type { ShownAgent, ShownRejectedAgent } from './agents.ts';
import { answerLine } from './answer-text.ts';
import type { Answer, NodeClient } from './client.ts';
import {
  fetchEvents,
  fetchOverrides,
  fetchReadyState,
  fetchVersion,
  type ServiceSummary,
  type ShownDelay,
  type ShownLease,
  type ShownOverride,
  type ShownVantagePoint,
} from './node-api.ts';
import { NodeError } from './node-error.ts';

export interface NodeAnswers {
  /** By service, as text. */
  readonly answers: ReadonlyMap<string, string>;
  /** The services that have an address or a CNAME. */
  readonly answered: ReadonlySet<string>;
}

export interface NodeStatus {
  readonly endpoint: string;
  /** The node that owns the log; null: the log is empty. */
  readonly node: string | null;
  readonly version: string;
  readonly ready: boolean;
  /** What is not ready or degraded; null if everything is in order. */
  readonly missing: string | null;
  /** Why DNS answers are not signed, or which zones have no key and are not answered; null: all are signed. */
  readonly unsigned: string | null;
  /** Zones whose keys the node cannot use. */
  readonly keyErrors: readonly { readonly zone: string; readonly error: string }[];
  /** Tag of the key that signs each zone; null: none. */
  readonly zoneKeys: Readonly<Record<string, number | null>>;
  /** How far event timestamps are ahead of the system clock, in seconds. */
  readonly eventTimeOffset: number;
  /** The last position on stable storage; null: the disk fails. */
  readonly position: number | null;
  /** Time of the oldest event in the log; null: it is empty. */
  readonly logBegins: string | null;
  readonly services: readonly ServiceSummary[];
  readonly overrides: readonly ShownOverride[];
  /** Includes revoked agents. */
  readonly agents: readonly ShownAgent[];
  /** Agents that were rejected in the last minutes. */
  readonly rejectedAgents: readonly ShownRejectedAgent[];
  readonly vantagePoints: readonly ShownVantagePoint[];
  readonly publishers: Answer<typeof listPublishers>['publishers'];
  readonly leases: readonly ShownLease[];
  /** Why checks are late. */
  readonly delays: readonly ShownDelay[];
}

export interface SomeServices {
  readonly services: readonly ServiceSummary[];
  /** The number of all services. */
  readonly total: number;
}

export async function fetchSomeServices(
  client: NodeClient,
  query: { readonly limit: number; readonly answers?: true } | { readonly names: string },
): Promise<SomeServices> {
  const { services, total = services.length } = await client.call(listServices, { query });
  return { services, total };
}

/** `listed`: the services that the status is to have. Default: all. */
export async function fetchStatus(
  client: NodeClient,
  listed: Promise<readonly ServiceSummary[]> = client.call(listServices).then(({ services }) => services),
): Promise<NodeStatus> {
  const [
    { version, event_time_offset_seconds: eventTimeOffset },
    { ready, message },
    dnssec,
    lastEvents,
    services,
    overrides,
    { agents, rejected: rejectedAgents },
    { vantage_points: vantagePoints },
    { publishers },
    { leases },
    { delays },
    logStart,
  ] = await Promise.all([
    fetchVersion(client),
    fetchReadyState(client),
    client.call(getDnssecStatus),
    fetchEvents(client, { from: -1, limit: 1 }).catch(unlessDiskFails),
    listed,
    fetchOverrides(client),
    client.call(listAgents),
    client.call(listVantagePoints),
    client.call(listPublishers),
    client.call(listLeases),
    client.call(listCheckDelays),
    client.call(getLogStart),
  ]);
  const node = lastEvents === undefined ? logStart.node : (lastEvents.events[0]?.node ?? null);
  const unsigned = dnssec.at_provider ? null : (dnssec.message ?? (dnssec.enabled ? null : 'DNS answers are not signed'));
  return {
    endpoint: client.endpoint,
    node,
    version,
    ready,
    missing: message ?? null,
    unsigned,
    keyErrors: dnssec.zones.flatMap(({ zone, key_error: error }) => (typeof error === 'string' ? [{ zone, error }] : [])),
    zoneKeys: Object.fromEntries(dnssec.zones.map(({ zone, signing_key_tag: tag }) => [zone, tag])),
    eventTimeOffset,
    position: lastEvents?.last ?? null,
    logBegins: logStart.at === 0 ? null : formatTime(logStart.at),
    services,
    overrides,
    agents,
    rejectedAgents,
    vantagePoints,
    publishers,
    leases,
    delays,
  };
}

/** The problems of the node report that. */
function unlessDiskFails(error: unknown): undefined {
  if (!(error instanceof NodeError) || error.reason !== 'log-unavailable') throw error;
}

/** The answers of all services of a node, by name, as text. In one request, because a node limits their rate. */
export async function fetchAnswers(client: NodeClient): Promise<NodeAnswers> {
  const { services } = await client.call(listServices, { query: { answers: true } });
  const answered = services.filter(({ families = {} }) => Object.values(families).some(({ variants }) => variants.length > 0));
  return {
    answers: new Map(services.map(({ name, families }) => [name, answerLine(families ?? {})])),
    answered: new Set(answered.map(({ name }) => name)),
  };
}
