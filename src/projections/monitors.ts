/**
 * The state of each monitor, from the results of its checks. A result counts as `evaluate` decides:
 *
 *     result   over a critical limit   over a warning limit, or the certificate expires soon   counts as
 *     failed   any                     any                                                     failed
 *     ok       yes                     any                                                     failed
 *     ok       no                      yes                                                     slow
 *     ok       no                      no                                                      fast
 *
 * Two statuses with the thresholds of the monitor (`hysteresis.ts`) count them: availability (failed or not) and speed (slow or fast;
 * failed results do not count). Together:
 *
 *     availability   speed               status
 *     unknown        any                 unknown
 *     unhealthy      any                 down
 *     healthy        unhealthy           degraded
 *     healthy        healthy, unknown    up
 *
 * A changed URL begins anew. So does a result under another lease token if other nodes may have run the checks for long:
 *
 *     lease token   since the first scheduled time without a result   counts
 *     same          any                                               continue
 *     another       up to 5 min, as after a restart                   continue
 *     another       longer                                            begin anew
 *
 * Maintenance is computed for a moment (`schedule.ts`) and never stored.
 */
import type { DataOf, EventOf } from '../events/event.ts';
import { formatTime } from '../events/format-time.ts';
import { type MonitorSettings, type Phase, type PhaseLimits, phases } from '../events/settings/monitor.ts';
import { durationMs, durationText } from '../events/values/duration.ts';
import { applyThresholds, type SteadyStatus } from './hysteresis.ts';
import { scheduleOf } from './schedule.ts';

/** A result without the response, which may be large. */
export type MonitorResult = Omit<DataOf<'monitor.checked'>, 'monitor' | 'response'>;

/** A status from counted results. */
export interface Tally extends SteadyStatus {
  /** Whether the newest result was a success. */
  readonly ok: boolean;
  /** Reason of the newest failure; null: none has failed. */
  readonly reason: string | null;
}

/** Replaced by each event, never changed in place. */
export interface MonitorState {
  readonly source: DataOf<'monitor.defined'>['source'];
  readonly settings: MonitorSettings;
  /** The event that defined it last. */
  readonly position: number;
  readonly definedAt: number;
  readonly availability: Tally;
  readonly speed: Tally;
  /** The newest result; null: none. */
  readonly last: MonitorResult | null;
  /** Its position; 0: none. */
  readonly lastPosition: number;
  /** The newest scheduled time with a result, or recorded as missed; 0: none. */
  readonly scheduledUntil: number;
  /** Checks that were missed since the monitor was defined first. */
  readonly missed: number;
  /** The newest pause, which may have expired: see `activePause`. */
  readonly pause?: Pause | undefined;
}

export interface Pause extends Omit<DataOf<'monitor.paused'>, 'monitor'> {
  /** Name of the actor. */
  readonly by: string | null;
}

export function activePause({ pause }: Pick<MonitorState, 'pause'>, now: number): Pause | undefined {
  return pause !== undefined && pause.until > now ? pause : undefined;
}

/** id -> monitor. */
export type Monitors = Map<string, MonitorState>;

type MonitorEvent = EventOf<
  'monitor.defined' | 'monitor.removed' | 'monitor.checked' | 'monitor.missed' | 'monitor.paused' | 'monitor.resumed'
>;

/** Events about unknown monitors are ignored: a check may end after its monitor was removed. */
export function evolveMonitors(monitors: Monitors, event: MonitorEvent): void {
  if (event.type === 'monitor.defined') {
    const { id } = event.data.settings;
    monitors.set(id, defined(monitors.get(id), event));
    return;
  }
  const id = event.data.monitor;
  const monitor = monitors.get(id);
  if (monitor === undefined) return;
  if (event.type === 'monitor.removed') monitors.delete(id);
  else if (event.type === 'monitor.paused' || event.type === 'monitor.resumed') monitors.set(id, withPause(monitor, event));
  else monitors.set(id, event.type === 'monitor.checked' ? checked(monitor, event) : missed(monitor, event));
}

function defined(before: MonitorState | undefined, { data, position, at }: EventOf<'monitor.defined'>): MonitorState {
  const definition = { position, definedAt: at, ...data };
  if (before?.settings.url === data.settings.url) return { ...before, ...definition };
  return {
    availability: unknownSince(at),
    speed: unknownSince(at),
    last: null,
    lastPosition: 0,
    scheduledUntil: 0,
    missed: 0,
    ...(before?.pause && { pause: before.pause }),
    ...definition,
  };
}

function withPause({ pause: _earlier, ...monitor }: MonitorState, event: EventOf<'monitor.paused' | 'monitor.resumed'>): MonitorState {
  if (event.type === 'monitor.resumed') return monitor;
  return { ...monitor, pause: { reason: event.data.reason, until: event.data.until, by: event.actor?.name ?? null } };
}

function missed(monitor: MonitorState, { data: { to, checks } }: EventOf<'monitor.missed'>): MonitorState {
  return { ...monitor, scheduledUntil: Math.max(monitor.scheduledUntil, to), missed: monitor.missed + checks };
}

