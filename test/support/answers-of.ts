import type { IncompleteServices } from '../../src/cluster/joining/joining.ts';
import type { ZoneSigningSource } from '../../src/dns/authority/records-at.ts';
import type { AnswerTable } from '../../src/dns/compiled/answer-table.ts';
import { createGeography } from '../../src/dns/geography/geography.ts';
import { createAnsweredNames } from '../../src/dns/publication/answered-names.ts';
import { tableOf } from '../../src/dns/publication/published-answers.ts';
import type { ZoneSet } from '../../src/dns/zones/zone.ts';
import type { Network } from '../../src/platform/host/network.ts';
import type { State } from '../../src/projections/state.ts';

/** Builds an answer table from the state alone. */
export function answersOf(
  network: Network,
  state: State,
  signed: ZoneSigningSource,
  geography = createGeography(state),
  withheld?: ZoneSet['withheld'],
  incomplete?: IncompleteServices,
): AnswerTable {
  return tableOf(state, createAnsweredNames(network, state, incomplete), { signed, geography, withheld });
}
