/** Problems of push monitors, and of their settings on other monitors. */

import { isSame } from '../../base/plain-data.ts';
import { type MonitorSettings, monitorSettings } from '../../events/settings/monitor.ts';
import { isPush, pushSettings, pushUrl } from '../../events/settings/push-monitor.ts';
import { type ConfigurationPath, type ConfigurationProblem, error } from './problem.ts';

/** Every other setting is about a check. */
const used = new Set<string>([
  ...['id', 'name', 'url', 'interval', 'cron', 'time_zone', 'warning', 'critical', 'maintenance', 'labels', 'group', 'public'],
  ...Object.keys(pushSettings),
]);

/** Each call decides: the next one may be a day later. */
export const pushThresholds = { failure_threshold: 1, success_threshold: 1 } as const;

export function* pushProblems(settings: MonitorSettings, path: ConfigurationPath): Iterable<ConfigurationProblem> {
  if (!isPush(settings)) {
    for (const name of Object.keys(pushSettings)) {
      if (Reflect.get(settings, name) === undefined) continue;
      yield error([...path, name], 'applies only to push monitors', `remove it, or write url: "${pushUrl}"`);
    }
    return;
  }
  if (settings.token === undefined)
    yield error([...path, 'token'], 'a push monitor requires a token', 'create one with: openssl rand -hex 16');
  if (settings.interval === undefined && settings.cron === undefined)
    yield error([...path, 'interval'], 'a push monitor requires the schedule of its job', 'add interval or cron');
  const defaults = monitorSettings.parse({ id: settings.id, url: pushUrl });
  for (const [name, value] of Object.entries(settings)) {
    if (used.has(name) || value === Reflect.get(pushThresholds, name) || isSame(value, Reflect.get(defaults, name))) continue;
    yield error([...path, name], 'has no effect for push', 'remove it; grace sets how late a call may be');
  }
  for (const limits of ['warning', 'critical'] as const) {
    for (const phase of Object.keys(settings[limits]).filter((name) => name !== 'total'))
      yield error([...path, limits, phase], 'has no effect for push', 'write total: it limits the duration of the job');
  }
}
