/**
 * A condition on an HTTP response is a sentence: subject, operator and value.
 *
 *     status != 204            header Content-Type contains json       body does not match (?i)error
 *     $.status == UP           $.queues[*].length < 100                $.error does not exist
 *
 * Only the form is checked here, so that stored events depend on no library. `platform/compile-condition.ts` compiles patterns and paths.
 */

export type Subject =
  | { readonly kind: 'status' | 'body' }
  | { readonly kind: 'header'; readonly name: string }
  | { readonly kind: 'json'; readonly path: string };

export type Comparison = 'equals' | 'contains' | 'matches' | 'exists' | '<' | '<=' | '>' | '>=';

export interface Condition {
  /** The sentence, for messages. */
  readonly text: string;
  readonly subject: Subject;
  readonly comparison: Comparison;
  readonly isNegated: boolean;
  /** Without quotes. Empty for `exists`. */
  readonly value: string;
}

const operators: readonly (readonly [words: string, comparison: Comparison, isNegated: boolean])[] = [
  ['==', 'equals', false],
  ['!=', 'equals', true],
  ['<', '<', false],
  ['<=', '<=', false],
  ['>', '>', false],
  ['>=', '>=', false],
  ['contains', 'contains', false],
  ['does not contain', 'contains', true],
  ['matches', 'matches', false],
  ['does not match', 'matches', true],
  ['exists', 'exists', false],
  ['does not exist', 'exists', true],
];

/** Returns the problem as text if the sentence is not valid. */
export function parseCondition(sentence: string): Condition | string {
  const text = sentence.trim();
  const [subject, length] = subjectOf(text) ?? [];
  if (subject === undefined) return 'expected a condition that begins with status, header NAME, body or a JSON path, as in $.status == UP';
  const rest = text.slice(length).trimStart();
  const [words, comparison, isNegated = false] = operators.find(([each]) => rest === each || rest.startsWith(`${each} `)) ?? [];
  if (words === undefined || comparison === undefined)
    return `expected an operator between spaces after ${text.slice(0, length)}: ${operators.map(([each]) => each).join(', ')}`;
  const written = rest.slice(words.length).trimStart();
  const value = /^(?:"[^"]*"|'[^']*')$/.test(written) ? written.slice(1, -1) : written;
  const condition = { text, subject, comparison, isNegated, value };
  return valueProblem(condition, words, written) ?? condition;
}

/** The subject at the start of a sentence, and its length. */
function subjectOf(text: string): readonly [Subject, number] | undefined {
  if (text.startsWith('$')) {
    const length = pathLength(text);
    return [{ kind: 'json', path: text.slice(0, length) }, length];
  }
  const [words, name] = /^(?:status|body|header +([\w!#$%&'*+.^`|~-]+))(?= |$)/.exec(text) ?? [];
  if (words === undefined) return undefined;
  return [name === undefined ? { kind: words as 'status' | 'body' } : { kind: 'header', name: name.toLowerCase() }, words.length];
}

/** A path ends at the first space outside brackets. Brackets inside its strings do not count. */
function pathLength(text: string): number {
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[[\] ]/g)) {
    if (token === '[') depth += 1;
    else if (token === ']') depth -= 1;
    else if (token === ' ' && depth <= 0) return index;
  }
  return text.length;
}

function valueProblem({ subject: { kind }, comparison, value }: Condition, words: string, written: string): string | undefined {
  if (comparison === 'exists') {
    if (kind === 'status' || kind === 'body') return `${words} applies to headers and JSON paths; for a body, write body != ""`;
    return written === '' ? undefined : `expected nothing after ${words}`;
  }
  if (written === '' || (value === '' && comparison !== 'equals')) return `expected a value after ${words}`;
  if (/^[<>]/.test(comparison) && Number.isNaN(numberOf(value))) return `expected a number after ${words}`;
  if (kind === 'status' && comparison === 'equals' && !/^[1-5]\d\d$/.test(value))
    return `expected a status from 100 to 599 after ${words}; for several, use expected_status`;
  return undefined;
}

/** NaN unless the text is a decimal number. */
export function numberOf(text: string): number {
  return /^-?\d+(?:\.\d+)?(?:e[-+]?\d+)?$/i.test(text) ? Number(text) : Number.NaN;
}

/** The short form `expected_body`. */
export function bodyContains(value: string): Condition {
  return { text: `body contains ${value}`, subject: { kind: 'body' }, comparison: 'contains', isNegated: false, value };
}

/** An entry of the short form `expected_json`. Its key is a JSON path, or names with dots between them. */
export function jsonEquals(key: string, value: string): Condition {
  const step = (name: string) => (/^[A-Za-z_]\w*(?:\[[^[\]]*\])*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`);
  const path = key.startsWith('$') ? key : `$${key.split('.').map(step).join('')}`;
  return { text: `${path} == ${value}`, subject: { kind: 'json', path }, comparison: 'equals', isNegated: false, value };
}
