/**
 * Loads the output of `compilation-cache.mjs` in the processes of a test run. With a compiler in each process, most of them would spend
 * more time on compilation than on tests. The code has the URL of its source, so that paths in code and errors are those of the sources.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const typeScript = /(?<!\.d)\.tsx?$/;

let outputs;

/** Module loader hook: receives the path of a JSON file with the output of each source. */
export function initialize(index) {
  outputs = JSON.parse(readFileSync(index, 'utf8'));
}

/** Module loader hook: replaces the compiler that `worker-url.ts` would load in each thread. */
export function resolve(specifier, context, next) {
  // These need no search, which takes a sixth of the time in which a node loads.
  if (specifier.startsWith('.') && typeScript.test(specifier))
    return { url: new URL(specifier, context.parentURL).href, shortCircuit: true };
  if (specifier !== 'tsx/esm/api') return next(specifier, context);
  return { url: 'data:text/javascript,export const register = () => {};', shortCircuit: true };
}

/** Module loader hook: returns the compiled code with its source map. */
export function load(url, context, next) {
  if (!url.startsWith('file:') || !typeScript.test(url)) return next(url, context);
  const output = outputs[fileURLToPath(url)];
  if (output === undefined) return next(url, context);
  const source = `${readFileSync(output, 'utf8')}//# sourceMappingURL=${output}.map\n`;
  return { format: 'module', source, shortCircuit: true };
}
