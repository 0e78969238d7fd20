/**
 * Measures every drain of servers with an agent: from the moment they leave DNS, against their rate of connections before. Servers of a
 * name that leave together are one measurement. A doubtful one is dropped, because its figures would be too good.
 *
 *     measurement                                                             result
 *     fewer than 20 connections before, or the drain was gradual              none
 *     the backend also serves a name that is not drained, or has another TTL  none
 *     99 % have left, or no connection came for 5 minutes                     recorded
 *     interrupted after the TTL, and after connections had ceased             recorded
 *     interrupted earlier                                                     none
 *     connections still come after an hour                                    recorded as not ceased
 *
 * It is interrupted if a server returns to DNS, stops listening, or is not measured any more.
 */

import type { Steps } from '../../base/steps.ts';
import type { DataOf } from '../../events/event.ts';
import type { ConnectionsListener } from '../../inputs/connections/server-connections.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { candidatesWithin } from '../../projections/answers/answers.ts';
import { clientViewsOf } from '../../projections/clients/client-views.ts';
import { servedTtlSecondsOf } from '../../projections/configuration/provider-zone.ts';
import { effectiveStatusOf } from '../../projections/servers/effective-status.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { type Server, serverOf, serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { addConnections, confirmedAfterMs, confirmMsMin, type DecayCurve, fallenAfterMs } from './decay-curve.ts';

const connectionsMin = 20;
/** The rate before a drain is that of the last one to two such periods. */
const periodMs = 120_000;
const quietMsMax = 300_000;
const observedMsMax = 3_600_000;
/** Without a report for this long, a measurement is interrupted. */
const silentMsMax = 30_000;
/** Between searches for other names of the backends, after the first. */
const searchEveryMs = 60_000;

interface Tracked {
  readonly countingSince: string | null;
  at: number;
  /** Of the current period and the one before, while the server is in DNS. */
  count: number;
  ms: number;
  earlierCount: number;
  earlierMs: number;
  measurement: Measurement | undefined;
}

interface Measurement extends DecayCurve {
  readonly service: string;
  readonly leftAt: number;
  readonly ttlSeconds: number;
  readonly servers: Map<Tracked, Server>;
  connectionsBefore: number;
  /** The addresses in its answers, as of a change of the service. */
  answered?: { readonly changedAt: number | undefined; readonly addresses: ReadonlySet<string> };
  searchedAt: number | undefined;
  isInterrupted: boolean;
  isShared: boolean;
}

export interface DrainMeasurements {
  readonly onReport: ConnectionsListener;
  /** Returns the measurements that are complete. To be called every few seconds, one call at a time. */
  collect(now: number): Steps<readonly DataOf<'drain.measured'>[]>;
}

