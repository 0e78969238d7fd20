/** Reports changed statuses of monitors, and logs them with each failed check. */
import type { Listener } from '../../engine/engine.ts';
import { certificateRemedy } from '../../events/health/certificate-remedy.ts';
import type { Logger } from '../../platform/logger.ts';
import { type MonitorState, type MonitorStatus, type Monitors, monitorStatusOf } from '../../projections/monitors/monitors.ts';

interface StatusChange {
  readonly id: string;
  readonly monitor: MonitorState;
  readonly before: MonitorStatus['status'];
  readonly now: MonitorStatus;
}

/** Checks that cannot run are a change, also if the status was unknown before. */
const keyOf = ({ status, basis }: MonitorStatus) => (basis === 'blocked' ? basis : status);

/** Compares with the statuses at the time of the call. */
function reportStatusChanges(monitors: Monitors, startedAt: number, onChange: (change: StatusChange) => void): Listener {
  const statuses = new Map(Array.from(monitors, ([id, monitor]) => [id, keyOf(monitorStatusOf(monitor, startedAt))]));
  return ({ cause }, state) => {
    if (!('event' in cause)) return;
    const { type, data, at } = cause.event;
    if (type === 'monitor.removed') statuses.delete(data.monitor);
    if (type !== 'monitor.checked' && type !== 'monitor.missed' && type !== 'monitor.defined') return;
    const id = type === 'monitor.defined' ? data.settings.id : data.monitor;
    const monitor = state.monitors.get(id);
    if (monitor === undefined) return;
    const now = monitorStatusOf(monitor, at);
    const before = statuses.get(id) ?? 'unknown';
    if (before === keyOf(now)) return;
    statuses.set(id, keyOf(now));
    onChange({ id, monitor, before: before === 'blocked' ? 'unknown' : before, now });
  };
}

export function logMonitors(monitors: Monitors, startedAt: number, logger: Pick<Logger, 'info' | 'warn'>): Listener {
  const changes = reportStatusChanges(monitors, startedAt, ({ id, monitor, before, now }) => {
    const details = { monitor: id, name: monitor.settings.name, from: before, to: now.status, reason: now.reason };
    if (now.status === 'up') logger.info(details, 'monitor status changed');
    else logger.warn(details, 'monitor status changed');
  });
  return (change, state) => {
    const { cause } = change;
    if ('event' in cause && cause.event.type === 'monitor.checked' && !cause.event.data.ok) {
      const { monitor, error: reason } = cause.event.data;
      const details = { monitor, name: state.monitors.get(monitor)?.settings.name, reason, remedy: certificateRemedy(reason) };
      // Operators of UptimeOAgent search for this message.
      logger.warn(details, 'Monitor execution failed');
    }
    changes(change, state);
  };
}
