/** Finds the failures and recoveries of servers during a replay. Only observations count, so a drain is no failure. */

import { formatTime } from '../../base/format-time.ts';
import { awaitsFirstHeartbeat } from '../../projections/agents/container-servers.ts';
import { isFailure } from '../../projections/decision/condition.ts';
import { causeOf } from '../../projections/explain/timeline.ts';
import { effectiveStatusOf } from '../../projections/servers/effective-status.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { sourcesOf } from '../../projections/servers/read-sources.ts';
import { type Server, serversOf } from '../../projections/servers/registry.ts';
import { isManual } from '../../projections/servers/status.ts';
import type { State } from '../../projections/state.ts';
import { type ServerEntry, storyNamesMax } from '../shapes/story.ts';

/** Blocks of changes store it. */
export interface ServerChange extends Pick<ServerEntry, 'server' | 'region' | 'failed' | 'planned' | 'removed'> {
  readonly position: number;
  readonly at: number;
  readonly service: string;
  readonly cause: Pick<ReturnType<typeof causeOf>, 'position' | 'sentence'>;
}

/** By service, each with its region. */
export type FailedServers = ReadonlyMap<string, ReadonlyMap<string, string>>;

export interface FollowedServers {
  readonly failed: FailedServers;
  record(services: readonly string[], cause: Parameters<typeof causeOf>[2]): void;
}

/** Undefined: nothing is known yet. */
function hasFailed(state: State, server: Server): boolean | undefined {
  const { observed, unready } = sourcesOf(state, server);
  if (unready !== undefined || isFailure(observed.operational)) return true;
  if (observed.operational === 'stale') return awaitsFirstHeartbeat(state, server) ? undefined : true;
  return observed.operational === 'unchecked' ? undefined : false;
}

function isTakenOut(state: State, server: Server): boolean {
  const effective = effectiveStatusOf(state, server);
  return isManual(effective) && effective.status !== 'healthy';
}

/** `known`: those of the state. Default: they are computed. */
export function followServers(state: State, onChange: (change: ServerChange) => void, known?: FailedServers): FollowedServers {
  const all = new Map(known);
  function compare(service: string, trigger?: Parameters<typeof causeOf>[2]): void {
    const [before, after] = [all.get(service), new Map<string, string>()];
    const removed = before && new Map(before);
    function report(change: Omit<ServerChange, 'position' | 'at' | 'service' | 'cause'>): void {
      if (trigger === undefined) return;
      const { position, sentence } = causeOf(state, service, trigger);
      onChange({ position: state.position, at: state.at, service, ...change, cause: { position, sentence } });
    }
    for (const each of serversOf(state.registry, service)) {
      const failed = hasFailed(state, each);
      if (!failed && before === undefined) continue;
      const server = endpointText(each.address, each.port);
      removed?.delete(server);
      // A server whose new check has no result yet has not recovered.
      if (failed ?? before?.has(server)) after.set(server, each.region);
      if (failed === undefined || failed === (before?.has(server) ?? false)) continue;
      report({ server, region: each.region, failed, ...(failed && isTakenOut(state, each) && { planned: true }) });
    }
    for (const [server, region] of removed ?? []) report({ server, region, failed: false, removed: true });
    if (after.size > 0) all.set(service, after);
    else all.delete(service);
  }
  if (known === undefined) for (const service of state.registry.keys()) compare(service);
  return {
    failed: all,
    record(services, cause) {
      for (const service of services) compare(service, cause);
    },
  };
}

interface Row {
  readonly first: ServerChange;
  readonly servers: Set<string>;
  readonly names: Set<string>;
}

const waveMs = 60_000;
const waveRowsMax = 10;

/** A server of many names is one entry, and the loss of a region is a few. Call `add` in chronological order. */
export function serverEntries(): { add(change: ServerChange): void; finish(): ServerEntry[] } {
  const rows = new Set<Row>();
  const waves = new Map<string, { readonly at: number; readonly rows: Map<string, Row> }>();
  return {
    add(change) {
      const { at, region, server, service } = change;
      const key = `${verbOf(change)} ${region}`;
      const last = waves.get(key);
      // A recovery must not join a row that begins before its failure.
      const failure = change.failed ? undefined : waves.get(`failed ${region}`)?.rows.get(server);
      const isEarly = failure?.names.has(service) === true && failure.first.at > (last?.rows.get(server)?.first.at ?? Infinity);
      if (last !== undefined && (at - last.at > waveMs || isEarly || last.rows.get(server)?.names.has(service))) waves.delete(key);
      const wave = waves.getOrInsertComputed(key, () => ({ at, rows: new Map() })).rows;
      const subject = wave.has(server) || wave.size < waveRowsMax ? server : 'others';
      const row = wave.getOrInsertComputed(subject, (): Row => ({ first: change, servers: new Set(), names: new Set() }));
      row.servers.add(server);
      row.names.add(service);
      rows.add(row);
    },
    finish: () => Array.from(rows, encodeRow),
  };
}

function verbOf({ failed, planned, removed }: ServerChange): string {
  if (failed) return planned ? 'stopped as planned' : 'failed';
  return removed ? 'left after a failure' : 'recovered';
}

function encodeRow({ first, servers, names }: Row): ServerEntry {
  const { at, failed, planned, removed, region, server, cause } = first;
  const subject = servers.size === 1 ? `server ${server}` : `${servers.size} more servers in region ${region}`;
  return {
    kind: 'server',
    at: formatTime(at),
    failed,
    ...(planned && { planned }),
    ...(removed && { removed }),
    region,
    server,
    server_count: servers.size,
    names: [...names].slice(0, storyNamesMax),
    name_count: names.size,
    text: `${subject} of ${names.size === 1 ? [...names][0] : `${names.size} names`} ${verbOf(first)}`,
    cause_text: cause.sentence,
  };
}
