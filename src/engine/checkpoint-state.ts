/**
 * The state at a checkpoint of the log, for a reader without a usable snapshot. An upgrade makes all snapshots unusable, and the start and each
 * question about the past would then apply all events of the log.
 *
 * The log has no index of its checkpoints, but a file of the stored changes begins at each one. Their names are only hints: the log decides.
 */
import { join } from 'node:path';
import type { LogPlace } from '../events/event.ts';
import type { Files } from '../platform/host/files.ts';
import { evolve } from '../projections/evolve.ts';
import { initialState, type MutableState } from '../projections/state.ts';
import { changesFolder, parseChangesName } from './backup/change-file-names.ts';
import type { EventLog } from './log/log.ts';

/** Of the newest checkpoint that is included. Undefined: none is known, or the log begins with it. */
export async function restoreCheckpoint(
  files: Files,
  dataFolder: string,
  log: EventLog,
  isIncluded: (place: LogPlace) => boolean,
): Promise<MutableState | undefined> {
  const names = await files.promises.readdir(join(dataFolder, changesFolder)).catch(() => []);
  for (const start of names
    .sort()
    .reverse()
    .flatMap((name) => parseChangesName(name) ?? [])) {
    if (start.position <= log.oldest.position || start.position > log.synced.position || !isIncluded(start)) continue;
    const state = await stateAtCheckpoint(log, start.position);
    if (state !== undefined && isIncluded(state)) return state;
  }
  return undefined;
}

/** After its last part. Undefined: the event at this position is no checkpoint, or a crash has left it without some of its parts. */
async function stateAtCheckpoint(log: EventLog, position: number): Promise<MutableState | undefined> {
  let state: MutableState | undefined;
  for await (const events of log.readEvents({ from: position })) {
    for (const event of events) {
      if (event.position < position) continue;
      if (event.position === position && event.type === 'log.checkpoint' && event.data.parts === undefined) state = initialState();
      else if (state === undefined || event.type !== 'log.checkpoint_part') return state;
      evolve(state, event);
    }
  }
  return state;
}
