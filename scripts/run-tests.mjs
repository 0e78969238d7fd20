/**
 * Runs the tests in the given folders:
 *
 *     node scripts/run-tests.mjs --folders test/unit,test/property [--together test/unit] [--minutes 10] [--file-minutes 6] [--attempts 1] [--property-times 0.2] [text ...]
 *
 * Texts select the files whose path contains one of them. Files are listed here, because `node --test` accepts no patterns on
 * Node 20. A run without files, without tests, or with a file without tests fails, so that success means that tests ran.
 *
 * Each file runs in its own process. Below the folders of `--together`, each folder has one process for all files in it and its
 * subfolders, because small tests spend most of their time on process start and module loading. Use it only for tests without side
 * effects.
 *
 * A file that does not end within `--file-minutes` fails, for example because a test left a connection open. The others go on.
 *
 * With `--attempts 2`, files that failed run once more, one at a time: tests with real time and real disks can fail on a busy
 * machine. Files that pass then are listed as flaky at the end.
 *
 * `--property-times 0.2` tries properties a fifth as often as their files say, unless `OPENGSLB_PROPERTY_TIMES` is set.
 *
 * Tests run in a network namespace with only a loopback interface, if available; with `--registry` they can reach the npm registry, and
 * must start nodes in such a namespace themselves.
 */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join, relative, resolve, sep } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { compile } from './compiled-typescript.mjs';
import { killGroup, runNode } from './foreground.mjs';
import { ownNetwork } from './own-network.mjs';
import { filesBelow, root } from './ready.mjs';

