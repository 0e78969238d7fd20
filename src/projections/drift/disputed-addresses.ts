/**
 * Finds the addresses that one overwatch answers, and another withholds because its checks fail. The first row that applies to an address
 * tells what an overwatch contributes:
 *
 *     clients get it here   its checks here   its family has a healthy server here   the address is
 *     yes                   pass              any                                    confirmed
 *     no                    fail              yes                                    withheld
 *     any                   any               any                                    neither
 *
 * So a hold, a freeze or a fallback disputes nothing, and neither does an overwatch that reaches no server of a name.
 */
import { createHash } from 'node:crypto';
import { answerOf } from '../answers/answers.ts';
import { isSelected } from '../explain/candidates.ts';
import { checkResultsOf } from '../health/check-results.ts';
import type { KeptViews } from '../kept-views.ts';
import type { State } from '../state.ts';

export interface CheckedAnswer {
  readonly service: string;
  /** These are all addresses that any client may receive. */
  readonly answered: string[];
  readonly confirmed: string[];
  readonly withheld: string[];
}

export interface NodeAnswer extends CheckedAnswer {
  readonly node: string;
}

/** Implements the table above. The result contains no times, so it can be a kept view. */
export function checkedAnswerOf(state: State, service: string): CheckedAnswer {
  const answer = answerOf(state, service);
  const results = checkResultsOf(state, service, state.at);
  const unproven = new Set(results.flatMap(({ address, result }) => (result === 'passing' ? [] : address)));
  const failing = new Set(results.flatMap(({ address, result }) => (result === 'failing' ? address : [])));
  const checked: CheckedAnswer = { service, answered: [], confirmed: [], withheld: [] };
  if (answer === undefined || results.length === 0) return checked;
  for (const candidate of answer.candidates) {
    const { address, family } = candidate;
    if (isSelected(candidate, answer)) checked.answered.push(address);
    else if (failing.has(address) && answer.families[family]?.tier === 'healthy') checked.withheld.push(address);
  }
  return { ...checked, confirmed: checked.answered.filter((address) => !unproven.has(address)) };
}

/** `answers` are those of several overwatches for one service. */
export function disputedAddresses(answers: readonly CheckedAnswer[]): readonly string[] {
  const withheld = new Set(answers.flatMap((answer) => answer.withheld));
  return [...new Set(answers.flatMap(({ confirmed }) => confirmed.filter((address) => withheld.has(address))))];
}

/** Each line is the name and the endpoint of an unhealthy server, if the name has a healthy one too. Without lines, the digest is empty. */
export function partialFailuresOf({ state }: Pick<KeptViews, 'state'>): { readonly lines: string[]; readonly digest: string } {
  const lines: string[] = [];
  for (const [service, servers] of state.health) {
    const failed: string[] = [];
    let hasHealthy = false;
    for (const [endpoint, { status }] of servers) {
      if (status === 'unhealthy') failed.push(`${service} ${endpoint}`);
      hasHealthy ||= status === 'healthy';
    }
    if (hasHealthy) for (const line of failed) lines.push(line);
  }
  return { lines, digest: lines.length === 0 ? '' : createHash('sha256').update(lines.sort().join('\n')).digest('hex') };
}
