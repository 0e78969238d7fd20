/**
 * Groups failed servers by what they have in common (`factors.ts`), in time linear in their number. `status` and the notifications
 * show the result. A server whose failure is planned (`failed-servers.ts`) is no cause.
 *
 *     the cause                                event               level
 *     is a shift that was aborted              shift_rolled_back   1, until the shift is ended, replaced or expires
 *     is a region that is down                 region_down         2 if a name has no healthy server, else 1
 *     leaves a name without a healthy server   no_healthy_server   2
 *     makes a name fail over                   failover            1
 *     otherwise                                none                0
 */

import { getOrCreate } from '../../base/maps.ts';
import type { Steps } from '../../base/steps.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { percentAt, type TrafficShift } from '../traffic-moves/traffic-moves.ts';
import { commonFactors, type Factor, type OwnView } from './factors.ts';
import { type Effect, type FailedServer, type Failures, failuresOf } from './failed-servers.ts';
import { type CauseEvent, namesMax } from './kinds.ts';

/** 0: not worth a notification. 1: a warning. 2: critical. */
export type Level = 0 | 1 | 2;

export interface Cause extends Omit<Factor, 'predicate'> {
  readonly event: CauseEvent | null;
  readonly level: Level;
  /** One sentence without a full stop. */
  readonly text: string;
  /** The most frequent error of its servers, or why a shift was rolled back. */
  readonly error: string;
  /** When its first server failed. */
  readonly since: number;
  readonly counts: { readonly servers: number; readonly names: number; readonly failover: number; readonly no_healthy_server: number };
  /** The first ones: those with the worst effect, then by name. */
  readonly names: readonly string[];
  /** Set if all its servers were taken out after they failed, or a gradual drain does so. */
  readonly drained?: true;
}

export interface Causes {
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
}

const effectLevels: Readonly<Record<Effect, Level>> = { no_healthy_server: 2, failover: 1, none: 0 };
const levelOf = ({ kind }: Factor, effect: Effect): Level => effectLevels[effect] || (kind === 'region' ? 1 : 0);

interface Group {
  readonly factor: Factor;
  readonly members: [FailedServer, ...FailedServer[]];
}

export function* causesOf(state: State, view: OwnView): Steps<Causes> {
  const failures = yield* failuresOf(state);
  const factorsOf = commonFactors(state, failures, view);
  const groups = new Map<string, Group>();
  const keysOfNames = new Map<string, Set<string>>();
  const keysOfRegions = new Map<string, Set<string>>();
  const lasting = new Map<string, Level>();
  const keep = (key: string, level: Level) => level > (lasting.get(key) ?? 0) && lasting.set(key, level);
  for (const failed of failures.failed) {
    const factors = factorsOf(failed);
    for (const factor of factors) keep(factor.key, failed.isPlanned ? 1 : levelOf(factor, failed.effect));
    if (failed.isPlanned) continue;
    const [factor] = factors;
    const group = groups.get(factor.key);
    if (group === undefined) groups.set(factor.key, { factor, members: [failed] });
    else group.members.push(failed);
    getOrCreate(keysOfNames, failed.server.service, () => new Set()).add(factor.key);
    getOrCreate(keysOfRegions, failed.server.region, () => new Set()).add(factor.key);
    yield;
  }
  for (const key of keysOfAbsentAgents(state, failures)) keep(key, 2);
  const rollbacks = [...state.shifts.values()].flatMap(rollbackOf);
  for (const { key, level, names } of rollbacks) {
    keep(key, level);
    for (const name of names) getOrCreate(keysOfNames, name, () => new Set()).add(key);
  }
  const causes = [...Array.from(groups.values(), causeOf), ...rollbacks];
  causes.sort((a, b) => b.level - a.level || b.counts.names - a.counts.names || (a.key < b.key ? -1 : 1));
  return { causes, keysOfNames, keysOfRegions, lasting };
}

