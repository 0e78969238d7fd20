/**
 * The shared rules for the tokens of identity providers, and the subjects that are blocked. A rule is stored under its name, and a block
 * under the id of its subject.
 */
import { createHash } from 'node:crypto';
import { memoize } from '../../base/memoize.ts';
import { ruleRoles, type TokenRule, tokenRule } from '../../base/values/token-rule.ts';
import { type Entry, entriesOf, type Intent, wholeEntry } from './intent.ts';

export interface NamedRule {
  readonly name: string;
  readonly rule: TokenRule;
  readonly change: Entry['change'];
}

/** Undefined: removed, or with conditions of a later release, which must not be ignored. */
const ruleOf = memoize((entry: Entry): TokenRule | undefined => tokenRule.safeParse(entry.value).data);

const limitsOf = ({ services, actions }: TokenRule): number => Number(services !== undefined) + Number(actions !== undefined);

/** In their order of precedence: the highest role, then the rule with fewer kinds of limits, then the first name. */
export function tokenRulesIn(intent: Intent): readonly NamedRule[] {
  const rules = [...(intent.get('token-rule') ?? [])].flatMap(([name, entries]) => {
    const entry = wholeEntry(entries);
    const rule = entry && ruleOf(entry);
    return entry && rule ? { name, rule, change: entry.change } : [];
  });
  const rank = ({ rule }: NamedRule): number => ruleRoles.indexOf(rule.role);
  return rules.sort((a, b) => rank(b) - rank(a) || limitsOf(a.rule) - limitsOf(b.rule) || (a.name < b.name ? -1 : 1));
}

/** A subject is unique only within its issuer (OpenID Connect Core section 5.7). */
export function subjectId(issuer: string, subject: string): string {
  return createHash('sha256')
    .update(JSON.stringify([issuer, subject]))
    .digest('hex')
    .slice(0, 16);
}

/** The name for the log. A provider's users may choose their label, so it keeps no control characters. */
export function subjectName(label: string, id: string): string {
  const shown = label.slice(0, 100).replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?');
  return `${shown}#${id}`;
}

/** Undefined: the subject is not blocked. */
export function subjectBlockOf(intent: Intent, id: string): Entry | undefined {
  const entry = wholeEntry(entriesOf(intent, { section: 'token-block', name: id }));
  return entry?.value === null ? undefined : entry;
}

/** The version of the newest block or unblock of a subject; empty: there was none. */
export function blockVersionOf(intent: Intent, id: string): string {
  return wholeEntry(entriesOf(intent, { section: 'token-block', name: id }))?.change.version ?? '';
}

export function blocksIn(intent: Intent): readonly Entry[] {
  return [...(intent.get('token-block')?.keys() ?? [])].flatMap((id) => subjectBlockOf(intent, id) ?? []);
}
