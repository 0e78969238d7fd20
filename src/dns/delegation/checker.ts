/**
 * Checks delegations on request and, with `overwatch.delegation.check_interval`, repeatedly: one zone after the other. A file keeps the
 * names of the zones that were ever delegated here, so that a lost delegation differs from one that is still to come, also after a restart.
 * Each check also adds to the sightings from which a move takes its waits.
 */
import { dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getOrCreate } from '../../base/maps.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Clock } from '../../platform/clock.ts';
import { errorCode } from '../../platform/error-code.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { replaceInBackground } from '../../platform/synced-files.ts';
import type { DelegationFacts } from '../../projections/problems/facts.ts';
import type { State } from '../../projections/state.ts';
import type { ConfiguredParents } from '../dnssec/keys/parent-check.ts';
import { pointsHere } from './compare.ts';
import { type Finding, findingSeverities, followNextStep, isDifference } from './findings.ts';
import type { MoveOptions, Situation } from './handover.ts';
import { delegationLimits } from './limits.ts';
import { type Judgement, judgeZone } from './move.ts';
import { type Observation, type ObserveOptions, observe, withQueries } from './observe.ts';
import { mayHaveParent, type Nameserver, type OwnZone, ownZoneReader, type ZoneContents, zoneContentsOf } from './own-zones.ts';
import { sidesOf } from './sides.ts';
import { sightingsAfter } from './sightings.ts';
import { openSightingsFile } from './sightings-file.ts';

export interface DelegationCheck extends Judgement {
  readonly zone: OwnZone;
  readonly at: number;
  readonly observation: Observation;
  /** Undefined: nothing was asked. */
  readonly situation: Situation | undefined;
}

export interface DelegationChecker {
  /** `zone`: a served one. Concurrent requests share one check. */
  check(zone: string, move?: MoveOptions): Promise<DelegationCheck>;
  lastCheck(zone: string): Pick<DelegationCheck, 'at' | 'findings'> | undefined;
  isRepeated(zone: OwnZone): boolean;
  /** The addresses and ports at which a parent last responded, with the zone that was checked. */
  lastParent(): { readonly zone: string; readonly endpoints: readonly string[] } | undefined;
  /** Of the zones whose check is repeated. */
  facts(): readonly DelegationFacts[];
  /** Begins a round now, or after the running one. */
  restart(): void;
  stop(): void;
}

export interface CheckerOptions {
  readonly state: State;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  /** Of the file with the delegated zones. That of the sightings is in the same folder. */
  readonly path: string;
  /** Whether the node has the nameservers and keys of its peers. Without them, its advice would break the delegation. */
  readonly isConfirmed: () => boolean;
  /** Default: real queries. */
  readonly observeZone?: (zone: OwnZone, options: ObserveOptions, former: readonly Nameserver[]) => Promise<Observation>;
}

interface LastCheck extends Pick<DelegationCheck, 'at' | 'findings'> {
  readonly facts: DelegationFacts | undefined;
}

const notObserved: Observation = {
  parent: { zone: undefined, views: [], failures: [], lame: [] },
  lookups: new Map(),
  aliases: new Map(),
  served: new Map(),
};
const unconfirmed: Finding = {
  kind: 'data-unconfirmed',
  message: 'this node waits for the data of a peer, so it may lack nameservers and keys',
  remedy: 'check from another overwatch, or see "opengslb status"',
};