/** The servers of a stale agent are removed after some minutes, which is no recovery. */
function* keysOfAbsentAgents({ trust, liveness, registry }: State, { tallies }: Failures): Iterable<string> {
  for (const { agent, region, services } of trust.values()) {
    const { staleSince = null, left = false } = liveness.get(agent) ?? {};
    if (staleSince === null) continue;
    const emptied = [...services].filter((service) => serversOf(registry, service)[Symbol.iterator]().next().done);
    if (left && emptied.length === 0) continue;
    yield* [`agent:${agent}`, `hosts:${region}`, ...emptied.map((service) => `name:${service}`)];
    if ((tallies.get(`region:${region}`)?.healthy ?? 0) === 0) yield `region:${region}`;
  }
}

function rollbackOf(shift: TrafficShift): readonly Cause[] {
  const { service, id, to, aborted } = shift;
  if (aborted === undefined) return [];
  const text = `the shift of ${service} to ${to.name} was rolled back at ${percentAt(shift, aborted.at)} %: ${aborted.reason}`;
  const counts = { servers: 0, names: 1, failover: 0, no_healthy_server: 0 };
  const identity = { kind: 'shift', key: `shift:${service}:${id}`, subject: `shift of ${service}` } as const;
  return [{ ...identity, event: 'shift_rolled_back', level: 1, text, error: aborted.reason, since: aborted.at, counts, names: [service] }];
}

function causeOf({ factor, members }: Group): Cause {
  const { predicate, ...identity } = factor;
  const levels = new Map<string, Level>();
  for (const { server, effect } of members) {
    if (effectLevels[effect] >= (levels.get(server.service) ?? 0)) levels.set(server.service, effectLevels[effect]);
  }
  const namesAt = (level: Level) => [...levels].flatMap(([name, own]) => (own === level ? [name] : []));
  const [emptied, moved, others] = [namesAt(2), namesAt(1), namesAt(0)];
  const effect = worstEffect(emptied, moved);
  const names = [...firstNames(emptied), ...firstNames(moved), ...firstNames(others)].slice(0, namesMax);
  const first = members.reduce((a, b) => (b.status.since < a.status.since ? b : a));
  const [one, many] = [members.length === 1, levels.size > 1];
  const servers = `${members.length} ${one ? 'server' : 'servers'} of ${many ? `${levels.size} names` : names[0]} ${one ? 'fails' : 'fail'}`;
  const subjectOf = ({ length }: readonly string[]) => (many ? `${length} ${length === 1 ? 'name' : 'names'}` : 'the name');
  const [error, count] = mostFrequentError(members);
  const share = count === members.length ? '' : `, ${count} of them`;
  const parts = [
    `${factor.kind === 'name' ? '' : `${factor.subject} ${predicate}: `}${servers}${share} with "${error}"`,
    ...(emptied.length > 0 ? [`${subjectOf(emptied)} ${emptied.length === 1 ? 'has' : 'have'} no healthy server`] : []),
    ...(moved.length > 0 ? [`${subjectOf(moved)} failed over`] : []),
  ];
  return {
    ...identity,
    event: eventOf(factor, effect),
    level: levelOf(factor, effect),
    text: parts.join(', '),
    error,
    since: first.status.since,
    counts: { servers: members.length, names: levels.size, failover: moved.length, no_healthy_server: emptied.length },
    names,
    ...(members.every(({ isDrained }) => isDrained) && { drained: true }),
  };
}

function worstEffect(emptied: readonly string[], moved: readonly string[]): Effect {
  if (emptied.length > 0) return 'no_healthy_server';
  return moved.length > 0 ? 'failover' : 'none';
}

function eventOf({ kind }: Factor, effect: Effect): CauseEvent | null {
  if (kind === 'region') return 'region_down';
  return effect === 'none' ? null : effect;
}

function mostFrequentError(members: readonly FailedServer[]): readonly [error: string, count: number] {
  const counts = new Map<string, number>();
  for (const { error } of members) counts.set(error, (counts.get(error) ?? 0) + 1);
  return [...counts].reduce((a, b) => (b[1] > a[1] ? b : a));
}

/** Without sorting all of them. */
function firstNames(names: readonly string[]): readonly string[] {
  let first: readonly string[] = [];
  for (const name of names)
    if (first.length < namesMax || name < (first.at(-1) as string)) first = [...first, name].sort().slice(0, namesMax);
  return first;
}
