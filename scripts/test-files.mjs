/** Which test files share a process, in which order the processes start, and which files may run a second time. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from './ready.mjs';
import { longTests, shareOf } from './shares.mjs';

/** The path as reports show it. */
export const nameOf = (path) => relative(root, path);
export const withSlashes = (path) => nameOf(path).replaceAll(sep, '/');

/** Whether the file generates its inputs from the seed of the run. */
export const isSeeded = (path) => /from '(?:fast-check|[./]+support\/tries\.ts)'/.test(readFileSync(path, 'utf8'));

/**
 * Only a test with real time, disks and processes can fail because the machine is busy. The failure of any other test is a fault, and so
 * is a counterexample, wherever its property is. The tests of single modules must pass on a busy machine.
 */
export function mayRepeat(path) {
  return /(?:^|\/)test\/(?:contract|integration(?!\/modules\/)|e2e|installation|releases)\//.test(withSlashes(path)) && !isSeeded(path);
}

/** Loads modules sequentially: with concurrent imports, the tests of one file could be reported under the name of another. */
const oneByOne = `import { after, before, describe } from 'node:test';
import { cpuLine, cpuSeconds } from ${JSON.stringify(new URL('cpu-time.mjs', import.meta.url))};
const read = (name, next) =>
  new Promise((isRead) => {
    describe(name, async () => {
      let start;
      before(() => (start = cpuSeconds()));
      after(() => process.stdout.write(cpuLine(name, cpuSeconds() - start)));
      await next().finally(isRead);
    });
  });
`;

/** Writes a module with a suite for each test file, and returns its path. */
function writeShared(module, paths) {
  const suites = paths.map((path) => {
    const [name, url] = [nameOf(path), pathToFileURL(path).href].map((text) => JSON.stringify(text));
    return `await read(${name}, () => import(${url}));\n`;
  });
  writeFileSync(module, [oneByOne, ...suites].join(''));
  return module;
}

/** `share`: its number as text, `all` for the files of every share, or `fixed` for the files that always run. */
export function isInShare(path, share) {
  const own = String(shareOf(withSlashes(path)));
  return share === 'all' ? own !== 'fixed' : share === own;
}

/** A long file that started last would leave the other cores idle. `weight` returns a factor for the seconds of each file. */
function longestFirst(paths, weight) {
  const seconds = new Map(longTests.map((each) => [each.name, each.seconds * weight()]));
  const secondsOf = (path) => seconds.get(withSlashes(path)) ?? 0;
  return paths.toSorted((a, b) => secondsOf(b) - secondsOf(a));
}

/** Each process loads and optimizes the same modules again, so few processes are faster than many. */
const sharingFilesMax = 400;
/** The worlds of a file stay in memory, and the time limit is that of the process. */
const sharingSimulationsMax = 10;
const sharingSimulationSecondsMax = 45;

export const isSimulation = (path) => withSlashes(path).startsWith('test/simulation/');

/** A long simulation gains little from a warm process, and one that watches the resources of its process would see those of other files. */
function needsOwnProcess(path) {
  if (!isSimulation(path)) return false;
  const isLong = longTests.some(({ name, seconds }) => name === withSlashes(path) && seconds > sharingSimulationSecondsMax);
  return isLong || readFileSync(path, 'utf8').includes('withRealResources');
}

/** Divides files into parts of equal size, whatever the machine. Neighbors stay together, because they run the same code. */
function partsOf(paths) {
  const count = Math.ceil(paths.length / (paths.some(isSimulation) ? sharingSimulationsMax : sharingFilesMax));
  const size = Math.ceil(paths.length / count);
  return Array.from({ length: count }, (_, index) => paths.slice(index * size, (index + 1) * size));
}

/**
 * Returns the processes in the order of their start, each with its module and its test files. Generates modules in `folder`.
 * With a random `weight`, every order can occur, and long files still tend to start early.
 */
export function processesOf(files, together, folder, weight = () => 1) {
  const parentOf = (path) => together.find((each) => path.startsWith(each + sep) && !needsOwnProcess(path));
  const sharing = together
    .flatMap((parent) => partsOf(files.filter((path) => parentOf(path) === parent)))
    .map((paths, index) => ({ module: writeShared(join(folder, `shared-${index}.mjs`), paths), paths }));
  const alone = files.filter((path) => parentOf(path) === undefined);
  return [...sharing, ...longestFirst(alone, weight).map((path) => ({ module: path, paths: [path] }))];
}
