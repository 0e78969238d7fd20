/**
 * Decides whether tests cover enough of packet handling and answer selection. V8 counts no branches in a function that never ran, so
 * both figures are required. It counts nothing at all in a file that was never loaded, so such a file fails its folder.
 */

export const gatedFolders = [
  'src/dns/compiled',
  'src/dns/protocol',
  'src/projections/answers',
  'src/projections/decision',
  'src/projections/routing',
];
export const percentMin = 95;

const countedTests = [
  ...['authority', 'compiled', 'protocol', 'publication', 'server', 'zones'].map((name) => `/dns/${name}/`),
  '/projections/',
  'test/unit/commands/primaries/',
  'test/unit/commands/kubernetes/cluster-changes.test.ts',
  ...['dns-packets', 'dns-table', 'dns-table-places', 'failover', 'routing'].map((name) => `test/property/${name}.test.ts`),
];

/** Only the tests of these subjects count, because other tests run the same code without asserting its results. */
export const countsForCoverage = (name) => countedTests.some((part) => name.includes(part));

/**
 * Returns the figures of a folder as one line, and the reasons why it fails. Each file has its `name` with slashes, `isLoaded`, and
 * `covered` and `total` of its `branches` and `functions`.
 */
export function judgeFolder(folder, files) {
  const own = files.filter(({ name }) => name.startsWith(`${folder}/`));
  const figures = ['branches', 'functions'].map((kind) => {
    const [covered, total] = ['covered', 'total'].map((field) => own.reduce((sum, file) => sum + file[kind][field], 0));
    const percent = total === 0 ? 0 : Math.floor((1_000 * covered) / total) / 10;
    return { percent, text: `${percent.toFixed(1)} % of ${total} ${kind}` };
  });
  return {
    line: `${folder}: ${figures.map(({ text }) => text).join(', ')}`,
    faults: [
      ...figures.filter(({ percent }) => percent < percentMin).map(({ text }) => `${folder} has only ${text}, below ${percentMin} %`),
      ...own.filter(({ isLoaded }) => !isLoaded).map(({ name }) => `no test loads ${name}`),
    ],
  };
}
