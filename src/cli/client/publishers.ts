/** The publishers of an overwatch in its REST API, as the command line uses them. */

import { listPublishers } from '../../api/operations/publishers.ts';
import { type Answer, type NodeClient, unlessUnknown } from './client.ts';

export type ShownPublishers = Answer<typeof listPublishers>;

/** None if the node has an earlier release. */
export const fetchPublishers = async (client: NodeClient): Promise<ShownPublishers> =>
  (await unlessUnknown(client.call(listPublishers))) ?? { publishers: [] };
