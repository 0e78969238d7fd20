/** Collects the results of all processes of a test run from the lines of `test-reporter.mjs`, and finds what a run without failures left out. */
import { gateLine } from './gates.mjs';

/** The only reasons for a skip in a complete run: no installation can remove them. */
const limitOfMachine = /^needs (?:root|Linux|x64|IPv6)\b/;

const counted = ['tests', 'suites', 'pass', 'fail', 'cancelled', 'skipped', 'todo'];

/** `names`: of the test files. */
export function newResults(names) {
  return {
    counts: new Map(counted.map((name) => [name, 0])),
    empty: [],
    failed: [],
    skips: [],
    seconds: new Map(),
    cpuSeconds: new Map(),
    unfinished: new Set(names),
  };
}

/** Adds a line to the results. Returns whether it is printed: counts are printed once, for all processes. */
export function addLine({ counts, empty, failed, skips, seconds, cpuSeconds, unfinished }, line) {
  const cpu = /^# cpu (.+) ([\d.]+)$/.exec(line);
  if (cpu !== null) {
    cpuSeconds.set(cpu[1], Number(cpu[2]));
    return false;
  }
  const count = /^# (\w+) (\d+)(?:\.\d+)?$/.exec(line);
  if (count !== null) {
    if (counts.has(count[1])) counts.set(count[1], counts.get(count[1]) + Number(count[2]));
    return false;
  }
  const none = /^# no test in (.+)$/.exec(line);
  if (none !== null) empty.push(none[1]);
  const skip = /^# skip (.+)\t(.*)$/.exec(line);
  if (skip !== null) skips.push({ test: skip[1], reason: skip[2] });
  const done = /^[✔✖] (.+) \(([\d.]+) s\)$/.exec(line);
  if (done !== null && unfinished.delete(done[1])) {
    seconds.set(done[1], Number(done[2]));
    if (line.startsWith('✖')) failed.push(done[1]);
  }
  return true;
}

export const countLines = ({ counts }) => Array.from(counts, ([name, count]) => `# ${name} ${count}`);

const skipText = ({ test, reason }) => `${test}: ${reason}`;

/** Returns why a run without failures tested too little; undefined if it is valid. */
export function omission({ counts, empty, skips }, mustBeComplete) {
  if (empty.length > 0) return `no test in ${empty.join(', ')}`;
  const avoidable = mustBeComplete ? skips.filter(({ reason }) => !limitOfMachine.test(reason)) : [];
  if (avoidable.length > 0) return ['tests were skipped. Install what they need:', ...avoidable.map(skipText)].join('\n  ');
  const ran = counts.get('pass') + counts.get('fail') + counts.get('cancelled');
  return ran === 0 ? 'no test ran' : undefined;
}

/** The lines from which a gate prints its summary. Each begins with its kind. */
export function reportLines({ seconds, cpuSeconds, skips }) {
  return [
    ...Array.from(seconds, ([name, time]) => `time ${gateLine(name, time, cpuSeconds.get(name) ?? 0)}`),
    ...skips.map((skip) => `skip ${skipText(skip)}`),
  ];
}
