/**
 * Another policy from single settings, such as `failure_threshold=2`. A path may be written as in errors of the configuration:
 *
 *     overwatch.validation.failure_threshold     a setting
 *     domains[app.example.com].ttl               of one element of a list, by name; or `domains.app.example.com.ttl`
 *     domains.*.ttl                              of all elements
 *     ttl                                        the name alone: of all domains
 *     failure_threshold                          the name alone: of the health checks of all servers
 *
 * Text becomes a number, true, false or a list where the setting requires it; an empty text or null gives the setting its default.
 */
import { z } from 'zod';
import { closestMatch } from '../../base/closest-match.ts';
import { ProgramError } from '../../base/program-error.ts';
import { messageFor } from '../../base/values/schema-message.ts';
import { configurationProblems } from '../../commands/settings/validate.ts';
import { domainSettings, regionSettings } from '../../events/configuration/runtime-changes.ts';
import { type Configuration, configuration as configurationSchema } from '../../events/settings/configuration.ts';
import { domain } from '../../events/settings/domains.ts';
import { withFileDefaults } from '../../events/settings/file-defaults.ts';
import { type HealthCheck, healthCheck } from '../../events/settings/health-check.ts';
import { knownKeys, type SettingPath, schemasAt } from '../../events/settings/known-keys.ts';
import { settingType, typedArgument } from '../../events/settings/setting-type.ts';
import { retiredSettings } from '../../migrations/retired-settings.ts';
import { firstOf } from '../../projections/problems/words.ts';
import type { OtherPolicy } from './other-policy.ts';

/** Setting paths with their values. */
export type Settings = Readonly<Record<string, unknown>>;

/** A setting that does not exist, cannot affect answers or has a wrong value. */
export class SettingError extends ProgramError {}

/** The settings that can affect answers. All others are rejected, because they could not change the result. */
const affecting: readonly SettingPath[] = [
  ['domains'],
  ['regions'],
  ['dns', 'default_ttl'],
  ['dns', 'return_last_healthy'],
  ['overwatch', 'validation'],
  ['overwatch', 'stale'],
  ['overwatch', 'geolocation'],
  ['overwatch', 'latency_learning'],
  ['overwatch', 'agent_tokens'],
  ['overwatch', 'server_networks'],
];

/**
 * The policy with these settings instead of those of `base`; default: the recorded one. `configurationFor` throws a `SettingError` for
 * settings that do not exist there, cannot affect answers or have a wrong value.
 */
export function policyOf(settings: Settings, base?: OtherPolicy): OtherPolicy {
  const entries = Object.entries(settings);
  if (entries.length === 0 && base !== undefined) return base;
  const defaults = configurationSchema.parse({});
  const check: HealthCheck = { ...base?.check };
  for (const [path, value] of entries) {
    if (isCheckSetting(path)) Object.assign(check, { [path]: typed(value, ['regions', 0, 'health_check', path], undefined) });
  }
  const texts = entries.map(([path, value]) => `${path}=${textOf(value)}`);
  const written = texts.join(' ');
  return {
    name: [...(base === undefined ? [] : [base.name]), ...texts].join(' '),
    check,
    configurationFor: (recorded) => {
      const replaced = base?.configurationFor(recorded) ?? recorded;
      const changed = structuredClone(replaced);
      for (const [path, value] of entries) for (const found of pathsOf(path, changed)) set(changed, found, value);
      const configuration = validated(replaced, changed, written);
      // The file may have no server, because commands or agents have added them all.
      parsedBy(healthCheck, check, written);
      return configuration;
    },
    settingsFor: (section, name, recorded) => {
      const item = { ...structuredClone(recorded), name, ...(section === 'regions' && { servers: [] }) };
      const alone: Configuration = { ...defaults, [section]: [item] };
      for (const [path, value] of entries) {
        for (const found of pathsOfNames(path, alone)) if (found[0] === section) set(alone, found, value);
      }
      const { name: _name, servers: _servers, ...settings } = item;
      const schema: z.ZodType = section === 'domains' ? domainSettings : regionSettings;
      // Stored settings that this release rejects are not the fault of the policy.
      return schema.safeParse(recorded).success ? (parsedBy(schema, settings, written) as typeof recorded) : recorded;
    },
  };
}

