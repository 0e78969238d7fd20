/**
 * `node scripts/coverage.mjs FOLDER` judges the counts that test runs with `--coverage FOLDER` have left, by the rules of
 * `coverage-gates.mjs`. `coverage/index.html` then shows what never ran.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { Report } from 'c8';
import { transformSync } from 'esbuild';
import { gatedFolders, judgeFolder } from './coverage-gates.mjs';
import { root } from './ready.mjs';
import { withSlashes } from './test-files.mjs';

const counts = resolve(process.argv[2]);
process.chdir(root);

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
