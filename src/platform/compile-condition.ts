/**
 * Compiles the patterns (RE2) and JSON paths (RFC 9535) of conditions. RE2 does not backtrack, so its time is linear in the text; it also
 * runs `match()` and `search()` of paths, for which the library would use `RegExp`. Each library is loaded by its first use.
 */
import { createRequire } from 'node:module';
import type { JSONPathEnvironment, JSONPathQuery } from 'json-p3';
import type { RE2JS } from 're2js';
import type { Complaint } from '../base/program-error.ts';
import { type Condition, jsonEquals, parseCondition } from '../base/values/condition.ts';
import type { ConditionSettings } from '../events/settings/conditions.ts';
import { partLists } from '../events/settings/secret-paths.ts';

const require = createRequire(import.meta.url);

/** Entries of each cache. A response can supply patterns, as in `match(@.a, @.b)`. */
const cachedMax = 1_000;
const patternCharactersMax = 1_000;
const patterns = new Map<string, RE2JS>();
const paths = new Map<string, JSONPathQuery>();
let environment: JSONPathEnvironment | undefined;

function cached<T>(cache: Map<string, T>, key: string, create: () => T): T {
  const known = cache.get(key);
  if (known !== undefined) return known;
  if (cache.size >= cachedMax) cache.clear();
  const created = create();
  cache.set(key, created);
  return created;
}

/** Throws if the pattern is not valid. */
export function compilePattern(pattern: string): RE2JS {
  return cached(patterns, pattern, () => (require('re2js') as typeof import('re2js')).RE2JS.compile(pattern));
}

/** A pattern builds its automaton while it runs, so one that was interrupted must not be used again. */
export function discardPatterns(): void {
  patterns.clear();
}

/** Throws if the path is not valid. */
export function compilePath(path: string): JSONPathQuery {
  return cached(paths, path, () => {
    environment ??= createEnvironment();
    return environment.compile(path);
  });
}

/** In I-Regexp (RFC 9485), a dot also excludes the carriage return. */
function compileIRegexp(pattern: string): RE2JS {
  return compilePattern(pattern.replace(/\\.|\[(?:\\.|[^\]\\])*\]|\./gs, (token) => (token === '.' ? '[^\\n\\r]' : token)));
}

function createEnvironment(): JSONPathEnvironment {
  const { JSONPathEnvironment, FunctionExpressionType, jsonpath } = require('json-p3') as typeof import('json-p3');
  const { ValueType, LogicalType } = FunctionExpressionType;
  const created = new JSONPathEnvironment();
  const methods = { match: 'testExact', search: 'test' } as const;
  for (const [name, method] of Object.entries(methods)) {
    const call = (text: unknown, pattern: unknown) => {
      if (typeof text !== 'string' || typeof pattern !== 'string') return false;
      if (pattern.length > patternCharactersMax) throw new Error(`a pattern is longer than ${patternCharactersMax} characters`);
      return compileIRegexp(pattern)[method](text);
    };
    created.functionRegister.set(name, { argTypes: [ValueType, ValueType], returnType: LogicalType, call });
  }
  // By the RFC, an invalid pattern matches nothing, and `does not exist` would hold forever. Here it is an error.
  const checkTypes = created.checkWellTypedness.bind(created);
  created.checkWellTypedness = (token, args) => {
    const [, pattern] = args;
    if (Object.hasOwn(methods, token.value) && pattern instanceof jsonpath.expressions.StringLiteral) compileIRegexp(pattern.value);
    return checkTypes(token, args);
  };
  return created;
}

/** Loads what the condition needs. Returns the problem if its path or pattern is not valid. */
export function compileCondition({ subject, comparison, value }: Condition): Omit<ConditionProblem, 'path'> | undefined {
  try {
    if (subject.kind === 'json') compilePath(subject.path);
  } catch (error) {
    return { message: `invalid JSON path: ${(error as Error).message}`, remedy: "write it as in RFC 9535: $.items[0]['first-name']" };
  }
  try {
    if (comparison === 'matches') compilePattern(value);
  } catch (error) {
    return { message: `invalid pattern: ${(error as Error).message}`, remedy: 'use the syntax of RE2: no lookaround, no backreferences' };
  }
  return undefined;
}

export interface ConditionProblem extends Complaint {
  readonly path: readonly (string | number)[];
}

type WithParts = ConditionSettings & { readonly [List in (typeof partLists)[number]]?: readonly WithParts[] | undefined };

/** The invalid patterns and paths of a monitor, or of a health check and its parts. `path`: its place. */
export function* conditionProblems(settings: WithParts, path: ConditionProblem['path'] = []): Iterable<ConditionProblem> {
  for (const [key, value] of Object.entries(settings.expected_json ?? {})) {
    const problem = compileCondition(jsonEquals(key, value));
    if (problem !== undefined) yield { ...problem, path: [...path, 'expected_json', key] };
  }
  for (const [index, sentence] of (settings.conditions ?? []).entries()) {
    const condition = parseCondition(sentence);
    // The schema reports a wrong form.
    const problem = typeof condition === 'string' ? undefined : compileCondition(condition);
    if (problem !== undefined) yield { ...problem, path: [...path, 'conditions', index] };
  }
  for (const list of partLists) {
    for (const [index, part] of (settings[list] ?? []).entries()) yield* conditionProblems(part, [...path, list, index]);
  }
}
