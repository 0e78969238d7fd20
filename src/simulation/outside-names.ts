/** The names outside the zones of a scenario, which aliases and servers can have as their target, and what resolvers have returned for them. */
import type { Resolution } from './judge/truth.ts';
import type { End } from './node-process.ts';
import type { Scenario, Step } from './scenario.ts';
import type { World } from './world/world.ts';

type Change = NonNullable<Step['resolves']>;
type Fault = NonNullable<Step['resolver_fails']>;

export interface OutsideNames {
  /** In chronological order. None: the scenario does not have the name. */
  historyOf(name: string): readonly Resolution[];
  /** Of overlapping changes of one name, the last applies. */
  change(change: Change): End;
  breakResolver(fault: Fault): End;
  hasResolver(overwatch: string): boolean;
}

export function createOutsideNames(world: World, scenario: Scenario): OutsideNames {
  const histories = new Map<string, readonly Resolution[]>();
  const changes = new Set<Change>();
  const faults = new Set<Fault>();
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

  function breakResolver(fault: Fault): End {
    faults.add(fault);
    const ends = scenario.outside_names.map(({ name }) =>
      world.network.breakResolver({ machine: fault.on, name, isSilent: fault.silent ?? false }),
    );
    return () => {
      faults.delete(fault);
      for (const end of ends) end();
    };
  }

  for (const { name, addresses } of scenario.outside_names) change({ name, to: addresses });
  return { historyOf, change, breakResolver, hasResolver: (overwatch) => ![...faults].some(({ on }) => on === overwatch) };
}
