/** Runs the health checks of an overwatch and updates their list when the configuration or the servers change. */

import { stampOf } from '../../../base/memoize.ts';
import type { Engine, Listener } from '../../../engine/engine.ts';
import { followInput, onceLater } from '../../../engine/follow-input.ts';
import type { World } from '../../../engine/world.ts';
import type { NewEventOf } from '../../../events/event.ts';
import type { VantagePointSettings } from '../../../events/settings/vantage-points.ts';
import type { Clock } from '../../../platform/clock.ts';
import { checksWithin, openFilesFor } from '../../../platform/file-limit.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Logger } from '../../../platform/logger.ts';
import { healthOf } from '../../../projections/health/health.ts';
import type { ServerCertificate } from '../../../projections/problems/facts.ts';
import { serversIn } from '../../../projections/servers/registry.ts';
import { replacedPrimariesOf } from '../../../projections/servers/replaced-servers.ts';
import type { State } from '../../../projections/state.ts';
import type { ActiveSecrets } from '../../configuration/reload/reload.ts';
import type { Probes } from '../../probes.ts';
import type { Check } from '../check.ts';
import { createTlsContexts } from '../connection/tls-contexts.ts';
import { isWithoutIcmp } from '../failure-reasons.ts';
import { createHealthChecker, type HealthChecker } from '../health-checker.ts';
import { nameCheckRunner } from '../name-checks.ts';
import { fileLimitRemedy, loadOfScheduled } from '../scheduling/capacity.ts';
import { countDiscardedResults } from '../scheduling/discarded-results.ts';
import type { ScheduledCheck, ServerCheckResult, SharedCheck } from '../shared-checks.ts';
import { resumingSessions } from '../tls-resumption.ts';
import { bypassedResultFilter } from './bypassed-proxies.ts';
import { type CloserLooks, createCloserLooks } from './closer-looks.ts';
import { createFirstRounds } from './first-round.ts';
import { type KeptConnections, keepConnections } from './kept-connections.ts';
import { countedSharedCheck, createNameResults, repeatedCheckOf } from './name-results.ts';
import { triedEvents } from './old-checks.ts';
import { validationTargets } from './scheduled-checks.ts';
import { rememberCertificates } from './server-certificates.ts';
import { createVantagePoints, type VantagePoints } from './vantage-points.ts';

export interface Checking {
  readonly checker: HealthChecker;
  /** Runs a single check in the threads of the scheduled ones. */
  readonly check: Check;
  /** The code of the scheduled checks, always with a new connection. */
  readonly checks: Check;
  readonly vantagePoints: VantagePoints;
  readonly looks: Pick<CloserLooks, 'listener'>;
  /** The checks of the last assignment, so that a probe of readiness lists no servers. Before the first, those for the current state. */
  readonly targets: () => readonly ScheduledCheck[];
  readonly certificates: () => readonly ServerCertificate[];
  /** Replaces the scheduled checks by the current ones; the first call starts checking. */
  readonly assign: () => void;
  readonly stop: () => Promise<void>;
  /** The checks that could not ping or use their address family, and the way to count a result from elsewhere in their place. */
  readonly borrowing: {
    followUnpinged(listener: (servers: readonly ServerCheckResult[], error: string) => void): void;
    /** The listener returns whether it takes the results, and records them or others later. */
    offerResults(listener: (results: readonly [ServerCheckResult, ...ServerCheckResult[]]) => boolean): void;
    readonly record: (result: ServerCheckResult) => void;
  };
  /** Reads the TLS files of the checks again. */
  readonly reloadFiles: () => void;
  /** Discarded check results since the start. */
  readonly discardedResults: () => number;
}

export interface CheckingParts {
  readonly maxConcurrent: number;
  readonly secrets: ActiveSecrets;
  readonly logger: Logger;
  /** Called after each assignment that changes a check, with one target for each check that runs. */
  readonly assigned?: (scheduled: readonly ScheduledCheck[]) => void;
  readonly probes: Probes;
  /** Omitted: the host is not behind NAT. */
  readonly behindNat?: { wrap(check: Check): Check; publicAddress(): string | undefined };
}

