/**
 * Finds the names whose clients are harmed, for the public status page. That is their effect, or a problem beyond their servers, such as
 * a zone without a key. The problems also tell how severe it is.
 */
import type { Steps } from '../../base/steps.ts';
import { answerOf } from '../answers/answers.ts';
import { effectOf } from '../causes/effects.ts';
import { isSelected } from '../explain/candidates.ts';
import type { State } from '../state.ts';
import type { Facts } from './facts.ts';
import { attempt, evidenceOf, impactOf, type Kept, problemCodes, problemRules, sightOf } from './problems.ts';
import type { Severity } from './severities.ts';

export interface Harms {
  /** For each of the names, the severity of its worst harm. */
  readonly severities: readonly (Severity | undefined)[];
  /** The names whose effect is unknown. */
  readonly unknown: ReadonlySet<string>;
  /** Otherwise a part has thrown, and harms may be missing. */
  readonly isComplete: boolean;
}

export function* harmsOf(state: State, facts: Partial<Facts>, names: readonly string[], kept: Kept = {}): Steps<Harms> {
  const { evidence, faults } = yield* evidenceOf(state, facts, kept);
  const found = problemCodes.map((code) => [code, attempt(faults, code, () => problemRules[code].find(evidence)) ?? []] as const);
  const harmed = new Map<string, Severity>();
  const asked = new Set(names.flatMap((name) => namesUsedBy(state, name)));
  for (const [code, occurrences] of found) {
    const rule = problemRules[code];
    for (const occurrence of occurrences) {
      yield;
      const { severity = rule.severities[0], affects: given } = occurrence;
      const affects = typeof given === 'function' ? attempt(faults, code, () => given(asked)) : given;
      // The words of a problem cost an answer, and most names are not public.
      if (affects?.every((key) => !key.includes(' ') && !asked.has(key))) continue;
      const description = 'describe' in occurrence ? attempt(faults, code, occurrence.describe) : occurrence;
      if ((description?.clients ?? impactOf(rule, severity)) !== 'harmed') continue;
      for (const key of affects ?? [description?.subject ?? '']) if (harmed.get(key) !== 'critical') harmed.set(key, severity);
    }
  }
  const [sight, unknown] = [sightOf(evidence, kept), new Set<string>()];
  const severities: (Severity | undefined)[] = [];
  for (const name of names) {
    const own = harmed.size === 0 ? [] : keysOf(state, name).flatMap((key) => harmed.get(key) ?? []);
    const { effect, isQuiet } = effectOf(state, name, sight) ?? {};
    if (effect === 'unknown' && !isQuiet) unknown.add(name);
    if (effect === 'harmed' && !isQuiet) own.push('warning');
    severities.push(own.includes('critical') ? 'critical' : own[0]);
    yield;
  }
  return { severities, unknown, isComplete: faults.length === 0 };
}

function namesUsedBy({ configuration }: State, service: string): readonly string[] {
  const { aliases = [], behind } = configuration?.domains.get(service) ?? {};
  return [service, ...aliases, ...(behind === undefined ? [] : [behind])];
}

/** The clients of a name also depend on the zones above it, and on the regions in its answers. */
function keysOf(state: State, service: string): readonly string[] {
  const names = namesUsedBy(state, service);
  const zones = names.flatMap((name) => name.split('.').map((_, index, labels) => `zone ${labels.slice(index).join('.')}`));
  const answer = answerOf(state, service);
  const regions = answer?.candidates.flatMap((each) => (isSelected(each, answer) ? each.regions : [])) ?? [];
  return [...names, `domain ${service}`, ...zones, ...regions.map((region) => `region ${region}`)];
}
