/**
 * Divides the rotating tests of test/long-files.txt into shares of about the same duration, of which `.ci/run` runs one. It needs no package.
 *
 *     node scripts/shares.mjs NUMBER|commit|all      prints the title of the share, then its files and stages
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { root } from './ready.mjs';

export const shareCount = 8;

/** The kinds of tests that may rotate. All others always run. */
const rotatingKinds = /^(?:stage:|test\/(?:e2e|installation|releases|integration(?!\/modules\/))\/)/;

function parseLine(line) {
  const [, seconds, name, always] = /^ *(\d+) (\S+)( always)?$/.exec(line) ?? [];
  if (name === undefined) throw new Error(`invalid line in test/long-files.txt: ${line}. Write seconds, a name, and optionally "always".`);
  // Two files run at once, but stages and installations run alone.
  const runSeconds = /^(?:stage:|test\/installation\/)/.test(name) ? Number(seconds) : seconds / 2;
  return { name, seconds: Number(seconds), runSeconds, rotates: rotatingKinds.test(name) && always === undefined };
}

/** The longest first. `runSeconds`: what each adds to the duration of a run. */
export const longTests = readFileSync(join(root, 'test', 'long-files.txt'), 'utf8')
  .split(/\r?\n/)
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map(parseLine)
  .sort((a, b) => b.runSeconds - a.runSeconds);

/** Each test goes to the share that is the shortest so far. */
function divide(tests) {
  const all = Array.from({ length: shareCount }, () => ({ names: [], seconds: 0 }));
  for (const { name, runSeconds } of tests) {
    const shortest = all.reduce((best, share) => (share.seconds < best.seconds ? share : best));
    shortest.names.push(name);
    shortest.seconds += runSeconds;
  }
  return all;
}

export const shares = divide(longTests.filter(({ rotates }) => rotates));

/** Shares are numbered from 1. */
export const isShare = (text) => shares.some((_, index) => text === String(index + 1));

/** The number of the share that has this file or stage, or `fixed` if it always runs. */
export const shareOf = (name) => shares.findIndex(({ names }) => names.includes(name)) + 1 || 'fixed';

/** By the number of commits and not by a hash, so that consecutive commits leave out no share. */
export function shareOfCommit(cwd = root) {
  return 1 + (Number(execFileSync('git', ['rev-list', '--count', 'HEAD'], { cwd, encoding: 'utf8' })) % shareCount);
}

function planOf(word) {
  if (word === 'all') return ['all shares', ...shares.flatMap(({ names }) => names)];
  const share = word === 'commit' ? shareOfCommit() : Number(word);
  return [`share ${share} of ${shareCount}`, ...shares[share - 1].names];
}

if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  const word = process.argv[2] ?? 'commit';
  if (isShare(word) || word === 'commit' || word === 'all') console.log(planOf(word).join('\n'));
  else {
    console.error(`shares: invalid share ${word}. Use 1 to ${shareCount}, commit or all.`);
    process.exitCode = 2;
  }
}