function checked(monitor: MonitorState, event: EventOf<'monitor.checked'>): MonitorState {
  const { monitor: _id, response: _response, ...last } = event.data;
  const isOutdated = isInterrupted(monitor, last);
  const { error, warning } = evaluate(monitor.settings, last);
  const availability = isOutdated ? unknownSince(event.at) : monitor.availability;
  const speed = isOutdated ? unknownSince(event.at) : monitor.speed;
  return {
    ...monitor,
    availability: counted(availability, error, event, monitor.settings),
    speed: error === null ? counted(speed, warning, event, monitor.settings) : speed,
    last,
    lastPosition: event.position,
    scheduledUntil: Math.max(monitor.scheduledUntil, last.scheduledAt),
  };
}

/** After a longer interruption, the results of this node say nothing about the present. */
const interruptionMsMax = 300_000;

/** Implements the third truth table above. */
function isInterrupted({ settings, last }: MonitorState, { token, scheduledAt }: MonitorResult): boolean {
  if (last === null || last.token === token) return false;
  const expectedAt = scheduleOf(settings).next(last.scheduledAt) ?? last.scheduledAt;
  return scheduledAt - expectedAt > interruptionMsMax;
}

function unknownSince(since: number): Tally {
  return { status: 'unknown', since, decidedBy: [], against: [], run: 0, ok: true, reason: null };
}

/** `reason`: of a failure; null: a success. */
function counted(before: Tally, reason: string | null, { at, position }: EventOf<'monitor.checked'>, settings: MonitorSettings): Tally {
  const ok = reason === null;
  const run = before.ok === ok ? before.run + 1 : 1;
  const tally = { ...before, against: [...before.against], run, ok, reason: reason ?? before.reason };
  applyThresholds(tally, ok, at, position, { failure: settings.failure_threshold, success: settings.success_threshold });
  return tally;
}

const resultFields = {
  dns: 'dnsUs',
  connect: 'connectUs',
  tls: 'tlsUs',
  first_byte: 'firstByteUs',
  transfer: 'transferUs',
  total: 'totalUs',
} as const satisfies Record<Phase, keyof MonitorResult>;

const phaseNames = {
  dns: 'name resolution',
  connect: 'connection',
  tls: 'TLS handshake',
  first_byte: 'first byte',
  transfer: 'transfer',
  total: 'check',
} as const satisfies Record<Phase, string>;

/** Remaining validity of the certificate that a `tls` monitor requires by default. */
const certificateExpiryOfTls = '14d';

/** Why a result counts as failed, or as slow; both null: neither. */
export function evaluate(
  { url, critical, warning, certificate_expiry: expiry = /^tls:/i.test(url) ? certificateExpiryOfTls : undefined }: MonitorSettings,
  result: MonitorResult,
): { readonly error: string | null; readonly warning: string | null } {
  const error = result.ok ? exceeded(critical, result) : (result.error ?? 'failed');
  return { error, warning: error === null ? (exceeded(warning, result) ?? expiring(expiry, result)) : null };
}

function exceeded(limits: PhaseLimits, result: MonitorResult): string | null {
  for (const phase of phases) {
    const limit = limits[phase];
    const us = result[resultFields[phase]];
    if (limit === undefined || us === null || us <= durationMs(limit) * 1_000) continue;
    return `${phaseNames[phase]} took ${durationText(Math.ceil(us / 1_000))}, limit ${limit}`;
  }
  return null;
}

function expiring(expiry: string | undefined, { certificateExpiresAt, startedAt }: MonitorResult): string | null {
  if (expiry === undefined || certificateExpiresAt === null || certificateExpiresAt - startedAt >= durationMs(expiry)) return null;
  return `certificate expires at ${formatTime(certificateExpiresAt)}`;
}

export const monitorStatuses = ['up', 'degraded', 'down', 'unknown'] as const;

export interface MonitorStatus {
  readonly status: (typeof monitorStatuses)[number];
  readonly since: number;
  /** As a sentence. */
  readonly reason: string;
  /** Positions of the results that caused it. */
  readonly causes: readonly number[];
}

/** Implements the second truth table above. */
export function monitorStatusOf({ availability, speed, last }: MonitorState): MonitorStatus {
  const { since, decidedBy: causes, reason } = availability;
  if (availability.status === 'unknown') {
    return { status: 'unknown', since, causes, reason: last === null ? 'not checked yet' : `too few results; the last failure: ${reason}` };
  }
  if (availability.status === 'unhealthy') return { status: 'down', since, causes, reason: `checks failed: ${reason}` };
  if (speed.status !== 'unhealthy') {
    // A recovery from degraded is newer than that from down.
    const newest = speed.since > since && speed.status === 'healthy' ? speed : availability;
    return { status: 'up', since: newest.since, causes: newest.decidedBy, reason: 'checks succeed' };
  }
  return {
    status: 'degraded',
    since: Math.max(since, speed.since),
    causes: speed.decidedBy,
    reason: `checks succeed, but ${speed.reason}`,
  };
}