/** A thread takes about 10 MiB, which fewer plain checks do not repay. */
const serversForThread = 100;
/** Closer looks take no slots of scheduled checks, so they must fit into the files that those leave to the node. */
const openLooksMax = 256;

export function prepareChecks(
  host: Host,
  { engine, world }: { readonly engine: Engine; readonly world: World },
  { maxConcurrent, secrets, logger, probes, ...parts }: CheckingParts,
): Checking {
  const discarded = countDiscardedResults(world.clock, logger);
  const tlsContexts = createTlsContexts(undefined, host);
  const vantagePoints = createVantagePoints(host, {
    clock: world.clock,
    logger,
    settings: vantagePointSettings(engine.state, secrets),
    record: ([first, ...others]) => first && engine.observe(first, ...others),
  });
  const threads = probes.threadedChecks({ tlsContexts, logger });
  const check = parts.behindNat?.wrap(threads.check) ?? threads.check;
  const certificates = rememberCertificates(resumingSessions(check, tlsContexts, world.clock), world.clock);
  const checks = certificates.check;
  const kept = keepConnections(checks, certificates.watch(threads.keepingCheck), world.clock);
  function observe(results: readonly ServerCheckResult[], holdMs = 0): void {
    if (results.length > 0) engine.observeResults(results.map(recorded), holdMs);
  }
  const firstRounds = createFirstRounds({
    state: engine.state,
    clock: world.clock,
    checkOf: (server) => checker.checkOf(server),
    record: observe,
  });
  function count(results: readonly ServerCheckResult[], check: SharedCheck): void {
    const [first, ...others] = results;
    // At most half an interval, so that the times of results stay comparable (`failover-state.ts`) and current (`outdatedIntervals`).
    observe(firstRounds.take(results), Math.floor(check.target.timeoutMs / 2));
    if (first?.ok === false) vantagePoints.repeat(repeatedCheckOf(engine.state, check), [first, ...others]);
  }
  const conclusive = bypassedResultFilter();
  /** A server may have been removed, or have got another check, while its result waited. */
  function recordLater(results: readonly ServerCheckResult[], check: SharedCheck): void {
    const remaining = results.filter((result) => checker.checkOf(result) === check);
    count(conclusive(remaining, check), check);
  }
  let onUnpinged: Parameters<Checking['borrowing']['followUnpinged']>[0] | undefined;
  let isTaken: Parameters<Checking['borrowing']['offerResults']>[0] | undefined;
  const startPosition = engine.state.position;
  const nameResults = createNameResults(engine, world.clock);
  const checker = createHealthChecker({
    clock: world.clock,
    checks: kept.check,
    run: nameCheckRunner(kept.check, world.clock, nameResults),
    maxConcurrent,
    starting(check, isRequested) {
      firstRounds.starting(check);
      if (isRequested || looks.isLookingAt(check)) kept.pause(check.target);
    },
    mayRetry: (check) => looks.mayRetry(check),
    record(all, _target, check) {
      const [first, ...others] = conclusive(all, check);
      if (first === undefined) return;
      const results = [first, ...others] as const;
      if (!isTaken?.(results) && looks.notice(results, check)) count(results, check);
    },
    recordParts(targets, measured) {
      const [first, ...others] = triedEvents(engine.state, targets, measured);
      if (first !== undefined) engine.observe(first, ...others);
    },
    statusOf: ({ service, address, port }) => healthOf(engine.state.health, service, address, port)?.status,
    canWait: (target) => passedBeforeStart(engine.state, target, startPosition, world.clock.now()),
    discarded: discarded.add,
    unrecorded(results) {
      const error = results[0]?.error ?? null;
      if (isWithoutIcmp(error)) onUnpinged?.(results, error);
    },
  });
  const targets = validationTargets(engine.state, () => secrets.current);
  let isStopped = false;
  let scheduled: readonly ScheduledCheck[] | undefined;
  const current = (): readonly ScheduledCheck[] => scheduled ?? targets();
  const openMax = Math.min(openLooksMax, Math.ceil(maxConcurrent / 4));
  const looks = createCloserLooks({ engine, clock: world.clock, checks, checkOf: checker.checkOf, targets: current, openMax, recordLater });
  const assignKept = keptAssigner(kept, checker, host.system.openFilesLimit(), { maxConcurrent, logger });
  return {
    checker,
    check: threads.check,
    checks,
    vantagePoints,
    looks,
    certificates: () => certificates.of(checker.backends(), (check) => countedSharedCheck(engine.state, check)),
    targets: current,
    assign() {
      if (isStopped) return;
      const [before, listed] = [scheduled, targets()];
      // Closer looks keep their index of all servers for as long as the list is the same object.
      const isSame = before?.length === listed.length && listed.every((target, index) => target === before[index]);
      scheduled = isSame ? before : listed;
      if (scheduled.length >= serversForThread) threads.movePlainChecks();
      if (!isSame) firstRounds.forgetStarts();
      checker.setChecks(scheduled);
      assignKept(engine.state, parts.behindNat?.publicAddress());
      if (!isSame) parts.assigned?.(checker.distinctChecks());
    },
    stop() {
      isStopped = true;
      firstRounds.stop();
      nameResults.flush();
      return Promise.all([checker.stop(), looks.stop()]).then(threads.close);
    },
    borrowing: {
      followUnpinged: (listener) => void (onUnpinged = listener),
      offerResults: (listener) => void (isTaken = listener),
      record(result) {
        const check = checker.checkOf(result);
        if (check !== undefined) count([result], check);
      },
    },
    reloadFiles() {
      tlsContexts.reload();
      kept.expire();
    },
    discardedResults: discarded.total,
  };
}

