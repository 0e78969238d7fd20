/**
 * Has failed health checks repeated by vantage points in other datacenters, and records their votes. While all checks succeed, each vantage
 * point receives an empty request now and then, so that a wrong token is reported before it matters.
 * Checking all servers from everywhere would multiply the checks and the configuration.
 *
 *     failed checks ──> waiting ──> round: one request to each reachable vantage point ──> votes
 *
 * Checks that fail during the rounds wait and share the next one, so the number of requests does not grow with that of the failures. An
 * unreachable vantage point has no vote until an empty request succeeds. A slow one is not awaited once a majority confirms a failure.
 */

import type { NewEventOf, Vote } from '../../../events/event.ts';
import type { VantagePointSettings } from '../../../events/settings/vantage-points.ts';
import { type Clock, settlesWithin } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Logger } from '../../../platform/logger.ts';
import { publicHeader } from '../../../projections/health/check-settings.ts';
import { majorityOf } from '../../../projections/health/votes.ts';
import type { ServerKey } from '../../../projections/outliers/server-records.ts';
import { hasPathSecret } from '../../secrets/text-secrets.ts';
import type { CheckTarget } from '../check.ts';
import { combinedFinding, singleTargetsOf } from '../checks/combined-check.ts';
import { type Probe, type ProbeResult, probeLimits, probeOf } from '../probe.ts';
import { sendProbes } from './vantage-client.ts';

export interface VantagePointStatus {
  readonly name: string;
  readonly url: string;
  /** Why it is unreachable; null: it is reachable, or was not used yet. */
  readonly error: string | null;
}

export interface VantagePoints {
  /** Repeats a failed check of these servers. */
  repeat(target: CheckTarget, servers: readonly ServerKey[]): void;
  status(): readonly VantagePointStatus[];
  /** Tests the connections, now and from time to time. */
  start(): void;
  /** Cancels all requests and resolves when the last one has ended. */
  stop(): Promise<void>;
}

export interface VantagePointsOptions {
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** The active settings, with tokens. The same list as long as nothing changes. */
  readonly settings: () => readonly VantagePointSettings[];
  readonly record: (votes: readonly NewEventOf<'vote.recorded'>[]) => void;
}

const limits = {
  /** Concurrent rounds. */
  roundsMax: 4,
  /** Servers in one round: many can share one check. */
  serversMax: 1_000,
  /** Size of the probes of one round, so that a request stays below the limit of the receiver. */
  probeBytesMax: probeLimits.bytesMax / 2,
  /** The wait for votes that cannot change the result, and only explain it. */
  lateVotesMs: 1_000,
  /** Interval between tests of unreachable vantage points, and of the others. */
  retryMs: 15_000,
  testMs: 300_000,
} as const;

const lateVote = { ok: null, error: 'no response before the majority' } as const;

interface Connection {
  readonly settings: VantagePointSettings;
  error: string | null;
  testAt: number;
}

interface FailedCheck {
  readonly target: CheckTarget;
  /** One for each of its parts. */
  readonly probes: readonly { readonly target: CheckTarget; readonly probe: Probe }[];
  readonly servers: readonly ServerKey[];
}

