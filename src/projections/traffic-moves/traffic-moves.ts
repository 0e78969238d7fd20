/**
 * Drains of regions and shifts of names. Their shares are functions of the time, and a deadline at each step publishes the answers again.
 *
 *     the service has in the region   the region has for all services   the service follows
 *     a drain or a return             anything                          its own
 *     nothing                         a drain or a return               that of the region
 *     nothing                         nothing                           none: it keeps all clients
 *
 * A gradual drain or return has up to 20 equal steps, at least a second apart: the first at its start, and the last at its end.
 * The steps of a shift follow a clock that can stand still: `commands/traffic-moves/shift-clock.ts`.
 */

import { deleteNested, nestedValues } from '../../base/maps.ts';
import type { Mutable } from '../../base/mutable.ts';
import type { Actor, DataOf, EventOf, EventType, NewEvent } from '../../events/event.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { type Deadlines, earliest, type MutableDeadlines, setDeadline } from '../deadlines.ts';
import { type Registry, type Server, serversOf } from '../servers/registry.ts';

interface Recorded {
  readonly actor?: Actor | undefined;
  readonly position: number;
}

/** `to`: the share that the region keeps in the end; 0 for a drain, 1 for a return. `outSince`: see `drainedSince`. */
export type RegionDrain = Readonly<DataOf<'region.drained'>> & Recorded & { readonly to: 0 | 1; readonly outSince?: number | undefined };

/** region -> service, or `allServices` -> its drain or return. */
export type RegionDrains = ReadonlyMap<string, ReadonlyMap<string, RegionDrain>>;

export interface ShiftAbort {
  readonly node: string;
  readonly reason: string;
  readonly percent: number;
  readonly at: number;
  readonly position: number;
}

/** `countedMs` had counted for the steps at the time `at`. */
export interface ShiftClock {
  readonly countedMs: number;
  readonly at: number;
  /** Why it stands still; null: it runs. */
  readonly pausedFor: string | null;
}

interface ShiftProgress {
  readonly aborted?: ShiftAbort | undefined;
  /** Omitted: it has run since the start. */
  readonly clock?: ShiftClock | undefined;
  /** The addresses of the target whose failures are planned: `shift-targets.ts`. Omitted: none. */
  readonly stopped?: readonly { readonly address: string; readonly endedAt: number | null }[] | undefined;
}

/** An aborted shift stays until it is ended, replaced or expires, so that operators see it. */
export type TrafficShift = Readonly<Omit<DataOf<'shift.started'>, 'aborted'>> & Recorded & ShiftProgress;

/** service -> its shift. */
export type Shifts = ReadonlyMap<string, TrafficShift>;

/** The part of the state that drains and shifts use. */
interface MoveState {
  readonly at: number;
  readonly configuration: ActiveConfiguration | undefined;
  readonly registry: Registry;
  readonly deadlines: Deadlines;
  readonly regionDrains: RegionDrains;
  readonly shifts: Shifts;
}

interface MutableMoveState extends MoveState {
  readonly deadlines: MutableDeadlines;
  readonly regionDrains: Mutable<RegionDrains>;
  readonly shifts: Mutable<Shifts>;
}

export interface ActiveShift {
  readonly to: { readonly region: string } | { readonly addresses: readonly string[] };
  /** At most 1. 0: it was aborted, and the target gets no clients by its weight either. */
  readonly share: number;
}

export const allServices = '*';

const drainStepsMax = 20;
const drainStepMsMin = 1_000;

const noShares: ReadonlyMap<string, number> = new Map();

/** Whether two servers must not get its clients at the same time. */
export function hasOnePrimary(domain: Domain | undefined): boolean {
  return domain?.routing_algorithm === 'failover' && domain.failback === 'manual';
}

/**
 * For the regions of a service in the middle of a gradual drain or return, the share of their clients that they keep: strictly between 0
 * and 1. A service with one primary is not divided, so it moves with the last step of a drain.
 */
