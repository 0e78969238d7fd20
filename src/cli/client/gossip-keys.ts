/** The gossip keys of an overwatch. */

import { changeGossipKeys, listGossipKeys } from '../../api/operations/agents/gossip-keys.ts';
import type { Answer, NodeClient } from './client.ts';
import { type CommandOptions, yes } from './node-api.ts';

export const gossipKeysOf = async (client: NodeClient): Promise<Answer<typeof listGossipKeys>['keys']> =>
  (await client.call(listGossipKeys)).keys;

export const changeGossipKey = (
  client: NodeClient,
  action: 'install' | 'use' | 'remove',
  gossipKey: string,
  { key, force }: CommandOptions,
): Promise<Answer<typeof changeGossipKeys>> =>
  client.call(changeGossipKeys, { body: { action, key: gossipKey }, key, query: { force: yes(force) } });
