/** The drains of regions and shifts of names that a node has. */

import { listDrains, listShifts } from '../../api/operations/traffic-moves.ts';
import { type Answer, type NodeClient, unlessUnknown } from './client.ts';

export type ShownDrain = Answer<typeof listDrains>['drains'][number];

export type ShownShift = Answer<typeof listShifts>['shifts'][number];

export type ShownMove = ShownDrain | ShownShift;

/** Both are empty also if the node has an older release, without these operations. */
export const fetchDrains = async (client: NodeClient): Promise<Answer<typeof listDrains>['drains']> =>
  (await unlessUnknown(client.call(listDrains)))?.drains ?? [];

export const fetchShifts = async (client: NodeClient): Promise<{ shifts: ShownShift[]; generated_at?: string }> =>
  (await unlessUnknown(client.call(listShifts))) ?? { shifts: [] };

export interface Moves {
  readonly drains: readonly ShownDrain[];
  readonly shifts: readonly ShownShift[];
}

export async function fetchMoves(client: NodeClient): Promise<Moves> {
  const [drains, { shifts }] = await Promise.all([fetchDrains(client), fetchShifts(client)]);
  return { drains, shifts };
}
