/** Which test files share a process, in which order the processes start, and which files may run a second time. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from './ready.mjs';
import { longTests, runsIn } from './shares.mjs';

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
const oneByOne = `import { describe } from 'node:test';
const read = (name, next) =>
  new Promise((isRead) => {
    describe(name, async () => {
      await next().finally(isRead);
    });
  });
`;

/** Writes a module with a suite for each test file, and returns its path. */
function writeShared(shared, paths, folder) {
  const suites = paths.map((path) => {
    const [name, url] = [nameOf(path), pathToFileURL(path).href].map((text) => JSON.stringify(text));
    return `await read(${name}, () => import(${url}));\n`;
  });
  const module = join(folder, `${nameOf(shared).replaceAll(sep, '.')}.mjs`);
  writeFileSync(module, [oneByOne, ...suites].join(''));
  return module;
}

export const isInShare = (path, share) => runsIn(share, withSlashes(path));

/** A long file that started last would leave the other cores idle. */
function longestFirst(paths) {
  const long = longTests.flatMap(({ name }) => paths.filter((path) => withSlashes(path) === name));
  return [...new Set([...long, ...paths])];
}

/** Returns the processes in the order of their start, each with its module and its test files. Generates modules in `folder`. */
export function processesOf(files, together, folder) {
  const alone = [];
  const byFolder = new Map();
  for (const path of files) {
    const parent = together.find((each) => path.startsWith(each + sep));
    if (parent === undefined) {
      alone.push(path);
      continue;
    }
    const [name, ...below] = relative(parent, path).split(sep);
    const shared = below.length === 0 ? parent : join(parent, name);
    byFolder.set(shared, [...(byFolder.get(shared) ?? []), path]);
  }
  const sharing = Array.from(byFolder, ([shared, paths]) => ({ module: writeShared(shared, paths, folder), paths }));
  sharing.sort((a, b) => b.paths.length - a.paths.length);
  return [...sharing, ...longestFirst(alone).map((path) => ({ module: path, paths: [path] }))];
}
