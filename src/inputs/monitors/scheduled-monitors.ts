/** Converts the monitors of the state to scheduled checks: with their secrets, which the state does not contain. */

import type { MonitorSettings } from '../../events/settings/monitor.ts';
import { isPush } from '../../events/settings/push-monitor.ts';
import { expiryOf, isOutdated, type Monitors, type Tally } from '../../projections/monitors/monitors.ts';
import { intervalMsOf, type Schedule, scheduleOf } from '../../projections/monitors/schedule.ts';
import { restoreSecrets } from '../configuration/secrets.ts';
import type { CheckTarget } from '../health/check.ts';
import { monitorTarget } from '../health/monitor-target.ts';
import type { ScheduledMonitor } from './monitor-scheduler.ts';

/** From digest to plaintext. */
export type Secrets = Pick<ReadonlyMap<string, string>, 'get'>;

/** Returns the current list. Monitors are the same objects as in the last call, unless they changed or became outdated. */
export function scheduledMonitors(monitors: Monitors, secrets: Secrets): () => readonly ScheduledMonitor[] {
  let before = new Map<
    string,
    { readonly settings: MonitorSettings; readonly availability: Tally; readonly scheduled: ScheduledMonitor }
  >();
  return () => {
    const schedules = createSchedules();
    const now: typeof before = new Map();
    for (const [id, monitor] of monitors) {
      const { settings, definedAt, scheduledUntil, last, availability } = monitor;
      if (isPush(settings)) continue;
      const known = before.get(id);
      const outdatedAt = isOutdated(monitor) ? availability.since : 0;
      if (
        known?.settings === settings &&
        known.scheduled.target !== undefined &&
        (outdatedAt === 0 || known.availability === availability)
      ) {
        now.set(id, known);
        continue;
      }
      const target = checkTargetOfMonitor(settings, secrets);
      const timing = {
        schedule: schedules(settings),
        intervalMs: intervalMsOf(settings),
        doneUntil: Math.max(definedAt, scheduledUntil, outdatedAt),
      };
      const isConfirmed = availability.status === (availability.ok ? 'healthy' : 'unhealthy');
      const newest = last === null ? null : { at: last.scheduledAt, isConfirmed, certificateExpiresAt: expiryOf(monitor) };
      now.set(id, {
        settings,
        availability,
        scheduled: { id, settings, target, ...timing, definedAt, newest, passes: last?.ok === true, availability: availability.status },
      });
    }
    before = now;
    return Array.from(now.values(), ({ scheduled }) => scheduled);
  };
}

/** Monitors with the same cron expression share its computed times. */
function createSchedules(): (settings: MonitorSettings) => Schedule {
  const known = new Map<string, Schedule>();
  return (settings) => {
    if (settings.cron === undefined) return scheduleOf(settings);
    const key = `${settings.cron} ${settings.time_zone}`;
    return known.getOrInsertComputed(key, () => scheduleOf(settings));
  };
}

/** Undefined: a secret is unknown. This happens after a restart while the database is unreachable and its copy was deleted. */
export function checkTargetOfMonitor(settings: MonitorSettings, secrets: Secrets): CheckTarget | undefined {
  let isComplete = true;
  const get = (digest: string) => {
    const secret = secrets.get(digest);
    isComplete &&= secret !== undefined;
    return secret;
  };
  const restore = (text: string) => restoreSecrets(text, { get });
  const { url, headers, body } = settings;
  const complete = {
    ...settings,
    url: restore(url),
    ...(settings.proxy !== undefined && { proxy: restore(settings.proxy) }),
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, restore(value)])),
    ...(body !== undefined && { body: restore(body) }),
  };
  if (!isComplete) return undefined;
  const target = monitorTarget(complete);
  return { ...target, timeoutMs: Math.min(target.timeoutMs, intervalMsOf(settings)) };
}
