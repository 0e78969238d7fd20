/**
 * Converts events for `events export` of 0.3.0 and 0.4.0, which stops at an event that its own catalogue rejects, and at a missing position.
 *
 *     the event has                            result
 *     a type that the release lacks            a `log.gap` that names the type
 *     fields or settings that it lacks         the event without them, at the version of that release
 *     a value that it lacks, such as an ALIAS  the value stays, so the command line asks for its own upgrade
 *     nothing new                              the same data, at the version of 0.3.0 if that can hold it
 */
import { fourthRelease } from '../base/compatibility/mode.ts';
import type { Steps } from '../base/steps.ts';
import { catalogue, type Envelope, type Event, type EventType } from './event.ts';

export type ExportingRelease = '0.3' | '0.4';

/** The newest version that each release reads; 0: none. Other types have not changed since 0.3.0. */
const lastVersions: Partial<Record<EventType, Record<ExportingRelease, number>>> = {
  'log.checkpoint': { '0.3': 10, '0.4': 11 },
  'configuration.changed': { '0.3': 2, '0.4': 3 },
  'cluster.reported': { '0.3': 1, '0.4': 2 },
  'dns_name.resolved': { '0.3': 1, '0.4': 1 },
  'alias.resolved': { '0.3': 0, '0.4': 1 },
  'balancer.reported': { '0.3': 0, '0.4': 1 },
  'cluster.bound': { '0.3': 0, '0.4': 1 },
  'latency.sampled': { '0.3': 0, '0.4': 1 },
  'latency_groups.learned': { '0.3': 0, '0.4': 1 },
  'peers.reported': { '0.3': 0, '0.4': 1 },
  'look.recorded': { '0.3': 0, '0.4': 0 },
  'takeovers.adopted': { '0.3': 0, '0.4': 0 },
};

/** A new setting gets no new version of its event. A path begins with the type, and has no indexes. */
const afterFifth = [
  /\.metrics\.allowed_networks$/,
  /\.overwatch\.(?:status_page|public_servers|validation\.(?:confirm_takeovers|keep_connections|outlier_detection))$/,
  /\bdomains?(?:\.changed)?(?:\.settings)?\.(?:health_check|outlier_detection|public)$/,
];
const afterFourth = /\.(?:metrics\.detail|guards\.protect_people|dns\.(?:alias_networks|nsid)|overwatch\.\w+\.providers)$/;
const laterSettings = { '0.3': [...afterFifth, afterFourth], '0.4': afterFifth };

const isLater = (path: string, value: unknown, later: readonly RegExp[]): boolean =>
  path.endsWith('.compatibility') ? value === fourthRelease : later.some((setting) => setting.test(path));

/** Whether the data has a setting that is unknown to the release whose newest version of the type is `v`. */
export function* hasLaterSettings(type: string, v: number, data: Readonly<Record<string, unknown>>): Steps<boolean> {
  const release = (['0.4', '0.3'] as const).find((each) => lastVersions[type as EventType]?.[each] === v);
  if (release === undefined) return false;
  const { configuration, runtimeChanges } = data;
  return yield* hasSetting(type === 'log.checkpoint' ? { configuration, runtimeChanges } : data, type, laterSettings[release]);
}

function* hasSetting(value: unknown, path: string, later: readonly RegExp[]): Steps<boolean> {
  if (typeof value !== 'object' || value === null) return false;
  for (const [key, inner] of Object.entries(value)) {
    const innerPath = Array.isArray(value) ? path : `${path}.${key}`;
    if (innerPath === path) yield;
    else if (inner !== undefined && isLater(innerPath, inner, later)) return true;
    if (yield* hasSetting(inner, innerPath, later)) return true;
  }
  return false;
}

/** Returns a deep copy. */
function withoutSettings(value: unknown, path: string, later: readonly RegExp[]): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((element) => withoutSettings(element, path, later));
  const known = Object.entries(value).filter(([key, inner]) => !isLater(`${path}.${key}`, inner, later));
  return Object.fromEntries(known.map(([key, inner]) => [key, withoutSettings(inner, `${path}.${key}`, later)]));
}

export function earlierFormOf(event: Event, release: ExportingRelease): Envelope {
  const { type, at } = event;
  const versions = lastVersions[type];
  if (versions?.[release] === 0)
    return { ...event, type: 'log.gap', v: 1, data: { since: at, until: at, dropped: [{ type, repetitions: 0, lost: 1 }] } };
  const data = withoutSettings(event.data, type, laterSettings[release]);
  if (versions === undefined) return { ...event, data };
  const parseAs = (v: number) => catalogue.find((each) => each.type === type)?.older[v - 1]?.data.safeParse(data);
  if (parseAs(versions['0.3'])?.success) return { ...event, v: versions['0.3'], data };
  for (const issue of parseAs(versions[release])?.error?.issues ?? []) {
    if (issue.code !== 'unrecognized_keys') continue;
    const owner = issue.path.reduce<object>((value, key) => Reflect.get(value, key), data as object);
    for (const key of issue.keys) Reflect.deleteProperty(owner, key);
  }
  return { ...event, v: versions[release], data };
}
