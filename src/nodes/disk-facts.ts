/** The condition of a node's disk, for its problems and notifications. */
import { HungDiskError } from '../engine/log/log.ts';
import type { DiskFacts } from '../projections/problems/facts.ts';
import type { Node } from './node.ts';

/** The buffer never fills to the last byte, because it rejects each event that does not fit. */
const fullShare = 0.999;

export function diskFactsOf({ engine, world: { log }, folder }: Pick<Node, 'engine' | 'world' | 'folder'>): DiskFacts {
  return {
    isLogWritable: engine.logError === undefined,
    hungFolder: engine.logError instanceof HungDiskError ? folder : null,
    isLogBufferFull: log.bufferedBytes > log.bufferedBytesMax * fullShare,
  };
}