/** None if the setting names another element. The index of an element is that in the file. */
function pathsOfNames(text: string, configuration: Configuration): readonly SettingPath[] {
  try {
    return /^\d+$/.test(stepsOf(text)[1] ?? '') ? [] : pathsOf(text, configuration);
  } catch (error) {
    if (error instanceof SettingError) return [];
    throw error;
  }
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function isCheckSetting(path: string): path is keyof HealthCheck & string {
  return Object.hasOwn(healthCheck.shape, path);
}

/** The places of a setting in this configuration. */
function pathsOf(text: string, configuration: Configuration): readonly SettingPath[] {
  if (isCheckSetting(text)) {
    const ofDomains = configuration.domains.flatMap(({ health_check: own }, index) =>
      own?.[text] === undefined ? [] : [['domains', index, 'health_check', text]],
    );
    const ofRegions = configuration.regions.flatMap(({ servers }, region) => [
      ['regions', region, 'health_check', text],
      ...servers.flatMap(({ health_check: own }, server) =>
        own?.[text] === undefined ? [] : [['regions', region, 'servers', server, 'health_check', text]],
      ),
    ]);
    return [...ofRegions, ...ofDomains];
  }
  const isOfDomains = Object.hasOwn(domain.shape, text) && !Object.hasOwn(configuration, text);
  const steps = stepsOf(isOfDomains ? `domains.*.${text}` : text);
  const retired = retiredSettings.find(({ path }) => path === steps.join('.'));
  if (retired !== undefined && 'now' in retired) throw new SettingError(`${text} is retired: ${retired.now}`, 'leave it out');
  const paths = resolve(configuration, steps, text);
  const isKnown = (path: SettingPath) => schemasAt(configurationSchema, path, configuration).length > 0;
  if (steps.length === 0 || steps.includes('__proto__') || !paths.every(isKnown)) throw unknownSetting(text, steps);
  if (!paths.every((path) => affecting.some((section) => section.every((step, index) => path[index] === step)))) {
    throw new SettingError(
      `${text} does not affect answers`,
      `settings that do: ${affecting.map((section) => section.join('.')).join(', ')}`,
    );
  }
  return paths;
}

/** `domains[app.example.com].ttl` has the steps `domains`, `app.example.com` and `ttl`. */
function stepsOf(text: string): readonly string[] {
  return Array.from(text.matchAll(/\[\s*"?([^\]"]*)"?\s*\]|([^.[\]]+)/g), ([, bracketed, plain]) => bracketed ?? plain ?? '');
}

/** Elements and keys may be names with dots, which are several steps. */
function resolve(value: unknown, steps: readonly string[], text: string): readonly SettingPath[] {
  if (steps.length === 0) return [[]];
  const below = (step: string | number, inner: unknown, used: number) =>
    resolve(inner, steps.slice(used), text).map((path) => [step, ...path]);
  if (Array.isArray(value)) {
    if (steps[0] === '*') return value.flatMap((element, index) => below(index, element, 1));
    const names = value.map(nameOf);
    for (let used = 1; used <= steps.length; used += 1) {
      const name = steps.slice(0, used).join('.');
      const asNumber = /^\d+$/.test(name) && Number(name) < value.length ? Number(name) : -1;
      const index = names.includes(name) ? names.indexOf(name) : asNumber;
      if (index >= 0) return below(index, value[index], used);
    }
    throw new SettingError(
      `${text}: the configuration has no ${steps[0]} there`,
      `known are: ${firstOf(names, namesShownMax, ' and ') || 'none'}; * means all`,
    );
  }
  const keys = typeof value === 'object' && value !== null ? value : {};
  for (let used = 1; used <= steps.length; used += 1) {
    const key = steps.slice(0, used).join('.');
    if (Object.hasOwn(keys, key)) return below(key, Reflect.get(keys, key), used);
  }
  return below(steps[0] as string, undefined, 1);
}

function nameOf(element: unknown): string {
  const {
    name,
    address,
    dns_name: dnsName,
    cidr,
  } = (typeof element === 'object' && element !== null ? element : {}) as Record<string, unknown>;
  return String(name ?? address ?? dnsName ?? cidr ?? '');
}

const namesShownMax = 10;

/** Suggests the path of the most similar name that shares most steps. */
function unknownSetting(text: string, steps: readonly string[]): SettingError {
  const known = affecting.flatMap((section) => [...patternsBelow(section)]);
  const name = closestMatch(steps.at(-1) ?? '', [...new Set(known.map((path) => path.at(-1) as string))]);
  const shared = (path: readonly string[]) => path.filter((step) => steps.includes(step)).length;
  const [nearest] = known.filter((path) => path.at(-1) === name).sort((a, b) => shared(b) - shared(a) || a.length - b.length);
  const remedy =
    nearest === undefined
      ? `settings that affect answers begin with ${affecting.map((section) => section.join('.')).join(', ')}`
      : `did you mean ${nearest.join('.')}?`;
  return new SettingError(`there is no setting ${text}`, remedy);
}

/** All settings below a path, with `*` for elements. */
function* patternsBelow(path: SettingPath, pattern: readonly string[] = path.map(String)): Generator<readonly string[]> {
  const forms = schemasAt(configurationSchema, path, undefined);
  if (path.length > 0) yield pattern;
  if (forms.some((form) => form instanceof z.ZodArray)) yield* patternsBelow([...path, 0], [...pattern, '*']);
  else if (forms.some((form) => form instanceof z.ZodRecord)) yield* patternsBelow([...path, 'x'], [...pattern, '*']);
  else for (const key of knownKeys(configurationSchema, path, undefined)) yield* patternsBelow([...path, key], [...pattern, key]);
}

function set(configuration: Configuration, path: SettingPath, value: unknown): void {
  let owner: object = configuration;
  for (const step of path.slice(0, -1)) {
    // Never a property of the prototype, which all objects share.
    if (!Object.hasOwn(owner, step) || Reflect.get(owner, step) === undefined) Reflect.set(owner, step, {});
    owner = Reflect.get(owner, step) as object;
  }
  const last = path.at(-1) as string | number;
  const next = typed(value, path, configuration) ?? fileDefaultAt(path);
  if (next === undefined) Reflect.deleteProperty(owner, last);
  else Reflect.set(owner, last, next);
}

function fileDefaultAt(path: SettingPath): unknown {
  return path.reduce<unknown>((section, step) => Object(section)[step], withFileDefaults(configurationSchema.parse({})));
}

function typed(value: unknown, path: SettingPath, configuration: Configuration | undefined): unknown {
  if (value === null || value === '') return undefined;
  if (typeof value !== 'string') return value;
  return typedArgument(value, settingType(...schemasAt(configurationSchema, path, configuration)));
}

/** `settings`: those of the policy, for the error. */
function parsedBy<T>(schema: z.ZodType<T>, value: unknown, settings: string): T {
  const parsed = schema.safeParse(value, { error: messageFor });
  if (parsed.success) return parsed.data;
  const { path = [], message = '' } = parsed.error.issues[0] ?? {};
  throw new SettingError(
    `${settings} is not valid: ${path.join('.')}: ${message}`,
    'docs/configuration.md lists the values of each setting',
  );
}

/** Problems that the recorded configuration has as well do not count: it contains digests instead of secrets. */
function validated(recorded: Configuration, changed: Configuration, settings: string): Configuration {
  const parsed = parsedBy(configurationSchema, changed, settings);
  const errorsOf = (configuration: Configuration) => configurationProblems(configuration).filter(({ severity }) => severity === 'error');
  // A recording of an older version lacks later settings.
  const before = configurationSchema.safeParse(recorded);
  const known = new Set(before.success ? errorsOf(before.data).map(({ message }) => message) : []);
  const problem = errorsOf(parsed).find(({ message }) => !known.has(message));
  if (problem !== undefined)
    throw new SettingError(`${settings}: ${problem.path.join('.')}: ${problem.message}`, problem.remedy ?? 'choose another value');
  return parsed;
}