export function createVantagePoints(host: Host, { clock, logger, settings, record }: VantagePointsOptions): VantagePoints {
  /** By check, so that a check that fails again while it waits is repeated once. */
  const waiting = new Map<CheckTarget, readonly ServerKey[]>();
  const running = new Set<Promise<void>>();
  const abort = new AbortController();
  let known: readonly VantagePointSettings[] = [];
  let connections: readonly Connection[] = [];
  let rounds = 0;
  let cancelTimer = () => {};

  function current(): readonly Connection[] {
    if (settings() !== known) {
      known = settings();
      connections = known.map((each) => ({ settings: each, error: null, testAt: 0 }));
    }
    return connections;
  }

  /** Resolves with undefined if there are no results. */
  async function send(connection: Connection, probes: readonly Probe[], timeoutMs: number): Promise<readonly ProbeResult[] | undefined> {
    const { name } = connection.settings;
    // Tests run at an interval, so the duration of this one must not delay the next by another interval.
    const startedAt = clock.now();
    const response = await sendProbes(host, connection.settings, probes, timeoutMs, abort.signal);
    if (abort.signal.aborted) return undefined;
    const error = typeof response === 'string' ? response : null;
    if (error !== null && connection.error === null) logger.warn({ name, error }, 'vantage point unreachable');
    if (error === null && connection.error !== null) logger.info({ name }, 'vantage point reachable');
    connection.error = error;
    connection.testAt = startedAt + (error === null ? limits.testMs : limits.retryMs);
    return typeof response === 'string' ? undefined : response;
  }

  function takeWaiting(): readonly FailedCheck[] {
    const taken: FailedCheck[] = [];
    let [servers, count, bytes] = [0, 0, 0];
    for (const [target, own] of waiting) {
      const probes = singleTargetsOf(target).map((single) => ({ target: single, probe: probeOf(single) }));
      count += probes.length;
      servers += own.length;
      bytes += JSON.stringify(probes.map(({ probe }) => probe)).length;
      const isFull = count > probeLimits.probesMax || servers > limits.serversMax || bytes > limits.probeBytesMax;
      if (isFull && taken.length > 0) break;
      waiting.delete(target);
      taken.push({ target, probes, servers: own });
    }
    return taken;
  }

  async function round(checks: readonly FailedCheck[]): Promise<void> {
    const sites = current().map((connection) => connection.settings.name);
    const ofSites: ReadonlyMap<CheckTarget, Vote>[] = [];
    const votesOn = (target: CheckTarget) => sites.map((site, index) => ofSites[index]?.get(target) ?? { site, ...lateVote });
    function isFailureConfirmed(): boolean {
      const results = checks.map(({ target }) => majorityOf(sites, votesOn(target)));
      return results.includes(false) && !results.includes(undefined);
    }
    const all = Promise.all(
      current().map(async (connection, index) => {
        ofSites[index] = await votesOf(connection, checks);
      }),
    );
    track(all);
    while (!(await settlesWithin(clock, limits.lateVotesMs, all))) if (isFailureConfirmed()) break;
    if (abort.signal.aborted) return;
    const events = checks.flatMap(({ target, servers }) => {
      const votes = votesOn(target);
      return servers.map(({ service, address, port }) => ({ type: 'vote.recorded', data: { service, address, port, votes } }) as const);
    });
    record(events);
  }

  async function votesOf(connection: Connection, checks: readonly FailedCheck[]): Promise<ReadonlyMap<CheckTarget, Vote>> {
    const site = connection.settings.name;
    const singles = checks.flatMap(({ probes }) => probes);
    const problems = new Map(singles.map(({ target }) => [target, notRepeatable(target, connection)]));
    const sent = singles.filter(({ target }) => problems.get(target) === undefined);
    const timeoutMs = Math.max(0, ...sent.map(({ target }) => Math.min(target.timeoutMs, probeLimits.timeoutMsMax)));
    const probes = sent.map(({ probe }) => probe);
    const found = connection.error === null && sent.length > 0 ? await send(connection, probes, timeoutMs) : undefined;
    const results = new Map(sent.map(({ target }, index) => [target, found?.[index]]));
    const findingOf = (single: CheckTarget) => results.get(single) ?? { ok: null, error: problems.get(single) ?? connection.error };
    return new Map(checks.map(({ target }) => [target, { site, ...combinedFinding(target, findingOf) }]));
  }

  function startRounds(): void {
    while (rounds < limits.roundsMax && waiting.size > 0 && !abort.signal.aborted) {
      rounds += 1;
      track(
        round(takeWaiting()).finally(() => {
          rounds -= 1;
          startRounds();
        }),
      );
    }
  }

  function track(work: Promise<unknown>): void {
    const tracked = work.then(() => void running.delete(tracked));
    running.add(tracked);
  }

  function test(): void {
    for (const connection of current()) {
      if (connection.testAt > clock.now()) continue;
      connection.testAt = clock.now() + limits.testMs;
      track(send(connection, [], 0));
    }
    cancelTimer = clock.schedule(clock.now() + limits.retryMs, test);
  }

  return {
    repeat(target, servers) {
      if (current().length === 0 || abort.signal.aborted) return;
      waiting.set(target, servers);
      startRounds();
    },
    status: () => current().map(({ settings: { name, url }, error }) => ({ name, url, error })),
    start: test,
    async stop() {
      cancelTimer();
      abort.abort();
      while (running.size > 0) await Promise.all(running);
    },
  };
}

/** Why a vantage point cannot run the check; undefined: it can. */
function notRepeatable(target: CheckTarget, connection: Connection): string | undefined {
  const { caPath, systemCa, clientCertPath, proxy, headers, path } = target;
  if (proxy !== undefined) return 'the check needs a proxy of this overwatch';
  if (caPath !== undefined || systemCa || clientCertPath !== undefined) return 'the check needs files of this overwatch';
  const hasSecrets = hasPathSecret(path) || Object.keys(headers).some((name) => !publicHeader.test(name));
  return hasSecrets && !connection.settings.send_secrets ? 'the check contains secrets, and send_secrets is false' : undefined;
}
