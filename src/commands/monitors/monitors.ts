/**
 * Monitors are defined by the configuration and by a database. The events are the difference to the current ones:
 *
 *     listed by        current definition             event
 *     a source         none                           monitor.defined
 *     a source         by the same source, changed    monitor.defined
 *     a source         by the same source, equal      -
 *     configuration    by the database                monitor.defined: it replaces that of the database
 *     database         by the configuration           -
 *     not any more     by that source                 monitor.removed
 */

import { isSame } from '../../base/plain-data.ts';
import type { NewEvent } from '../../events/event.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import { isPush } from '../../events/settings/push-monitor.ts';
import type { MonitorState } from '../../projections/monitors/monitors.ts';
import type { State } from '../../projections/state.ts';
import type { DefineMonitors } from '../command.ts';
import { pushThresholds } from '../settings/push-monitors.ts';

/** The monitors of a configuration; only nodes in monitor mode have any. */
export function monitorsOf({ mode, monitor }: Configuration): readonly MonitorSettings[] {
  const listed = mode === 'monitor' ? (monitor?.monitors ?? []) : [];
  return listed.map((settings) => (isPush(settings) ? { ...settings, ...pushThresholds } : settings));
}

export function defineMonitors({ monitors }: DefineMonitors, state: State): readonly NewEvent[] {
  return monitorDifferences(state, 'database', monitors);
}

export function monitorDifferences(
  { monitors: current }: Pick<State, 'monitors'>,
  source: MonitorState['source'],
  listed: readonly MonitorSettings[],
): readonly NewEvent[] {
  const isListed = new Set(listed.map(({ id }) => id));
  const removed = [...current].filter(([id, monitor]) => monitor.source === source && !isListed.has(id));
  const defined = listed.filter((settings) => {
    const before = current.get(settings.id);
    if (before === undefined) return true;
    if (before.source !== source) return source === 'configuration';
    return !isSame(before.settings, settings);
  });
  return [
    ...removed.map(([monitor]): NewEvent => ({ type: 'monitor.removed', data: { monitor } })),
    ...defined.map((settings): NewEvent => ({ type: 'monitor.defined', data: { source, settings } })),
  ];
}
