/**
 * Fast path for the first pass over YAML. `regions` and `domains` are nearly all of a large file, and mostly use little of the language:
 * maps, lists and simple values, none of which spans lines. Such a list is read here, many times as fast and without a syntax tree. A list
 * with anything else (a variable, an anchor, an escape, a duplicate key, a mistake) is left to the YAML parser, like the rest of the file.
 *
 * The package `yaml` alone would keep DNS silent for seconds longer at each restart: it needs 2.5 s more CPU time for 9,000 names, and
 * about 20 s and 600 MiB more for 100,000 names. No option avoids that cost, because most of it comes from the syntax tree.
 */

import type { Host } from '../../../platform/host/host.ts';
import type { MapTree } from '../tree.ts';
import type { YamlSource } from './yaml-source.ts';
import { treeOf, yamlTree } from './yaml-tree.ts';

/** Stands for a list in the text that the YAML parser gets. */
const placeholder = 'plain-list';

/** The same as `yamlTree` without locations. */
export function treeWithPlainLists(host: Host, source: YamlSource): MapTree | undefined {
  let { text } = source;
  const lists = new Map<string, unknown>();
  // A directive may select another version of YAML.
  for (const key of /^\ufeff?%/m.test(text) ? [] : ['regions', 'domains']) {
    const start = `\n${text}`.indexOf(`\n${key}:`);
    if (start === -1) continue;
    const length = text.slice(start).search(/\n[a-z]|$/);
    const { [key]: list, ...others } = plainYaml(text.slice(start, start + length + 1)) ?? {};
    // A key with a capital does not end the part, and must be reported.
    if (!Array.isArray(list) || Object.keys(others).length > 0) continue;
    lists.set(key, list);
    text = `${text.slice(0, start)}${key}: ${placeholder}${text.slice(start + length)}`;
  }
  const tree = yamlTree(host, { ...source, text });
  if (lists.size === 0) return tree;
  const entries = new Map(tree?.entries);
  for (const [key, list] of lists) {
    const { keyLocation, value } = entries.get(key) ?? {};
    // The lines only looked like a setting, or the file is invalid.
    if (keyLocation === undefined || value?.kind !== 'scalar' || value.value !== placeholder) return yamlTree(host, source);
    entries.set(key, { keyLocation, value: treeOf(list, keyLocation) });
  }
  return tree && { ...tree, entries };
}

const keyPattern = /(?!(?:null|true|false):)[a-z][\w-]{0,99}:(?: +|$)/iy;
/** Printable ASCII without `$` and escapes. Without quotes: words, names, paths and addresses. */
const scalarPattern = /[\w/][\w./-]*(?:(?: |::?)[\w./-]+){0,99}|"[ !#%-[\]-~]*"|'[ -#%&(-~]*'/y;
/** After a value, a comment has a space on both sides of its `#`: others get a warning. */
const lineEndPattern = /(?: *| +# [ -~]*)$/y;
/** Far below the limit of nesting, which the YAML parser reports. */
const depthMax = 16;

const notPlain = new Error('not plain YAML');

type PlainMap = Record<string, unknown>;

/** The value of a map that is not indented; undefined: use the YAML parser. */
export function plainYaml(text: string): PlainMap | undefined {
  const lines = text.split(/\r?\n/);
  let next = 0;
  let line = '';
  /** Position in the line. Between values it is the indentation of the next one; -1 after the last line. */
  let column = 0;

  function nextLine(): void {
    while (next < lines.length && /^ *(?:#[ -~]*)?$/.test(lines[next] as string)) next += 1;
    line = lines[next++] ?? '';
    column = line.search(/[^ ]/);
  }

  function take(pattern: RegExp): string | undefined {
    pattern.lastIndex = column;
    if (!pattern.test(line)) return undefined;
    const start = column;
    column = pattern.lastIndex;
    return line.slice(start, column);
  }

  /** Moves behind a sign and the spaces around it, if it is next. */
  function skip(sign: string): boolean {
    let at = column;
    while (line[at] === ' ') at += 1;
    if (line[at] !== sign) return false;
    column = at + 1;
    while (line[column] === ' ') column += 1;
    return true;
  }

  const isAtDash = () => line.startsWith('- ', column);

  function isAtKey(): boolean {
    keyPattern.lastIndex = column;
    return keyPattern.test(line);
  }

  function newKey(map: PlainMap): string {
    const written = take(keyPattern);
    const key = written?.slice(0, written.indexOf(':'));
    if (key === undefined || Object.hasOwn(map, key)) throw notPlain;
    return key;
  }

  function blockMap(depth: number): PlainMap {
    if (depth > depthMax) throw notPlain;
    const indent = column;
    const map: PlainMap = {};
    while (column === indent) {
      const key = newKey(map);
      if (!/^(?:#[ -~]*)?$/.test(line.slice(column))) map[key] = restOfLine(depth + 1);
      else {
        nextLine();
        if (column >= indent && isAtDash()) map[key] = blockList(depth + 1);
        else if (column > indent) map[key] = blockMap(depth + 1);
        else throw notPlain;
      }
    }
    return map;
  }

  function blockList(depth: number): unknown[] {
    const indent = column;
    const list: unknown[] = [];
    while (column === indent && isAtDash() && skip('-')) list.push(isAtKey() ? blockMap(depth + 1) : restOfLine(depth + 1));
    return list;
  }

  function restOfLine(depth: number): unknown {
    const value = flowValue(depth);
    if (take(lineEndPattern) === undefined) throw notPlain;
    nextLine();
    return value;
  }

  function flowValue(depth: number): unknown {
    if (depth > depthMax) throw notPlain;
    if (skip('[')) {
      const list: unknown[] = [];
      while (hasItem(']', list.length === 0)) list.push(flowValue(depth + 1));
      return list;
    }
    if (!skip('{')) return scalarOf(take(scalarPattern));
    const map: PlainMap = {};
    for (let isFirst = true; hasItem('}', isFirst); isFirst = false) map[newKey(map)] = flowValue(depth + 1);
    return map;
  }

  function hasItem(bracket: string, isFirst: boolean): boolean {
    if (skip(bracket)) {
      // They belong to a comment, if one follows.
      while (line[column - 1] === ' ') column -= 1;
      return false;
    }
    if (isFirst || skip(',')) return true;
    throw notPlain;
  }

  try {
    nextLine();
    const map = column === 0 ? blockMap(0) : undefined;
    return column === -1 ? map : undefined;
  } catch (error) {
    if (error === notPlain) return undefined;
    throw error;
  }
}

/** Numbers only in their usual form, because a setting may need the text of `010` or `1.10`. */
function scalarOf(written: string | undefined): string | number | boolean {
  if (written === undefined) throw notPlain;
  if (written[0] === '"' || written[0] === "'") return written.slice(1, -1);
  if (written === 'true' || written === 'false') return written === 'true';
  const number = Number(written);
  if (Number.isFinite(number) && String(number) === written) return number;
  if (!Number.isNaN(number) || /^(?:null|true|false)$/i.test(written)) throw notPlain;
  return written;
}
