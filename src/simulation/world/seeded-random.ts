/** Random numbers that a seed repeats. Each use has a sequence of its own, so that a change of one leaves the others as they are. */
import { createHash } from 'node:crypto';
import type { RandomSource } from '../../platform/clock.ts';

/** `use`: names the sequence. */
export function seededRandom(seed: number, use: string): RandomSource {
  return mulberry32(stateOf(seed, use));
}

/** A sequence for each millisecond, so that what is drawn at one time does not depend on how much was drawn before. */
export function seededRandomByTime(seed: number, use: string): (now: number) => RandomSource {
  const state = stateOf(seed, use);
  return (now) => mulberry32(state ^ Math.floor(mulberry32(now | 0)() * 4_294_967_296));
}

const stateOf = (seed: number, use: string): number => createHash('sha256').update(`${seed} ${use}`).digest().readUInt32LE(0);

function mulberry32(first: number): RandomSource {
  let state = first;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296;
  };
}