/**
 * Returns a function that selects the checks that keep their connection. They never take a file that another check may need.
 * A check of `natAddress` may have to use the local address, so it keeps no connection.
 */
function keptAssigner(
  kept: KeptConnections,
  checker: HealthChecker,
  openFilesMax: number,
  { maxConcurrent, logger }: Pick<CheckingParts, 'maxConcurrent' | 'logger'>,
): (state: State, natAddress: string | undefined) => void {
  const files = checksWithin(openFilesMax);
  let hasWarned = false;
  return ({ configuration, claims }, natAddress) => {
    if (configuration?.configuration.overwatch.validation.keep_connections !== true) return void kept.assign([], 0, new Set());
    const scheduled = checker.distinctChecks();
    const { count } = loadOfScheduled(scheduled);
    const proven = scheduled.flatMap((each) => (each.changedBy === undefined && checker.checkOf(each)) || []);
    // An agent would count the connection as a client, so that no drain became idle (ADR 58).
    const ofAgents = [...claims.values()].flatMap(({ backends }) => Array.from(backends.values(), ({ address }) => address));
    const checks = kept.assign(proven, count <= files ? count : files - maxConcurrent, new Set(ofAgents.concat(natAddress ?? [])));
    const remedy = `${fileLimitRemedy}, to at least ${openFilesFor(count)}`;
    if (checks > 0 && !hasWarned) logger.warn({ checks, remedy }, 'too few open files to keep connections');
    hasWarned = checks > 0;
  };
}

/** The active settings with their tokens. The list is the same until a reload. */
function vantagePointSettings(state: State, secrets: ActiveSecrets): () => readonly VantagePointSettings[] {
  let inputs: readonly unknown[] = [];
  let settings: readonly VantagePointSettings[] = [];
  return () => {
    const { configuration } = state;
    if (configuration !== inputs[0] || secrets.current !== inputs[1]) {
      const redacted = configuration?.configuration.overwatch.validation.vantage_points ?? [];
      settings = redacted.map((each) => ({ ...each, token: secrets.current.get(each.token) ?? each.token }));
    }
    inputs = [configuration, secrets.current];
    return settings;
  };
}

