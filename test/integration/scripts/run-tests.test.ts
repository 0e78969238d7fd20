/** The test runner must fail when no test ran, and must hide no failure: every cause, with real runs. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('../../../scripts/run-tests.mjs', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'run-tests-'));
after(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');

const head = "import { describe, test } from 'node:test';\n";
const passing = `${head}test('passes', () => { console.log('# tests 99'); });\n`;

interface Outcome {
  readonly code: number | null;
  readonly out: string;
  readonly error: string;
}

/** Runs the script on a new folder with these files. */
function runOn(name: string, files: Readonly<Record<string, string>>, ...args: readonly string[]): Promise<Outcome> {
  return run(['--folders', suiteOf(name, files), ...args]);
}

function suiteOf(name: string, files: Readonly<Record<string, string>>): string {
  const suite = join(folder, name);
  mkdirSync(suite, { recursive: true });
  for (const [file, text] of Object.entries(files)) writeFileSync(join(suite, file), text);
  return suite;
}

function run(args: readonly string[], seed?: string): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [script, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, OPENGSLB_SEED: seed },
    });
    let out = '';
    let error = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      out += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      error += text;
    });
    child.once('error', reject);
    child.once('close', (code) => resolve({ code, out, error }));
  });
}

describe('a run fails', { concurrency: true }, () => {
  test('with an unknown folder', async () => {
    const { code, error } = await run(['--folders', join(folder, 'nowhere')]);
    assert.equal(code, 1);
    assert.match(error, /folder .*nowhere does not exist/);
  });

  test('with an empty folder', async () => {
    const { code, error } = await runOn('empty', { 'not-a-test.ts': passing });
    assert.equal(code, 1);
    assert.match(error, /no files \*\.test\.ts/);
  });

  test('when no path contains one of the words', async () => {
    const { code, error } = await runOn('words', { 'a.test.ts': passing }, 'a.test', 'zebra');
    assert.equal(code, 1);
    assert.match(error, /contains zebra in its path/);
  });

  test('with an unknown gate', async () => {
    const { code, error } = await runOn('gate', { 'a.test.ts': passing }, '--gate', 'all');
    assert.equal(code, 1);
    assert.match(error, /invalid value all for --gate/);
  });

  test('when the only selected file belongs to the other gate', async () => {
    const { code, error } = await run(['--folders', 'test/integration', '--gate', 'run', 'gossip-serf']);
    assert.equal(code, 1);
    assert.match(error, /none of \d+ test files contains/);
  });

  test('with a file without tests, even beside one with tests', async () => {
    const { code, out, error } = await runOn('hollow', { 'a.test.ts': passing, 'b.test.ts': 'export const x: number = 1;\n' });
    assert.match(out, /^# fail 0$/m, 'node itself reports success');
    assert.equal(code, 1);
    assert.match(error, /no test in .*b\.test\.ts$/m);
  });

  test('when all tests are skipped', async () => {
    const { code, error } = await runOn('skipped', { 'a.test.ts': `${head}test.skip('later', () => {});\n` });
    assert.equal(code, 1);
    assert.match(error, /no test ran/);
  });

  test('with an empty suite', async () => {
    const { code, error } = await runOn('suite', { 'a.test.ts': `${head}describe('of nothing', () => {});\n` });
    assert.equal(code, 1);
    assert.match(error, /no test ran/);
  });

  test('with a failing test, and prints its path and error', async () => {
    const failing = `${head}describe('suite', () => { test('fails', () => { throw new Error('because'); }); });\n`;
    const { code, out, error } = await runOn('failing', { 'a.test.ts': failing, 'b.test.ts': passing });
    assert.match(error, /failed: \S*a\.test\.ts$/m);
    assert.equal(code, 1);
    assert.match(out, /✖ suite > fails\n/);
    assert.match(out, /^ {4}Error: because$/m);
    assert.match(out, /^# fail 1$/m);
  });

  test('with a promise that never settles, and runs the other tests', async () => {
    const unsettled = `${head}test('never settles', () => new Promise(() => {}));\n`;
    const files = { 'a.test.ts': `${unsettled}test('settles', async () => {});\n`, 'b.test.ts': passing };
    const outcomes = await Promise.all([runOn('unsettled', files), runOn('unsettled-together', files, '--together', folder)]);
    for (const { code, out } of outcomes) {
      assert.equal(code, 1);
      assert.match(out, /✖ never settles\n(?:.*\n)? {4}Error: test awaits a promise that never settles/);
      assert.match(out, /^# pass 2\n# fail 1\n# cancelled 0$/m);
    }
  });

  test('not because of a long test in a file that was loaded during other tests', async () => {
    const waits = (ms: number) => `new Promise((resolve) => setTimeout(resolve, ${ms}))`;
    const files = {
      'a.test.ts': `${head}test('waits three times', () => Promise.all([${[1_000, 1_000, 1_000].map(waits).join()}]));\n`,
      'b.test.ts': `${head}test('waits', () => ${waits(12_000)});\n`,
    };
    const { code, out } = await runOn('patient', files, '--together', folder);
    assert.match(out, /^# pass 2\n# fail 0$/m);
    assert.equal(code, 0);
  });

  test('after the timeout, and lists unfinished files', async () => {
    const endless = `${head}test('waits', () => new Promise(() => { setInterval(() => {}, 1000); }));\n`;
    const { code, error } = await runOn('endless', { 'a.test.ts': endless }, '--minutes', '0.02');
    assert.equal(code, 1);
    assert.match(error, /timeout after 0\.02 minutes; unfinished: .*a\.test\.ts/);
  });

  test('with a file that does not end, and runs the others', async () => {
    const open = `import { createServer } from 'node:net';\n${head}test('passes', () => { createServer().listen(0); });\n`;
    const { code, out } = await runOn('open', { 'a.test.ts': open, 'b.test.ts': passing }, '--file-minutes', '0.2');
    assert.equal(code, 1);
    assert.match(out, /^✖ .*a\.test\.ts \(\d/m);
    assert.match(out, /^✔ .*b\.test\.ts \(\d/m);
  });
});

describe('test files in one process', { concurrency: true }, () => {
  const failing = `${head}describe('suite', () => { test('fails', () => { throw new Error('because'); }); });\n`;
  const together = ['--together', folder] as const;

  test('are reported separately', async () => {
    const { code, out } = await runOn('shared', { 'a.test.ts': passing, 'b.test.ts': passing }, ...together);
    assert.equal(code, 0);
    assert.deepEqual(
      out
        .split('\n')
        .filter((line) => line.startsWith('✔'))
        .map((line) => /(\w)\.test\.ts \(/.exec(line)?.[1]),
      ['a', 'b'],
    );
    assert.match(out, /^# tests 2$/m);
  });

  test('share global state', async () => {
    const setting = `${head}test('sets', () => { globalThis.wasHere = true; });\n`;
    const asking = `${head}import assert from 'node:assert';\ntest('asks', () => assert.ok(globalThis.wasHere));\n`;
    const files = { 'a.test.ts': setting, 'b.test.ts': asking };
    assert.equal((await runOn('in-one', files, ...together)).code, 0);
    assert.equal((await runOn('each-its-own', files)).code, 1);
  });

  test('report failures with their own paths', async () => {
    const { code, out } = await runOn('shared-failing', { 'a.test.ts': passing, 'b.test.ts': failing }, ...together);
    assert.equal(code, 1);
    assert.match(out, /✖ suite > fails\n {2}in .*b\.test\.ts\n {4}Error: because$/m);
  });

  test('are run when another one cannot be loaded', async () => {
    const files = { 'a.test.ts': "import 'node:nothing';\n", 'b.test.ts': passing };
    const { code, out } = await runOn('unreadable', files, ...together);
    assert.equal(code, 1);
    assert.match(out, /✖ .*a\.test\.ts\n {2}in .*a\.test\.ts\n {4}.*No such built-in module: node:nothing/);
    assert.match(out, /^# pass 1$/m);
  });

  test('fail when one of them has no tests', async () => {
    const { code, error } = await runOn(
      'shared-hollow',
      { 'a.test.ts': passing, 'b.test.ts': 'export const x: number = 1;\n' },
      ...together,
    );
    assert.equal(code, 1);
    assert.match(error, /no test in .*b\.test\.ts$/m);
  });

  test('are all reported as unfinished after the timeout', async () => {
    const endless = `${head}test('waits', () => new Promise(() => { setInterval(() => {}, 1000); }));\n`;
    const { code, error } = await runOn('shared-endless', { 'a.test.ts': endless, 'b.test.ts': passing }, '--minutes', '0.03', ...together);
    assert.equal(code, 1);
    assert.match(error, /unfinished: .*a\.test\.ts.*b\.test\.ts/);
  });
});

describe('a property', { concurrency: true }, () => {
  // In parts, or this file would count as one with properties.
  const library = `import * as fc from '${'fast-check'}';\n`;

  test('that is false for one input in 150 fails the run', async () => {
    const property = 'fc.property(fc.noBias(fc.nat(149)), (number) => number !== 77)';
    const files = { 'a.test.ts': `${head}${library}test('holds', () => fc.assert(${property}, { numRuns: 1_000 }));\n` };
    const { code, out } = await runOn('false', files);
    assert.match(out, /seed: 1, .*\n *Counterexample: \[77\]/);
    assert.equal(code, 1);
  });

  test('gets the same inputs in each run, and others with another seed', async () => {
    const drawing = `${head}${library}test('draws', async (t) => t.diagnostic('inputs ' + (await fc.sample(fc.nat(), { numRuns: 5 }))));\n`;
    const words = ['--folders', suiteOf('seeds', { 'a.test.ts': drawing, 'b.test.ts': 'throw new Error();\n' }), '--seeded'];
    const outcomes = await Promise.all([run(words), run(words), run(words, '2')]);
    for (const { code, out } of outcomes) assert.equal(code, 0, out);
    const [first, again, other] = outcomes.map(({ out }) => /inputs .+/.exec(out)?.[0]);
    assert.equal(again, first);
    assert.notEqual(other, first);
  });
});

describe('a skipped test', { concurrency: true }, () => {
  const skipping = (skip: string | true) => ({
    'a.test.ts': `${passing}describe('peer', { skip: ${JSON.stringify(skip)} }, () => { test('answers', () => {}); });\n`,
  });

  test('is printed, and fails only a complete run', async () => {
    const { code, out } = await runOn('skip', skipping('traefik is not installed'));
    assert.equal(code, 0);
    assert.match(out, /^# skip \S*a\.test\.ts: peer\ttraefik is not installed$/m);
    const complete = await runOn('skip-complete', skipping('traefik is not installed'), '--complete');
    assert.equal(complete.code, 1);
    assert.match(complete.error, /tests were skipped.*\n {2}\S*a\.test\.ts: peer: traefik is not installed$/m);
  });

  test('fails a complete run if it has no reason, also in a shared process', async () => {
    const { code, error } = await runOn('skip-shared', skipping(true), '--complete', '--together', folder);
    assert.equal(code, 1);
    assert.match(error, /a\.test\.ts: peer: no reason given$/m);
  });

  test('is reported if it needs another kind of machine', async () => {
    const report = join(folder, 'skip-report');
    assert.equal((await runOn('skip-machine', skipping('needs IPv6'), '--complete', '--report', report)).code, 0);
    assert.match(readFileSync(report, 'utf8'), /^skip \S*a\.test\.ts: peer: needs IPv6$/m);
  });
});

describe('a run succeeds', { concurrency: true }, () => {
  test('and prints the summary of node, which no test can forge', async () => {
    const { code, out } = await runOn('good', { 'a.test.ts': passing });
    assert.equal(code, 0);
    assert.deepEqual(
      out.split('\n').filter((line) => /^# (tests|pass|fail|cancelled) /.test(line)),
      ['# tests 1', '# pass 1', '# fail 0', '# cancelled 0'],
    );
    assert.match(out, /^ {2}\| # tests 99$/m);
  });

  test('and reports the CPU time of each file with that of its programs, also in a shared process', async () => {
    const spin = 'while (process.cpuUsage().user < 2_000_000);';
    const computing = `${head}import { execFileSync } from 'node:child_process';
      test('computes', () => { execFileSync(process.execPath, ['--eval', '${spin}']); });\n`;
    const waiting = `${head}test('waits', () => new Promise((resolve) => setTimeout(resolve, 3_000)));\n`;
    for (const options of [[], ['--together', folder]]) {
      const report = join(folder, `times-${options.length}`);
      await runOn('times', { 'a.test.ts': computing, 'b.test.ts': waiting }, '--report', report, ...options);
      const cpuOf = (name: string) =>
        Number(new RegExp(`^time run +\\d+ +(\\d+) \\S*/${name}.test.ts$`, 'm').exec(readFileSync(report, 'utf8'))?.[1]);
      assert(cpuOf('a') >= 2 && cpuOf('b') < 2, readFileSync(report, 'utf8'));
    }
  });

  test('and prints diagnostics of tests', async () => {
    const figures = `${head}describe('a', () => { test('b', (t) => { t.diagnostic('# pass 7 in 3 ms'); }); });\n`;
    const { out } = await runOn('figures', { 'a.test.ts': figures });
    assert.match(out, /^ {2}· # pass 7 in 3 ms$/m);
    assert.match(out, /^# pass 1$/m);
  });

  test('in a network namespace with only a loopback interface', {
    skip: process.platform !== 'linux' && 'only Linux has them',
  }, async () => {
    const listing = `${head}import { networkInterfaces } from 'node:os';
      test('lists', (t) => { t.diagnostic('interfaces: ' + Object.keys(networkInterfaces()).join(' ')); });\n`;
    const { out, error } = await runOn('network', { 'a.test.ts': listing });
    if (!error.includes("share this machine's network")) assert.match(out, /interfaces: lo$/m);
  });

  test('with only the files that match a word', async () => {
    const { code, out } = await runOn('choice', { 'dns.test.ts': passing, 'log.test.ts': 'throw new Error();\n' }, 'dns');
    assert.equal(code, 0);
    assert.match(out, /✔ .*dns\.test\.ts/);
  });
});
