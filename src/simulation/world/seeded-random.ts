/** Random numbers that a seed repeats. Each use has a sequence of its own, so that a change of one leaves the others as they are. */
import { createHash } from 'node:crypto';
import type { RandomSource } from '../../platform/clock.ts';

/** `use`: names the sequence. The generator is mulberry32. */
export function seededRandom(seed: number, use: string): RandomSource {
  let state = createHash('sha256').update(`${seed} ${use}`).digest().readUInt32LE(0);
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  };
}
