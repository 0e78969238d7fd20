/** Rules for configurations of the original that apply to overwatches and agents. */
import { valueAt } from '../../../base/plain-data.ts';
import { configuration } from '../../../events/settings/configuration.ts';
import { knownKeys } from '../../../events/settings/known-keys.ts';
import type { Path } from '../problem.ts';
import { type Edit, type MigrationRule, mapAt, type Settings } from './edit.ts';

export const anyModeRules: readonly MigrationRule[] = [modeOfAgent, literalVariables, wordsForBooleans, unsetValues, unknownKeys];

/** The original takes the mode from `--mode` as well. */
function* modeOfAgent(settings: Settings): Iterable<Edit> {
  if (settings.mode !== undefined || settings.agent === undefined || settings.domains !== undefined) return;
  yield { path: ['mode'], action: 'set', value: 'agent', reason: 'the file has settings of an agent only' };
}

/** The original does not expand variables. */
function* literalVariables(settings: Settings): Iterable<Edit> {
  for (const [path, value] of scalarsIn(settings, [])) {
    if (typeof value !== 'string' || !/(?<!\$)\$\{/.test(value)) continue;
    const reason = 'a dollar sign before a brace begins a variable here, unless it is doubled';
    yield { path, action: 'set', value: value.replace(/\$(?=\{)/g, '$$$$'), reason };
  }
}

const booleans: Readonly<Record<string, boolean>> = { yes: true, on: true, y: true, no: false, off: false, n: false };
const booleanKeys = ['enabled', 'ecs_enabled', 'return_last_healthy', 'trust_proxy_headers'];

function* wordsForBooleans(settings: Settings): Iterable<Edit> {
  for (const [path, value] of scalarsIn(settings, [])) {
    const meant = booleanKeys.includes(String(path.at(-1))) ? booleans[String(value).toLowerCase()] : undefined;
    if (meant !== undefined) yield { path, action: 'set', value: meant, reason: 'true and false are the usual spelling' };
  }
}

/** In the original, 0 and an empty text mean that a setting is not set. Here `weight: 0` drains a server, for example. */
function* unsetValues(settings: Settings): Iterable<Edit> {
  for (const [path, value] of scalarsIn(settings, [])) {
    if (typeof path.at(-1) !== 'string' || !(value === 0 || value === '' || /^0(?:ns|us|µs|ms|s|m|h)?$/.test(String(value)))) continue;
    yield { path, action: 'removed', reason: 'in the original this means the default' };
  }
}

const reasons: ReadonlyMap<string, string> = new Map([
  ['latency_config', 'had no effect here; each name with routing_algorithm: latency has its own'],
  ['geolocation', 'had no effect here; the settings belong under overwatch:'],
]);

/** The original ignores unknown keys. */
function* unknownKeys(settings: Settings, path: Path = []): Iterable<Edit> {
  const inner = valueAt(settings, path);
  if (Array.isArray(inner)) for (const index of inner.keys()) yield* unknownKeys(settings, [...path, index]);
  if (typeof inner !== 'object' || inner === null || Array.isArray(inner)) return;
  const known = knownKeys(configuration, path, settings);
  for (const key of Object.keys(mapAt(inner))) {
    // A map with free keys has no known ones.
    if (known.length === 0 || known.includes(key)) yield* unknownKeys(settings, [...path, key]);
    else
      yield {
        path: [...path, key],
        action: 'removed',
        hidesValue: true,
        reason: reasons.get(key) ?? 'unknown setting, which the original ignores',
      };
  }
}

function* scalarsIn(value: unknown, path: Path): Iterable<readonly [Path, unknown]> {
  if (typeof value !== 'object' || value === null) yield [path, value];
  else if (Array.isArray(value)) for (const [index, item] of value.entries()) yield* scalarsIn(item, [...path, index]);
  else for (const [key, inner] of Object.entries(value)) yield* scalarsIn(inner, [...path, key]);
}
