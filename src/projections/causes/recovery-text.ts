/** The text about the end of a cause. It follows from the present state, because a cause also ends without a repair, or without a failback. */

import { answerOf } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { isSelected } from '../explain/candidates.ts';
import { counted } from '../problems/words.ts';
import { isUnread, type ServedZone, zoneOfName } from '../provider/served-zone.ts';
import { serversOf, servicesAt } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { asText } from './cause-text.ts';
import { effectOf, type NameEffect } from './effects.ts';
import { serviceFailuresOf } from './failed-servers.ts';
import { hostWordsOf, shortened } from './host-words.ts';

/** What the record of a message keeps of a cause. The lists have only the first entries. */
export interface Failure {
  /** Such as `web1 works again`. */
  readonly recovery: string;
  readonly addresses: string[];
  readonly names: string[];
  readonly nameCount: number;
  readonly hasMoved: boolean;
}

export interface Recovery {
  readonly text: string;
  /** Whether visitors are served, and nothing is left to repair. */
  readonly isComplete: boolean;
}

interface Aftermath {
  readonly served?: ServedZone | undefined;
  /** The sentences about the errors of visitors. */
  readonly price?: readonly string[] | undefined;
  /** Omitted: the effects follow from the state alone. */
  readonly effectOfName?: ((name: string) => NameEffect | undefined) | undefined;
}

/** `duration`: such as `4m`. */
export function recoveryOf(
  state: State,
  { recovery, addresses, names, nameCount, hasMoved }: Failure,
  duration: string,
  { served, price = [], effectOfName = (name) => effectOf(state, name, { served }) }: Aftermath = {},
): Recovery {
  const hosts = hostWordsOf(state, names);
  const listed = (some: readonly string[]) => hosts.listed(some) ?? 'several servers';
  const failuresOf = (name: string) => serviceFailuresOf(state, name)?.failed ?? [];
  // A host does not work again while it fails for another name. The first hundred keep a large host cheap.
  const beside = addresses.flatMap((address) => servicesAt(state.registry, address).slice(0, 100)).flatMap(failuresOf);
  const failed = [...names.flatMap(failuresOf), ...beside.filter((each) => addresses.includes(each.server.address) && !each.isPlanned)];
  const effects = names.flatMap((name) => effectOfName(name) ?? []);
  const harmful = effects.flatMap(({ effect, blamed }) => (effect === 'harmed' ? blamed : []));
  const failing = [...failed.flatMap(({ server, isPlanned }) => (isPlanned ? [] : server.address)), ...harmful];
  const exists = names.some((name) => [...serversOf(state.registry, name)].some(({ address }) => addresses.includes(address)));
  const ending = failed.some(({ server }) => addresses.includes(server.address))
    ? `The alert about ${listed(addresses)} has ended`
    : recovery;
  const routes = names.flatMap((name) => {
    const answer = answerOf(state, name);
    if (answer === undefined) return [];
    if (isUnread(served && zoneOfName(served, name)))
      return { stays: false, isServed: false, text: `${shortened(name, 80)} has unknown DNS records` };
    // A freeze keeps the tier of a server that has been repaired.
    const works = ({ tier, servers }: Candidate) =>
      tier === 'healthy' || (state.frozenServices.has(name) && servers.every(({ condition }) => condition.operational === 'working'));
    const healthy = answer.candidates.flatMap((each) => (works(each) && isSelected(each, answer) ? each.address : []));
    const records = healthy.length === 0 ? undefined : served?.names.get(name);
    const received = records?.addresses ?? healthy;
    const isBack = hasMoved && received.some((address) => addresses.includes(address));
    const stays = hasMoved && !isBack && state.configuration?.domains.get(name)?.failback === 'manual';
    const route = `${stays ? 'stays on' : 'goes to'} ${listed(received)}${isBack ? ' again' : ''}`;
    return {
      stays,
      isServed: received.length > 0,
      text: `${shortened(name, 80)} ${received.length > 0 ? route : 'has no working server'}`,
    };
  });
  const unlisted = nameCount - names.length;
  const steps = [
    ...(failing.length > 0 ? [`Repair what still fails: ${listed(failing)}`] : []),
    ...(exists && routes.some(({ stays }) => stays) ? ['With manual failback, only "opengslb failover" moves visitors back'] : []),
    ...(unlisted > 0 ? [`"opengslb status" shows ${counted(unlisted, 'more name')}`] : []),
  ];
  const isServed = routes.every((route) => route.isServed) && effects.every(({ effect }) => effect === 'usual' || effect === 'moved');
  const text = asText([
    `${exists ? ending : `The alert about ${listed(addresses)}, which is no longer in use, has ended`} after ${duration}`,
    ...(routes.length > 0
      ? [
          routes.map(({ text }) => text).join('; '),
          `${unlisted > 0 ? 'Their visitors' : 'Visitors'} ${isServed ? 'are served' : 'may get errors'}`,
        ]
      : []),
    ...price,
    ...(steps.length === 0 && isServed ? ['Nothing needs to be done'] : steps),
  ]);
  return { text, isComplete: isServed && failing.length === 0 };
}
