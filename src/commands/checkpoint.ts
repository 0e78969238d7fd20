/** Creates a checkpoint: one event that restates the state, unless it is too large. */
import { checkpointOf } from '../projections/checkpoint.ts';
import type { State } from '../projections/state.ts';
import type { Decision } from './command.ts';

/** As JSON, without the intent, which has its own limit. The engine writes a checkpoint in one turn, which takes some tenths of a second at this size. */
const checkpointCharactersMax = 16 * 1024 * 1024;

export function takeCheckpoint(state: State, charactersMax = checkpointCharactersMax): Decision {
  const data = checkpointOf(state);
  const characters = JSON.stringify({ ...data, intent: undefined }).length;
  if (characters > charactersMax) {
    return {
      rejected: 'checkpoint-too-large',
      error: `the checkpoint would have ${characters} characters, the maximum is ${charactersMax}`,
      remedy: 'remove unused servers or monitors; until then, old events cannot be deleted',
    };
  }
  return [{ type: 'log.checkpoint', data }];
}
