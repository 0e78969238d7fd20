/**
 * Thirty days of a monitor node with four monitors: outages, slow hours, pauses, a maintenance window, a stop of the node, and two days in
 * which another node has the lease. The same `end` gives the same events.
 */
import { hostname } from 'node:os';
import { join } from 'node:path';
import { datacenterLease } from '../../src/cluster/leases/lease-store.ts';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import type { EventLog } from '../../src/engine/log/log.ts';
import type { NewEvent } from '../../src/events/event.ts';
import type { MonitorSettings } from '../../src/events/settings/monitor.ts';
import { scheduleOf } from '../../src/projections/monitors/schedule.ts';
import { monitor, monitorChecked, monitorMissed } from './given-monitors.ts';

export type TimedEvent = NewEvent & { readonly at: number };

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];

/** `url`: of a server on this machine. */
export function monthMonitors(url: string): MonitorSettings[] {
  return [
    monitor({ id: 'shop', name: 'Shop', url, interval: '5m', warning: { total: '500ms' } }),
    monitor({ id: 'api', name: 'API', url, interval: '10m', maintenance: [{ cron: '45 23 * * 0', duration: '30m' }] }),
    monitor({ id: 'search', name: 'Search', url, cron: '*/15 * * * *' }),
    monitor({ id: 'reports', name: 'Reports', url, interval: '6h' }),
  ];
}

/** In order of time. Monitors other than those of `monthMonitors` have no outages. */
export function simulatedMonth(monitors: readonly MonitorSettings[], end: number): TimedEvent[] {
  const start = end - 30 * day;
  const period = (days: number, lengthMs: number) => [start + days * day, start + days * day + lengthMs] as const;
  const contains = ([from, to]: readonly [number, number], time: number) => time >= from && time < to;
  const [stopped, standby, slow] = [period(9.25, 3 * hour), period(14, 2 * day), period(24.5, 5 * hour)];
  const outages = [
    { id: 'shop', during: period(3.5, 47 * minute), error: 'status 503, expected 200-299' },
    { id: 'shop', during: period(20, 3 * hour), error: 'connection refused' },
    { id: 'shop', during: period(29.5, 20 * minute), error: 'timeout after 10s' },
    { id: 'api', during: period(13.75, 3 * day), error: 'status 502, expected 200-299' },
    { id: 'reports', during: period(4, 4 * day), error: 'certificate has expired' },
  ];
  const lease = datacenterLease('default');
  const events: TimedEvent[] = [
    ...monitors.map((settings): TimedEvent => ({ at: start, type: 'monitor.defined', data: { source: 'configuration', settings } })),
    { at: start, type: 'lease.gained', data: { lease, token: 1, beganAt: start } },
    { at: standby[0], type: 'lease.lost', data: { lease, token: 1, reason: 'another node has it' } },
    { at: standby[1], type: 'lease.gained', data: { lease, token: 3, beganAt: standby[1] } },
    { at: start + 20 * day + hour, type: 'monitor.paused', data: { monitor: 'shop', reason: 'database move', until: start + 21 * day } },
    { at: start + 20 * day + 2 * hour, type: 'monitor.resumed', data: { monitor: 'shop' } },
    { at: start + 26 * day, type: 'monitor.paused', data: { monitor: 'search', reason: 'new index', until: start + 27.5 * day } },
  ];
  let seed = 1;
  const random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  for (const settings of monitors) {
    const { id } = settings;
    const schedule = scheduleOf(settings);
    const missed = schedule.between(stopped[0] - 1, stopped[1] - 1);
    if (missed)
      events.push({ at: stopped[1], ...monitorMissed({ monitor: id, from: missed.first, to: missed.last, checks: missed.count }) });
    for (let time = schedule.next(start)!; time < end - minute; time = schedule.next(time)!) {
      if (contains(stopped, time) || contains(standby, time)) continue;
      const outage = outages.find((one) => one.id === id && contains(one.during, time));
      const error = outage?.error ?? (id === 'search' && random() < 0.003 ? 'connection reset' : null);
      const firstByteUs = Math.round(20_000 / (1.1 - random()) + (id === 'shop' && contains(slow, time) ? 700_000 : 0));
      const totalUs = error === null ? firstByteUs + 70_000 : 10_000_000;
      const times = { scheduledAt: time, startedAt: time + 1, token: time < standby[0] ? 1 : 3, firstByteUs, totalUs };
      const result = monitorChecked(error === null ? 'ok' : 'failed', { monitor: id, address: '127.0.0.1', error, ...times });
      events.push({ at: time + Math.ceil(totalUs / 1_000), ...result });
    }
  }
  return events.sort((a, b) => a.at - b.at);
}

export async function appendAll(log: EventLog, events: Iterable<TimedEvent>): Promise<void> {
  for (const { at, ...event } of events) await log.append([event as NewEvent], at, { sync: false });
  await log.sync();
}

/**
 * Makes `folder` the data directory of a node whose month ends now. Start it with the same monitors; it summarizes the log within seconds.
 * Returns the events.
 */
export async function writeMonthFolder(folder: string, monitors: readonly MonitorSettings[], end = Date.now()): Promise<TimedEvent[]> {
  const log = await openLevelLog({ directory: join(folder, 'log'), node: hostname() });
  const events = simulatedMonth(monitors, end);
  await appendAll(log, events);
  await log.close();
  return events;
}
