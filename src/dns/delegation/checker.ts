/**
 * Checks delegations on request, and repeatedly: one zone after the other. Two files keep the names of the zones that were ever delegated
 * here, and of those that ever matched. So a lost delegation differs from one that is still to come, also after a restart.
 * Each check also adds to the sightings from which a move takes its waits.
 */
import { dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import type { DelegationFacts } from '../../projections/problems/facts.ts';
import type { State } from '../../projections/state.ts';
import type { ConfiguredParents } from '../dnssec/keys/parent-check.ts';
import { checkIntervalMsOf, expectsDelegation, isParentAsked } from './asked-parents.ts';
import { pointsHere } from './compare.ts';
import { type DelegationCheck, factsOf, isFlaw } from './delegation-facts.ts';
import type { Finding } from './findings.ts';
import type { MoveOptions } from './handover.ts';
import { delegationLimits } from './limits.ts';
import { judgeZone } from './move.ts';
import { notObserved, type Observation, type ObserveOptions, observe, withQueries } from './observe.ts';
import { type Nameserver, type OwnZone, ownZoneReader, type ZoneContents, zoneContentsOf } from './own-zones.ts';
import { sidesOf } from './sides.ts';
import { sightingsAfter } from './sightings.ts';
import { openSightingsFile } from './sightings-file.ts';
import { openZoneListFile } from './zone-list-file.ts';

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
  /** Of the file with the delegated zones. The other files are in the same folder. */
  readonly path: string;
  /** Whether the node has the nameservers and keys of its peers. Without them, its advice would break the delegation. */
  readonly isConfirmed: () => boolean;
  /** Default: real queries. */
  readonly observeZone?: (zone: OwnZone, options: ObserveOptions, former: readonly Nameserver[]) => Promise<Observation>;
}

interface LastCheck extends Pick<DelegationCheck, 'at' | 'findings'> {
  readonly facts: DelegationFacts | undefined;
}

const unconfirmed: Finding = {
  kind: 'data-unconfirmed',
  message: 'this node waits for the data of a peer, so it may lack nameservers and keys',
  remedy: 'check from another overwatch, or see "opengslb status"',
};

export async function openDelegationChecker(host: Host, options: CheckerOptions): Promise<DelegationChecker> {
  const { state, clock, logger, observeZone = (zone, options, former) => observe(host, zone, options, former) } = options;
  const delegated = await openZoneListFile(host.files, options.path, logger);
  const matched = await openZoneListFile(host.files, join(dirname(options.path), 'matched-zones.txt'), logger);
  const seen = await openSightingsFile(host.files, join(dirname(options.path), 'moving-zones.json'), clock.now(), logger);
  const lastChecks = new Map<string, LastCheck>();
  const running = new Map<string, Promise<DelegationCheck>>();
  const stopping = new AbortController();
  let lastParent: ReturnType<DelegationChecker['lastParent']>;
  /** By zone, the number of the round in which it last had its turn. */
  const lastRounds = new Map<string, number>();
  let rounds = 0;
  const configuration = (): Configuration | undefined => state.configuration?.configuration;
  const parents = (): ConfiguredParents => configuration()?.overwatch.dnssec.parents;
  const isServed = (name: string): boolean => state.configuration?.zones.has(name) === true;

  function intervalMs(): number | undefined {
    const active = configuration();
    return active && checkIntervalMsOf(active);
  }

  function isExpected(): boolean {
    const active = configuration();
    return active !== undefined && expectsDelegation(active);
  }

  /** The delegation of a zone inside another one of this node follows the configuration. */
  function isRepeated(zone: OwnZone): boolean {
    const active = configuration();
    return active !== undefined && isParentAsked(active, zone) && (zone.inside === undefined || isExpected());
  }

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
    if (isRepeated(zone) && pointsHere(zone, result.observation)) {
      await delegated.set(zone.name, true);
      if (!isExpected() && !result.findings.some(isFlaw)) await matched.set(zone.name, true);
    }
    const before = lastChecks.get(zone.name)?.facts;
    const past = {
      isExpected: isExpected(),
      wasDelegated: delegated.names.has(zone.name),
      hasMatched: matched.names.has(zone.name),
      before,
    };
    const facts = isRepeated(zone) ? factsOf(result, past) : undefined;
    lastChecks.set(zone.name, { at: result.at, findings: result.findings, facts });
    if (facts?.status !== before?.status) logger.info({ zone: zone.name, status: facts?.status ?? 'matches' }, 'delegation status changed');
    return result;
  }

  function check(zone: OwnZone): Promise<DelegationCheck> {
    return running.getOrInsertComputed(zone.name, () => checkNow(zone).finally(() => running.delete(zone.name)));
  }

  /** Each group has its own limit, so that thousands of internal zones do not delay the check of a delegated one. */
  function dueZones(): readonly string[] {
    const groupOf = (name: string): string => {
      if (lastChecks.get(name)?.facts?.status === 'broken') return 'broken';
      return delegated.names.has(name) ? 'delegated' : 'others';
    };
    const zones = [...(state.configuration?.zones ?? [])];
    if (configuration()?.overwatch.delegation?.check_interval !== undefined) return zones;
    const waiting = zones.toSorted((a, b) => (lastRounds.get(a) ?? 0) - (lastRounds.get(b) ?? 0));
    return [...Map.groupBy(waiting, (name) => groupOf(name)).values()].flatMap((group) => group.slice(0, delegationLimits.zonesPerRound));
  }

  async function checkAll(): Promise<void> {
    for (const byZone of [lastChecks, lastRounds]) for (const name of byZone.keys()) if (!isServed(name)) byZone.delete(name);
    for (const list of [delegated, matched]) for (const name of list.names) if (!isServed(name)) await list.set(name, false);
    for (const name of seen.zones.keys()) if (!isServed(name)) seen.set(name, undefined);
    rounds += 1;
    let count = 0;
    for (const name of dueZones()) {
      if (stopping.signal.aborted || intervalMs() === undefined) return;
      lastRounds.set(name, rounds);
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
    const everyMs = intervalMs();
    const isDue = round === 'repeated';
    round = 'none';
    if (everyMs !== undefined && !stopping.signal.aborted)
      cancel = clock.schedule(clock.now() + (isDue ? 0 : waitMs(everyMs)), () => void run());
  }

  const currentFacts = (): readonly DelegationFacts[] =>
    intervalMs() === undefined ? [] : [...lastChecks].flatMap(([name, last]) => (last.facts && isServed(name) ? last.facts : []));

  function waitMs(everyMs: number): number {
    const ageMs = currentFacts().reduce((least, { since }) => Math.min(least, clock.now() - since), Number.POSITIVE_INFINITY);
    return Math.min(everyMs, Math.max(ageMs, delegationLimits.recheckMsMin));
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
