/**
 * `npm run coverage`: runs the tests of packet handling and answer selection with V8's coverage, and fails if `coverage-gates.mjs` does.
 * Only tests that run in one process count, because a process that is killed writes no coverage. `coverage/index.html`
 * shows what never ran.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Report } from 'c8';
import { transformSync } from 'esbuild';
import { gatedFolders, judgeFolder } from './coverage-gates.mjs';
import { runNode } from './foreground.mjs';
import { root } from './ready.mjs';
import { withSlashes } from './test-files.mjs';

const tests = [
  ...['authority', 'compiled', 'protocol', 'publication', 'server', 'zones'].map((name) => `/dns/${name}/`),
  '/projections/',
  'test/unit/commands/primaries/',
  'test/unit/commands/kubernetes/cluster-changes.test.ts',
  ...['dns-packets', 'dns-table', 'dns-table-places', 'failover', 'routing'].map((name) => `test/property/${name}.test.ts`),
];

const counts = mkdtempSync(join(tmpdir(), 'opengslb-coverage-'));
process.once('exit', () => rmSync(counts, { recursive: true, force: true }));
process.chdir(root);

const folders = 'test/unit,test/integration/modules,test/property';
const { ended } = runNode(['scripts/run-tests.mjs', '--folders', folders, '--together', folders, '--complete', ...tests], {
  env: { ...process.env, NODE_V8_COVERAGE: counts, OPENGSLB_PROPERTY_TIMES: '0.2', OPENGSLB_SEED: '1' },
});
const code = await ended;
if (code !== 0) process.exit(code);

const report = Report({
  tempDirectory: counts,
  reportsDirectory: 'coverage',
  reporter: ['html', 'json'],
  include: gatedFolders.map((folder) => `${folder}/**/*.ts`),
  exclude: [],
  extension: ['.ts'],
  omitRelative: true,
  all: true,
  src: gatedFolders,
});
await report.run();
const map = await report.getCoverageMapFromAllCoverageFiles();

/** A file that has only types is never loaded. */
const hasCode = (path) => transformSync(readFileSync(path, 'utf8'), { loader: 'ts' }).code.trim() !== '';

const files = map
  .files()
  .filter(hasCode)
  .map((path) => {
    const { branches, functions, lines } = map.fileCoverageFor(path).toSummary();
    return { name: withSlashes(path), isLoaded: lines.covered > 0, branches, functions };
  });
const results = gatedFolders.map((folder) => judgeFolder(folder, files));
for (const { line } of results) console.log(line);
const faults = results.flatMap((result) => result.faults);
if (faults.length > 0) {
  console.error(`coverage: ${faults.join('; ')}. Add tests for what coverage/index.html marks.`);
  process.exitCode = 1;
}
