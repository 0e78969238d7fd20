/** The answers that explanations allow, in the form in which `query-thread.ts` records them. */
import { createGeography } from '../../../src/dns/geography/geography.ts';
import { type ExplainedClient, type Explanation, explainService } from '../../../src/history/explanation.ts';
import type { State } from '../../../src/projections/state.ts';
import type { Question } from './query-thread.ts';

/** Without a client subnet, the client is the sender. */
export const clientOf = ({ subnet = '127.0.0.1/32' }: Question): ExplainedClient => ({ network: subnet });

/** Where each query selects an answer, all of them. */
export function allowedAnswers(explanation: Explanation | undefined, { type, subnet }: Question): ReadonlySet<string> {
  if (explanation === undefined) return new Set(['NXDOMAIN']);
  const family = explanation.client?.families[type];
  if (family === undefined || family.nodata) return new Set(['NODATA']);
  if (family.records.length === 0) return new Set(['SERVFAIL']);
  const scope = subnet === undefined ? '' : `, scope ${family.scope}`;
  // The records of other variants differ only in their addresses.
  const rest = family.records[0]?.replace(/\S+$/, '');
  const variants = family.selected === undefined ? family.variants.map(({ addresses }) => addresses) : [family.selected];
  const textOf = (addresses) => (addresses.length === 0 ? 'NODATA' : addresses.map((address) => `${rest}${address}`).join(', ') + scope);
  return new Set(variants.map(textOf));
}

/** An explanation is used for at most this many answers, even if nothing changed. So a change that the node missed is found as well. */
const usesMax = 50;

interface Used {
  readonly allowed: ReadonlySet<string>;
  /** Services whose changes may change the answer. */
  readonly services: readonly (string | undefined)[];
  uses: number;
}

/** Explains each question again after each change of its service. */
export function explainChanges(state: State, questions: readonly Question[]) {
  const geography = createGeography(state);
  const known = new Map<number, Used>();
  let validFor: readonly unknown[] = [];
  let count = 0;
  return {
    count: () => count,
    changed(services: readonly string[]) {
      if (services.length === 0) return;
      for (const [question, { services: of }] of known) if (services.some((service) => of.includes(service))) known.delete(question);
    },
    allowed(question: number): Used['allowed'] {
      const clients = geography.clients();
      if (validFor[0] !== state.configuration || validFor[1] !== clients) known.clear();
      validFor = [state.configuration, clients];
      let used = known.get(question);
      if (used === undefined || used.uses === usesMax) {
        const asked = questions[question] as Question;
        const explanation = explainService({ state, geography }, asked.name, clientOf(asked));
        used = { allowed: allowedAnswers(explanation, asked), services: [explanation?.name, explanation?.behind], uses: 0 };
        known.set(question, used);
        count += 1;
      }
      used.uses += 1;
      return used.allowed;
    },
  };
}
