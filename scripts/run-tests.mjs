/**
 * Runs the tests in the given folders:
 *
 *     node scripts/run-tests.mjs --folders test/unit,test/property [option ...] [text ...]
 *
 *     --together FOLDERS    the files below each of these share a few processes. Only for tests without side effects
 *     --minutes 10          time limit of the run
 *     --file-minutes 6      time limit of a process, which a test may keep alive with an open connection. The others go on
 *     --property-times 0.2  tries the files of test/property a fifth as often as they say, unless `OPENGSLB_PROPERTY_TIMES` is set
 *     --seeded              only files that generate their inputs from the seed, which is `OPENGSLB_SEED` or 1
 *     --gate release        only the files of this gate in test/gates.txt
 *     --coverage FOLDER     leaves the counts for `coverage.mjs` there
 *     --complete            a skipped test fails the run, unless it needs another kind of machine
 *     --report FILE         appends the times of files, and the skipped tests
 *     --list                prints the selected files, and runs nothing
 *
 * Texts select the files whose path contains one of them. A run
 * without files, without tests, or with a file without tests fails, so that success means that tests ran.
 *
 * Each file runs in its own process, and each process in its own network namespace with only a loopback interface, if available.
 * Simulations and properties run beside the other files at a low priority, where only the time limit of the run applies.
 */
import { appendFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, constants, getPriority, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { killGroup, runNode } from './foreground.mjs';
import { gates, isInGate, isProperty } from './gates.mjs';
import { ownNetwork } from './own-network.mjs';
import { filesBelow, root } from './ready.mjs';
import { simulationFlags } from './simulation-flags.mjs';
import { sourceLoader } from './source-loader.mjs';
import { isSeeded, nameOf, needsRegistry, onlyComputes, processesOf, withSlashes } from './test-files.mjs';
import { runPool } from './test-pool.mjs';
import { addLine, countLines, newResults, omission, reportLines } from './test-results.mjs';

const { values, positionals: filters } = parseArgs({
  options: {
    folders: { type: 'string' },
    together: { type: 'string', default: '' },
    minutes: { type: 'string', default: '10' },
    'file-minutes': { type: 'string', default: '6' },
    'property-times': { type: 'string' },
    seeded: { type: 'boolean', default: false },
    gate: { type: 'string' },
    coverage: { type: 'string' },
    complete: { type: 'boolean', default: false },
    report: { type: 'string' },
    list: { type: 'boolean', default: false },
  },
  allowPositionals: true,
});

function fail(message) {
  console.error(`run-tests: ${message}`);
  process.exit(1);
}

function testFiles(folders) {
  const missing = folders.find((folder) => !existsSync(folder));
  if (missing !== undefined) fail(`folder ${missing} does not exist`);
  const found = folders.flatMap((folder) => filesBelow(resolve(folder))).filter((path) => path.endsWith('.test.ts'));
  const all = found
    .filter((path) => !values.seeded || isSeeded(path))
    .filter((path) => values.gate === undefined || isInGate(withSlashes(path), values.gate));
  if (all.length === 0) fail(`no files *.test.ts in ${folders.join(', ')}`);
  const unused = filters.filter((text) => !all.some((path) => nameOf(path).includes(text)));
  if (unused.length > 0) fail(`none of ${all.length} test files contains ${unused.join(' or ')} in its path`);
  return filters.length === 0 ? all : all.filter((path) => filters.some((text) => nameOf(path).includes(text)));
}

const [minutes, fileMinutes] = ['minutes', 'file-minutes'].map((option) => {
  if (!(Number(values[option]) > 0)) fail(`invalid value ${values[option]} for --${option}. Use a number above 0.`);
  return Number(values[option]);
});
const seed = process.env.OPENGSLB_SEED ?? '1';
if (!/^\d{1,10}$/.test(seed)) fail(`invalid OPENGSLB_SEED ${seed}. Use a whole number of up to ten digits.`);
if (![undefined, ...gates].includes(values.gate)) fail(`invalid value ${values.gate} for --gate. Use ${gates.join(' or ')}.`);
if (values.folders === undefined) fail('missing --folders. List the folders, separated by commas.');
const files = testFiles(values.folders.split(','));
if (values.list) {
  console.log(files.map(nameOf).join('\n'));
  process.exit(0);
}
const together = values.together
  .split(',')
  .filter(Boolean)
  .map((each) => resolve(each));
const folder = mkdtempSync(join(tmpdir(), 'opengslb-tests-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));

const { within, reason: noNetwork } = ownNetwork();
if (noNetwork !== undefined) console.error(`run-tests: tests share this machine's network: ${noNetwork}`);
const loader = sourceLoader(Number(seed));

function environmentOf({ paths: [path], isCounted }) {
  const times = isProperty(withSlashes(path)) ? values['property-times'] : undefined;
  return {
    OPENGSLB_PROPERTY_TIMES: times,
    ...process.env,
    OPENGSLB_SEED: seed,
    // With this variable, a nested test runner would run nothing and report success.
    NODE_TEST_CONTEXT: undefined,
    // Node reads these certificates at each start, which takes a third of the time of a command.
    ...(!needsRegistry(path) && { NODE_EXTRA_CA_CERTS: undefined }),
    // Code from the compile cache has no exact coverage.
    ...(isCounted ? { NODE_V8_COVERAGE: resolve(values.coverage), NODE_COMPILE_CACHE: undefined } : loader.env),
  };
}

const running = new Set();
/** After `timeout`, or the name of a signal, no further process starts. */
let stoppedBy;
const limit = setTimeout(() => {
  stoppedBy = 'timeout';
  for (const child of running) killGroup(child);
}, minutes * 60_000);
// Each running process has listeners that forward signals to it.
process.setMaxListeners(0);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => {
    stoppedBy ??= signal;
  });
}

const results = newResults(files.map(nameOf));
const processes = processesOf(files, together, folder, values.coverage !== undefined);
const { true: computing = [], false: inRealTime = [] } = Object.groupBy(processes, ({ paths }) => onlyComputes(paths[0]));
const lowPriority = Math.max(getPriority(), inRealTime.length > 0 ? 10 : 0);

/** Resolves to whether the process passed. */
async function runProcess(one) {
  const { module, paths } = one;
  const isPatient = onlyComputes(paths[0]);
  const ownMinutes = isPatient ? minutes : fileMinutes;
  const options = [
    ...(isPatient || !paths.includes(module) ? simulationFlags : []),
    ...loader.options,
    '--test',
    `--test-timeout=${ownMinutes * 60_000}`,
    `--test-reporter=${join(root, 'scripts', 'test-reporter.mjs')}`,
  ];
  const { child, ended } = runNode([...options, module], {
    within: needsRegistry(module) ? [] : within,
    priority: isPatient ? lowPriority : getPriority(),
    cwd: root,
    env: environmentOf(one),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  running.add(child);
  createInterface({ input: child.stdout }).on('line', (line) => {
    if (addLine(results, line)) console.log(line);
  });
  // `--test-timeout` limits each test, and not the process of a file.
  const endOverdue = () => {
    const names = paths.map(nameOf);
    const name = names.find((each) => results.unfinished.has(each)) ?? names[0];
    console.log(`✖ ${name} (${ownMinutes} minutes): its process was ended`);
    killGroup(child);
  };
  const overdue = setTimeout(endOverdue, ownMinutes * 60_000 + 10_000);
  const code = await ended;
  clearTimeout(overdue);
  running.delete(child);
  // Tests of a file that was ended could not stop their processes.
  if (code !== 0) killGroup(child);
  return code === 0;
}

let hasFailed = false;
async function run(one) {
  if (stoppedBy === undefined && !(await runProcess(one))) hasFailed = true;
}

const cores = availableParallelism();
await Promise.all([
  // In a shared network, more files would compete for more ports. More than two files for each core can starve the nodes of a test.
  runPool(inRealTime, run, { least: cores, most: within.length === 0 ? cores : 2 * cores }),
  runPool(computing, run, { least: cores, most: cores }),
]);
clearTimeout(limit);
if (values.report !== undefined) appendFileSync(values.report, `${reportLines(results).join('\n')}\n`);
if (stoppedBy === 'timeout') fail(`timeout after ${minutes} minutes; unfinished: ${[...results.unfinished].join(', ')}`);
if (stoppedBy !== undefined) process.exit(128 + constants.signals[stoppedBy]);
console.log(countLines(results).join('\n'));
if (hasFailed) fail(`failed: ${[...results.failed, ...results.unfinished].join(', ')}`);
const reason = omission(results, values.complete);
if (reason !== undefined) fail(reason);
