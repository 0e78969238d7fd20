/** Problems of monitors: of their settings with each other, and of the node that runs them. */

import { checkProtocols, checkTypes, monitorSchemes } from '../../base/values/check-types.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import { isPush } from '../../events/settings/push-monitor.ts';
import { cronProblem, extraCheckMsMax, intervalMsOf } from '../../projections/monitors/schedule.ts';
import { tlsSettings } from './connections.ts';
import { type ConfigurationPath, type ConfigurationProblem, duplicates, error } from './problem.ts';
import { pushProblems } from './push-monitors.ts';
import { statusPageProblems } from './status-page.ts';

export function* monitorNodeProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { mode, monitor, postgres } = configuration;
  if (mode !== 'monitor') return;
  yield* statusPageProblems(configuration);
  if ((monitor?.monitors ?? []).length === 0 && monitor?.from_database !== true) {
    yield error(['monitor', 'monitors'], 'at least one monitor is required', 'add one under monitor.monitors:, or set from_database: true');
  }
  if (!configuration.api.enabled && monitor?.monitors.some(isPush) === true) {
    yield error(['api', 'enabled'], 'jobs call push monitors through the API', 'set it to true');
  }
  if (monitor?.from_database === true && postgres === undefined) {
    yield error(['monitor', 'from_database'], 'there is no database', 'add postgres: with its url');
  }
  if (monitor?.from_database === true && !/^\d{1,9}$/.test(monitor.datacenter)) {
    yield error(['monitor', 'datacenter'], 'expected the id of a row of the table datacenters', 'write its number in quotes, such as "1"');
  }
}

export function* monitorProblems({ monitor }: Configuration): Iterable<ConfigurationProblem> {
  const monitors = monitor?.monitors ?? [];
  const ids = monitors.map(({ id }, index) => ({ key: id, path: ['monitor', 'monitors', index, 'id'] }));
  yield* duplicates(ids, (key) => `there are two monitors with the id ${key}`, 'rename or remove one');
  // Thousands of monitors share a few expressions, and each takes about a millisecond.
  const known = new Map<string, { readonly problem: ReturnType<typeof cronProblem> }>();
  const problemOf: typeof cronProblem = (cron, zone) =>
    known.getOrInsertComputed(`${cron} ${zone}`, () => ({ problem: cronProblem(cron, zone) })).problem;
  for (const [index, settings] of monitors.entries()) yield* settingsProblems(settings, ['monitor', 'monitors', index], problemOf);
}

/** Of one monitor. `path`: its place. */
export function* settingsProblems(
  settings: MonitorSettings,
  path: ConfigurationPath,
  problemOf = cronProblem,
): Iterable<ConfigurationProblem> {
  const { interval, cron, time_zone: zone, maintenance } = settings;
  if (interval !== undefined && cron !== undefined) {
    yield error([...path, 'cron'], 'a monitor has either an interval or a cron expression', 'remove one', [...path, 'interval']);
  }
  if (zone !== undefined && cron === undefined) {
    yield error([...path, 'time_zone'], 'applies only to cron', 'remove it, or use cron instead of interval');
  }
  const { retry_interval: retry, timeout } = settings;
  const intervalMs = intervalMsOf(settings);
  // A value equal to the interval turns retries off.
  const isRetried = retry !== undefined && cron === undefined && durationMs(retry) !== intervalMs;
  if (isRetried && durationMs(retry) + Math.min(durationMs(timeout), extraCheckMsMax) >= intervalMs) {
    const message = `has no effect: a retry after ${retry} with a timeout of ${timeout} would not end before the next check`;
    yield error([...path, 'retry_interval'], message, 'shorten retry_interval or timeout, or lengthen interval');
  }
  const crons = [
    ...(cron === undefined ? [] : [{ cron, zone, at: path }]),
    ...maintenance.map(({ cron, time_zone: zone }, index) => ({ cron, zone, at: [...path, 'maintenance', index] })),
  ];
  for (const { cron, zone, at } of crons) {
    const problem = problemOf(cron, zone);
    if (problem === undefined) continue;
    yield error([...at, problem.field], problem.message, 'see https://crontab.guru for the fields, and the IANA list for time zones');
  }
  yield* pushProblems(settings, path);
  if (!isPush(settings)) yield* unusedSettings(settings, path);
}

/** Settings that a check of this scheme does not use: they are probably a mistake. */
function* unusedSettings(settings: MonitorSettings, path: ConfigurationPath): Iterable<ConfigurationProblem> {
  const scheme = settings.url.slice(0, settings.url.indexOf(':')).toLowerCase();
  for (const { setting, schemes, isUsed } of restricted) {
    if (schemes.includes(scheme) || !isUsed(settings)) continue;
    yield error([...path, setting], `has no effect for ${scheme}`, `remove it; it applies to ${schemes.join(', ')}`);
  }
}

const allSchemes = checkProtocols.flatMap((protocol) => monitorSchemes.filter((scheme) => checkTypes[scheme].protocol === protocol));
const http = allSchemes.filter((scheme) => checkTypes[scheme].protocol === 'http');
const withHeaders = allSchemes.filter((scheme) => checkTypes[scheme].protocol !== 'other');
const overTcp = allSchemes.filter((scheme) => scheme !== 'icmp' && scheme !== 'dns');
const tls = allSchemes.filter((scheme) => checkTypes[scheme].usesTls);

interface RestrictedSetting {
  readonly setting: keyof MonitorSettings;
  readonly schemes: readonly string[];
  readonly isUsed: (settings: MonitorSettings) => boolean;
}

function whereWritten(setting: keyof MonitorSettings, schemes: readonly string[]): RestrictedSetting {
  return { setting, schemes, isUsed: (settings) => settings[setting] !== undefined };
}

const restricted: readonly RestrictedSetting[] = [
  { setting: 'method', schemes: http, isUsed: ({ method }) => method !== 'GET' },
  { setting: 'headers', schemes: withHeaders, isUsed: ({ headers }) => Object.keys(headers).length > 0 },
  { setting: 'body', schemes: http, isUsed: ({ body }) => body !== undefined },
  { setting: 'expected_body', schemes: http, isUsed: ({ expected_body: text }) => text !== undefined },
  { setting: 'expected_json', schemes: http, isUsed: ({ expected_json: values }) => values !== undefined },
  { setting: 'conditions', schemes: http, isUsed: ({ conditions }) => conditions !== undefined },
  whereWritten('read_body', http),
  { setting: 'include_response', schemes: http, isUsed: ({ include_response: isIncluded }) => isIncluded },
  { setting: 'include_headers', schemes: http, isUsed: ({ include_headers: isIncluded }) => isIncluded === true },
  // http may redirect to https.
  ...tlsSettings.map((setting) => whereWritten(setting, ['http', ...tls])),
  whereWritten('proxy', overTcp),
  whereWritten('address_family', allSchemes),
  { setting: 'verify_tls', schemes: tls, isUsed: ({ verify_tls: isVerified }) => !isVerified },
  { setting: 'certificate_expiry', schemes: tls, isUsed: ({ certificate_expiry: expiry }) => expiry !== undefined },
];
