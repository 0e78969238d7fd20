/** The names outside the zones of a scenario, which aliases and servers can have as their target, and what resolvers have returned for them. */

import type { Actions } from './actions.ts';
import type { Resolution } from './judge/truth.ts';
import { type End, endAll } from './node-process.ts';
import type { Scenario, Step } from './scenario.ts';
import type { World } from './world/world.ts';

type Change = NonNullable<Step['resolves']>;

export interface OutsideNames {
  /** In chronological order. None: the scenario does not have the name. */
  historyOf(name: string): readonly Resolution[];
  /** Of overlapping changes of one name, the last applies. */
  readonly actions: Actions<'resolves' | 'resolver_fails'>;
}

export function createOutsideNames(world: World, scenario: Scenario): OutsideNames {
  const histories = new Map<string, readonly Resolution[]>();
  const changes = new Set<Change>();
  const historyOf = (name: string): readonly Resolution[] => histories.get(name) ?? [];

  function update(name: string): void {
    const { to } = [...changes].findLast((each) => each.name === name) as Change;
    const addresses = typeof to === 'string' ? [] : to;
    world.network.setName(name, to === 'failure' ? undefined : addresses);
    histories.set(name, [...historyOf(name), { since: world.now(), addresses, isFailure: to === 'failure' }]);
  }

  function change(given: Change): End {
    changes.add(given);
    update(given.name);
    return () => void (changes.delete(given) && update(given.name));
  }

  function breakResolver({ on: machine, silent: isSilent = false }: NonNullable<Step['resolver_fails']>): End {
    return endAll(scenario.outside_names.map(({ name }) => world.network.breakResolver({ machine, name, isSilent })));
  }

  for (const { name, addresses } of scenario.outside_names) change({ name, to: addresses });
  return { historyOf, actions: { resolves: change, resolver_fails: breakResolver } };
}
