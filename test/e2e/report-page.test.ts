/** A report is the dashboard with a bundle in it, in one file that needs no server. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundleText } from '../../src/history/write-bundle.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { app } from '../support/given.ts';
import { interruptedLog } from '../support/interrupted-log.ts';
import { openPage, startBrowser, withBrowser } from './browser.ts';
import { runProgram } from './overwatch-process.ts';

const fixture = fileURLToPath(new URL('../../replay-fixtures/override.ndjson', import.meta.url));
let folder: string;
let report: string;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-report-'));
  report = join(folder, 'incident.html');
  const { code, stderr } = await runProgram('replay', fixture, '--html', report);
  assert.equal(code, 0, stderr);
});
after(() => rm(folder, { recursive: true }));

test('contains the recording, and replaces no file', async () => {
  const text = await readFile(report, 'utf8');
  const [, embedded = ''] = /<script type="application\/x-opengslb-bundle">([^<]*)<\/script>/.exec(text) ?? [];
  assert.deepEqual(Buffer.from(embedded, 'base64'), await readFile(fixture));
  assert.match((await runProgram('replay', fixture, '--html', report)).stderr, /incident\.html already exists/);
  const { stderr } = await runProgram('replay', fixture, '--set', 'ttl=5', '--html', `${report}2`);
  assert.match(stderr, /--html cannot be used with --set/);
});

test('shows who changed what in a browser, without any request', withBrowser, async () => {
  const browser = await startBrowser();
  try {
    const { page, errors, hosts } = await openPage(browser, `${pathToFileURL(report).href}#/timeline`);
    await page.getByText('web2 works again, its health check must be wrong').first().waitFor();
    assert.deepEqual([errors, [...hosts].filter((host) => host !== '')], [[], []]);
  } finally {
    await browser.close();
  }
});

test('shows when the node was not running', withBrowser, async (t) => {
  const [bundle, file] = [join(folder, 'crash.ndjson'), join(folder, 'crash.html')];
  await writeFile(bundle, bundleText(machine.randomness, await interruptedLog(), { to: { position: 7 }, version: '1', redact: false }));
  await runProgram('replay', bundle, '--html', file);
  const browser = await startBrowser();
  t.after(() => browser.close());
  for (const path of ['', `services/${app}`]) {
    const { page } = await openPage(browser, `${pathToFileURL(file).href}#/${path}?at=1970-01-01T00:00:09.000Z`);
    await page.getByText('Clients received no answer from this overwatch from 00:00:03 to 00:00:26').waitFor();
  }
});
