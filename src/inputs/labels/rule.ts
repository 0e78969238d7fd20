/**
 * Rules of Traefik's HTTP and TCP routers. A rule is never published as it was written: it is parsed, and evaluated for one host name. What remains
 * follows `Host(name) &&`, so no rule can match the requests for another name.
 *
 *     rule                                    for a                for b
 *     Host(`a`)                               true                 false
 *     Host(`a`) || Host(`b`) && Path(`/x`)    true                 Path(`/x`)
 *     Host(`a`) || Path(`/x`)                 true                 Path(`/x`): the rule is not bound to its hosts
 *
 * The name `.a` stands for all names below `a`, which a `HostRegexp` that ends with `\.a$` asks for. Its condition follows a bound for these.
 */
import { assertNever } from '../../base/assert-never.ts';

export type Rule =
  | { readonly kind: 'host'; readonly names: readonly string[] }
  | { readonly kind: 'below'; readonly parent: string; readonly text: string }
  | { readonly kind: 'matcher'; readonly text: string }
  | { readonly kind: 'not'; readonly rule: Rule }
  | { readonly kind: '&&' | '||'; readonly rules: readonly Rule[] };

type Matchers = Readonly<Record<string, readonly number[]>>;

/** The matchers besides `Host`, with their possible numbers of arguments. */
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
  const text = `${name}(${values.map((value) => `\`${value}\``).join(', ')})`;
  const parent = name === 'HostRegexp' ? parentIn(values[0] as string) : undefined;
  return parent === undefined ? { kind: 'matcher', text } : { kind: 'below', parent, text };
}

/** The name with which all matches end. The bound does not rely on it. */
function parentIn(pattern: string): string | undefined {
  if (pattern.length > 500 || pattern.replaceAll(/\([^()]*\)/g, '').includes('|')) return undefined;
  return /\\\.((?:[a-z\d-]+\\\.)+[a-z\d-]+)\$$/.exec(pattern)?.[1]?.replaceAll('\\', '');
}

/** What a request for this name must match as well; true: nothing; false: no request matches. */
export function conditionFor(rule: Rule, name: string): string | boolean {
  switch (rule.kind) {
    case 'host': {
      if (!name.startsWith('.')) return rule.names.includes(name);
      const below = rule.names.filter((host) => host.endsWith(name));
      return below.length > 0 && `(${below.map((host) => `Host(\`${host}\`)`).join(' || ')})`;
    }
    case 'below':
      return (name.startsWith('.') || name.endsWith(`.${rule.parent}`)) && rule.text;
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

function leavesOf(rule: Rule): readonly Rule[] {
  if (rule.kind === 'not') return leavesOf(rule.rule);
  return 'rules' in rule ? rule.rules.flatMap(leavesOf) : [rule];
}

/** The names in the rule whose requests can match it. */
export function hostsOf(rule: Rule): readonly string[] {
  const names = leavesOf(rule).flatMap((leaf) => (leaf.kind === 'host' ? leaf.names : []));
  return [...new Set(names)].filter((name) => conditionFor(rule, name) !== false);
}

/** The names below which the rule matches others than its hosts. */
export function parentsOf(rule: Rule | undefined): readonly string[] {
  if (rule === undefined) return [];
  const parents = leavesOf(rule).flatMap((leaf) => (leaf.kind === 'below' ? [leaf.parent] : []));
  return [...new Set(parents)].filter((parent) => conditionFor(rule, ` .${parent}`) !== false);
}
