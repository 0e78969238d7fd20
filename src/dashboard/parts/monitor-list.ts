/** How the page summarizes and orders monitors. */

import type { ResponseTo } from '../sources/routes.ts';
import { countText } from './time-text.ts';

export type Lease = ResponseTo<'GET /monitors'>['lease'];

export type Monitor = ResponseTo<'GET /monitors'>['monitors'][number];

export type Result = ResponseTo<'POST /monitors/:id/run'>;

export const phases = ['dns', 'connect', 'tls', 'first_byte', 'transfer'] as const;

/** The worst first. */
const conditions = ['down', 'failing', 'degraded', 'unknown', 'paused', 'maintenance', 'up', 'stale'] as const;
export type Condition = (typeof conditions)[number];

export const runsChecks = ({ state }: Lease): boolean => state === 'holder' || state === 'unconfirmed';

/**
 *     current   pause or maintenance   status     newest check   condition
 *     no        any                    any        any            stale
 *     yes       yes                    any        any            paused, maintenance
 *     yes       no                     not down   failed         failing
 *     yes       no                     any        any            the status
 */
export function conditionOf({ status, failing, pause, maintenance }: Monitor, isCurrent: boolean): Condition {
  if (!isCurrent) return 'stale';
  if (pause) return 'paused';
  if (maintenance) return 'maintenance';
  return failing && status !== 'down' ? 'failing' : status;
}

const problems: readonly Condition[] = ['down', 'failing', 'degraded'];
const isProblem = (condition: Condition): boolean => problems.includes(condition);

/** `2 down, 1 failing, 37 up`, or `40 monitors, all up`. */
export function monitorsHeadline(monitors: readonly Monitor[]): string {
  if (monitors.length === 0) return 'No monitors are defined';
  const all = monitors.map((monitor) => conditionOf(monitor, true));
  if (all.every((condition) => condition === 'up')) return `${countText(all.length, 'monitor')}, all up`;
  const counts = conditions.map((condition) => [all.filter((other) => other === condition).length, condition] as const);
  return counts
    .filter(([count]) => count > 0)
    .map(([count, condition]) => `${count.toLocaleString('en')} ${condition === 'maintenance' ? 'in maintenance' : condition}`)
    .join(', ');
}

export interface Section {
  readonly title: string;
  readonly monitors: readonly Monitor[];
}

const { compare } = new Intl.Collator('en', { numeric: true });

/** Problems of all groups, then each group, then monitors without one. Only monitors that match every word of `search`. */
export function monitorSectionsOf(monitors: readonly Monitor[], isCurrent: boolean, search: string): readonly Section[] {
  const words = search.toLowerCase().split(/\s+/);
  const found = monitors.filter((monitor) => {
    const { id, name, url, group, labels } = monitor;
    const pairs = Object.entries(labels).map((pair) => pair.join('='));
    const text = [id, name, url, group, conditionOf(monitor, isCurrent), ...pairs].join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  });
  const rankOf = (monitor: Monitor) => conditions.indexOf(conditionOf(monitor, isCurrent));
  found.sort((a, b) => rankOf(a) - rankOf(b) || compare(a.name, b.name));
  const wrong: Monitor[] = [];
  const groups = new Map<string, Monitor[]>();
  const others: Monitor[] = [];
  for (const monitor of found) {
    if (isProblem(conditionOf(monitor, isCurrent))) wrong.push(monitor);
    else if (monitor.group === null) others.push(monitor);
    else if (groups.get(monitor.group)?.push(monitor) === undefined) groups.set(monitor.group, [monitor]);
  }
  return [
    { title: 'Problems', monitors: wrong },
    ...Array.from(groups, ([title, members]) => ({ title, monitors: members })).sort((a, b) => compare(a.title, b.title)),
    { title: groups.size + wrong.length > 0 ? 'Other monitors' : 'Monitors', monitors: others },
  ].filter((section) => section.monitors.length > 0);
}
