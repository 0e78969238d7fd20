/** Monitors as `GET /api/v1/monitors` returns them, and how the page summarizes and orders them. */
import { countText } from './time-text.ts';

export interface MonitorList {
  readonly monitors: readonly Monitor[];
  readonly lease: Lease;
  readonly webhooks: readonly { readonly name: string; readonly error: string | null }[];
}

export interface Lease {
  readonly state: 'holder' | 'unconfirmed' | 'standby' | 'unknown';
  readonly holder?: string;
}

export interface Monitor {
  readonly id: string;
  readonly name: string;
  readonly group: string | null;
  readonly labels?: Readonly<Record<string, string>>;
  readonly url: string;
  readonly status: 'up' | 'degraded' | 'down' | 'unknown';
  readonly failing: boolean;
  readonly since: string;
  readonly reason: string;
  readonly maintenance: boolean;
  readonly pause: { readonly reason: string; readonly until: string; readonly by: string | null } | null;
  readonly last: (Result & { readonly started_at: string }) | null;
}

export interface Result {
  readonly ok: boolean;
  readonly error: string | null;
  readonly warning: string | null;
  readonly http_status: number | null;
  readonly address: string | null;
  readonly timings: Phases & { readonly total: number };
  readonly certificate_expires_at: string | null;
}

export const phases = ['dns', 'connect', 'tls', 'first_byte', 'transfer'] as const;
export type Phases = Readonly<Record<(typeof phases)[number], number | null>>;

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
export function sectionsOf(monitors: readonly Monitor[], isCurrent: boolean, search: string): readonly Section[] {
  const words = search.toLowerCase().split(/\s+/);
  const found = monitors.filter((monitor) => {
    const { id, name, url, group, labels = {} } = monitor;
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
