/**
 * Converts a tree to the values that a schema validates, each as its setting needs it (`events/settings/setting-type.ts`). A number where text is
 * expected stays as it was typed: `010`, `1.10`. What the schema would accept with another meaning than the user's is reported: as an error
 * if no user means it so, else as a warning.
 */

import { z } from 'zod';
import { valueAt } from '../../base/plain-data.ts';
import { asciiName } from '../../base/values/scalars.ts';
import { type SettingType, settingType, typedText } from '../../events/settings/setting-type.ts';
import type { Host } from '../../platform/host/host.ts';
import { type Environment, withoutLineEnd } from './environment.ts';
import { foreignVariableIn, paddingIn } from './misreadings.ts';
import { type Explanation, type Location, type Path, pathText, quoted, type Report } from './problem.ts';
import { mayHoldSecret, secretLocations } from './secrets.ts';
import { isEmpty, type MapTree, type ScalarTree, type Tree } from './tree.ts';
import { writtenPath } from './written-path.ts';
import { treeOf } from './yaml/yaml-tree.ts';

export interface Typing {
  readonly environment: Environment;
  /** Where relative paths begin. */
  readonly folder: string;
  readonly report: Report;
  readonly warn: Report;
  /** Called for each setting that is the path of a file. `path` is valid only during the call. */
  readonly onFilePath?: (filePath: string, location: Location, path: Path) => void;
}

const filePathKey = /_path$|_dir$|_file$|socket$|^configuration$/;
/** Text for other programs, which may have variables of their own. */
const foreignKeys: readonly unknown[] = ['on_gained', 'on_lost', 'body'];
/** Lists whose elements may contain a comma. Names of regions are compared with the regions later. */
const commaKeys: readonly unknown[] = ['on_gained', 'on_lost', 'text', 'regions', 'nearest', 'allowed_regions', 'conditions'];