export function keptSharesOf(
  state: Pick<MoveState, 'configuration' | 'regionDrains' | 'at'>,
  service: string,
): ReadonlyMap<string, number> {
  let shares: Map<string, number> | undefined;
  for (const region of state.regionDrains.keys()) {
    const share = keptShare(drainOn(state, region, service), state.at);
    const domain = share > 0 && share < 1 ? state.configuration?.domains.get(service) : undefined;
    if (domain?.regions.includes(region) && !hasOnePrimary(domain)) (shares ??= new Map()).set(region, share);
  }
  return shares ?? noShares;
}

/** The stored reason of a shift begins with this mark if `failover --to` has started the shift. */
export const failoverMark = 'failover: ';

/**
 * Whether the shift is the choice of a standby, which no failure ends. After a change to `failback: manual`, clients must not return by
 * themselves, so a shift that is left over is aborted like a canary.
 */
export function isStandbyChoice({ configuration }: Pick<MoveState, 'configuration'>, shift: TrafficShift): boolean {
  const domain = configuration?.domains.get(shift.service);
  const isOfFailover = shift.reason.startsWith(failoverMark) && shift.steps[0] === 100 && shift.aborted === undefined;
  return isOfFailover && domain?.routing_algorithm === 'failover' && !hasOnePrimary(domain);
}

/** Whether the chosen standby has failed here, and has not been healthy for the `failback_delay` since. */
export const awaitsFailback = (state: MoveState, shift: TrafficShift): boolean => isPaused(shift) && isStandbyChoice(state, shift);

/** Undefined: there is none, its target has no server in the service, or it awaits the failback. */
export function shiftOf(state: MoveState, service: string): ActiveShift | undefined {
  const shift = state.shifts.get(service);
  if (shift !== undefined && awaitsFailback(state, shift)) return undefined;
  const to = shift && resolvedTarget(state, service, shift.to);
  return shift && to && { to, share: shift.aborted === undefined ? percentAt(shift, state.at) / 100 : 0 };
}

/** Undefined: it has no server in the service. */
export function resolvedTarget(state: MoveState, service: string, to: TrafficShift['to']): ActiveShift['to'] | undefined {
  const addresses = new Set(serversInUse(state, service).flatMap((server) => (isTarget(to, server) ? [server.address] : [])));
  if (addresses.size === 0) return undefined;
  return to.kind === 'region' ? { region: to.name } : { addresses: [...addresses] };
}

/** Implements the table above. */
export function drainOn({ regionDrains }: Pick<MoveState, 'regionDrains'>, region: string, service: string): RegionDrain | undefined {
  const ofRegion = regionDrains.get(region);
  return ofRegion?.get(service) ?? ofRegion?.get(allServices);
}

export function allDrains({ regionDrains }: Pick<MoveState, 'regionDrains'>): readonly RegionDrain[] {
  return nestedValues(regionDrains);
}

/** The name of its entry in the intent, and the key of its deadline. Only the region can contain a space. */
export function drainName({ region, service = allServices }: Pick<RegionDrain, 'region' | 'service'>): string {
  return `${service} ${region}`;
}

export function drainSubjectIn(name: string): Pick<RegionDrain, 'region' | 'service'> {
  const [service = '', ...words] = name.split(' ');
  return { region: words.join(' '), ...(service !== allServices && { service }) };
}

export function regionText({ region, service }: Pick<RegionDrain, 'region' | 'service'>): string {
  return `region ${region}${service === undefined ? '' : ` for ${service}`}`;
}

/** With its actor and reason. */
export function drainText(drain: RegionDrain): string {
  return `${regionText(drain)} ${drain.to === 0 ? 'drained' : 'undrained'}${drain.actor ? ` by ${drain.actor.name}` : ''}: ${drain.reason}`;
}

/** The number of intervals between the steps of a drain, and how many of them have passed. */
function intervalsOf({ from, to, overMs, startedAt }: RegionDrain, at: number): { readonly all: number; readonly passed: number } {
  const all = from === to ? 0 : Math.min(drainStepsMax - 1, Math.floor(overMs / drainStepMsMin));
  return { all, passed: all === 0 ? 0 : Math.min(all, Math.floor((Math.max(0, at - startedAt) * all) / overMs)) };
}

