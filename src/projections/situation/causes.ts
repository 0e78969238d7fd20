/**
 * Groups failed servers into causes by what the servers have in common (`factors.ts`). The time is linear in the number of failed servers.
 * `status` and the notifications show the causes. A planned failure (`failed-servers.ts`) creates no cause.
 *
 *     the cause                                            event
 *     is a shift that was aborted                          shift_rolled_back, until the shift is ended, replaced or expires
 *     is a region that is down                             region_down
 *     leaves a name without a server that works            no_healthy_server
 *     is a failed server that a freeze keeps in answers    held_server_failed
 *     fails only here, and clients are not affected        overwatch_blind
 *     makes a name fail over                               failover
 *     works for a peer that is cut off                     none: `hosts-cut-off` reports it
 *     leaves a name no standby, one server, or no IPv4     no_standby
 *     otherwise                                            none
 *
 * A cause is critical if one of its names is down because of it (`service.ts`), or if a freeze keeps a server that its agent reports
 * as dead. `cause-text.ts` has its words.
 */

import type { Steps } from '../../base/steps.ts';
import { isLogReader } from '../agents/reader-tokens.ts';
import { createKeptViews, type KeptViews } from '../kept-views.ts';
import type { ServedZone } from '../provider/served-zone.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { commonFactors, type Factor, type OwnView } from './factors.ts';
import { type FailedServer, type Failures, failuresOf, groupsOf } from './failed-servers.ts';
import type { CauseEvent } from './kinds.ts';
import { type Service, serviceOf } from './service.ts';

/** 0: not worth a notification. 1: a warning. 2: critical. */
export type Level = 0 | 1 | 2;

export interface Cause extends Factor {
  readonly event: CauseEvent | null;
  readonly level: Level;
  /** When its first server failed. */
  readonly since: number;
  readonly counts: { readonly servers: number; readonly names: number; readonly failover: number; readonly no_healthy_server: number };
  /** Those with the worst event first. */
  readonly names: readonly string[];
  readonly members: readonly FailedServer[];
  /** Whether no server of its hosts works, and whether none even accepts a connection. */
  readonly areHostsDown: boolean;
  readonly areHostsDead: boolean;
  /** Whether its visitors wait only for the provider, which usually follows within seconds. */
  readonly isUnwritten: boolean;
}

export interface Causes extends Pick<Failures, 'doubted' | 'compared'> {
  /** The worst first, then those of the most names. */
  readonly causes: readonly Cause[];
  /** name -> the keys of its causes. */
  readonly keysOfNames: ReadonlyMap<string, ReadonlySet<string>>;
  /** region -> the keys of the causes of its servers. */
  readonly keysOfRegions: ReadonlyMap<string, ReadonlySet<string>>;
  /**
   * key -> level, of all that is not over. That includes a host whose region has failed too, servers that were drained after they failed,
   * and those that were removed because their agent is gone.
   */
  readonly lasting: ReadonlyMap<string, Level>;
  readonly served?: ServedZone | undefined;
}

export const noCauses: Causes = {
  causes: [],
  keysOfNames: new Map(),
  keysOfRegions: new Map(),
  lasting: new Map(),
  doubted: [],
  compared: new Map(),
};

/** The worst first. */
const events = ['no_healthy_server', 'held_server_failed', 'overwatch_blind', 'failover', 'no_standby', null] as const;

interface Member {
  readonly failed: FailedServer;
  readonly event: (typeof events)[number];
  readonly level: Level;
  readonly isUnwritten: boolean;
}

/** `views`: of this state. */
export function* causesOf(state: State, view: OwnView, views: KeptViews = createKeptViews(state)): Steps<Causes> {
  const { served } = view;
  const failures = yield* failuresOf(views, view.peerResults);
  const { doubted, compared } = failures;
  const factorsOf = commonFactors(state, failures, view);
  const groups = new Map<string, { readonly factor: Factor; readonly members: Member[] }>();
  const keysOfNames = new Map<string, Set<string>>();
  const keysOfRegions = new Map<string, Set<string>>();
  const lasting = new Map<string, Level>();
  const keep = (key: string, level: Level) => level > (lasting.get(key) ?? 0) && lasting.set(key, level);
  let service: Service | undefined;
  for (const failed of failures.failed) {
    const { service: name, region } = failed.server;
    const factors = factorsOf(failed);
    for (const { key } of failed.isPlanned ? factors : []) keep(key, 1);
    if (failed.isPlanned) continue;
    if (service?.name !== name) service = serviceOf(state, name, { views, served, compared });
    if (service === undefined) continue;
    const member = memberOf(failed, service, served);
    for (const each of factors) keep(each.key, levelOf(each, member.level));
    const [factor] = factors;
    groups.getOrInsertComputed(factor.key, () => ({ factor, members: [] })).members.push(member);
    keysOfNames.getOrInsertComputed(name, () => new Set()).add(factor.key);
    keysOfRegions.getOrInsertComputed(region, () => new Set()).add(factor.key);
    yield;
  }
  for (const key of keysOfAbsentAgents(state, failures)) keep(key, 2);
  const causes = rollbacksIn(state);
  for (const { key, names } of causes) for (const name of names) keysOfNames.getOrInsertComputed(name, () => new Set()).add(key);
  for (const { factor, members } of groups.values()) yield void causes.push(causeOf(factor, members, failures, served));
  causes.sort((a, b) => b.level - a.level || b.counts.names - a.counts.names || (a.key < b.key ? -1 : 1));
  return { causes, keysOfNames, keysOfRegions, lasting, doubted, compared, served };
}

