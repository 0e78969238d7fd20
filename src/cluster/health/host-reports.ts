/**
 * Asks peers about the servers on the own host, and at the start about all servers. It records each change of a
 * report (`projections/health/host-reports.ts`) as `outside.reported`. After its start, an overwatch without such servers sends nothing.
 */
import { repairTimeOf } from '../../commands/primaries/automatic-failback.ts';
import type { Listener } from '../../engine/engine.ts';
import { pause } from '../../platform/clock.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { resultKindOf } from '../../projections/health/check-results.ts';
import { isValidationEnabled } from '../../projections/health/check-settings.ts';
import { type BackendHealth, failsOutside, hostReportOf } from '../../projections/health/health.ts';
import {
  cutOffReportsOf,
  failureReportFor,
  type HostReport,
  isBroken,
  isOverloaded,
  startMs,
} from '../../projections/health/host-reports.ts';
import { forEachChecked } from '../../projections/health/outside-checks.ts';
import { takesReports } from '../../projections/health/own-host.ts';
import { announcedAddressesOf } from '../../projections/intent/peers.ts';
import { outlierOf } from '../../projections/outliers/comparisons.ts';
import { detectsOutliers } from '../../projections/outliers/server-records.ts';
import { serverOf } from '../../projections/servers/registry.ts';
import { exchangeLimits } from '../peers/intent-protocol.ts';
import type { Peer } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import type { PeerParts } from '../peers/peer-parts.ts';
import type { OutsideResults } from './outside-results.ts';
import { requestOutliers } from './peer-outliers.ts';

/** A peer shows its first failed check seconds before its threshold, so the slow pace delays no report. */
const paceMs = { quiet: 3_000, alert: 1_000, afterChange: 50 } as const;
/** After a report has overloaded the other servers, the next one waits for this time. */
const sparedMs = 600_000;
/** A peer responds again before the checks of its host have passed, so it counts as silent for this time more. */
const returnMs = 15_000;

export interface HostReportParts extends PeerParts {
  readonly results: OutsideResults;
  readonly ownAddresses: () => ReadonlySet<string>;
}

export interface HostReports {
  readonly listener: Listener;
  /** The addresses of the host of a peer, as far as they are known. */
  hostOf(peer: Peer): readonly string[];
  /** Resolves when the first response of each connected peer is applied, to whether that has caused an event. */
  start(): Promise<boolean>;
  stop(): void;
}

