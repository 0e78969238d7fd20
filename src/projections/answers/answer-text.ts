/** Answers as text, to compare them, and the digest of all answers. */
import { createHash } from 'node:crypto';
import { runSteps, type Steps } from '../../base/steps.ts';
import { clientRegionsText } from '../clients/geo-mappings.ts';
import { servicesOf } from '../configuration/configuration.ts';
import type { KeptViews } from '../kept-views.ts';
import type { AnswerSet } from '../routing/answer-variants.ts';
import type { State } from '../state.ts';
import { type Family, families } from './address-family.ts';
import { answerOf, type FamilyAnswer, type ServiceAnswer } from './answers.ts';

/** The part of an answer that clients can see, as text. Equal texts mean equal answers. */
export function answerText(answer: ServiceAnswer): string {
  const familyText = (family: Family): string => {
    const of = answer.families[family];
    return of === undefined ? `${family} nodata` : familyAnswerText(family, of);
  };
  const clients = answer.clientRegions === undefined ? [] : [clientRegionsText(answer.clientRegions)];
  // `join` creates a flat string; concatenation would keep the parts in memory.
  return [answer.service, answer.ttlSeconds, ...families.map(familyText), ...clients].join(' ');
}

/** Digests in existing logs contain this text, so only new settings may add to it. */
function familyAnswerText(family: Family, { answerSet, regionAnswerSets = [], substitutes = [], views = [] }: FamilyAnswer): string {
  const regions = regionAnswerSets.map((each) => ` @${each.region} ${answerSetText(each.answerSet)}`);
  const others = substitutes.map(({ region, by }) => ` @${region} as ${by}`);
  const restricted = views.map(({ clients, answer }) => ` @${clients.join(',')} only ${familyAnswerText(family, answer)}`);
  return [`${family} ${answerSetText(answerSet)}`, ...regions, ...others, ...restricted].join('');
}

function answerSetText({ selection, variants, isNodata, leaders = [], shifted, detours = [] }: AnswerSet): string {
  if (isNodata) return 'withheld';
  const ofVariants = variants.map(
    ({ cname, addresses, weight, group }) =>
      `${cname === undefined ? '' : `${cname}=`}${addresses.join(',')}*${weight}${group === undefined ? '' : `#${group}`}`,
  );
  const ofLeaders = leaders.map(({ address, weight, group }) => ` leader ${address}*${weight}#${group}`);
  const ofDetours = detours.map(({ from, to, limit }) => ` detour #${from} #${to} ${limit}`);
  return `${selection} ${ofVariants.join(' ')}${ofLeaders.join('')}${ofDetours.join('')}${shifted === undefined ? '' : ` shifted ${shifted}`}`;
}

/** SHA-256 of all answers of the state. `spell` changes the text of each. */
export function answersDigest(state: State, spell?: (text: string) => string): string {
  return runSteps(answersDigestInSteps(state, spell));
}

/** The same, one service per step. The state must not change before the last step. */
export function answersDigestInSteps(state: State, spell = (text: string) => text): Steps<string> {
  return digestOfTexts(state, (service) => {
    const text = answerTextOf(state, service);
    return text && spell(text);
  });
}

/** The same for a running node, which computes only the answers that have changed since its last digest. */
export function keptAnswersDigest(views: KeptViews): Steps<string> {
  return digestOfTexts(views.state, (service) => views.of(keptAnswerTextOf, service) ?? answerTextOf(views.state, service));
}

/** Returns null for an answer by client region. Its text is long, and contains places that can change without a change of the service. */
export function keptAnswerTextOf(state: State, service: string): string | null {
  const answer = answerOf(state, service);
  return answer === undefined || answer.clientRegions !== undefined ? null : answerText(answer);
}

function answerTextOf(state: State, service: string): string | undefined {
  const answer = answerOf(state, service);
  return answer && answerText(answer);
}

/** The same for a caller that has the text of each answer. */
export function* digestOfTexts(state: State, textOf: (service: string) => string | undefined): Steps<string> {
  const hash = createHash('sha256');
  for (const service of [...servicesOf(state.configuration)].sort()) {
    const text = textOf(service);
    if (text !== undefined) hash.update(`${text}\n`);
    yield;
  }
  return hash.digest('hex');
}
