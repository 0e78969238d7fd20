/**
 * The settings of a domain or region after a change at run time. Their health checks may contain secrets of the configuration file.
 * Those remain, and so does everything that decides where they are sent. The headers of commands change one by one.
 */

import { isSame } from '../../base/plain-data.ts';
import { inRequest } from '../../base/values/schema-message.ts';
import { fileHeadersOf, mergedHeaders, sharedHeadersOf } from '../../base/values/shared-headers.ts';
import { domainSettings, regionSettings } from '../../events/configuration/runtime-changes.ts';
import { fileOnlySettings } from '../../events/settings/connection.ts';
import type { HealthCheck } from '../../events/settings/health-check.ts';
import { partLists } from '../../events/settings/secret-paths.ts';
import { secretSettings } from '../../projections/health/check-settings.ts';
import { hasSecretPath, type Settings, withoutFileSecrets } from '../../projections/intent/intent-subjects.ts';
import { sectionNoun } from '../../projections/intent/subject-label.ts';
import { type ChangeAtRunTime, isRejection, type Rejection } from '../command.ts';

type Requested = Extract<ChangeAtRunTime['change'], { readonly settings: unknown }>;

export function settingsAfter(
  subject: ChangeAtRunTime['subject'],
  { action, settings }: Requested,
  before: Settings = {},
): Settings | Rejection {
  const requested = action === 'update' ? merged(before, settings) : settings;
  const hasCheck = subject === 'region' || requested.health_check !== undefined || !isSame(before, withoutFileSecrets(before));
  const checked = hasCheck ? withFileSecrets(requested, before.health_check ?? {}, subject) : requested;
  if (isRejection(checked)) return checked;
  const parsed = (subject === 'domain' ? domainSettings : regionSettings).safeParse(checked, inRequest);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const error = `${issue?.path.join('.') || subject}: ${issue?.message}`;
  return { rejected: 'configuration-inconsistent', error, remedy: `correct the settings of the ${sectionNoun(subject)}` };
}

/** Programs for the original OpenGSLB replace a domain without knowing its check, so only null removes the check. */
export function withKeptCheck(change: Requested, before: Settings = {}): Requested {
  if (change.action === 'update') return change;
  const { health_check: check = change.action === 'replace' ? before.health_check : undefined, ...others } = change.settings;
  return { ...change, settings: check ? { ...others, health_check: check } : others };
}

/** null restores the default. The settings of a section are merged one by one, so that those which the request omits remain. */
function merged(before: Settings, requested: Settings): Settings {
  const settings: Record<string, unknown> = { ...before };
  for (const [setting, value] of Object.entries(requested)) {
    if (value === null) delete settings[setting];
    else if (setting === 'latency_config') settings[setting] = merged(Object(before[setting]), value as Settings);
    else settings[setting] = setting === 'health_check' ? mergedCheck(before.health_check ?? {}, value as HealthCheck) : value;
  }
  return settings;
}

/** New parts replace the previous ones, whichever setting lists them. */
function mergedCheck(before: HealthCheck, requested: HealthCheck): Settings {
  const hasParts = partLists.some((list) => Array.isArray(requested[list]));
  const replaced = hasParts && { all: null, any: null, of: null, ...(!Array.isArray(requested.of) && { at_least: null }) };
  const headers = requested.headers && { headers: mergedHeaders(before.headers, requested.headers) };
  return merged({ ...before }, { ...replaced, ...requested, ...headers });
}

/** These settings decide neither where secrets are sent, nor whether they are encrypted on the way. */
const harmless: ReadonlySet<string> = new Set([
  ...([
    'interval',
    'retry_interval',
    'timeout',
    'failure_threshold',
    'success_threshold',
    'expected_status',
    'expected_body',
  ] satisfies (keyof HealthCheck)[]),
]);

export const hasSecrets = (check: HealthCheck): boolean => secretSettings(fileOnlySettings(check)).length > 0 || hasSecretPath(check);

/** The first setting that differs and that could expose the secrets of a check. */
export function exposingSetting(before: HealthCheck, after: HealthCheck): string | undefined {
  return Object.keys({ ...before, ...after }).find(
    (setting) => !harmless.has(setting) && !isSame(Reflect.get(before, setting), Reflect.get(after, setting)),
  );
}

export function withFileSecrets(settings: Settings, before: HealthCheck, subject: 'domain' | 'region' | 'server'): Settings | Rejection {
  const { headers: _stated, ...others } = { ...fileOnlySettings(before), ...settings.health_check };
  const headers = mergedHeaders(sharedHeadersOf(settings.health_check).headers, fileHeadersOf(before).headers);
  const hasHeaders = Object.keys(headers).length > 0 || isSame(before.headers, headers);
  const after: HealthCheck = { ...others, ...(hasHeaders && { headers }) };
  const changed = hasSecrets(before) ? exposingSetting(before, after) : undefined;
  if (changed === undefined) return { ...settings, health_check: after };
  const error = `health_check.${changed}: the checks of this ${sectionNoun(subject)} contain secrets, so only the configuration file can change it`;
  const rejected = subject === 'domain' ? 'configuration-inconsistent' : (`static-${subject}` as const);
  return { rejected, error, remedy: 'change it in the configuration file and reload' };
}
