/** The clients of one side of a cell. They request only the name that must work throughout. */
import { clientCount, createClients, type Resolve } from '../../src/simulation/clients.ts';
import { clientsParty } from '../../src/simulation/parties.ts';
import type { Stage } from '../../src/simulation/stage.ts';
import { type SingleEvent, service } from './events.ts';
import { readyMs } from './scenario-of-cell.ts';

/** With the clients of only one group, the luck of round-robin could change a loss by more than the margin of the table. */
const groupCount = 8;

export interface Crowd {
  /** Each client sends one request. Call it once a second. `afterMs`: since the beginning of the scenario. */
  request(afterMs: number): void;
  /** The failed requests so far, as the mean of all clients. */
  lostSeconds(): number;
}

/** The groups begin one second after another, which spreads the expiries of their caches. */
export function createCrowd({ world, endpoints }: Stage, event: SingleEvent, resolve: Resolve): Crowd {
  const machine = world.machines.find(({ name }) => name === clientsParty)!;
  const habits = { cache: 1_000 * (event.cacheSeconds ?? 0), second_address: event.triesSecondAddress === true };
  const groups = Array.from({ length: groupCount }, () => createClients({ machine, services: [service], endpoints, habits }, resolve));
  return {
    request(afterMs) {
      for (const group of groups.slice(0, Math.max(0, (afterMs - readyMs) / 1_000))) group.request(world.now());
    },
    lostSeconds() {
      const requests = groups.reduce((sum, { experiences: [{ failed, unresolved }] }) => sum + failed + unresolved, 0);
      return requests / (groupCount * clientCount);
    },
  };
}