export function createDrainMeasurements(state: State): DrainMeasurements {
  const tracked = new Map<string, Tracked>();
  const running = new Map<string, Measurement>();
  let sweptAt = 0;

  function ttlOf(service: string): number | undefined {
    const { configuration: active } = state;
    const domain = active?.domains.get(service);
    // The clients of a service behind a wildcard do not depend on its DNS answers.
    return active === undefined || domain === undefined || domain.behind !== undefined
      ? undefined
      : servedTtlSecondsOf(active.configuration, domain);
  }

  function isAnswered(measurement: Measurement, { service, address }: Server): boolean {
    const { configuration: active } = state;
    const [domain, changedAt] = [active?.domains.get(service), state.changedAt.get(service)];
    if (active === undefined || domain === undefined) return true;
    if (measurement.answered === undefined || measurement.answered.changedAt !== changedAt) {
      const candidates = clientViewsOf(active, domain).flatMap(({ allowed }) => candidatesWithin(state, service, allowed));
      measurement.answered = { changedAt, addresses: new Set(candidates.flatMap((each) => (each.answers ? [each.address] : []))) };
    }
    return measurement.answered.addresses.has(address);
  }

  /** Returns how many connections its rate brought between the previous report and the drain. */
  function begin(own: Tracked, server: Server, leftAt: number, at: number): number {
    const { service } = server;
    const [count, ms, ttlSeconds] = [own.count + own.earlierCount, own.ms + own.earlierMs, ttlOf(service)];
    if (count === 0 || ms === 0 || ttlSeconds === undefined) return 0;
    const measurement = running.getOrInsertComputed(`${service} ${leftAt}`, () => {
      const flags = { searchedAt: undefined, isInterrupted: false, isShared: false };
      return { service, leftAt, ttlSeconds, servers: new Map(), connectionsBefore: 0, perMs: 0, firstMs: 0, counts: new Map(), ...flags };
    });
    measurement.servers.set(own, server);
    measurement.connectionsBefore += count;
    measurement.perMs += count / ms;
    measurement.firstMs = Math.max(measurement.firstMs, at - leftAt);
    measurement.searchedAt = undefined;
    own.measurement = measurement;
    return (count / ms) * Math.max(0, leftAt - own.at);
  }

  const onReport: ConnectionsListener = (report, added) => {
    const key = backendKey(report);
    const server = serverOf(state.registry, report.service, report.address, report.port);
    const [own, at] = [tracked.get(key), Date.parse(report.measured_at ?? '')];
    const restart = () => {
      if (own?.measurement !== undefined) own.measurement.isInterrupted = true;
      const counts = { count: 0, ms: 0, earlierCount: 0, earlierMs: 0 };
      if (report.state !== 'measured') tracked.delete(key);
      else tracked.set(key, { countingSince: report.counting_since, at, ...counts, measurement: undefined });
    };
    if (server === undefined || report.state !== 'measured' || own?.countingSince !== report.counting_since) return restart();
    const { status, since, leaving } = effectiveStatusOf(state, server);
    if (status === 'draining') {
      if (at <= since && own.measurement === undefined) return;
      const before = own.measurement === undefined ? begin(own, server, since, at) : 0;
      const { measurement } = own;
      if (measurement === undefined || measurement.isInterrupted || isAnswered(measurement, server)) return restart();
      addConnections(measurement, at - measurement.leftAt, added - before);
    } else {
      if (status !== 'healthy' || leaving || own.measurement !== undefined) return restart();
      if (own.ms >= periodMs) Object.assign(own, { earlierCount: own.count, earlierMs: own.ms, count: 0, ms: 0 });
      own.count += added;
      own.ms += at - own.at;
    }
    own.at = at;
  };

  /** One pass over all servers, because those of other names need not have an agent. */
  function* findShared(measurements: readonly Measurement[], now: number): Steps<void> {
    const byEndpoint = new Map<string, Map<Measurement, Server>>();
    for (const measurement of measurements) {
      measurement.searchedAt = now;
      for (const server of measurement.servers.values())
        byEndpoint.getOrInsertComputed(endpointText(server.address, server.port), () => new Map()).set(measurement, server);
    }
    for (const service of state.registry.keys()) {
      for (const other of serversOf(state.registry, service)) {
        const users = byEndpoint.get(endpointText(other.address, other.port));
        if (users === undefined) continue;
        const ttlSeconds = effectiveStatusOf(state, other).status === 'draining' ? ttlOf(service) : undefined;
        for (const [measurement, { agent }] of users)
          if (measurement.service !== service && (other.agent ?? agent) === agent && ttlSeconds !== measurement.ttlSeconds)
            measurement.isShared = true;
      }
      yield;
    }
  }

  return {
    onReport,
    *collect(now) {
      const due = [...running.values()].filter(
        ({ searchedAt, isInterrupted }) => now - (searchedAt ?? -Infinity) >= (isInterrupted ? Infinity : searchEveryMs),
      );
      if (due.length > 0) yield* findShared(due, now);
      const results: DataOf<'drain.measured'>[] = [];
      for (const [key, measurement] of running) {
        const result = measurement.searchedAt === undefined ? 'running' : resultOf(measurement, now);
        if (result !== 'running') {
          running.delete(key);
          measurement.isInterrupted = true;
          if (result !== undefined) results.push(result);
        }
        yield;
      }
      if (now - sweptAt < periodMs) return results;
      sweptAt = now;
      for (const [key, { at }] of tracked) {
        if (now - at > periodMs) tracked.delete(key);
        yield;
      }
      return results;
    },
  };
}

/** Implements the table above. */
function resultOf(measurement: Measurement, now: number): DataOf<'drain.measured'> | 'running' | undefined {
  const { service, servers, leftAt, ttlSeconds, perMs, counts } = measurement;
  if (measurement.isShared) return undefined;
  const observedUntil = [...servers.keys()].reduce((earliest, { at }) => Math.min(earliest, at), now);
  const observedMs = Math.max(0, Math.round(observedUntil - leftAt));
  const [p50Ms = null, p95Ms = null, p99Ms = null] = [0.5, 0.05, 0.01].map((share) => confirmedAfterMs(measurement, share, observedMs));
  const isPastTtl = observedMs > 1_000 * ttlSeconds;
  const isComplete = isPastTtl && (p99Ms !== null || observedMs - Math.max(0, ...counts.keys()) >= quietMsMax);
  const isLasting = !isComplete && isPastTtl && observedMs >= observedMsMax;
  if (!isComplete && !isLasting) {
    if (!measurement.isInterrupted && now - observedUntil < silentMsMax) return 'running';
    if (!isPastTtl || observedMs - fallenAfterMs(measurement, 0.01) < confirmMsMin) return undefined;
  }
  if (measurement.connectionsBefore < connectionsMin || (p50Ms === null && !isLasting)) return undefined;
  const perMinute = Math.round(60_000 * perMs);
  return { service, servers: servers.size, ttlSeconds, perMinute, observedMs, ceased: !isLasting, p50Ms, p95Ms, p99Ms };
}
