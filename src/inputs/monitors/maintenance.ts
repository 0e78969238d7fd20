/** Whether a monitor is paused or in a maintenance window now. The answer is kept until a window begins or ends, because it takes long to compute. */
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import type { Clock } from '../../platform/clock.ts';
import { activePause, type MonitorState } from '../../projections/monitors/monitors.ts';
import { type Maintenance, maintenanceAt } from '../../projections/monitors/schedule.ts';

export function createMaintenance(clock: Pick<Clock, 'now'>): (monitor: Pick<MonitorState, 'settings' | 'pause'>) => boolean {
  const known = new WeakMap<MonitorSettings, Maintenance>();
  return (monitor) => {
    const { settings } = monitor;
    const now = clock.now();
    if (activePause(monitor, now) !== undefined) return true;
    if (settings.maintenance.length === 0) return false;
    let maintenance = known.get(settings);
    if (maintenance === undefined || (maintenance.until !== null && maintenance.until <= now)) {
      maintenance = maintenanceAt(settings, now);
      known.set(settings, maintenance);
    }
    return maintenance.isActive;
  };
}
