/**
 * Builds the program: bundles the command line, and each module that is started by its path, with their packages. Node takes longer to
 * find and link a thousand modules than to run them. A file of one line at the path of each such module leads to its bundle. Plain
 * JavaScript, because the container image runs it without the test tools.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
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
    // `import.meta.url` has the path of the source below dist, so that a module finds its neighbours.
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const url = `new URL('../${compiledPath(path)}', import.meta.url).href`;
      return { contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', url), loader: 'ts' };
    });
    // Loaded before the bundle by `main.ts`, and has state.
    onResolve({ filter: /\/machine-signals\.ts$/ }, () => ({ path: '../cli/machine-signals.js', external: true }));
    // An import reads all exports of `node:http`, and that of `WebSocket` loads undici, which takes several MiB in each thread.
    onResolve({ filter: /^node:http$/ }, ({ path, kind }) => (kind === 'require-call' ? null : { path, namespace: 'required' }));
    onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({ contents: `module.exports = require('${path}');` }));
    // Messages of validation in forty languages.
    onLoad({ filter: /[\\/]zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({ contents: "export { default as en } from './en.js';" }));
  },
};

const keptImports = {
  name: 'kept imports',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      if (kind === 'entry-point') return null;
      // Any other module is missing in dist, which would show only when its importer starts.
      const isBuilt = [...starters, ...commandLine, ...otherPrograms].includes(join(resolveDir, path));
      return isBuilt ? { path: path.replace(/\.ts$/, '.js'), external: true } : { errors: [{ text: `${path} is only in the bundles` }] };
    }),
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
  // V8 keeps the text of each module in memory. Names stay, so that a stack trace can be read.
  minifyWhitespace: true,
  lineLimit: 200,
  outdir: bundles,
  platform: 'node',
  plugins: [program],
  sourcemap: true,
  sourcesContent: false,
  target: 'node26',
};

const inSource = (...names) => names.map((name) => join(source, `${name}.ts`));
const modules = readdirSync(source, { recursive: true })
  .filter((path) => path.endsWith('.ts'))
  .map((path) => ({ folder: dirname(path), text: readFileSync(join(source, path), 'utf8') }));
/** The modules that the calls name, in `base` or else beside the caller. */
const namedBy = (call, base) => [
  ...new Set(modules.flatMap(({ folder, text }) => inSource(...Array.from(text.matchAll(call), ([, name]) => join(base ?? folder, name))))),
];

const threads = namedBy(/workerUrl\(import\.meta\.url, '([^']+)'\)/g);
const commandLine = inSource('cli/machine-command-line');
const otherPrograms = [
  ...namedBy(/siblingFile\('([^']+)'\)/g, 'demo'),
  ...inSource('demo/exit-guard', 'nodes/service/service-signals', 'cli/deployment/package-resolver', 'cli/deployment/services'),
];
/** These load before a bundle does, and import only each other. */
const starters = inSource(
  ...['main', 'machine-signals', 'signals'].map((name) => `cli/${name}`),
  ...['version', 'threads/heartbeat'].map((name) => `platform/${name}`),
);
const nameOf = (path) => compiledPath(path).replace(/\.js$/, '').replaceAll('/', '.');
const entries = (paths) => paths.map((path) => ({ in: path, out: nameOf(path) }));

const results = await Promise.all([
  build({ ...shared, entryPoints: entries([...commandLine, ...otherPrograms]), splitting: true }),
  // See `worker-url.ts`. The parser needs six times the size of the largest part, in each thread.
  build({
    ...shared,
    entryPoints: entries(threads),
    splitting: true,
    chunkNames: 'thread-[hash]',
    supported: { 'top-level-await': false },
  }),
  build({ ...shared, entryPoints: starters, outbase: source, outdir: output, banner: {}, plugins: [keptImports] }),
]);
for (const path of [...commandLine, ...otherPrograms, ...threads]) {
  const compiled = join(output, compiledPath(path));
  mkdirSync(dirname(compiled), { recursive: true });
  writeFileSync(compiled, `export * from '${relative(dirname(compiled), bundles).replaceAll(sep, '/')}/${nameOf(path)}.js';\n`);
}

/** The licenses of what the bundles contain, which must be distributed with them. */
const inputs = results.flatMap(({ metafile }) => Object.keys(metafile.inputs));
const packages = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));
const licenses = [...packages].sort().map((folder) => licenseNotice(join(root, folder)));
writeFileSync(join(bundles, 'licenses.txt'), `${licenses.join('\n\n\n')}\n`);
