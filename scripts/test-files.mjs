/** Which test files share a process, and in which order the processes start. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { countsForCoverage } from './coverage-gates.mjs';
import { entryOf, isProperty } from './gates.mjs';
import { root } from './ready.mjs';

/** The path as reports show it. */
export const nameOf = (path) => relative(root, path);
export const withSlashes = (path) => nameOf(path).replaceAll(sep, '/');

/** Whether the file generates its inputs from the seed of the run. */
export const isSeeded = (path) => /from '(?:fast-check|[./]+support\/tries\.ts)'/.test(readFileSync(path, 'utf8'));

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

/** Each process loads and optimizes the same modules again, so few processes are faster than many. */
const sharingFilesMax = 400;
/** A longer process would leave the other cores idle at the end. */
const sharingCpuSecondsMax = 150;

const isSimulation = (path) => withSlashes(path).startsWith('test/simulation/');

/** These files have no real clock, so they can wait for the processor time that other files leave. */
export const onlyComputes = (path) => isSimulation(path) || isProperty(withSlashes(path));

/** These files install from a registry, so they have the network of the machine, and start nodes in a namespace themselves. */
export const needsRegistry = (path) => withSlashes(path).startsWith('test/installation/');

/** A simulation that watches the resources of its process would see those of other files. */
const needsOwnProcess = (path) => isSimulation(path) && readFileSync(path, 'utf8').includes('withRealResources');

/** `figure`: `seconds` or `cpuSeconds`. */
const sumOf = (paths, figure) => paths.reduce((sum, path) => sum + entryOf(withSlashes(path))[figure], 0);

/** Divides files into the same parts on every machine. Neighbors stay together, because they run the same code. */
function partsOf(paths) {
  const size = Math.ceil(paths.length / Math.ceil(paths.length / sharingFilesMax));
  const parts = [];
  for (const path of paths) {
    const last = parts.at(-1);
    if (last?.length < size && sumOf([...last, path], 'cpuSeconds') <= sharingCpuSecondsMax) last.push(path);
    else parts.push([path]);
  }
  return parts;
}

/**
 * Returns the processes, each with its module and its test files. Generates modules in `folder`. The longest process is the first,
 * because it would leave the other cores idle if it started last. With `hasCoverage`, a process has only files that count for it, or none.
 */
export function processesOf(files, together, folder, hasCoverage = false) {
  const isCounted = (path) => hasCoverage && countsForCoverage(withSlashes(path));
  const parentOf = (path) => together.find((each) => path.startsWith(each + sep) && !needsOwnProcess(path));
  const groups = Map.groupBy(files, (path) => (parentOf(path) === undefined ? path : `${parentOf(path)} ${isCounted(path)}`));
  return [...groups.values()]
    .flatMap(partsOf)
    .map((paths, index) => ({
      module: parentOf(paths[0]) === undefined ? paths[0] : writeShared(join(folder, `shared-${index}.mjs`), paths),
      paths,
      isCounted: isCounted(paths[0]),
    }))
    .sort((a, b) => sumOf(b.paths, 'seconds') - sumOf(a.paths, 'seconds'));
}
