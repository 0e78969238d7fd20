/**
 * Converts schema errors to readable problems: location, cause and remedy. For an unknown key it suggests the closest
 * known one; for a union it reports only the form that was selected.
 */

import type { z } from 'zod';
import { closestMatch } from '../../base/closest-match.ts';
import { mistakenForm } from '../../base/values/mistaken-text.ts';
import { messageFor, typeNames, unionChoices } from '../../base/values/schema-message.ts';
import { knownKeys } from '../../events/settings/known-keys.ts';
import { withHostPaths } from '../../platform/host-path.ts';
import { invisibleCharacterIn } from './misreadings.ts';
import { type Path, type Problem, pathText, quoted } from './problem.ts';
import { mayHoldSecret } from './secrets.ts';
import { isEmpty, keyLocationAt, locationAt, type MapTree, type Tree, treeAt } from './tree.ts';

export type Issue = z.core.$ZodIssue;

/** Keys that belong to the file format, not to the configuration. */
export const fileKeys: readonly string[] = ['includes'];

/** Validates a tree. Returns either a value, with the paths of this host, or problems, never both. */
export function parseTree<S extends z.ZodType>(
  env: NodeJS.ProcessEnv,
  schema: S,
  tree: MapTree,
  plain: unknown,
): { readonly value: z.output<S> } | { readonly problems: readonly Problem[] } {
  const parsed = schema.safeParse(plain, { error: messageFor });
  if (parsed.success) return { value: withHostPaths(parsed.data, env) };
  return { problems: issuesOf(parsed.error).flatMap((issue) => problemsOf(issue, { schema, tree, plain })) };
}

/** All issues with their whole paths. */
export function issuesOf({ issues }: z.core.$ZodError): readonly Issue[] {
  return issues.flatMap((issue) => flatten(issue, []));
}

/** Returns the issue with its complete path; for a union, the issues of the selected form. */
function flatten(issue: Issue, base: Path): readonly Issue[] {
  const path = [...base, ...issue.path] as PropertyKey[];
  if (issue.code === 'invalid_union') {
    const intended = issue.errors.filter(
      (form) => form.length > 0 && form.every((inner) => inner.path.length > 0 || inner.code === 'unrecognized_keys'),
    );
    const chosen = intended.find((form) => !form.some(isAboutType)) ?? intended[0];
    if (chosen !== undefined) return chosen.flatMap((inner) => flatten(inner, path as Path));
  }
  return [{ ...issue, path }];
}

/** Whether a form was not selected, because its `type` is another one. */
function isAboutType({ path }: Issue): boolean {
  return path.length === 1 && path[0] === 'type';
}

interface Source {
  readonly schema: z.ZodType;
  readonly tree: MapTree;
  readonly plain: unknown;
}

function problemsOf(issue: Issue, written: Source): readonly Problem[] {
  const path = issue.path as Path;
  const { tree } = written;
  if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => unknownKey(path, key, written));
  if (issue.code === 'invalid_union' && 'discriminator' in issue) return [problemAt(issue, path, tree), ...unknownSiblings(path, written)];
  if (issue.code === 'invalid_key') {
    const message = issue.issues[0]?.message ?? 'is not a valid key';
    return [{ ...keyLocationAt(tree, path), path: pathText(path), message: `invalid key: ${message}` }];
  }
  return [problemAt(issue, path, tree)];
}

function problemAt(issue: Issue, path: Path, tree: MapTree): Problem {
  const at = { ...locationAt(tree, path), path: pathText(path) };
  const found = treeAt(tree, path);
  if (found === undefined) return { ...at, message: 'is missing', remedy: issue.message };
  if (isEmpty(found) && typeof path.at(-1) === 'string') return { ...at, message: 'has no value', remedy: issue.message };
  const remedy = remedyFor(issue, found);
  return { ...at, ...shown(found, path), message: issue.message, ...(remedy !== undefined && { remedy }) };
}

/**
 * If no form of a union was selected, the schema did not check the other keys: the selecting key may be misspelled.
 */
function unknownSiblings(path: Path, written: Source): readonly Problem[] {
  const parent = path.slice(0, -1);
  const found = treeAt(written.tree, parent);
  const known = knownKeys(written.schema, parent, written.plain);
  const keys = found?.kind === 'map' ? [...found.entries.keys()] : [];
  return keys.filter((key) => !known.includes(key)).map((key) => unknownKey(parent, key, written));
}

function unknownKey(path: Path, key: string, { schema, tree, plain }: Source): Problem {
  const known = [...knownKeys(schema, path, plain), ...(path.length === 0 ? fileKeys : [])];
  return { ...keyLocationAt(tree, [...path, key]), path: pathText([...path, key]), ...unknownKeyProblem(key, known) };
}

export function unknownKeyProblem(key: string, known: readonly string[]): { readonly message: string; readonly remedy: string } {
  const intended = closestMatch(key, known);
  const remedy = intended === undefined ? `known keys: ${known.join(', ')}` : `did you mean ${intended}?`;
  return { message: 'unknown key', remedy };
}

/** The value as written, unless it may be a secret; for a variable, its name. */
function shown(found: Tree, path: Path): { readonly value?: string } {
  if (found.kind !== 'scalar') return { value: found.kind === 'list' ? 'a list' : 'a map' };
  return mayHoldSecret(path)
    ? {}
    : {
        value: found.reference === undefined && found.source ? found.source.slice(0, 80) : quoted(found.reference ?? found.value),
      };
}

function remedyFor(issue: Issue, found: Tree): string | undefined {
  const text = found.kind === 'scalar' && typeof found.value === 'string' ? found.value : '';
  const invisible = invisibleCharacterIn(text);
  if (invisible !== undefined) return `it ${invisible.message}`;
  if (typeof issue.path.at(-1) === 'number' && text.includes(',')) return 'write each element by itself: [a, b]';
  const form = mistakenForm(text, issue.message);
  if (form !== undefined) return `it ${form}`;
  if (issue.code === 'invalid_type' && found.kind === 'scalar' && found.value !== null) {
    if (issue.expected === 'string' && issue.message === typeNames.string) return 'put it in quotes';
    if (isNumeric(issue.expected) && /^-?\d+[,.' ][\d,.' ]+$/.test(text))
      return 'write it without separators of thousands, and with a dot before decimals';
    if (issue.expected === 'array') return 'write it as a list, each element after a dash';
  }
  const intended = text === '' ? undefined : closestMatch(text, choicesOf(issue));
  return intended === undefined ? undefined : `did you mean ${intended}?`;
}

function choicesOf(issue: Issue): readonly string[] {
  if (issue.code === 'invalid_value') return issue.values.map(String);
  return issue.code === 'invalid_union' ? unionChoices(issue) : [];
}

function isNumeric(expected: string): boolean {
  return expected === 'number' || expected === 'int';
}
