/**
 * Rules of Traefik's HTTP and TCP routers. A rule is never published as it was written: it is parsed, and evaluated for one host name. What remains
 * follows `Host(name) &&`, so no rule can match the requests for another name.
 *
 *     rule                                    for a                for b
 *     Host(`a`)                               true                 false
 *     Host(`a`) || Host(`b`) && Path(`/x`)    true                 Path(`/x`)
 *     Host(`a`) || Path(`/x`)                 true                 Path(`/x`): the rule is not bound to its hosts
 */
import { assertNever } from '../projections/assert-never.ts';

export type Rule =
  | { readonly kind: 'host'; readonly names: readonly string[] }
  | { readonly kind: 'matcher'; readonly text: string }
  | { readonly kind: 'not'; readonly rule: Rule }
  | { readonly kind: '&&' | '||'; readonly rules: readonly Rule[] };

type Matchers = Readonly<Record<string, readonly number[]>>;

/** The matchers besides `Host`, with their possible numbers of arguments. A regular expression binds to no name: it only restricts. */
const ofHttp: Matchers = {
  ClientIP: [1],
  HostRegexp: [1],
  Header: [2],
  HeaderRegexp: [2],
  Method: [1],
  Path: [1],
  PathPrefix: [1],
  PathRegexp: [1],
  Query: [1, 2],
  QueryRegexp: [1, 2],
};
const dialects = {
  http: { host: 'Host', matchers: ofHttp },
  tcp: { host: 'HostSNI', matchers: { ALPN: [1], ClientIP: [1], HostSNIRegexp: [1] } as Matchers },
} as const;
const depthMax = 16;

/** Text: why it is no rule, as the end of a sentence. */
export function parseRule(text: string, protocol: keyof typeof dialects = 'http'): Rule | string {
  const tokens = text.match(/&&|\|\||`[^`]*`|"[^"\\`]*"|\w+|\S/g) ?? [];
  let at = 0;
  const take = (token: string) => tokens[at] === token && ++at > 0;
  const fail = (): never => {
    throw new SyntaxError(at < tokens.length ? `has an unexpected ${tokens[at]?.slice(0, 40)}` : 'is incomplete');
  };

  function list(kind: '&&' | '||', depth: number): Rule {
    const rules: Rule[] = [];
    do rules.push(kind === '||' ? list('&&', depth) : operand(depth));
    while (take(kind));
    return rules.length === 1 ? (rules[0] as Rule) : { kind, rules };
  }

  function operand(depth: number): Rule {
    if (depth > depthMax) throw new SyntaxError('is nested too deeply');
    if (take('!')) return { kind: 'not', rule: operand(depth + 1) };
    if (take('(')) {
      const rule = list('||', depth + 1);
      return take(')') ? rule : fail();
    }
    const name = /^\w/.test(tokens[at] ?? '') ? (tokens[at++] as string) : fail();
    if (!take('(')) fail();
    const values: string[] = [];
    do values.push(/^[`"]../.test(tokens[at] ?? '') ? (tokens[at++] as string).slice(1, -1) : fail());
    while (take(','));
    return take(')') ? matcherOf(name, values, protocol) : fail();
  }

  try {
    const rule = list('||', 0);
    return at === tokens.length ? rule : fail();
  } catch (error) {
    if (error instanceof SyntaxError) return error.message;
    throw error;
  }
}

function matcherOf(written: string, values: readonly string[], protocol: keyof typeof dialects): Rule {
  const { host, matchers } = dialects[protocol];
  const isHost = written.toLowerCase() === host.toLowerCase();
  // No condition at all.
  if (isHost && protocol === 'tcp' && values.join() === '*') return { kind: '&&', rules: [] };
  if (isHost) return { kind: 'host', names: values.map((name) => name.trim().toLowerCase().replace(/\.$/, '')) };
  const name = Object.keys(matchers).find((known) => known.toLowerCase() === written.toLowerCase());
  if (name === undefined)
    throw new SyntaxError(`has ${written.slice(0, 40)}, which is not one of ${host}, ${Object.keys(matchers).join(', ')}`);
  if (!matchers[name]?.includes(values.length)) throw new SyntaxError(`has ${name} with ${values.length} values`);
  return { kind: 'matcher', text: `${name}(${values.map((value) => `\`${value}\``).join(', ')})` };
}

/** What a request for this name must match as well; true: nothing; false: no request matches. */
export function conditionFor(rule: Rule, name: string): string | boolean {
  switch (rule.kind) {
    case 'host':
      return rule.names.includes(name);
    case 'matcher':
      return rule.text;
    case 'not': {
      const condition = conditionFor(rule.rule, name);
      return typeof condition === 'boolean' ? !condition : `!(${condition})`;
    }
    case '&&':
    case '||': {
      const decisive = rule.kind === '||';
      const conditions = rule.rules.map((part) => conditionFor(part, name));
      if (conditions.includes(decisive)) return decisive;
      const open = conditions.filter((condition) => typeof condition === 'string');
      return open.length > 1 ? `(${open.join(` ${rule.kind} `)})` : (open[0] ?? !decisive);
    }
    default:
      return assertNever(rule);
  }
}

/** Whether only requests for the names in the rule can match it. */
export const isBound = (rule: Rule): boolean => conditionFor(rule, ' ') === false;

/** The names in the rule whose requests can match it. */
export function hostsOf(rule: Rule): readonly string[] {
  const namesIn = (part: Rule): readonly string[] =>
    part.kind === 'host'
      ? part.names
      : part.kind === 'matcher'
        ? []
        : part.kind === 'not'
          ? namesIn(part.rule)
          : part.rules.flatMap(namesIn);
  return [...new Set(namesIn(rule))].filter((name) => conditionFor(rule, name) !== false);
}
