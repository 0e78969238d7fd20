/** The sentences about what visitors get (`effects.ts`), for people. */

import { groupBy } from '../../base/maps.ts';
import { firstThree } from '../problems/service-problems.ts';
import type { State } from '../state.ts';
import { type Effect, effects, type NameEffect, type Reason } from './effects.ts';
import { hostWordsOf, shortened } from './host-words.ts';
import { namesMax } from './kinds.ts';

/** About some names with the same effect. */
export interface EffectText {
  readonly effect: Effect;
  readonly text: string;
}

const sentences: Readonly<Record<Reason, (names: string, blamed: string, served: string) => string>> = {
  unwritten: (names, blamed) => `Visitors of ${names} get errors on ${blamed}, where the DNS provider still sends them. Repair ${blamed}.`,
  failed: (names, blamed) => `Visitors of ${names} get errors on ${blamed}. Repair ${blamed}.`,
  suspected: (names, blamed) => `Visitors of ${names} may get errors on ${blamed}. Open the site, and repair ${blamed} or its check.`,
  'no-address': (names, blamed) => `Visitors of ${names} get errors, because DNS has no address for them. Repair ${blamed}.`,
  errors: (names, blamed) => `Visitors of ${names} get errors or delays on ${blamed}. Repair ${blamed}.`,
  unchecked: (names, blamed, served) => `Visitors of ${names} go to ${served}, which was set by hand and has no check. Repair ${blamed}.`,
  frozen: (names, blamed) => `It is unknown whether visitors of ${names} get errors, because checks of ${blamed} fail during a freeze.`,
  'stopped-log': (names, blamed) =>
    `It is unknown whether visitors of ${names} get errors, because an access log on ${blamed} has stopped. Open the site, and check whether the disk of ${blamed} is full.`,
  left: (names, blamed, served) => `Visitors of ${names} have left ${blamed}, and are served by ${served}. Repair ${blamed}.`,
  none: (names, _blamed, served) => `Visitors of ${names} are now served by ${served}, where no failure is known.`,
};

/** The worst first. Only a few names are told apart by their hosts, so that thousands need no more sentences. */
export function effectTexts(state: State, all: readonly NameEffect[]): readonly EffectText[] {
  const groups = groupBy(all, ({ reason, blamed, served }) => [all.length > namesMax ? reason : `${reason} ${blamed} ${served}`]);
  const texts = Array.from(groups.values(), (group): EffectText => {
    const { effect, reason } = group[0] as NameEffect;
    const names = group.map(({ name }) => name);
    const { listed } = hostWordsOf(state, names.slice(0, namesMax));
    const blamed = listed(group.flatMap((each) => each.blamed)) ?? 'their servers';
    const served = listed(group.flatMap((each) => each.served)) ?? 'servers that work';
    return { effect, text: sentences[reason](firstThree(names.map((name) => shortened(name, 60))), blamed, served) };
  });
  return texts.sort((a, b) => effects.indexOf(b.effect) - effects.indexOf(a.effect));
}
