/**
 * Changes gossip keys at run time. The keyring of this node changes first, then the log records the change by
 * fingerprint, and peers follow (`shared-keys.ts`). Only the response that generates a key contains it, and that key is not stored.
 */

import { commandEnvelope, executeChange, requestEnvelope } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { changeGossipKeys, createGossipKey, listGossipKeys } from '../../../api/operations/agents/gossip-keys.ts';
import { serve } from '../../../api/serve.ts';
import type { Complaint } from '../../../base/program-error.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import type { GossipKeys, GossipKeyView } from '../../../cluster/gossip/host/gossip.ts';
import type { KeyAction } from '../../../cluster/gossip/host/gossip-commands.ts';
import { fingerprintOf, generateGossipKey } from '../../../cluster/gossip/host/gossip-keys.ts';
import { decide } from '../../../commands/decide.ts';
import { membersOf } from '../../../projections/intent/peers.ts';
import { keyChangesFor } from '../../../projections/keys/shared-keys.ts';
import type { AgentContext } from './routes.ts';

const done = { install: 'installed', use: 'used', remove: 'removed' } as const;

export function gossipKeyRoutes(api: Api, context: AgentContext): void {
  const { engine, agents, keySharing, generatedAt } = context;
  serve(api, createGossipKey, () => ({
    key: generateGossipKey(context.host.randomness),
    algorithm: 'AES-256-GCM' as const,
    bits: 256 as const,
  }));

  serve(api, listGossipKeys, async () => ({
    keys: [...(await keysOf(agents).list())],
    generated_at: generatedAt(),
  }));

  serve(api, changeGossipKeys, async (request) => {
    const { action, key } = request.body;
    const before = await keysOf(agents).list();
    if (!request.query.force)
      protectAgents(
        context,
        action,
        before.find((one) => one.fingerprint === fingerprintOf(key)),
      );
    const outcome = await keysOf(agents)[action](key);
    if ('error' in outcome) throw keyRejected(outcome.error);
    const { fingerprint, changed } = outcome;
    const answer = { keys: [...outcome.keys], fingerprint, changed, generated_at: generatedAt() };
    const keys = outcome.keys.map((one) => one.fingerprint);
    // Peers may lack a change that this node has.
    const isShared = keyChangesFor(engine.state.intent, keys).some(
      (each) => each.fingerprint === fingerprint && each.action === done[action],
    );
    if (!changed && (isShared || membersOf(engine.state).length === 0)) return answer;

    const secret = action === 'remove' ? undefined : keySharing?.secrets.add(key);
    const command = { kind: 'recordGossipKey', action: done[action], fingerprint, keys, ...(secret !== undefined && { secret }) } as const;
    const envelope = requestEnvelope(request, command);
    // The change is made already, so it is recorded also if the idempotency key was used before.
    const isUsed = !('facts' in decide(envelope, engine.state));
    const { change } = await executeChange(context, request, isUsed ? commandEnvelope(identityOf(request), undefined, command) : envelope);
    if (action === 'remove') keySharing?.secrets.remove(key);
    // So that the next step finds the key on the peers.
    else if (change?.overwatches.every(({ status }) => status === 'applied')) await keySharing?.secrets.exchange();
    return { ...answer, change };
  });
}

/**
 * Rejects a step that would lock out agents. It counts those that send heartbeats to this node and report their keys.
 *
 *     step      locks out an agent that
 *     use       lacks the key
 *     remove    encrypts with the key
 */
function protectAgents({ engine: { state }, keySharing }: AgentContext, action: KeyAction, key: GossipKeyView | undefined): void {
  if (keySharing === undefined || action === 'install' || key === undefined || key.primary) return;
  const { announcer } = keySharing;
  const lockedOut = [...state.liveness].flatMap(([agent, { staleSince }]) => {
    const keys = staleSince === null ? announcer.gossipKeysOf(agent) : undefined;
    return keys !== undefined && (action === 'use' ? !keys.includes(key.fingerprint) : keys[0] === key.fingerprint) ? [agent] : [];
  });
  if (lockedOut.length === 0) return;
  lockedOut.forEach(announcer.refresh);
  const names = `${lockedOut.slice(0, 10).join(', ')}${lockedOut.length > 10 ? ` and ${lockedOut.length - 10} more` : ''}`;
  const [problem, step] = action === 'use' ? ['is not installed on', 'install'] : ['still encrypts on', 'use'];
  throw keyRejected({
    message: `key ${key.fingerprint} ${problem} these agents: ${names}`,
    remedy: `run "${shellCommand`opengslb gossip-key ${step} --agent`}" with the new key on their hosts, or lock them out with force`,
  });
}

const keyRejected = ({ message, remedy }: Complaint) => new ApiError('gossip-key-rejected', `gossip keys unchanged: ${message}`, remedy);

function keysOf(agents: AgentContext['agents']): GossipKeys {
  if (agents !== undefined) return agents.gossip.keys;
  throw new ApiError('not-available', 'gossip is disabled on this node', 'configure overwatch.gossip.encryption_key and restart the node');
}
