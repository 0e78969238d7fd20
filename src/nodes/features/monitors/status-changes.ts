/** Reports changed statuses of monitors, and logs them with each failed check. */
import type { Listener } from '../../../engine/engine.ts';
import { certificateRemedy } from '../../../events/certificate-remedy.ts';
import type { Logger } from '../../../platform/logger.ts';
import { type MonitorState, type MonitorStatus, type Monitors, monitorStatusOf } from '../../../projections/monitors.ts';

interface StatusChange {
  readonly id: string;
  readonly monitor: MonitorState;
  readonly before: MonitorStatus['status'];
  readonly now: MonitorStatus;
}

/** Compares with the statuses at the time of the call. */
function reportStatusChanges(monitors: Monitors, onChange: (change: StatusChange) => void): Listener {
  const statuses = new Map(Array.from(monitors, ([id, monitor]) => [id, monitorStatusOf(monitor).status]));
  return ({ cause }, state) => {
    if (!('event' in cause)) return;
    const { type, data } = cause.event;
    if (type === 'monitor.removed') statuses.delete(data.monitor);
    if (type !== 'monitor.checked' && type !== 'monitor.defined') return;
    const id = type === 'monitor.checked' ? data.monitor : data.settings.id;
    const monitor = state.monitors.get(id);
    if (monitor === undefined) return;
    const now = monitorStatusOf(monitor);
    const before = statuses.get(id) ?? 'unknown';
    if (before === now.status) return;
    statuses.set(id, now.status);
    onChange({ id, monitor, before, now });
  };
}

export function logMonitors(monitors: Monitors, logger: Pick<Logger, 'info' | 'warn'>): Listener {
  const changes = reportStatusChanges(monitors, ({ id, monitor, before, now }) => {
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
