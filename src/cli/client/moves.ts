/** The drains of regions and addresses, shifts of names and freezes that a node has. */

import { listFreezes } from '../../api/operations/freezes/freezes.ts';
import { listDrains, listShifts } from '../../api/operations/traffic-moves.ts';
import type { Answer, NodeClient } from './client.ts';

export type ShownDrain = Answer<typeof listDrains>['drains'][number];

export type ShownAddressDrain = Answer<typeof listDrains>['addresses'][number];

export type ShownShift = Answer<typeof listShifts>['shifts'][number];

export type ShownFreeze = Answer<typeof listFreezes>['freezes'][number];

export type ShownMove = ShownDrain | ShownShift;

export const fetchDrains = async (client: NodeClient): Promise<Answer<typeof listDrains>['drains']> =>
  (await client.call(listDrains)).drains;

export const fetchShifts = (client: NodeClient): Promise<Answer<typeof listShifts>> => client.call(listShifts);

export interface Moves {
  readonly drains: readonly ShownDrain[];
  readonly shifts: readonly ShownShift[];
  /** Omitted: none. */
  readonly freezes?: readonly ShownFreeze[];
  /** Omitted: none. */
  readonly address_drains?: readonly ShownAddressDrain[];
}

export async function fetchMoves(client: NodeClient): Promise<Moves> {
  const [{ drains, addresses }, { shifts }, { freezes }] = await Promise.all([
    client.call(listDrains),
    fetchShifts(client),
    client.call(listFreezes),
  ]);
  return {
    drains,
    shifts,
    ...(freezes.length > 0 && { freezes }),
    ...(addresses.length > 0 && { address_drains: addresses }),
  };
}

export function isFrozenBy({ service, derived_names: derived = [] }: ShownFreeze, name: string): boolean {
  return service === null || service === name || derived.includes(name);
}
