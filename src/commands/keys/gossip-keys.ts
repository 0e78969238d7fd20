/**
 * Records changes of the gossip keys: the actor, the time and the fingerprints. The keys are changed before this
 * command.
 */
import type { Decision, RecordGossipKey } from '../command.ts';

export function recordGossipKey({ action, fingerprint, keys }: RecordGossipKey): Decision<'gossip_key.rotated'> {
  return [{ type: 'gossip_key.rotated', data: { action, fingerprint, keys: [...keys] } }];
}