export async function openDelegationChecker(host: Host, options: CheckerOptions): Promise<DelegationChecker> {
  const { state, clock, logger, observeZone = (zone, options, former) => observe(host, zone, options, former) } = options;
  const delegated = await openDelegatedZones(host.files, options);
  const seen = await openSightingsFile(host.files, join(dirname(options.path), 'moving-zones.json'), clock.now(), logger);
  const lastChecks = new Map<string, LastCheck>();
  const running = new Map<string, Promise<DelegationCheck>>();
  const stopping = new AbortController();
  let lastParent: ReturnType<DelegationChecker['lastParent']>;
  const parents = (): ConfiguredParents => state.configuration?.configuration.overwatch.dnssec.parents;
  const interval = (): string | undefined => state.configuration?.configuration.overwatch.delegation?.check_interval;
  const isServed = (name: string): boolean => state.configuration?.zones.has(name) === true;
  const isRepeated = (zone: OwnZone): boolean => interval() !== undefined && mayHaveParent(zone, parents());

  async function compare(zone: OwnZone): Promise<DelegationCheck> {
    if (!options.isConfirmed())
      return { zone, at: clock.now(), observation: notObserved, findings: [unconfirmed], move: undefined, situation: undefined };
    const last = seen.zones.get(zone.name);
    const startedAt = clock.now();
    const observation = await withQueries(host, parents(), delegationLimits.checkMs, stopping.signal, (queries) =>
      observeZone(zone, queries, last?.former ?? []),
    );
    const at = clock.now();
    const contents = (): ZoneContents => zoneContentsOf(state, zone.name);
    const isKnownHere = delegated.names.has(zone.name) || [last?.delegation.value, last?.delegation.before].includes('here');
    const wasHere = (): boolean => isKnownHere && contents().destination.length === 0;
    const sides = sidesOf(zone, observation, { former: last?.former ?? [], wasHere });
    const sightings = sightingsAfter(last, observation, sides, { startedAt, at }, () => contents().ttlSeconds);
    if (!stopping.signal.aborted) seen.set(zone.name, sightings);
    const situation = { zone, at, observation, sides, sightings, contents };
    return { zone, at, observation, situation, ...judgeZone(situation) };
  }

  async function checkNow(zone: OwnZone): Promise<DelegationCheck> {
    const result = await compare(zone);
    if (stopping.signal.aborted) return result;
    const endpoints = result.observation.parent.views.map(({ from }) => from);
    if (endpoints.length > 0) lastParent = { zone: zone.name, endpoints };
    if (isRepeated(zone) && pointsHere(zone, result.observation)) await delegated.set(zone.name, true);
    const before = lastChecks.get(zone.name)?.facts;
    const facts = isRepeated(zone) ? factsOf(result, delegated.names.has(zone.name), before) : undefined;
    lastChecks.set(zone.name, { at: result.at, findings: result.findings, facts });
    if (facts?.status !== before?.status) logger.info({ zone: zone.name, status: facts?.status ?? 'matches' }, 'delegation status changed');
    return result;
  }

  function check(zone: OwnZone): Promise<DelegationCheck> {
    return getOrCreate(running, zone.name, () => checkNow(zone).finally(() => running.delete(zone.name)));
  }

  async function checkAll(): Promise<void> {
    for (const name of lastChecks.keys()) if (!isServed(name)) lastChecks.delete(name);
    for (const name of delegated.names) if (!isServed(name)) await delegated.set(name, false);
    for (const name of seen.zones.keys()) if (!isServed(name)) seen.set(name, undefined);
    let count = 0;
    for (const name of state.configuration?.zones ?? []) {
      if (stopping.signal.aborted || interval() === undefined) return;
      const zone = isServed(name) ? ownZoneReader(host.network, state)(name) : undefined;
      if (zone !== undefined && isRepeated(zone)) await check(zone);
      else lastChecks.delete(name);
      // Without `dns.zones` there may be a hundred thousand, and not every check waits for a query.
      if ((count += 1) % delegationLimits.zonesPerTurn === 0) await nextTurn();
    }
  }

  let cancel = (): void => {};
  let round: 'none' | 'running' | 'repeated' = 'none';
  async function run(): Promise<void> {
    cancel();
    const isRunning = round !== 'none';
    round = isRunning ? 'repeated' : 'running';
    if (isRunning) return;
    await checkAll().catch((error: unknown) => logger.error({ err: error }, 'delegation check failed'));
    const every = interval();
    const isDue = round === 'repeated';
    round = 'none';
    if (every !== undefined && !stopping.signal.aborted) cancel = clock.schedule(clock.now() + (isDue ? 0 : waitMs(every)), run);
  }

  const currentFacts = (): readonly DelegationFacts[] =>
    interval() === undefined ? [] : [...lastChecks].flatMap(([name, last]) => (last.facts && isServed(name) ? last.facts : []));

  function waitMs(every: string): number {
    const ageMs = currentFacts().reduce((least, { since }) => Math.min(least, clock.now() - since), Number.POSITIVE_INFINITY);
    return Math.min(durationMs(every), Math.max(ageMs, delegationLimits.recheckMsMin));
  }

  return {
    async check(name, move) {
      const result = await check(ownZoneReader(host.network, state)(name));
      await seen.written();
      return move === undefined || result.situation === undefined ? result : { ...result, ...judgeZone(result.situation, move) };
    },
    lastCheck: (name) => lastChecks.get(name),
    isRepeated,
    lastParent: () => lastParent,
    facts: currentFacts,
    restart: () => void run(),
    stop() {
      stopping.abort();
      cancel();
    },
  };
}

