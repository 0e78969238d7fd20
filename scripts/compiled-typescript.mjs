/**
 * Compiles TypeScript once for all processes of a test run. With a compiler in each process, most of them would spend more time
 * on compilation than on tests.
 *
 * As a module loader hook, it returns the compiled code under the URL of the source, so that paths in code and errors are those
 * of the sources.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join, parse } from 'node:path';
import { fileURLToPath } from 'node:url';

const typeScript = /(?<!\.d)\.tsx?$/;

/** Below the output folder, each file has the path of its source. */
const outputOf = (folder, path) => join(folder, path.slice(parse(path).root.length).replace(typeScript, '.js'));

/** Compiles those of the files that are TypeScript. Prints syntax errors and rejects if there are any. */
export async function compile(paths, folder) {
  const { build, stop } = await import('esbuild');
  await build({
    entryPoints: paths.filter((path) => typeScript.test(path)),
    outbase: parse(folder).root,
    outdir: folder,
    format: 'esm',
    target: `node${process.versions.node}`,
    sourcemap: 'external',
    sourcesContent: false,
    logLevel: 'error',
  }).finally(stop);
}

let compiled;

/** Module loader hook: receives the output folder. */
export function initialize(folder) {
  compiled = folder;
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
  const output = outputOf(compiled, fileURLToPath(url));
  if (!existsSync(output)) return next(url, context);
  const source = `${readFileSync(output, 'utf8')}//# sourceMappingURL=${output}.map\n`;
  return { format: 'module', source, shortCircuit: true };
}