/** From 0 to 1. */
export function keptShare(drain: RegionDrain | undefined, at: number): number {
  if (drain === undefined) return 1;
  const { all, passed } = intervalsOf(drain, at);
  return passed === all ? drain.to : drain.from + ((drain.to - drain.from) * (passed + 1)) / (all + 1);
}

/** The time of the last step. */
export function completesAt(drain: RegionDrain): number {
  return drain.startedAt + (intervalsOf(drain, 0).all === 0 ? 0 : drain.overMs);
}

/** When the region lost its last clients, also by a drain that this one renews. 0: this node never had that drain. */
export function drainedSince(drain: RegionDrain): number {
  return drain.outSince ?? (drain.from === 0 ? 0 : completesAt(drain));
}

/** null: the drain or return is complete. */
export function nextDrainStepAt(drain: RegionDrain, at: number): number | null {
  const { all, passed } = intervalsOf(drain, at);
  return passed === all ? null : drain.startedAt + Math.ceil((drain.overMs * (passed + 1)) / all);
}

type TimedShift = Pick<TrafficShift, 'steps' | 'everyMs' | 'startedAt' | 'clock'>;

export const isPaused = ({ clock }: TimedShift): boolean => clock !== undefined && clock.pausedFor !== null;

/** When the shift would have started without its pauses. A pause that lasts is taken to end `at`. */
function countsFrom(shift: TimedShift, at: number): number {
  const { clock, startedAt } = shift;
  return clock === undefined ? startedAt : (isPaused(shift) ? at : clock.at) - clock.countedMs;
}

/** The time that has counted for the steps. It ends with the last one. */
export function stepTimeMs(shift: TimedShift, at: number): number {
  return Math.max(0, Math.min(at - countsFrom(shift, at), (shift.steps.length - 1) * shift.everyMs));
}

/** The time of the last step; during a pause, the earliest. */
export function lastStepAt(shift: TrafficShift, at: number): number {
  return shift.aborted?.at ?? countsFrom(shift, at) + (shift.steps.length - 1) * shift.everyMs;
}

/** The index of the step that applies. */
export function stepAt(shift: TimedShift, at: number): number {
  const { steps, everyMs } = shift;
  return everyMs === 0 ? steps.length - 1 : Math.floor(stepTimeMs(shift, at) / everyMs);
}

/** Of an aborted shift: the percentage that it had reached. */
export function percentAt(shift: TrafficShift, at: number): number {
  return shift.aborted?.percent ?? (shift.steps[stepAt(shift, at)] as number);
}

/** null: the last step applies, or the shift was aborted. During a pause: the earliest time. */
export function nextShiftStepAt(shift: TrafficShift, at: number): number | null {
  const next = stepAt(shift, at) + 1;
  return next === shift.steps.length || shift.aborted !== undefined ? null : countsFrom(shift, at) + next * shift.everyMs;
}

export function isTarget({ kind, name }: TrafficShift['to'], server: Server): boolean {
  return server[kind === 'dns_name' ? 'dnsName' : kind] === name;
}

/** The servers of a service in the regions of its domain. */
export function serversInUse({ configuration, registry }: MoveState, service: string): readonly Server[] {
  const regions = configuration?.domains.get(service)?.regions ?? [];
  return [...serversOf(registry, service)].filter(({ region }) => regions.includes(region));
}

/** The services whose answers a drain or return may change. */
export function servicesOfDrain(
  { configuration }: MoveState,
  { region, service }: Pick<RegionDrain, 'region' | 'service'>,
): readonly string[] {
  if (service !== undefined) return [service];
  return [...(configuration?.domains.values() ?? [])].filter(({ regions }) => regions.includes(region)).map(({ name }) => name);
}

/** The event as if its move had only the last step, for a preview. */
export function completed(event: NewEvent): NewEvent {
  if (event.type === 'shift.started') return { ...event, data: { ...event.data, steps: event.data.steps.slice(-1) } };
  if (event.type !== 'region.drained' && event.type !== 'region.undrained') return event;
  return event.data.overMs === 0 ? event : { ...event, data: { ...event.data, overMs: 0 } };
}

