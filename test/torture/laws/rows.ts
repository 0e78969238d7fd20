/**
 * Counts which rows of the truth tables of an answer a search has reached. The code below a table keeps its order and returns once for
 * each row, so a row is a `return` statement of the compiled file, which is marked as its file is loaded. V8's coverage would
 * slow down all other files too. The rows of the ranks are data, and count by their identifiers.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import module from 'node:module';
import type TypeScript from 'typescript';

const ts: typeof TypeScript = module.createRequire(import.meta.url)('typescript');

const folder = new URL('../../../src/projections/', import.meta.url);
const ranksFile = 'decision/ranks.ts';
/** A line of a comment that has columns. */
const tableRow = /^\s*\* {5}\S.* {2}\S/m;
const returnStatement = /(?<=^ *)return\b.*/gm;

/** The beginnings of rows that the search cannot reach, by the reason. */
const leftOut = Object.values({
  'needs an overwatch inside a cluster, as in bypassed-balancers.test.ts': [
    'servers/takeover-evidence.ts failureOf: if (outside',
    'decision/paths.ts balancerResultOf',
    'decision/paths.ts linkedResultOf',
  ],
  'needs a server with a DNS name': ['decision/election.ts electOne: if (awaitsAddress'],
  'needs a name of a cluster whose standbys have only IPv6': ['decision/only-primary.ts answeredWhileDeleted: if (!isWaiting && ofFamily'],
  'needs a cluster whose IPv6 address alone is the primary': ['decision/absence.ts awaitDeleted: if (other'],
  'needs a name of a cluster that outlives its configured wildcard': ['answers/wildcard-answer.ts servingWildcardOf: return undefined'],
  'needs containers of two Compose projects with one name': ['rank conflicting'],
  'needs two ports at one address': ['answers/candidate-tiers.ts isWorse'],
  'needs an overwatch without checks': ['answers/fallback.ts hasWorkedAfter: return isFailure'],
}).flat();

const sourceOf = (file: string): string => readFileSync(new URL(file, folder), 'utf8');
/** This compiler puts each `return` on a line of its own, below its condition. */
const textOf = (file: string): string => ts.transpile(sourceOf(file), { target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ESNext });

function isCounted(file: string): boolean {
  if (!file.endsWith('.ts')) return false;
  return (
    file.startsWith('decision/') ||
    file === 'servers/takeover-evidence.ts' ||
    (file.startsWith('answers/') && tableRow.test(sourceOf(file)))
  );
}

function rowsOf(file: string) {
  const text = textOf(file);
  return Array.from(text.matchAll(returnStatement), ({ 0: statement, index }) => {
    const before = text.slice(0, index);
    const name = Array.from(before.matchAll(/^(?:export )?(?:function\*? |const )(\w+)/gm)).at(-1)?.[1];
    const line = before.split('\n').at(-2)?.trim() ?? '';
    return { key: `${file} ${index}`, name: `${file} ${name}: ${/^(if|case|default)\b/.test(line) ? line : statement}` };
  });
}

/** This code is appended to the file of the ranks. An export is a live binding, so importers call the replaced functions. */
const countingRanks = `
const counting = (decide) => (...values) => {
  const standing = decide(...values);
  globalThis.reachedRows.add(standing.rule);
  return standing;
};
standingOf = counting(standingOf);
standingBesideOtherFamily = counting(standingBesideOtherFamily);`;

/** Module loader hook: each row notes that it ran. A loop is one statement, so it also fits between an `if` without braces and its `else`. */
export function load(url: string, context, next) {
  const file = url.slice(folder.href.length);
  if (!url.startsWith(folder.href) || !isCounted(file)) return next(url, context);
  const marked = (statement: string, index: number): string => `for (globalThis.reachedRows.add('${file} ${index}'); ; ) ${statement}`;
  const source = textOf(file).replace(returnStatement, marked) + (file === ranksFile ? countingRanks : '');
  return { format: 'module', source, shortCircuit: true };
}

/** Call it before the program is loaded. Returns a function that lists the rows, with whether each has run. */
export async function countRows(): Promise<() => Record<string, boolean>> {
  const reachedRows = new Set<string>();
  Object.assign(globalThis, { reachedRows });
  if (module.registerHooks === undefined) module.register(import.meta.url);
  else module.registerHooks({ load });
  const { rankRules } = await import('../../../src/projections/decision/ranks.ts');
  const files = ['answers', 'decision', 'servers'].flatMap((name) => readdirSync(new URL(name, folder)).map((file) => `${name}/${file}`));
  const all = [...files.filter(isCounted).flatMap(rowsOf), ...rankRules.map((rule) => ({ key: rule, name: `rank ${rule}` }))];
  const outdated = leftOut.filter((beginning) => !all.some(({ name }) => name.startsWith(beginning)));
  assert.deepEqual(outdated, [], 'rows that are left out, but do not exist');
  const rows = all.filter(({ name }) => !leftOut.some((beginning) => name.startsWith(beginning)));
  return () => Object.fromEntries(rows.map(({ name, key }) => [name, reachedRows.has(key)]));
}
