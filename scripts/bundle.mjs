/**
 * Replaces the compiled command line, and each module that `workerUrl` starts, by a bundle with its packages: Node takes longer to find
 * and link a thousand modules than to run them. The other compiled files stay, for what is started or imported by its path. Plain
 * JavaScript, because the container image runs it without the test tools.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { licenseNotice } from './licenses/license-notice.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const source = join(root, 'src');
const output = join(root, 'dist');
/** One level below dist, so that `..` is dist in each bundle. */
const bundles = join(output, 'bundles');

const compiledPath = (path) => relative(source, path).replaceAll(sep, '/').replace(/\.ts$/, '.js');

const program = {
  name: 'program',
  setup({ onResolve, onLoad }) {
    // `import.meta.url` remains that of the compiled module, so that it finds its neighbours.
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const url = `new URL('../${compiledPath(path)}', import.meta.url).href`;
      return { contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', url), loader: 'ts' };
    });
    // Loaded before the bundle by `main.ts`, and has state.
    onResolve({ filter: /\/machine-signals\.ts$/ }, () => ({ path: '../cli/machine-signals.js', external: true }));
    // Messages of validation in forty languages.
    onLoad({ filter: /[\\/]zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({ contents: "export { default as en } from './en.js';" }));
  },
};

const shared = {
  absWorkingDir: root,
  banner: { js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);" },
  bundle: true,
  // It finds its native code by its own path. So does koffi, which `load-koffi.ts` requires at run time.
  external: ['classic-level'],
  format: 'esm',
  legalComments: 'none',
  logLevel: 'warning',
  metafile: true,
  outdir: bundles,
  platform: 'node',
  plugins: [program],
  sourcemap: true,
  sourcesContent: false,
  target: 'node20.6',
};

const commandLine = join(source, 'cli', 'machine-command-line.ts');
const threads = readdirSync(source, { recursive: true })
  .filter((path) => path.endsWith('.ts'))
  .flatMap((path) => {
    const calls = readFileSync(join(source, path), 'utf8').matchAll(/workerUrl\(import\.meta\.url, '([^']+)'\)/g);
    return Array.from(calls, ([, name]) => join(source, dirname(path), `${name}.ts`));
  });
const nameOf = (path) => compiledPath(path).replace(/\.js$/, '').replaceAll('/', '.');
const entries = (paths) => paths.map((path) => ({ in: path, out: nameOf(path) }));

rmSync(bundles, { recursive: true, force: true });
const results = await Promise.all([
  build({ ...shared, entryPoints: entries([commandLine]), splitting: true }),
  // See `worker-url.ts`.
  build({ ...shared, entryPoints: entries([...new Set(threads)]), supported: { 'top-level-await': false } }),
]);
for (const path of [commandLine, ...threads]) {
  const compiled = join(output, compiledPath(path));
  writeFileSync(compiled, `export * from '${relative(dirname(compiled), bundles).replaceAll(sep, '/')}/${nameOf(path)}.js';\n`);
}

/** The licenses of what the bundles contain, which must be distributed with them. */
const inputs = results.flatMap(({ metafile }) => Object.keys(metafile.inputs));
const packages = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));
const licenses = [...packages].sort().map((folder) => licenseNotice(join(root, folder)));
writeFileSync(join(bundles, 'licenses.txt'), `${licenses.join('\n\n\n')}\n`);
