/**
 * Bundles test files with instrumented sources, and runs their tests in this process. `describe`, `it` and `test` only collect the tests,
 * so that one test can run again with each mutant. The tests must be synchronous, and independent of each other.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import { compileFunction, createContext, Script } from 'node:vm';
import { build } from 'esbuild';
import { root } from '../ready.mjs';

const require = createRequire(import.meta.url);
const call = new Script('work()');
const caller = createContext({});

/** Throws `ERR_SCRIPT_EXECUTION_TIMEOUT` after the limit, also in an endless loop. */
export function runWithin(limitMs, work) {
  caller.work = work;
  return call.runInContext(caller, { timeout: Math.ceil(limitMs) });
}

function runTest(body) {
  try {
    if (body({ mock }) instanceof Promise) throw new Error('an asynchronous test cannot run with mutants');
  } finally {
    mock.reset();
  }
}

/**
 * `sources` has the instrumented text of each path. Returns a function that loads one of the `files` with new instances of all modules,
 * and returns its tests.
 */
export async function bundleTests(files, sources, isMutant) {
  const onLoad = ({ path }) => (sources.has(path) ? { contents: sources.get(path), loader: 'ts' } : undefined);
  const loaders = files.map((file) => `${JSON.stringify(file)}: () => require(${JSON.stringify(`./${file}`)})`);
  const { outputFiles } = await build({
    stdin: { contents: `module.exports = { ${loaders.join(', ')} };`, resolveDir: root },
    bundle: true,
    write: false,
    format: 'cjs',
    platform: 'node',
    packages: 'external',
    banner: { js: "'use strict';" },
    define: { 'import.meta.url': JSON.stringify(import.meta.url) },
    plugins: [{ name: 'mutants', setup: (bundler) => bundler.onLoad({ filter: /\.ts$/ }, onLoad) }],
  });
  const evaluate = compileFunction(outputFiles[0].text, ['module', 'require', 'isMutant'], { filename: join(root, 'mutants-bundle.js') });

  return (file) => {
    const tests = [];
    const it = (title, ...rest) => tests.push({ title: `${file}: ${title}`, run: () => runTest(rest.at(-1)) });
    const collector = { it, test: it, describe: (_title, ...rest) => rest.at(-1)() };
    const module = {};
    evaluate(module, (name) => (name === 'node:test' ? collector : require(name)), isMutant);
    module.exports[file]();
    return tests;
  };
}
