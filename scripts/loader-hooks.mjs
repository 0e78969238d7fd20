/**
 * The module loader hooks of tests and simulations.
 *
 *     module           replaced by
 *     JSX              the output of esbuild, because Node only removes types
 *     node:test        a copy of `unsettled-tests.mjs` below the importing file, because Node attributes a test to the file that called `test`
 *     fast-check       a module that gives every property the seed of the run, whichever options its test passes
 */
import { readFileSync } from 'node:fs';
import module from 'node:module';

const typeScript = /(?<!\.d)\.tsx?$/;
const testModule = '/node:test';

let run;

const at = (url) => ({ url, shortCircuit: true });
const inline = (source) => at(`data:text/javascript,${encodeURIComponent(source)}`);

function resolve(specifier, context, next) {
  const { parentURL = '' } = context;
  // These need no search, which takes a sixth of the time in which a node loads.
  if (specifier.startsWith('.') && typeScript.test(specifier)) return at(new URL(specifier, parentURL).href);
  if (specifier === 'node:test' && !parentURL.endsWith(testModule)) return at(`${parentURL.replace(/[?#].*$/, '')}${testModule}`);
  if (specifier !== 'fast-check') return next(specifier, context);
  const library = JSON.stringify(run.fastCheck);
  return inline(`import * as fc from ${library}; fc.configureGlobal({ seed: ${run.seed} }); export * from ${library};`);
}

const loaded = (source) => ({ format: 'module', source, shortCircuit: true });

function compiledJsx(url) {
  // Few tests import the dashboard, and the others need not load esbuild.
  const { transformSync } = module.createRequire(import.meta.url)('esbuild');
  const tsconfigRaw = readFileSync(new URL('../src/dashboard/tsconfig.json', import.meta.url), 'utf8');
  return transformSync(readFileSync(new URL(url), 'utf8'), { loader: 'tsx', sourcefile: url, tsconfigRaw }).code;
}

function load(url, context, next) {
  if (url.endsWith(testModule)) return loaded(readFileSync(new URL('unsettled-tests.mjs', import.meta.url)));
  return url.endsWith('.tsx') ? loaded(compiledJsx(url)) : next(url, context);
}

/** `settings`: the `seed`, and the URL of `fastCheck`. */
export function registerHooks(settings) {
  run = settings;
  module.registerHooks({ resolve, load });
}
