/** What a service as a whole needs to answer with a CNAME. Those of its servers are selected in `routing/cname-answers.ts`. */
import type { Domain } from '../../events/settings/domains.ts';
import { type ActiveConfiguration, cnameTargetsOf } from '../configuration/configuration.ts';
import { hasOnlyCnames, type Route } from '../routing/answer-variants.ts';
import type { Family } from './address-family.ts';

/** The part of `FamilyAnswer` that matters here. */
interface Answer extends Route {
  readonly tier: string | undefined;
  readonly views?: readonly { readonly answer: Answer }[];
}

type Families<T> = Readonly<Record<Family, T | undefined>>;

export function mayBeCname({ active, domain }: { readonly active: ActiveConfiguration; readonly domain: Domain }): boolean {
  return domain.fallback_cname !== undefined || cnameTargetsOf(active, domain.name).length > 0;
}

export function cnameUseOf({ A }: Families<Answer>): 'always' | 'possible' {
  return A !== undefined && isAlwaysCname(A) ? 'always' : 'possible';
}

function isAlwaysCname(answer: Answer): boolean {
  const { regionAnswerSets = [], views = [] } = answer;
  return (
    [answer, ...regionAnswerSets].every(({ answerSet }) => hasOnlyCnames(answerSet)) && views.every((view) => isAlwaysCname(view.answer))
  );
}

/** Replaces both families if neither has a server. They keep no tier, so the service still counts as unavailable. */
export function withFallback<T extends Answer>(
  families: Families<T>,
  cname: string | undefined,
): Families<T | (Route & { readonly tier: undefined })> {
  if (cname === undefined || (families.A?.tier ?? families.AAAA?.tier) !== undefined) return families;
  const fallback = { tier: undefined, answerSet: { selection: 'random', variants: [{ addresses: [], cname, weight: 1 }] } } as const;
  return { A: fallback, AAAA: fallback };
}
