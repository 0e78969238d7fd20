/**
 * Follows the doubt about answers (`projections/answers/doubt.ts`) between their changes. One lost packet to a shared host turns the checks
 * of thousands of names, so their served answers are only read: computing them again would take a hundred times as long.
 */
import type { Event } from '../../events/event.ts';
import { doubtedAddressesOf, lastFailedAddressesOf } from '../../projections/answers/doubt.ts';
import { yieldingNamesOf } from '../../projections/answers/yielding-names.ts';
import { healthOf } from '../../projections/health/health.ts';
import type { State } from '../../projections/state.ts';
import type { TableWriter } from '../compiled/table-writer.ts';

/** Returns the service for which the event is the first failed check after a success, or the reverse. Call it once the event is applied. */
export function turnedServiceOf({ health }: State, { type, data }: Event): string | undefined {
  return type === 'validation.recorded' && healthOf(health, data.service, data.address, data.port)?.run === 1 ? data.service : undefined;
}

/**
 * `namesServing`: all names with the answer of a service; undefined: they may not serve its current answer yet. Returns the services whose
 * answers must be computed again instead, which includes those that have the answer of a wildcard.
 */
export function updateDoubts(
  state: State,
  table: TableWriter,
  turned: ReadonlySet<string>,
  namesServing: (service: string) => readonly string[] | undefined,
): readonly string[] {
  const remaining = [...yieldingNamesOf(state, [...turned])];
  for (const service of turned) {
    const names = state.discovered.get(service)?.yields ? undefined : namesServing(service);
    if (names === undefined) {
      remaining.push(service);
      continue;
    }
    const served = lastFailedAddressesOf(state, service).length === 0 ? undefined : table.answerOf(service);
    const isDoubted = served !== undefined && doubtedAddressesOf(state, served).length > 0;
    for (const name of names) table.setDoubt(name, isDoubted);
  }
  return remaining;
}
