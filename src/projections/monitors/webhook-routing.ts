/**
 * Which monitors a webhook receives.
 *
 *     monitors   labels   receives
 *     -          -        all
 *     set        -        those with one of the ids
 *     -          set      those with all of the labels
 *     set        set      both groups
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';

export type Selectors = Pick<Configuration['webhooks'][number], 'monitors' | 'labels'>;

export function selectionOf({ monitors, labels }: Selectors): (monitor: Pick<MonitorSettings, 'id' | 'labels'>) => boolean {
  if (monitors === undefined && labels === undefined) return () => true;
  const [ids, wanted] = [new Set(monitors), Object.entries(labels ?? {})];
  return ({ id, labels: own }) => ids.has(id) || (wanted.length > 0 && wanted.every(([name, value]) => own?.[name] === value));
}