const hasEnded = ({ until }: { readonly until: number | null }, at: number) => until !== null && until <= at;

export const drainDueAt = (drain: RegionDrain, at: number): number | null => earliest([nextDrainStepAt(drain, at), drain.until]);
export const shiftDueAt = (shift: TrafficShift, at: number): number | null =>
  earliest([isPaused(shift) ? null : nextShiftStepAt(shift, at), shift.until]);

export function evolveRegionDrains(state: MutableMoveState, event: EventOf<'region.drained' | 'region.undrained'>): readonly string[] {
  const { type, data, actor, position } = event;
  const to = type === 'region.drained' ? 0 : 1;
  const known = drainOn(state, data.region, data.service ?? allServices);
  const renewal = to === 0 && data.from === 0 && known?.to === 0 && { outSince: drainedSince(known) };
  return putDrain(state, { ...data, to, ...(actor !== undefined && { actor }), position, ...renewal });
}

/** For the deadline of a step or of the end. */
export function stepDrain(state: MutableMoveState, name: string): readonly string[] {
  const { region, service = allServices } = drainSubjectIn(name);
  const drain = state.regionDrains.get(region)?.get(service);
  return drain === undefined ? [] : putDrain(state, drain);
}

function putDrain(state: MutableMoveState, drain: RegionDrain): readonly string[] {
  const { region, service = allServices } = drain;
  const isOver = hasEnded(drain, state.at);
  if (isOver) deleteNested(state.regionDrains, region, service);
  else state.regionDrains.getOrInsertComputed(region, () => new Map<string, RegionDrain>()).set(service, drain);
  setDeadline(state.deadlines, 'drain-step', drainName(drain), isOver ? null : drainDueAt(drain, state.at));
  return servicesOfDrain(state, drain);
}

export function evolveShifts(state: MutableMoveState, event: EventOf<Extract<EventType, `shift.${string}`>>): readonly string[] {
  const { type, data, actor, position, at } = event;
  const shift = state.shifts.get(data.service);
  if (type === 'shift.started') {
    const { aborted, ...started } = data;
    return putShift(state, data.service, {
      ...started,
      ...(actor && { actor }),
      position,
      ...(aborted && { aborted: { ...aborted, at, position } }),
      ...(shift?.stopped && { stopped: shift.stopped }),
    });
  }
  if (shift?.id !== data.id) return [];
  if (type === 'shift.ended') return putShift(state, data.service, undefined);
  if (type !== 'shift.aborted') {
    const clock = { countedMs: data.countedMs, at, pausedFor: type === 'shift.paused' ? data.reason : null };
    return putShift(state, data.service, { ...shift, clock });
  }
  return putShift(state, data.service, {
    ...shift,
    aborted: { node: data.node, reason: data.reason, percent: data.percent, at, position },
  });
}

/** For the deadline of a step or of the expiry. */
export function stepShift(state: MutableMoveState, service: string): readonly string[] {
  return putShift(state, service, state.shifts.get(service));
}

function putShift(state: MutableMoveState, service: string, shift: TrafficShift | undefined): readonly string[] {
  const isOver = shift === undefined || hasEnded(shift, state.at);
  if (isOver) state.shifts.delete(service);
  else state.shifts.set(service, shift);
  setDeadline(state.deadlines, 'shift-step', service, isOver ? null : shiftDueAt(shift, state.at));
  return [service];
}

export interface Moves {
  /** The share of their clients that regions keep during a gradual drain or return. */
  readonly kept: ReadonlyMap<string, number>;
  readonly shift: ActiveShift | undefined;
}

export function movesOf(state: MoveState, service: string): Moves {
  return { kept: keptSharesOf(state, service), shift: shiftOf(state, service) };
}

/** The shift that has moved all clients of the service, as `failover --to` a standby does. It may be aborted. */
export function completeShiftOf({ shifts, at }: Pick<MoveState, 'shifts' | 'at'>, service: string): TrafficShift | undefined {
  const shift = shifts.get(service);
  return shift !== undefined && percentAt(shift, at) === 100 ? shift : undefined;
}
