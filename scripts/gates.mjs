/** Reads test/gates.txt: which gate runs a test file, and what the file costs. Names are paths with slashes, from the root of the clone. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './ready.mjs';

export const gates = ['run', 'release'];

function parseLine(line) {
  const [, gate, seconds, cpuSeconds, name] = /^(\w+) +(\d+) +(\d+) (\S+)$/.exec(line) ?? [];
  if (!gates.includes(gate))
    throw new Error(`invalid line in test/gates.txt: ${line}. Write run or release, the seconds, the CPU seconds, and a path.`);
  return { name, gate, seconds: Number(seconds), cpuSeconds: Number(cpuSeconds) };
}

export const listedFiles = readFileSync(join(root, 'test', 'gates.txt'), 'utf8')
  .split(/\r?\n/)
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map(parseLine);

const byName = new Map(listedFiles.map((file) => [file.name, file]));

/** A file that is not listed is short, and belongs to `.ci/run`. */
export const entryOf = (name) => byName.get(name) ?? { name, gate: 'run', seconds: 1, cpuSeconds: 0 };

export const isProperty = (name) => name.startsWith('test/property/');

/** `.ci/run` makes only a fifth of the tries of such a file. */
const hasFurtherTries = (name) => isProperty(name) && /\btries\(/.test(readFileSync(join(root, name), 'utf8'));

export const isInGate = (name, gate) => entryOf(name).gate === gate || (gate === 'release' && hasFurtherTries(name));

/** The line of test/gates.txt for a file that was measured. */
export function gateLine(name, seconds, cpuSeconds) {
  const figures = [seconds, cpuSeconds].map((figure) => String(Math.round(figure)).padStart(4));
  return [entryOf(name).gate.padEnd(7), ...figures, name].join(' ');
}
