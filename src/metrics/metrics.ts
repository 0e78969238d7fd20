/**
 * Combines all metrics of a node. Values from the state, the log, the engine and the DNS workers are read at each
 * scrape; the rest is counted by an engine listener. Metrics never change state.
 */

import type { Agents } from '../agent-sessions/agents.ts';
import type { OldRelease } from '../compatibility/mode.ts';
import type { KeySync } from '../dns/dnssec/key-sync/key-sync.ts';
import type { Keys } from '../dns/dnssec/keys/keys.ts';
import type { DnsStatistics } from '../dns/protocol/statistics.ts';
import type { NameResolver } from '../dns/resolution/name-resolver.ts';
import type { Engine, Listener } from '../engine/engine.ts';
import type { Event } from '../events/event.ts';
import type { ExportStatistics } from '../exporters/log-follower.ts';
import type { LeaseView } from '../leases/lease-view.ts';
import type { EventLog, LogEnd } from '../log/log.ts';
import { gossipMetrics } from '../nodes/features/agents/gossip-metrics.ts';
import { agentMetrics } from '../nodes/features/agents/metrics.ts';
import { dnsMetrics, keyMetrics } from '../nodes/features/dns/metrics.ts';
import { exportMetrics } from '../nodes/features/exports/metrics.ts';
import { leaseMetrics } from '../nodes/features/leases/metrics.ts';
import { publisherMetrics } from '../nodes/features/publishers/metrics.ts';
import { traefikMetrics } from '../nodes/features/publishers/traefik-metrics.ts';
import type { Clock } from '../platform/clock.ts';
import { runInSlices } from '../platform/run-in-slices.ts';
import { changesConfiguration } from '../projections/runtime-changes.ts';
import type { State } from '../projections/state.ts';
import type { RecordStatistics } from '../publishers/records/reconciler.ts';
import type { TraefikStatistics } from '../publishers/traefik/traefik-publisher.ts';
import { createExposition } from './exposition.ts';
import { logOutputMetrics, nodeMetrics } from './node.ts';
import { withOldMetrics } from './old-metrics.ts';
import { checkMetrics, dnsNameMetrics, overrideMetrics, serverHealthMetrics } from './servers.ts';

export interface MetricsOptions {
  readonly engine: Engine;
  /** The engine's log. */
  readonly log: EventLog;
  readonly clock: Pick<Clock, 'now'>;
  /** Counters of the DNS server. Undefined: there is none. */
  readonly dns?: DnsStatistics | undefined;
  /** The version of this program. */
  readonly version: string;
  /** The release whose metrics are exposed too. Undefined: none. */
  readonly compatibility?: OldRelease | undefined;
  /** The last published head of the log. */
  readonly logHead?: (() => LogEnd | undefined) | undefined;
  /** Log lines dropped since the start. Default: 0. */
  readonly lostLines?: (() => number) | undefined;
  /** Undefined: gossip is off. */
  readonly agents?: Agents | undefined;
  /** Undefined: no servers have DNS names. */
  readonly dnsNames?: Pick<NameResolver, 'problems' | 'counts'> | undefined;
  /** Undefined: this node signs nothing. */
  readonly keys?: Keys | undefined;
  /** Undefined: this node shares no keys. */
  readonly keySync?: KeySync | undefined;
  /** Check results discarded since the start. Undefined: this node checks nothing. */
  readonly discardedResults?: (() => number) | undefined;
  /** Undefined: this node has no leases. */
  readonly leases?: (() => readonly LeaseView[]) | undefined;
  /** Undefined: this node exports nothing. */
  readonly exports?: (() => readonly ExportStatistics[]) | undefined;
  /** Undefined: this node publishes no records. */
  readonly records?: (() => readonly RecordStatistics[]) | undefined;
  /** Undefined: this node publishes nothing for Traefik. */
  readonly traefik?: (() => TraefikStatistics) | undefined;
}

export interface Metrics {
  /** Counts newly applied events; called by the engine. */
  readonly listener: Listener;
  countReload(applied: boolean): void;
  /** All metrics in the Prometheus format. Concurrent scrapes share one result. */
  render(): Promise<string>;
  readonly contentType: string;
}

export function createMetrics(options: MetricsOptions): Metrics {
  const { engine, log, clock, dns: dnsNumbers, version, agents, keys, keySync, discardedResults } = options;
  const exposition = options.compatibility === undefined ? createExposition() : withOldMetrics(createExposition());
  logOutputMetrics(exposition, options.lostLines);
  const node = nodeMetrics(exposition, { engine, log, version, logHead: options.logHead });
  const dns = dnsNumbers && dnsMetrics(exposition, dnsNumbers, engine.state);
  if (options.exports !== undefined) exportMetrics(exposition, options.exports);
  if (options.records !== undefined) publisherMetrics(exposition, options.records);
  if (options.leases !== undefined) leaseMetrics(exposition, options.leases);
  if (options.traefik !== undefined) traefikMetrics(exposition, options.traefik);
  const checks = checkMetrics(exposition, discardedResults);
  const serverHealth = serverHealthMetrics(exposition, engine.state);
  const overrides = overrideMetrics(exposition, engine.state);
  const ofAgents = agentMetrics(exposition, { state: engine.state, clock, agents });
  const ofKeys = keyMetrics(exposition, { state: engine.state, clock, keys, keySync });
  if (options.dnsNames !== undefined) dnsNameMetrics(exposition, options.dnsNames);
  const refreshGossip = gossipMetrics(exposition, agents);

  /** Set when objects with metrics may have been removed; their metrics are deleted before the next scrape. */
  let needsCleanup = false;

  /** Events without metrics of their own are counted by type only. */
  function count(event: Event, state: State): void {
    node.count(event);
    ofKeys.count(event);
    if (event.type === 'validation.recorded') checks.count(event.data, state);
    else if (event.type === 'vote.recorded') checks.countVotes(event.data);
    else if (event.type === 'override.set' || event.type === 'override.cleared') overrides.count(event);
    else if (changesConfiguration(event) || ['server.deregistered', 'server.updated', 'agent.revoked'].includes(event.type))
      needsCleanup = true;
  }

  async function render(): Promise<string> {
    if (needsCleanup) for (const each of [dns, checks, overrides, ofAgents]) each?.forget(engine.state);
    needsCleanup = false;
    await refreshGossip();
    await runInSlices(serverHealth.evaluate());
    return exposition.render();
  }

  let rendering: Promise<string> | undefined;
  return {
    listener(change, state) {
      const { cause, services } = change;
      if ('event' in cause && changesConfiguration(cause.event)) serverHealth.allChanged();
      else serverHealth.changed(services);
      ofAgents.count(change, state);
      if ('event' in cause) count(cause.event, state);
      else overrides.expired(cause.deadline, services);
    },
    countReload: node.countReload,
    render() {
      rendering ??= render().finally(() => {
        rendering = undefined;
      });
      return rendering;
    },
    contentType: exposition.contentType,
  };
}
