/** Whether an agent fails a backend only because a check has timed out. Unlike an explicit failure, that may be a sign of overload. */

import { memoize } from '../../base/memoize.ts';
import { timedOutIndexesOf } from '../../events/agents/heartbeats.ts';
import type { Server } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { agentDrainOn } from './agent-drains.ts';
import { type AgentClaimState, backendKey } from './claims.ts';

/** Claims are replaced, never changed. */
const timedOutKeys = memoize(({ host, backends }: AgentClaimState): ReadonlySet<string | undefined> => {
  const keys = [...backends.keys()];
  return new Set(host && timedOutIndexesOf(host).map((index) => keys[index]));
});

export function isLateForAgent({ claims, agentDrains }: Pick<State, 'claims' | 'agentDrains'>, server: Server): boolean {
  const claimed = server.agent === undefined ? undefined : claims.get(server.agent);
  if (claimed?.host === undefined || agentDrainOn(agentDrains, server.service, server.address, server.port) === undefined) return false;
  return timedOutKeys(claimed).has(backendKey(server));
}
