/**
 * `npm run torture -- mutants [WORD...]`: makes small changes to the rules in `src/projections/decision`, one at a time, and requires that
 * a unit test fails for each. The words select source files. The sources on disk are never changed.
 *
 * A first run without a mutant records which tests reach which mutant. Each mutant then gets only these tests, the fastest first, until
 * one fails. The exit code is 1 if the survivors differ from those in `mutants/equivalent.txt`.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { instrument } from './mutants/instrument.mjs';
import { bundleTests, runWithin } from './mutants/test-bundle.mjs';
import { filesBelow, root } from './ready.mjs';
import { withSlashes } from './test-files.mjs';

const folder = 'src/projections/decision';
/** These are unit tests, so they run with every change. */
const testFolder = 'test/unit/projections/decision';
/** These enumerations take seconds for each mutant, so the rows of the truth tables must do without them. */
const enumerations = /: keeps the invariants /;
const reasonsFile = 'scripts/mutants/equivalent.txt';

const words = process.argv.slice(2);
const isSelected = (name) => words.length === 0 || words.some((word) => name.includes(word));
const report = (text) => console.log(`${(performance.now() / 1000).toFixed(1).padStart(7)} s  ${text}`);

/** Returns the reason for each key. A paragraph has a reason in lines that begin with `#`, and then the keys. */
function readReasons() {
  const paragraphs = readFileSync(join(root, reasonsFile), 'utf8').trim().split(/\n\n+/);
  return new Map(
    paragraphs.flatMap((paragraph) => {
      const lines = paragraph.split('\n');
      const reason = lines.flatMap((line) => (line.startsWith('# ') ? line.slice(2) : [])).join(' ');
      return lines.filter((line) => !line.startsWith('#') && reason !== '' && isSelected(line.split(' ')[0])).map((key) => [key, reason]);
    }),
  );
}

const mutants = [];
const sources = new Map();
for (const name of readdirSync(join(root, folder)).filter((each) => each.endsWith('.ts') && isSelected(each))) {
  const path = join(root, folder, name);
  const instrumented = instrument(name, readFileSync(path, 'utf8'), mutants.length);
  sources.set(path, instrumented.text);
  mutants.push(...instrumented.mutants);
}
if (mutants.length === 0) {
  console.error(`torture: no file of ${folder} has ${words.join(' or ')} in its name`);
  process.exit(2);
}

let activeId = -1;
const reached = new Uint8Array(mutants.length);
function isMutant(id) {
  reached[id] = 1;
  return id === activeId;
}

/** Runs the work without a mutant, and returns its result, its duration and the mutants that it reaches. */
function measure(title, work) {
  reached.fill(0);
  const begun = performance.now();
  try {
    return { title, result: work(), run: work, ms: performance.now() - begun, reached: reached.slice() };
  } catch (cause) {
    throw new Error(`${title} fails without a mutant`, { cause });
  }
}

/** A trial is one test, or a whole file for the mutants that are evaluated while the file loads, such as constants. */
function trialsOf(file, load) {
  const loadTests = () => load(file).filter(({ title }) => !enumerations.test(title));
  const loading = measure(file, loadTests);
  const tests = loading.result.map(({ title, run }) => measure(title, run));
  const runAll = () => {
    for (const { run } of loadTests()) run();
  };
  return [...tests, { ...loading, run: runAll, ms: tests.reduce((sum, { ms }) => sum + ms, loading.ms) }];
}

/** Returns the error with which the trial fails. The limit leaves room for a busy machine. */
function errorOf({ run, ms }, id) {
  activeId = id;
  try {
    runWithin(10_000 + 20 * ms, run);
    return undefined;
  } catch (error) {
    return error;
  } finally {
    activeId = -1;
  }
}

function outcomeOf({ id, key }, trials) {
  for (const trial of trials.filter((each) => each.reached[id] === 1)) {
    const error = errorOf(trial, id);
    if (error === undefined) continue;
    // A test that depends on an earlier run would kill every mutant.
    const cause = errorOf(trial, -1);
    if (cause !== undefined) throw new Error(`${trial.title} fails without a mutant, after a run with ${key}`, { cause });
    return error.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT' ? 'timeout' : 'killed';
  }
  return 'survived';
}

const files = filesBelow(join(root, testFolder))
  .filter((path) => path.endsWith('.test.ts'))
  .map((path) => withSlashes(relative(root, path)));
const load = await bundleTests(files, sources, isMutant);
const trials = files.flatMap((file) => trialsOf(file, load)).sort((one, other) => one.ms - other.ms);
report(`${trials.length - files.length} tests in ${files.length} files pass without a mutant`);

const reasons = readReasons();
const survivors = [];
let timeouts = 0;
for (const name of new Set(mutants.map((mutant) => mutant.name))) {
  const own = mutants.filter((mutant) => mutant.name === name);
  const outcomes = own.map((mutant) => outcomeOf(mutant, trials));
  const surviving = own.filter((_mutant, index) => outcomes[index] === 'survived');
  survivors.push(...surviving);
  timeouts += outcomes.filter((outcome) => outcome === 'timeout').length;
  report(`${name}: ${own.length} mutants, ${surviving.length} survived`);
  for (const { line, key } of surviving) console.log(`${reasons.has(key) ? 'equivalent' : 'SURVIVED'} ${folder}/${name}:${line}  ${key}`);
}

const unexplained = survivors.filter(({ key }) => !reasons.has(key));
const outdated = [...reasons.keys()].filter((key) => !survivors.some((survivor) => survivor.key === key));
for (const key of outdated) console.log(`OUTDATED ${key}`);
const killed = `${mutants.length - survivors.length} killed (${timeouts} by the time limit)`;
report(`${mutants.length} mutants: ${killed}, ${survivors.length} survived (${unexplained.length} without a reason)`);
if (unexplained.length > 0)
  console.error(`Add a test for each survivor, or delete its code. If no input can tell it from the original, add it to ${reasonsFile}.`);
if (outdated.length > 0) console.error(`Remove the outdated lines from ${reasonsFile}: their mutants are killed, or no longer exist.`);
process.exitCode = unexplained.length + outdated.length > 0 ? 1 : 0;
