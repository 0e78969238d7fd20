/**
 * Bundles the dashboard to dist/dashboard: `index.html` with a script and a style whose names contain their digests, and `report.html`,
 * the same page in one file, for reports with an embedded bundle. Both work without any other resource. Plain JavaScript, because the
 * container image runs it without the test tools.
 */
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { geoArea, geoCentroid } from 'd3-geo';
import { build } from 'esbuild';
import { feature } from 'topojson-client';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const source = join(root, 'src', 'dashboard');
const output = join(root, 'dist', 'dashboard');

/** Modules of Node that projections use, replaced for the browser. */
const replaced = Object.fromEntries(['crypto', 'url', 'zlib'].map((name) => [`node:${name}`, join(source, 'browser', `${name}.ts`)]));

/** Contents in place of those of a module. */
const virtual = {
  'node:assert/strict': "export { assert as default } from './assert.ts';",
  // Messages of validation in forty languages.
  '../locales/index.js': 'export const en = undefined;',
};
const substitutes = {
  name: 'substitutes',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:assert\/strict$|^\.\.\/locales\/index\.js$/ }, ({ path }) => ({ path, namespace: 'substitute' }));
    onLoad({ filter: /./, namespace: 'substitute' }, ({ path }) => ({ contents: virtual[path], resolveDir: join(source, 'browser') }));
  },
};

/** Natural Earth has no ISO code for these. Location databases use the codes here. */
const codesByName = { Kosovo: 'XK', 'N. Cyprus': 'CY', Somaliland: 'SO' };

/** The countries without Antarctica, with alpha-2 codes as ids. `Intl` replaces the numeric code of a region with that code. */
function readCountries(path) {
  const { objects, ...topology } = JSON.parse(readFileSync(path, 'utf8'));
  const geometries = objects.countries.geometries
    .map(({ id, properties, ...shape }) => ({ ...shape, id: id ? new Intl.Locale(`und-${id}`).region : codesByName[properties.name] }))
    .filter(({ id }) => id !== undefined && id !== 'AQ');
  return { ...topology, objects: { countries: { type: 'GeometryCollection', geometries } } };
}

/** The center of a country is that of its largest part, because overseas parts would move it into the sea. */
function centersOf(topology) {
  const parts = feature(topology, topology.objects.countries).features.flatMap(({ id, geometry: { type, coordinates } }) =>
    (type === 'Polygon' ? [coordinates] : coordinates).map((rings) => ({ id, polygon: { type: 'Polygon', coordinates: rings } })),
  );
  // An islet whose ring is reversed by rounding seems to cover the globe.
  const sized = parts.map((part) => ({ ...part, area: geoArea(part.polygon) })).filter(({ area }) => area < 2 * Math.PI);
  const largest = new Map(sized.sort((a, b) => a.area - b.area).map(({ id, polygon }) => [id, polygon]));
  return Object.fromEntries([...largest].map(([id, polygon]) => [id, geoCentroid(polygon).map((degrees) => Number(degrees.toFixed(1)))]));
}

/** The coarse outlines are small enough for a page, but lack small countries, whose centers come from the fine outlines. */
const worldOutlines = {
  name: 'world-outlines',
  setup({ onLoad }) {
    onLoad({ filter: /world-atlas.countries-110m\.json$/ }, ({ path }) => {
      const centers = centersOf(readCountries(join(dirname(path), 'countries-10m.json')));
      return { contents: JSON.stringify({ topology: readCountries(path), centers }), loader: 'json' };
    });
  },
};

/** A report is a recording, which has no map. */
const withoutMap = {
  name: 'without-map',
  setup: ({ onLoad }) => onLoad({ filter: /world-map\.tsx$/ }, () => ({ contents: 'export const WorldMap = () => null;' })),
};

const shared = {
  absWorkingDir: root,
  alias: replaced,
  bundle: true,
  charset: 'utf8',
  define: { 'process.env.NODE_ENV': '"production"' },
  entryPoints: [join(source, 'main.tsx')],
  inject: [join(source, 'browser', 'maps.ts'), join(source, 'browser', 'buffer.ts')],
  legalComments: 'none',
  logLevel: 'warning',
  metafile: true,
  minify: true,
  outdir: output,
  plugins: [substitutes, worldOutlines],
  target: ['chrome109', 'firefox115', 'safari16.4'],
  write: false,
};

const digestOf = (text) => createHash('sha256').update(text).digest('base64');

/** The page with its style and script; `policy` only where no server sends one. */
function pageWith({ policy = '', style, script }) {
  // As functions, because the code may contain `$&`.
  const parts = { POLICY: policy, STYLE: style, SCRIPT: script };
  return readFileSync(join(source, 'page.html'), 'utf8').replace(/<!-- ([A-Z]+) -->\n?/g, (whole, name) => parts[name] ?? whole);
}

const served = await build({ ...shared, format: 'esm', splitting: true, entryNames: 'dashboard-[hash]', chunkNames: 'part-[hash]' });
const nameOf = (ending) => basename(served.outputFiles.find(({ path }) => /dashboard-\w+\.\w+$/.test(path) && path.endsWith(ending)).path);

/** The modules of this part, and of all parts that the browser loads with it. */
function loadedWith(part) {
  const { inputs, imports } = served.metafile.outputs[part];
  return [...Object.keys(inputs), ...imports.filter(({ kind }) => kind === 'import-statement').flatMap(({ path }) => loadedWith(path))];
}
// A schema that is built before `without-eval.ts` has run violates the content security policy, and zod doubles the size of the script.
if (loadedWith(`dist/dashboard/${nameOf('.js')}`).some((path) => path.includes('node_modules/zod/'))) {
  throw new Error('the first script of the dashboard contains zod. Import only types from files with schemas.');
}

const files = served.outputFiles.map(({ path, contents }) => [basename(path), Buffer.from(contents)]);
const index = pageWith({
  style: `<link rel="stylesheet" href="dashboard/${nameOf('.css')}">\n`,
  script: `<script type="module" src="dashboard/${nameOf('.js')}"></script>\n`,
});

const single = await build({ ...shared, format: 'iife', plugins: [substitutes, withoutMap] });
const textOf = (ending) => single.outputFiles.find(({ path }) => path.endsWith(ending)).text.trim();
// The end of an element within its own text would end it early.
const [style, script] = [textOf('.css').replaceAll('</style', '<\\/style'), textOf('.js').replaceAll('</script', '<\\/script')];
const rules = `default-src 'none'; script-src 'sha256-${digestOf(script)}'; style-src 'sha256-${digestOf(style)}'; img-src data:; base-uri 'none'; form-action 'none'`;
const report = pageWith({
  policy: `<meta http-equiv="content-security-policy" content="${rules}">\n`,
  style: `<style>${style}</style>\n`,
  script: `<script>${script}</script>\n`,
});

/** The licenses of what the script contains, which must be distributed with it. */
const packages = new Set(
  Object.keys(served.metafile.inputs).flatMap((path) => /^node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? []),
);
const licenses = [...packages]
  .sort()
  .map((name) => `${name}\n\n${readFileSync(join(root, 'node_modules', name, 'LICENSE'), 'utf8').trim()}\n`);

rmSync(output, { recursive: true, force: true });
mkdirSync(output, { recursive: true });
for (const [name, content] of [...files, ['index.html', Buffer.from(index)]]) {
  writeFileSync(join(output, name), content);
  writeFileSync(join(output, `${name}.gz`), gzipSync(content, { level: 9 }));
}
writeFileSync(join(output, 'report.html'), report);
writeFileSync(join(output, 'licenses.txt'), licenses.join('\n\n'));
