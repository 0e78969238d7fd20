/** The publishers of an overwatch in its REST API, as the command line uses them. */

import { listPublishers } from '../../api/operations/publishers.ts';
import type { Answer, NodeClient } from './client.ts';

export type ShownPublishers = Answer<typeof listPublishers>;

export const fetchPublishers = (client: NodeClient): Promise<ShownPublishers> => client.call(listPublishers);
