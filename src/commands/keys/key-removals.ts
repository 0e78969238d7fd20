/**
 * Shares the removal of a zone key with the peers. No removal may make a zone bogus, so each overwatch judges its own copy of the key:
 *
 *     command          the key on this overwatch          result
 *     abort            published                          removed
 *     abort            announced                          removed if the abort was forced: the parent may have its DS
 *     abort            trusted, active, retiring          it stays, and returns to the overwatch that aborted
 *     remove           its zone is served                 it stays until the zone is removed here too
 *     remove           its zone is not served             removed
 *     any, earlier     has arrived or advanced since      it stays
 */
import type { NewEvent, NewEventOf } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { keysOf, type ZoneKey } from '../../projections/keys/key-rotation.ts';
import { type KeyRemoval, keyOfRemoval, recordedRemovalOf, removalSubject } from '../../projections/keys/removed-keys.ts';
import type { State } from '../../projections/state.ts';
import type { AbortRotation, RemoveZoneKeys } from './key-commands.ts';

/** `state`: before the command. */
export function keyRemovalEntries(
  { data }: NewEventOf<'key.removed'>,
  state: State,
  command: AbortRotation | RemoveZoneKeys,
): IntentEntry[] {
  const { publicKey } = keysOf(state, data.zone).find(({ keyTag }) => keyTag === data.keyTag) as ZoneKey;
  const stages = command.kind === 'abortRotation' ? ['published', ...(command.force ? ['announced'] : [])] : [];
  return [{ ...removalSubject(data), value: { publicKey, reason: data.reason, stages } satisfies KeyRemoval }];
}

/** Implements the table above. */
export function removalEffects(name: string, state: State, isNew: boolean): readonly NewEvent[] {
  const { zone, keyTag } = keyOfRemoval(name);
  const key = keysOf(state, zone).find((each) => each.keyTag === keyTag);
  const removal = key && recordedRemovalOf(state.intent, key);
  if (key === undefined || removal === undefined || (!isNew && key.since > removal.at)) return [];
  const isRemoved = removal.stages.length === 0 ? !state.configuration?.zones.has(zone) : removal.stages.includes(key.stage);
  return isRemoved ? [{ type: 'key.removed', data: { zone, keyTag, reason: removal.reason }, cause: key.position }] : [];
}
