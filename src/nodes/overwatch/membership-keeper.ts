/** Keeps the membership record current. A record that cannot be written is logged, and never stops the node. */
import { recordPath, writeMembership } from '../../cluster/recovery/membership-record.ts';
import { changesConfiguration } from '../../projections/configuration/runtime-changes.ts';
import { changesIn, changesOf, changesSection } from '../../projections/intent/intent.ts';
import { membersOf } from '../../projections/intent/peers.ts';
import type { State } from '../../projections/state.ts';
import type { Node } from '../node.ts';

/** Other changes than those of members only advance the position, so many share one write. */
const delayMs = 1_000;
const retryMs = 60_000;

function needsRecord(state: State): boolean {
  const { zones = [], file } = state.configuration ?? {};
  return state.intent.has('peer') || membersOf(state).length > 0 || [...zones].some((zone) => !file?.zones.has(zone));
}

/** Resolves when the record of this start is written. `hasRecord`: the node had one before. */
export function keepRecord(node: Node, hasRecord: boolean): Promise<void> {
  const { folder, logger } = node;
  const { state } = node.engine;
  const { clock, log } = node.world;
  let isNeeded = hasRecord;
  let writing = Promise.resolve();
  let due: { readonly at: number; readonly cancel: () => void } | undefined;
  let isQueued = false;
  let isStopped = false;

  async function write(): Promise<void> {
    isQueued = false;
    isNeeded ||= needsRecord(state);
    // With an empty log on disk, the record would make the next start a recovery.
    if (!isNeeded || log.synced.position === 0) return;
    const members = changesOf([...(state.intent.get('peer')?.values() ?? [])].flat());
    try {
      await writeMembership(node.host.files, folder, { node: log.node, position: log.synced.position, members });
    } catch (error) {
      logger.warn({ err: error, remedy: `let this user write ${recordPath(folder)}` }, 'cannot write membership record');
      writeAfter(retryMs);
    }
  }

  function writeNow(): Promise<void> {
    due?.cancel();
    due = undefined;
    if (!isQueued) writing = writing.then(write);
    isQueued = true;
    return writing;
  }

  function writeAfter(ms: number): void {
    const at = clock.now() + ms;
    if (isStopped || (due !== undefined && due.at <= at)) return;
    due?.cancel();
    due = { at, cancel: clock.schedule(at, () => void writeNow()) };
  }

  node.onChange(({ cause }) => {
    if (!('event' in cause)) return;
    const { event } = cause;
    if (changesSection(event, 'peer') || event.type === 'configuration.applied') writeAfter(0);
    else if (changesIn(event).length > 0 || changesConfiguration(event) || event.type.startsWith('key.')) writeAfter(delayMs);
  });
  node.onStop(() => {
    isStopped = true;
    return due === undefined ? writing : writeNow();
  });
  return writeNow();
}