const levelOf = ({ kind }: Factor, level: Level): Level => level || (kind === 'region' ? 1 : 0);

/** Implements the table above for one server. It reads nothing of the service that the passing of time changes. */
function memberOf(failed: FailedServer, { name, reason, isDown, blamed }: Service, served: ServedZone | undefined): Member {
  const { server, loss, isHeld, evidence, status } = failed;
  const isUnwritten = reason === 'unwritten' && !isHeld;
  const as = (event: Member['event'], isCritical = false): Member => ({
    failed,
    event,
    isUnwritten,
    level: isCritical ? 2 : (Number(event !== null) as Level),
  });
  if (served?.worksForPeer(name, server.address)) return as(null);
  if (isHeld) return as('held_server_failed', evidence === 'dead');
  if (reason === 'reached') return as(evidence === 'reached' ? 'overwatch_blind' : null);
  // A freeze may leave visitors on a failed server that was kept, whose name has lost nothing by its tiers.
  const isLast = loss === 'all' || (loss !== 'primary' && reason === 'failed' && blamed.includes(server.address));
  if (isLast && isDown && !isUnwritten) return as('no_healthy_server', true);
  const records = served?.names.get(name);
  // The provider may have served a standby of this overwatch, as after a partition.
  const wasServed = records?.former.includes(server.address) && records.changedAt + 1_000 * records.ttlSeconds >= status.since;
  if (loss === 'all' || loss === 'primary' || isUnwritten || (loss === 'standby' && wasServed)) return as('failover');
  return as(loss === 'none' && reason !== 'no-ipv4' ? null : 'no_standby');
}

/** The servers of a stale agent are removed after some minutes, which is no recovery. */
function* keysOfAbsentAgents({ trust, liveness, registry }: State, { tallies }: Failures): Iterable<string> {
  for (const { agent, region, services } of trust.values()) {
    const { staleSince = null, left = false } = liveness.get(agent) ?? {};
    if (staleSince === null || isLogReader({ services })) continue;
    const emptied = [...services].filter((service) => serversOf(registry, service)[Symbol.iterator]().next().done);
    if (left && emptied.length === 0) continue;
    yield* [`agent:${agent}`, `hosts:${region}`, ...emptied.map((service) => `name:${service}`)];
    if ((tallies.get(`region:${region}`)?.healthy ?? 0) === 0) yield `region:${region}`;
  }
}

function rollbacksIn({ shifts }: State): Cause[] {
  return [...shifts.values()].flatMap(({ service, id, aborted }): readonly Cause[] => {
    if (aborted === undefined) return [];
    const factor = { kind: 'shift', key: `shift:${service}:${id}`, subject: `shift of ${service}`, predicate: 'was rolled back' } as const;
    const counts = { servers: 0, names: 1, failover: 0, no_healthy_server: 0 };
    const hosts = { members: [], areHostsDown: false, areHostsDead: false, isUnwritten: false };
    return [{ ...factor, ...hosts, event: 'shift_rolled_back', level: 1, since: aborted.at, counts, names: [service] }];
  });
}

function causeOf(factor: Factor, all: readonly Member[], { tallies }: Failures, served: ServedZone | undefined): Cause {
  const ranks = new Map<string, number>();
  for (const { failed, event } of all)
    ranks.set(failed.server.service, Math.min(events.indexOf(event), ranks.get(failed.server.service) ?? Infinity));
  const byEvent = events.map((_, wanted) => [...ranks].flatMap(([name, rank]) => (rank === wanted ? name : [])).sort());
  const countOf = (event: Member['event']) => byEvent[events.indexOf(event)]?.length ?? 0;
  const members = all.map(({ failed }) => failed);
  const level = all.reduce<Level>((worst, each) => (each.level > worst ? each.level : worst), 0);
  const isUnited = members.every(({ server }) => served?.worksForPeer(server.service, server.address));
  // A silent peer may only be cut off, which its note at the provider shows within seconds.
  const isUndecided = served !== undefined && served.awaited.length > 0 && served.failure === undefined;
  const event = factor.kind === 'region' ? 'region_down' : (events.find((each) => countOf(each) > 0) ?? null);
  const areHostsDown = members.every(({ server }) => tallies.get(groupsOf(server).host)?.healthy === 0);
  return {
    ...factor,
    event: isUndecided || isUnited ? null : event,
    level: levelOf(factor, level),
    since: members.reduce((first, { status }) => Math.min(first, status.since), Infinity),
    counts: { servers: members.length, names: ranks.size, failover: countOf('failover'), no_healthy_server: countOf('no_healthy_server') },
    names: byEvent.flat(),
    members,
    areHostsDown,
    areHostsDead: areHostsDown && !members.some(({ errorKind }) => errorKind === 'status' || errorKind === 'timeout'),
    isUnwritten: level < 2 && all.some(({ isUnwritten }) => isUnwritten),
  };
}