const recorded = (data: ServerCheckResult): NewEventOf<'validation.recorded'> => ({ type: 'validation.recorded', data });

/** An assignment lists all servers, and proofs arrive one by one: so many servers delay the assignment after a proof by a millisecond. */
const serversPerMs = 50;

/** Calls `assign` once for each batch of changes that replaces something that `validationTargets` reads. */
export function followCheckInputs(assign: () => void, { state }: Pick<Engine, 'state'>, clock: Clock): Listener {
  const assignSoon = onceLater(assign);
  const afterProofs = onceLater(assign, (run) => clock.schedule(clock.now() + Math.floor(serversIn(state.registry) / serversPerMs), run));
  const listeners = [
    followInput(() => state.configuration, assignSoon),
    followInput(() => stampOf(state.registry), assignSoon),
    followInput(() => stampOf(state.pendingChecks), afterProofs),
    followReplacedPrimaries(state, assignSoon),
  ];
  return (change) => {
    for (const listener of listeners) listener(change, state);
  };
}

/** A reload may replace thousands of servers, so a change reads only those of its own services. */
function followReplacedPrimaries(state: State, update: () => void): Listener {
  const counts = new Map(Array.from(state.replacedServers.keys(), (service) => [service, replacedPrimariesOf(state, service).length]));
  return ({ services }) => {
    if (counts.size === 0 && state.replacedServers.size === 0) return;
    for (const service of services) {
      const count = replacedPrimariesOf(state, service).length;
      if (count !== (counts.get(service) ?? 0)) update();
      if (count > 0) counts.set(service, count);
      else counts.delete(service);
    }
  };
}

export interface HealthReadinessOptions {
  readonly engine: Pick<Engine, 'state' | 'logError'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly targets: () => readonly ScheduledCheck[];
}

/** Results older than so many check intervals are outdated. */
const outdatedIntervals = 3;

/** After a restart, the checks of many names must not arrive so fast that the rate limit of their web server fails them. */
function passedBeforeStart(
  { health }: State,
  { service, address, port, intervalMs }: ScheduledCheck,
  position: number,
  now: number,
): boolean {
  const known = healthOf(health, service, address, port);
  return known?.last.ok === true && known.lastPosition <= position && now - known.lastAt <= outdatedIntervals * intervalMs;
}

/**
 * Returns a function that decides whether DNS answers depend on current health.
 *
 *     since the start                              now                                   ready
 *     the status of a server was always unknown    -                                     no
 *     all results of a server are from before      they are outdated                     no
 *     every server had a current status            no server has a current result        no: the checks have stopped
 *     every server had a current status            a server was added, or is unknown     yes: one server does not withdraw a node
 *
 * While the log cannot be written, repeated results are not applied, so their age means nothing.
 */
export function createHealthReadiness({ engine, clock, targets }: HealthReadinessOptions): () => boolean {
  const startPosition = engine.state.position;
  let wasComplete = false;
  /** A result after `position` counts at any age. The first probe may come late, while the results of an overloaded server are withheld. */
  const isCurrent = ({ service, address, port, intervalMs, check }: ScheduledCheck, position = Infinity) => {
    const health = healthOf(engine.state.health, service, address, port);
    if (health === undefined || health.status === 'unknown') return false;
    if (health.lastPosition > position) return true;
    return engine.logError !== undefined || clock.now() - health.lastAt <= outdatedIntervals * intervalMs + check.timeoutMs;
  };
  return () => {
    const scheduled = targets();
    // The first checks run in the order of the list, so a search from its end stops at once.
    wasComplete ||= scheduled.findLast((each) => !isCurrent(each, startPosition)) === undefined;
    return wasComplete && (scheduled.length === 0 || scheduled.some((each) => isCurrent(each)));
  };
}