const { values, positionals: filters } = parseArgs({
  options: {
    folders: { type: 'string' },
    together: { type: 'string', default: '' },
    minutes: { type: 'string', default: '10' },
    'file-minutes': { type: 'string', default: '6' },
    attempts: { type: 'string', default: '1' },
    'property-times': { type: 'string' },
    registry: { type: 'boolean', default: false },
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
  const all = folders.flatMap((folder) => filesBelow(resolve(folder))).filter((path) => path.endsWith('.test.ts'));
  if (all.length === 0) fail(`no files *.test.ts in ${folders.join(', ')}`);
  const selected = filters.length === 0 ? all : all.filter((path) => filters.some((text) => relative(root, path).includes(text)));
  if (selected.length === 0) fail(`none of ${all.length} test files contains ${filters.join(' or ')} in its path`);
  return selected;
}

/** Loads modules sequentially: with concurrent imports, the tests of one file could be reported under the name of another. */
const oneByOne = `import { describe } from 'node:test';
const read = (name, next) =>
  new Promise((isRead) => {
    describe(name, async () => {
      await next().finally(isRead);
    });
  });
`;

/** Returns the files to run: the test files, or one generated file per shared folder, with a suite for each test file. */
function entriesOf(files, together, folder) {
  const entries = [];
  const byFolder = new Map();
  for (const path of files) {
    const parent = together.find((each) => path.startsWith(each + sep));
    if (parent === undefined) {
      entries.push(path);
      continue;
    }
    const [name, ...below] = relative(parent, path).split(sep);
    const shared = below.length === 0 ? parent : join(parent, name);
    byFolder.set(shared, [...(byFolder.get(shared) ?? []), path]);
  }
  for (const [shared, paths] of byFolder) {
    const suites = paths.map((path) => {
      const [name, url] = [relative(root, path), pathToFileURL(path).href].map((text) => JSON.stringify(text));
      return `await read(${name}, () => import(${url}));\n`;
    });
    const entry = join(folder, `${relative(root, shared).replaceAll(sep, '.')}.mjs`);
    writeFileSync(entry, [oneByOne, ...suites].join(''));
    entries.push(entry);
  }
  return entries;
}

/** Collects the results of the run from the lines of the reporter. */
function summary(files) {
  const counts = new Map();
  const empty = [];
  const unfinished = new Set(files.map((path) => relative(root, path)));
  const failed = new Set();
  return {
    counts,
    empty,
    unfinished,
    failed,
    read(line) {
      const count = /^# (\w+) (\d+)(?:\.\d+)?$/.exec(line);
      if (count !== null) counts.set(count[1], Number(count[2]));
      const none = /^# no test in (.+)$/.exec(line);
      if (none !== null) empty.push(none[1]);
      const done = /^([✔✖]) (.+) \([\d.]+ s\)$/.exec(line);
      if (done === null) return;
      unfinished.delete(done[2]);
      if (done[1] === '✖') failed.add(done[2]);
    },
  };
}

/** Returns why a run without failures tested nothing, or too little; undefined if it is valid. */
function emptiness({ counts, empty }) {
  if (empty.length > 0) return `no test in ${empty.join(', ')}`;
  const ran = ['pass', 'fail', 'cancelled'].reduce((total, name) => total + (counts.get(name) ?? 0), 0);
  return ran === 0 ? 'no test ran' : undefined;
}

const [minutes, fileMinutes] = ['minutes', 'file-minutes'].map((option) => {
  if (!(Number(values[option]) > 0)) fail(`invalid value ${values[option]} for --${option}. Use a number above 0.`);
  return Number(values[option]);
});
const attempts = Number(values.attempts);
if (!Number.isInteger(attempts) || attempts < 1) fail(`invalid value ${values.attempts} for --attempts. Use a whole number from 1.`);
if (values.folders === undefined) fail('missing --folders. List the folders, separated by commas.');
const files = testFiles(values.folders.split(','));
const together = values.together
  .split(',')
  .filter(Boolean)
  .map((each) => resolve(each));
const folder = mkdtempSync(join(tmpdir(), 'opengslb-tests-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));

// With this variable, a nested test runner would run nothing and report success.
const { NODE_TEST_CONTEXT: _, ...inherited } = process.env;
const propertyTimes = values['property-times'];
const environment = { ...(propertyTimes !== undefined && { OPENGSLB_PROPERTY_TIMES: propertyTimes }), ...inherited };
const reporter = join(root, 'scripts', 'test-reporter.mjs');
const { within, reason: noNetwork } = values.registry ? { within: [] } : ownNetwork();
if (noNetwork !== undefined) console.error(`run-tests: tests share this machine's network: ${noNetwork}`);
const compiled = join(folder, 'compiled');
/** Tests in a folder elsewhere import nothing from here. */
const isOwn = files.some((path) => path.startsWith(root + sep));
const sources = isOwn ? ['src', 'test', 'scripts'].flatMap((name) => filesBelow(join(root, name))) : [];
await compile([...new Set([...sources, ...files])], compiled).catch(() => fail('cannot compile the tests. Correct the errors above.'));

/** Registers the module loader hooks of a script of this folder in each process. */
const hooks = [
  ['compiled-typescript.mjs', { data: compiled }],
  ['unsettled-tests.mjs', {}],
].map(([name, options]) => `register(${JSON.stringify(new URL(name, import.meta.url))},${JSON.stringify(options)});`);

let running;
let late = false;
const limit = setTimeout(() => {
  late = true;
  killGroup(running);
}, minutes * 60_000);

/** Runs these files and returns the summary of the run with its exit code. */
async function runFiles(files, concurrency) {
  const { child, ended } = runNode(
    [
      '--enable-source-maps',
      '--import',
      `data:text/javascript,${encodeURIComponent(`import{register}from'node:module';${hooks.join('')}`)}`,
      '--test',
      `--test-concurrency=${concurrency}`,
      `--test-timeout=${fileMinutes * 60_000}`,
      `--test-reporter=${reporter}`,
      ...entriesOf(files, together, folder),
    ],
    { within, cwd: root, env: environment, stdio: ['ignore', 'pipe', 'inherit'] },
  );
  running = child;
  const run = summary(files);
  createInterface({ input: child.stdout }).on('line', (line) => {
    run.read(line);
    console.log(line);
  });
  const code = await ended;
  // Tests of a file that was ended could not stop their processes.
  if (code !== 0) killGroup(child);
  if (late) fail(`timeout after ${minutes} minutes; unfinished: ${[...run.unfinished].join(', ')}`);
  return { ...run, code };
}

/** More failed files than this are no accident, and running them again would only take time. */
const againMax = 10;

let run = await runFiles(files, availableParallelism());
const reason = emptiness(run);
const flaky = new Set();
for (let attempt = 2; attempt <= attempts && run.code !== 0 && run.failed.size > 0 && run.failed.size <= againMax; attempt += 1) {
  console.log(`\nattempt ${attempt} of ${attempts}: ${[...run.failed].join(', ')}`);
  for (const path of run.failed) flaky.add(path);
  run = await runFiles(
    files.filter((path) => run.failed.has(relative(root, path))),
    1,
  );
}
clearTimeout(limit);
if (run.code !== 0) process.exit(run.code);
if (reason !== undefined) fail(reason);
if (flaky.size > 0) console.log(`flaky: failed at first, passed when run again: ${[...flaky].join(', ')}`);
