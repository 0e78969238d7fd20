/**
 * Checks that the stored changes equal the changes of a plain replay, which uses no snapshot and skips no routine event. The check records
 * each block again, and compares the new block with the stored block. It reads the whole log, so only tests and simulations run the check.
 * No file is changed.
 */
import { isDeepStrictEqual } from 'node:util';
import type { EventLog } from '../../engine/log/log.ts';
import type { Files } from '../../platform/host/files.ts';
import { advance } from '../../projections/evolve.ts';
import { foldVersion } from '../../projections/fold-version.ts';
import { initialState, type MutableState } from '../../projections/state.ts';
import { stateAt } from '../past-state.ts';
import { recordBlock } from './block-recorder.ts';
import type { Block } from './change-block.ts';
import { isIntact, openChangeFiles, type StoredBlock } from './change-files.ts';
import { batchHashAt, beginsWithCheckpoint } from './change-store.ts';

export interface ChangeDifferences {
  /** The number of blocks that were compared. Those before the log are not, nor those that the node would record again. */
  readonly compared: number;
  /** In sentences. */
  readonly differences: readonly string[];
}

/** Call it while no block is being recorded, and no events are being deleted. */
export async function storedChangeDifferences(hostFiles: Files, dataFolder: string, log: EventLog): Promise<ChangeDifferences> {
  const files = openChangeFiles(hostFiles, dataFolder);
  const blocks = files.list().flatMap((file) => files.blocksOf(file).filter(isIntact));
  const differences: string[] = [];
  let compared = 0;
  let state: MutableState | undefined;
  for (const [index, stored] of blocks.entries()) {
    if (!(await isOfLog(stored, log))) continue;
    const { from, to } = stored.head;
    if (state?.position !== from.position) state = await stateBefore(stored, log);
    const previous = isDeepStrictEqual(blocks[index - 1]?.head.to, from) ? blocks[index - 1] : undefined;
    const replayed = await recordAgain(stored, previous, state, log);
    // Availability and the comparison of digests continue those of the previous block, which may have been deleted.
    const parts = previous !== undefined || from.position === 0 ? { ...ownParts, ...continuedParts } : ownParts;
    for (const [name, of] of Object.entries(parts)) {
      if (!isDeepStrictEqual(asStored(of(stored)), asStored(of(replayed))))
        differences.push(`the ${name} of the block from position ${from.position} to ${to.position} differs`);
    }
    compared += 1;
  }
  return { compared, differences };
}

type Parts = Readonly<Record<string, (block: Block) => unknown>>;

/** Without the explanations: they show the newest routine results, which depend on how many were skipped. */
const ownParts: Parts = { end: ({ head }) => [head.to, head.livedAt], timeline: (block) => block.timeline() };
const continuedParts: Parts = { availability: (block) => block.availability(), comparison: ({ head }) => head.comparison };

const asStored = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

async function isOfLog({ head }: Block, log: EventLog): Promise<boolean> {
  if (head.node !== log.node || head.foldVersion !== foldVersion || head.from.position < log.oldest.position - 1) return false;
  return head.hash === (await batchHashAt(log, head.to.position));
}

async function stateBefore({ head: { from } }: Block, log: EventLog): Promise<MutableState> {
  if (from.position < log.oldest.position && !(await beginsWithCheckpoint(log))) return initialState();
  const state = await stateAt(log, { position: Math.max(from.position, log.oldest.position) });
  if (from.at > state.at) advance(state, from.at);
  return state;
}

async function recordAgain({ head, start }: StoredBlock, previous: Block | undefined, state: MutableState, log: EventLog): Promise<Block> {
  const recorder = recordBlock(state, { from: head.from, previous, isFirstOfFile: start === 0 });
  for await (const events of log.readEvents({ from: state.position + 1 })) {
    for (const event of events) if (event.position > state.position && event.position <= head.to.position) recorder.apply(event);
    if (state.position >= head.to.position) break;
  }
  if (head.endsFile) recorder.passTime(head.to.at);
  return recorder.finish(head);
}