/** Secrets have no line end at the end: no token contains one. */
export function typedValue(
  host: Host,
  root: MapTree,
  schema: z.ZodType,
  { environment, folder, report, warn, onFilePath }: Typing,
): object {
  const path: (string | number)[] = [];
  const note = (to: Report, location: Location, explanation: Explanation | undefined) => {
    if (explanation !== undefined) to({ ...location, path: pathText(path), ...explanation });
  };

  /** `key`: the name of the setting that this is, or is an element of; empty in a map of free names. */
  function convert(tree: Tree, type: SettingType, key: string): unknown {
    if (tree.kind === 'scalar') return scalarOf(tree, type, key);
    if (tree.kind === 'map') return mapOf(tree, type);
    if (tree.kind === 'plain') return convert(treeOf(tree.value, tree.location), type, key);
    return tree.items.map((item, index) => {
      path.push(index);
      const value = convert(item, type.below(index), key);
      path.pop();
      return value;
    });
  }

  /** Keys without a value are omitted, so that all lines of a section can be commented out. */
  function mapOf({ entries }: MapTree, type: SettingType): object {
    const map: Record<string, unknown> = {};
    const names = type.kinds.has('record') ? new Map<string, string>() : undefined;
    for (const [key, { keyLocation, value }] of entries) {
      path.push(key);
      const inner = type.below(key);
      const typed = convert(value, inner, names === undefined ? key : '');
      if (!isEmpty(value)) map[key] = typed;
      else note(warn, keyLocation, aboutEmpty(value as ScalarTree, inner, names !== undefined));
      if (names !== undefined && !isEmpty(value)) checkName(key, keyLocation, type, names);
      path.pop();
    }
    return map;
  }

  /** Names of domains and of headers have several spellings, of which the schema would keep the last. `names`: the earlier keys. */
  function checkName(key: string, location: Location, { forms }: SettingType, names: Map<string, string>): void {
    const keyType = forms.find((form) => form instanceof z.ZodRecord)?.keyType ?? z.string();
    const name = path.at(-2) === 'headers' ? key.toLowerCase() : String(z.safeParse(keyType, key).data ?? key);
    const first = names.get(name);
    if (first !== undefined) note(report, location, { message: `is the same name as ${quoted(first)}`, remedy: 'keep one' });
    names.set(name, key);
    note(warn, location, foreignVariableIn(key, environment));
  }

  function scalarOf({ value, source, reference, isCut, location }: ScalarTree, type: SettingType, key: string): unknown {
    const isText = type.kinds.has('string') && !type.kinds.has('number');
    if (
      isCut &&
      isText &&
      (key === '' || /text|body|conditions|value|name|token|secret|password|comment|reason|description|_dir$|path$|url$/.test(key))
    )
      note(warn, location, { message: 'the text ends before #, which begins a comment', remedy: 'put it in quotes, or a space after #' });
    if (source === '~' && filePathKey.test(key))
      note(warn, location, { message: '~ alone is no value in YAML', remedy: 'write ~/ for the home folder, or remove the setting' });
    if (typeof value === 'number' && isText) return source ?? String(value);
    if (typeof value === 'boolean' && path.at(-2) === 'expected_json') return String(value);
    if (/^[1-9]\d{0,2}\.000$/.test(source ?? (type.kinds.has('number') ? String(value) : '')) && type.forms.some(isWholeNumber))
      note(warn, location, { message: `is read as ${Number(value)}`, remedy: 'write whole numbers without a dot' });
    if (typeof value !== 'string') return value;
    if (!isText) return typedText(value, type);
    if (filePathKey.test(key)) return filePathOf(value, location);
    checkText(value, reference, location, key);
    return key === 'host' ? asciiName(value) : typedText(value, type);
  }

  function checkText(text: string, reference: string | undefined, location: Location, key: string): void {
    if (foreignKeys.includes(key)) return;
    const variable = foreignVariableIn(reference ?? text, environment);
    // The name of a variable would be a secret that anyone can guess.
    if (variable !== undefined) note(/^\$\w+$/.test(text) && mayHoldSecret(path) ? report : warn, location, variable);
    if (reference !== undefined && mayHoldSecret(path)) note(warn, location, paddingIn(withoutLineEnd(text)));
    if (typeof path.at(-1) === 'number' && text.includes(',') && !commaKeys.includes(key))
      note(warn, location, { message: 'is one element, although it contains a comma', remedy: 'write each element by itself: [a, b]' });
  }

  function filePathOf(text: string, location: Location): string {
    const { path: filePath, error, warning } = writtenPath(host, text, folder, environment);
    note(report, location, error);
    note(warn, location, warning);
    onFilePath?.(filePath, location, path);
    return filePath;
  }

  const plain = mapOf(root, settingType(schema));
  for (const secret of secretLocations(plain)) {
    const owner = valueAt(plain, secret.slice(0, -1)) as object;
    const last = secret.at(-1) as string | number;
    Reflect.set(owner, last, withoutLineEnd(String(Reflect.get(owner, last))));
  }
  return plain;
}

/** A section may be empty, and `null` or an empty `${NAME:-}` select the default on purpose. `isNamed`: it is in a map of free names. */
function aboutEmpty({ source, reference }: ScalarTree, { kinds }: SettingType, isNamed: boolean): Explanation | undefined {
  if (kinds.size === 0) return { message: 'unknown key; it has no value and is ignored', remedy: 'correct or remove it' };
  if (/^\$\{\w+\}$/.test(reference ?? ''))
    return { message: `is ignored, because ${reference} is empty`, remedy: `set the variable, or write \${NAME:-} if it may be empty` };
  const isSection = ['object', 'record', 'array'].some((kind) => kinds.has(kind));
  const isDoubtful = isNamed ? reference === undefined : source === '' && !isSection;
  return isDoubtful ? { message: 'has no value and is ignored', remedy: 'write a value, or remove it' } : undefined;
}

function isWholeNumber(form: z.core.$ZodType): boolean {
  return form instanceof z.ZodNumber && form.isInt;
}
