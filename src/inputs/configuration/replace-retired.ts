/**
 * Applies the table of `migrations/retired-settings.ts` to a file. Retired settings leave the tree before it is validated. The settings that
 * they implied are added after the validation, because they depend on other settings and their defaults.
 */

import { isDeepStrictEqual } from 'node:util';
import { valueAt } from '../../base/plain-data.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { type RemovedSetting, type RenamedSetting, retiredSettings } from '../../migrations/retired-settings.ts';
import type { Environment } from './environment.ts';
import { formatLocation, type Location, type Path, pathText, type Report } from './problem.ts';
import { isEmpty, locationAt, type MapTree, plainValue, type Tree } from './tree.ts';
import { treeOf } from './yaml/yaml-tree.ts';

/** A setting or variable that needs a warning. */
export interface RetiredValue {
  readonly setting: RemovedSetting;
  readonly value: string;
  readonly place: Location & { readonly path: string };
  readonly isVariable: boolean;
}

export interface CurrentTree {
  readonly tree: MapTree;
  /** For `withImpliedSettings`, which also warns about them. */
  readonly implying: readonly RetiredValue[];
}

/** `table`: tests have their own. */
export function withoutRetiredSettings(original: MapTree, environment: Environment, warn: Report, table = retiredSettings): CurrentTree {
  const found: RetiredValue[] = [];
  let tree = original;
  for (const setting of table) {
    const steps = setting.path.replaceAll('[]', '.[]').split('.');
    const key = steps.pop() as string;
    tree = mapSections(tree, steps, [], (section, path) => {
      const entry = section.entries.get(key);
      if (entry === undefined) return section;
      const entries = new Map(section.entries);
      entries.delete(key);
      if (isEmpty(entry.value)) return { ...section, entries };
      const place = { ...locationAt(section, [key]), path: pathText([...path, key]) };
      const value = textOf(entry.value);
      if ('renamedTo' in setting) {
        const current = entries.get(setting.renamedTo)?.value;
        if (current === undefined || isEmpty(current)) entries.set(setting.renamedTo, entry);
        else if (textOf(current) !== value) warn({ ...place, ...aboutBothNames(setting, current) });
      } else if (setting.onlyValue === undefined || String(setting.onlyValue) !== value) {
        found.push({ setting, value, place, isVariable: false });
      }
      return { ...section, entries };
    }) as MapTree;
    if ('renamedTo' in setting || setting.variable === undefined || found.some((each) => each.setting === setting)) continue;
    const value = environment[setting.variable];
    if (value) found.push({ setting, value, place: { ...tree.location, path: setting.variable }, isVariable: true });
  }
  for (const retired of found) if (retired.setting.implied === undefined) warnOf(retired, [], warn);
  return { tree, implying: found.filter(({ setting }) => setting.implied !== undefined) };
}

/** `written`: the file without defaults. Its values take precedence. */
export function withImpliedSettings(
  parsed: Configuration,
  written: object,
  implying: readonly RetiredValue[],
  warn: Report,
): Configuration {
  let configuration = parsed;
  for (const retired of implying) {
    const implied = Object.entries(retired.setting.implied?.(retired.value, parsed) ?? {}).filter(
      ([path, value]) => valueAt(written, path.split('.')) === undefined && !isDeepStrictEqual(valueAt(parsed, path.split('.')), value),
    );
    for (const [path, value] of implied) configuration = withValue(configuration, path.split('.'), value) as Configuration;
    warnOf(retired, implied, warn);
  }
  return configuration;
}

function warnOf({ setting, value, place, isVariable }: RetiredValue, implied: readonly (readonly [string, unknown])[], warn: Report): void {
  const kept = implied.length === 0 ? '' : ', but the node keeps the defaults that it implied';
  const loss = Object.hasOwn(setting.losses ?? {}, value) ? `. ${setting.losses?.[value]}` : '';
  const removal = isVariable ? 'remove the variable from the environment' : 'remove it';
  const settings = implied.map(([path, each]) => `${path}: ${JSON.stringify(each)}`).join(' and ');
  const remedy = implied.length === 0 ? removal : `write ${settings}, then ${removal}`;
  warn({ ...place, message: `is retired: ${setting.now}${kept}${loss}`, remedy });
}

function aboutBothNames({ renamedTo }: RenamedSetting, current: Tree) {
  const message = `ignored: it is the old name of ${renamedTo}, which has another value at ${formatLocation(current.location)}`;
  return { message, remedy: `keep only ${renamedTo}` };
}

/** Values are compared as text, because the value of a variable has no type yet. */
const textOf = (tree: Tree): string => (tree.kind === 'scalar' ? String(tree.value) : JSON.stringify(plainValue(tree)));

/** Replaces each section at these steps, of which `[]` stands for each element of a list. */
function mapSections(given: Tree, steps: readonly string[], path: Path, replace: (section: MapTree, path: Path) => MapTree): Tree {
  const tree = given.kind === 'plain' ? treeOf(given.value, given.location) : given;
  const [step, ...others] = steps;
  if (tree.kind === 'list' && step === '[]')
    return { ...tree, items: tree.items.map((item, index) => mapSections(item, others, [...path, index], replace)) };
  if (tree.kind !== 'map') return given;
  if (step === undefined) return replace(tree, path);
  const entry = tree.entries.get(step);
  if (entry === undefined) return given;
  const value = mapSections(entry.value, others, [...path, step], replace);
  return { ...tree, entries: new Map(tree.entries).set(step, { ...entry, value }) };
}

function withValue(section: unknown, [key, ...others]: readonly string[], value: unknown): unknown {
  return key === undefined ? value : { ...Object(section), [key]: withValue(Object(section)[key], others, value) };
}