export function createHostReports({ engine, clock, exchange, results, ownAddresses }: HostReportParts): HostReports {
  const { state } = engine;
  const renewedAt = new Map<string, number>();
  const sparedUntil = new Map<string, number>();
  /** The servers that have had the report `outside`, and have passed for no peer since. */
  const closed = new Set<string>();
  const silentAt = new WeakMap<Peer, number>();
  const adopted = new Set<string>();
  /** The names in which a server has a report, or one on the own host fails. Any change there may begin or end a report. */
  let watched = new Set<string>();
  let startedAt = 0;
  let cancelRound: (() => void) | undefined;
  let cancelUpdate: (() => void) | undefined;
  let isStopped = false;

  const isStarting = (): boolean => clock.now() < startedAt + startMs;

  function hostOf(peer: Peer): readonly string[] {
    return [...results.addressesOf(peer), ...announcedAddressesOf(state.intent, peer), new URL(peer.url).hostname.replace(/^\[|\]$/g, '')];
  }

  function silentHosts(): ReadonlyMap<string, string> {
    const entries = exchange.views().flatMap(({ peer, name, connection }) => {
      if (connection === 'unreachable' && !peer.contact().isRefusing) silentAt.set(peer, clock.now());
      return clock.now() - (silentAt.get(peer) ?? -Infinity) < returnMs ? hostOf(peer).map((address) => [address, name] as const) : [];
    });
    return new Map(entries);
  }

  function cutOffReports(checked: readonly BackendHealth[], own: ReadonlySet<string>): ReadonlyMap<string, HostReport> {
    const broken = checked.filter((health) => own.has(health.last.address) && isBroken(health));
    const silent = broken.length === 0 ? new Map() : silentHosts();
    const services = silent.size === 0 ? [] : [...new Set(broken.map(({ last }) => last.service))];
    const reports = services.flatMap((service) => (takesReports(state, service) ? cutOffReportsOf(state, service, silent, own) : []));
    return new Map(reports.map(([server, report]) => [backendKey(server), report]));
  }

  function failureReport({ last }: BackendHealth, own: ReadonlySet<string>): HostReport | undefined {
    const [key, findings] = [backendKey(last), results.findingsOf(last)];
    const failedAt = findings.flatMap(({ result, checkedAt }) => (result === 'failing' ? checkedAt : []));
    const server = takesReports(state, last.service) ? serverOf(state.registry, last.service, last.address, last.port) : undefined;
    const newestAt = Math.max(renewedAt.get(key) ?? startedAt, ...failedAt);
    const now = clock.now();
    if (renewedAt.has(key) && isOverloaded(state, last.service)) sparedUntil.set(key, now + sparedMs);
    else if (now >= (sparedUntil.get(key) ?? now)) sparedUntil.delete(key);
    if (sparedUntil.has(key) || findings.some(({ result }) => result === 'passing')) closed.delete(key);
    const around = { now, startedAt, own, findingsOf: results.findingsOf, wasReported: closed.has(key) };
    const report = server === undefined || sparedUntil.has(key) ? undefined : failureReportFor(state, server, newestAt, around);
    if (report?.kind === 'outside') closed.add(key);
    if (report === undefined) renewedAt.delete(key);
    else renewedAt.set(key, newestAt);
    return report;
  }

  /** Records the reports that have changed. Returns the checked servers of the own host. */
  function update(): readonly BackendHealth[] {
    const own = isValidationEnabled(state.configuration) ? ownAddresses() : new Set<string>();
    const asksAll = own.size > 0 && isStarting();
    const checked: BackendHealth[] = [];
    forEachChecked(state, (health) => {
      const hasFinding = asksAll && results.findingsOf(health.last).length > 0;
      if (hasFinding || own.has(health.last.address) || hostReportOf(health) !== undefined) checked.push(health);
    });
    const cutOff = cutOffReports(checked, own);
    const silent = [...cutOff.keys()].filter((key) => !checked.some(({ last }) => backendKey(last) === key));
    if (silent.length > 0) forEachChecked(state, (health) => void (silent.includes(backendKey(health.last)) && checked.push(health)));
    watched = new Set();
    for (const health of checked) {
      const { service, address, port } = health.last;
      const before = hostReportOf(health);
      // `balancer-reports.ts` has reported the server.
      if (before === undefined && failsOutside(health)) continue;
      const report = cutOff.get(backendKey(health.last)) ?? failureReport(health, own);
      const mayBegin = asksAll && results.findingsOf(health.last).some(({ result }) => result === 'failing');
      if (report !== undefined || mayBegin || resultKindOf(health) !== 'passing') watched.add(service);
      const { kind, peers } = report ?? { kind: before?.kind, peers: [] };
      if (kind !== undefined && report?.kind !== before?.kind)
        engine.observe({
          type: 'outside.reported',
          data: { service, address, port, kind, peers: [...peers], ...(report?.error !== undefined && { error: report.error }) },
        });
    }
    return checked.filter(({ last }) => own.has(last.address));
  }

  /** A peer on a lossy uplink may hold the own host by mistake, so such a hold is never taken. */
  async function adoptOutliers({ peer, name }: PeerView): Promise<void> {
    const holds = await requestOutliers(peer, clock.now(), exchangeLimits.compareMsMax);
    const isNew = ({ service, address, since, isAdopted }: (typeof holds)[number]): boolean => {
      if (isAdopted || ownAddresses().has(address) || adopted.has(`${service} ${address}`)) return false;
      // The peer may not have received the command that has ended its hold.
      if (since <= (repairTimeOf(state, service, address) ?? Number.NEGATIVE_INFINITY)) return false;
      return takesReports(state, service) && detectsOutliers(state.configuration, service) && !outlierOf(state, service, address);
    };
    for (const [service, ofService] of Map.groupBy(isStopped ? [] : holds.filter(isNew), ({ service }) => service)) {
      const outliers = ofService.map(({ service: _name, isAdopted: _own, ...outlier }) => outlier);
      for (const { address } of outliers) adopted.add(`${service} ${address}`);
      engine.observe({ type: 'outliers.adopted', data: { service, peer: name, outliers } });
    }
  }

  async function round(isFirst = false): Promise<void> {
    const isEnabled = isValidationEnabled(state.configuration);
    const local = isEnabled || isStarting() || watched.size > 0 ? update() : [];
    const addresses = [...new Set(local.map(({ last }) => last.address))];
    const isDoubted = ({ last }: BackendHealth): boolean => results.findingsOf(last).some(({ result }) => result !== 'passing');
    const isAlert = isStarting() || watched.size > 0 || local.some(isDoubted);
    cancelRound = clock.schedule(clock.now() + (isAlert ? paceMs.alert : paceMs.quiet), () => void round());
    if (!isEnabled || (addresses.length === 0 && !isStarting())) return;
    async function ask(view: PeerView): Promise<void> {
      await Promise.all([results.ask(view, addresses, isStarting()), isStarting() && adoptOutliers(view)]);
      if (!isStopped && (isStarting() || local.some(isDoubted) || watched.size > 0)) update();
    }
    const connected = exchange.views().filter(({ connection }) => connection === 'connected');
    // A start goes on as soon as one peer has responded, but only the next peer may know of a failure.
    const late = isFirst && connected.length > 0 ? exchange.views().filter(({ connection }) => connection === 'unreachable') : [];
    const waited = () => pause(clock, exchangeLimits.firstResponseMsMax);
    await Promise.all([...connected.map(ask), ...late.map((view) => Promise.race([ask(view), waited()]))]);
  }

  return {
    listener({ cause, services }) {
      if (cancelUpdate !== undefined || isStopped || watched.size === 0) return;
      // After a start, a check that changes no status may be the first proof that an alternative works.
      const checked = 'event' in cause && cause.event.type === 'validation.recorded' && isStarting() ? [cause.event.data.service] : [];
      if (![...services, ...checked].some((service) => watched.has(service))) return;
      cancelUpdate = clock.schedule(clock.now() + paceMs.afterChange, () => {
        cancelUpdate = undefined;
        update();
      });
    },
    hostOf,
    async start() {
      startedAt = clock.now();
      await round(true);
      const hasRecorded = renewedAt.size + adopted.size > 0;
      if (hasRecorded) await engine.sync();
      return hasRecorded;
    },
    stop() {
      isStopped = true;
      cancelRound?.();
      cancelUpdate?.();
    },
  };
}
