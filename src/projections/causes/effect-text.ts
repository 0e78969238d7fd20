/** The sentences about what visitors get (`effects.ts`), for people. */

import { groupBy } from '../../base/maps.ts';
import { firstThree } from '../problems/service-problems.ts';
import type { State } from '../state.ts';
import { plainError } from './cause-text.ts';
import { type Effect, effects, type NameEffect, type Reason } from './effects.ts';
import { serviceFailuresOf } from './failed-servers.ts';
import { hostWordsOf, shortened } from './host-words.ts';
import { namesMax } from './kinds.ts';

/** About some names with the same effect. */
export interface EffectText {
  readonly effect: Effect;
  readonly text: string;
}

const sentences: Readonly<Record<Reason, (names: string, blamed: string, served: string, why: string) => string>> = {
  unwritten: (names, blamed) => `Visitors of ${names} get errors on ${blamed}, where the DNS provider still sends them. Repair ${blamed}.`,
  failed: (names, blamed, _served, why) => `Visitors of ${names} get errors on ${blamed}${why}. Repair ${blamed}.`,
  suspected: (names, blamed) => `Visitors of ${names} may get errors on ${blamed}. Open the site, and repair ${blamed} or its check.`,
  'no-address': (names, blamed) => `Visitors of ${names} get errors, because DNS has no address for them. Repair ${blamed}.`,
  errors: (names, blamed) => `Visitors of ${names} get errors or delays on ${blamed}. Repair ${blamed}.`,
  unchecked: (names, blamed, served) => `Visitors of ${names} go to ${served}, which was set by hand and has no check. Repair ${blamed}.`,
  frozen: (names, blamed) => `It is unknown whether visitors of ${names} get errors, because checks of ${blamed} fail during a freeze.`,
  'stopped-log': (names, blamed) =>
    `It is unknown whether visitors of ${names} get errors, because an access log on ${blamed} has stopped. Open the site, and check whether the disk of ${blamed} is full.`,
  left: (names, blamed, served, why) => `Visitors of ${names} have left ${blamed}${why}, and are served by ${served}. Repair ${blamed}.`,
  held: (names, blamed, served) =>
    `Visitors of ${names} have left ${blamed} after errors or delays there, and are served by ${served}. Repair ${blamed} unless that is done, and they return when its hold ends.`,
  none: (names, _blamed, served) => `Visitors of ${names} are now served by ${served}, where no failure is known.`,
};

/** The worst first. Only a few names are told apart by their hosts, so that thousands need no more sentences. */
export function effectTexts(state: State, all: readonly NameEffect[]): readonly EffectText[] {
  const groups = groupBy(all, ({ reason, blamed, served }) => [all.length > namesMax ? reason : `${reason} ${blamed} ${served}`]);
  const texts = Array.from(groups.values(), (group): EffectText => {
    const { name: first, effect, reason, blamed: addresses } = group[0] as NameEffect;
    // An open alert about the host may have kept that of this failure from being sent.
    const failed = serviceFailuresOf(state, first)?.failed.find(({ server }) => addresses.includes(server.address));
    const why = failed === undefined ? '' : ` (${plainError(failed.error)})`;
    const names = group.map(({ name }) => name);
    const { listed } = hostWordsOf(state, names.slice(0, namesMax));
    const blamed = listed(group.flatMap((each) => each.blamed)) ?? 'their servers';
    const served = listed(group.flatMap((each) => each.served)) ?? 'servers that work';
    return { effect, text: sentences[reason](firstThree(names.map((name) => shortened(name, 60))), blamed, served, why) };
  });
  return texts.sort((a, b) => effects.indexOf(b.effect) - effects.indexOf(a.effect));
}