/**
 *     the parent          ever delegated here   findings                    status
 *     does not respond    any                   any                         as before if that was a difference; else as below
 *     responds            no                    any                         not-delegated
 *     names only others   yes                   any, of an emptied zone     moving, if it was so before
 *     responds            any                   those of a planned move     moving, unless a nameserver is silent
 *     any                 yes                   a difference                broken if it is critical or nothing points here; else differs
 *     any                 yes                   a nameserver is silent      nameserver-silent
 *     any                 any                   another unknown one         unchecked
 *     responds            yes                   none, or notices            -
 */
function factsOf(check: DelegationCheck, wasDelegated: boolean, before: DelegationFacts | undefined): DelegationFacts | undefined {
  const { zone, at, observation, findings, move } = check;
  const isHere = pointsHere(zone, observation);
  if (isHere === undefined && (before?.status === 'broken' || before?.status === 'differs')) return before;
  const facts = (status: DelegationFacts['status'], shown: readonly Pick<Finding, 'message'>[]): DelegationFacts => {
    const since = before?.status === status ? before.since : at;
    return { zone: zone.name, status, messages: shown.map(({ message }) => message), since };
  };
  const differences = findings.filter(isDifference);
  const ofMove = move === undefined ? [] : [{ message: move.resolvers }];
  if (isHere === false && !wasDelegated) return facts('not-delegated', move === undefined ? differences : ofMove);
  // The last step of the way out removes the records that announced the move, and then the zone from one overwatch after the other.
  if (isHere !== true && before?.status === 'moving' && check.situation?.contents().isEmpty) return before;
  const isPlanned =
    move?.isPlanned === true &&
    differences.every(({ kind, remedy }) => remedy === followNextStep && findingSeverities[kind] !== 'critical');
  if (wasDelegated && differences.length > 0 && !isPlanned) {
    const isBroken = isHere === false || differences.some(({ kind }) => findingSeverities[kind] === 'critical');
    const hidesNameserver = differences.some(({ kind }) => kind === 'ns-missing' || kind === 'glue-missing' || kind === 'glue-wrong');
    return { ...facts(isBroken ? 'broken' : 'differs', differences), ...(hidesNameserver && { hidesNameserver }) };
  }
  const silent = findings.filter(({ kind }) => kind === 'nameserver-unreachable');
  if (isHere && silent.length > 0) return facts('nameserver-silent', silent);
  if (isPlanned && !(move.isDue && move.step.kind === 'stop-old-nameservers')) return facts('moving', ofMove);
  const unknown = findings.filter(({ kind }) => findingSeverities[kind] === 'unknown');
  return unknown.length > 0 ? facts('unchecked', unknown) : undefined;
}

interface DelegatedZones {
  readonly names: ReadonlySet<string>;
  set(name: string, isDelegated: boolean): Promise<void>;
}

/** One name in each line. Without the file, a lost delegation is only a notice, so its errors are logged and end nothing. */
async function openDelegatedZones(files: Files, { path, logger }: CheckerOptions): Promise<DelegatedZones> {
  const warn = (error: unknown): string => {
    if (errorCode(error) !== 'ENOENT') logger.warn({ err: error, path }, 'cannot keep the delegated zones');
    return '';
  };
  const names = new Set((await files.promises.readFile(path, 'utf8').catch(warn)).split('\n').filter((name) => name !== ''));
  let written: Promise<unknown> = Promise.resolve();
  return {
    names,
    async set(name, isDelegated) {
      if (names.has(name) === isDelegated) return;
      if (isDelegated) names.add(name);
      else names.delete(name);
      written = written.then(() => replaceInBackground(files, path, Buffer.from([...names, ''].join('\n')))).catch(warn);
      await written;
    },
  };
}
