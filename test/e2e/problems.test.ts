/** Every code of a problem appears in `status`, in `status --all`, on the first screen of the dashboard and in the metric. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { builtDashboard } from '../../src/api/http/dashboard-pages.ts';
import { manualCommandOf } from '../../src/base/manual-page.ts';
import { runSteps } from '../../src/base/steps.ts';
import { problemMetrics } from '../../src/nodes/features/problems/metrics.ts';
import { createExposition } from '../../src/outputs/metrics/exposition.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { problemCodes, problemRules } from '../../src/projections/problems/problems.ts';
import { problemsOf } from '../../src/projections/situation/problem-list.ts';
import { runInProcess } from '../support/command-in-process.ts';
import { a, oneDomain, unchecked } from '../support/given.ts';
import { healthyState, type ProblemCase, problemCases } from '../support/problem-cases.ts';
import { type RunningApi, runApi } from '../support/running-api.ts';
import { until } from '../support/until.ts';
import { openAgentStage } from './agent-process.ts';
import { openPage, startBrowser, withBrowser } from './browser.ts';
import { freePort, runProgram } from './overwatch-process.ts';

const viewport = { width: 1440, height: 900 };
const toneOf = async (page: Page) => (await page.locator('.banner').getAttribute('class'))?.replace('banner ', '');

async function assertOnFirstScreen(page: Page, hasText: string): Promise<void> {
  const row = page.locator('.banner, .findings li').filter({ hasText }).first();
  await row.waitFor();
  const { y, height } = await row.boundingBox();
  assert.ok(y + height <= viewport.height, `"${hasText}" ends at ${y + height} px`);
}

describe('problems', withBrowser, () => {
  let browser: Browser;
  before(async () => {
    browser = await startBrowser();
  });
  after(() => browser?.close());

  // Apart, because an overwatch without its lease store publishes nothing.
  const tsig = `{ name: opengslb, algorithm: hmac-sha256, secret: "${randomBytes(32).toString('base64')}" }`;
  test('a real overwatch reports a missing zone key, a failing publisher and a rejected agent', (t) =>
    assertReported(
      t,
      (port) => `publishers: { dns_update: [{ zone: demo.local, policy: sync, server: 127.0.0.1, port: ${port}, tsig: ${tsig} }] }`,
      {
        'zone-without-key': ['zones without a key: demo.local', '1 zone without a DNSSEC key'],
        'publisher-failing': ['demo.local: 1 problem', 'demo.local has 1 problem'],
        'agent-rejected': ['1 agent rejected: web-9', '1 agent rejected'],
      },
    ));
  test('a real overwatch reports that its lease store does not respond', (t) =>
    assertReported(t, (port) => `etcd: { endpoints: ["http://127.0.0.1:${port}"] }`, {
      'lease-unconfirmed': ['lb-leader: unknown holder', 'The holder of the lease lb-leader'],
    }));

  /** `section`: of the configuration, with a closed port. `expected`: by code, parts of its line and of its heading. */
  async function assertReported(t: TestContext, section: (port: number) => string, expected: Record<string, string[]>): Promise<void> {
    const stage = await openAgentStage();
    t.after(() => stage.close());
    const [closed, peers, metrics] = [await freePort(), await freePort(), await freePort()];
    const file = join(stage.folder, 'overwatch.yaml');
    const signed = [
      `  peers: [{ url: "https://127.0.0.1:${closed}", fingerprint: ${'f'.repeat(64)} }]`,
      `  peer_address: 127.0.0.1:${peers}`,
      '  leader: {}',
    ];
    await writeFile(file, (await readFile(file, 'utf8')).replace(/ {2}dnssec:\n.*\n.*/, signed.join('\n')));
    await appendFile(file, `${section(closed)}\nmetrics: { enabled: true, address: "127.0.0.1:${metrics}" }\n`);
    const url = (await stage.startOverwatch()).apiUrl.replace('/api/v1', '');
    await stage.startAgent({ name: 'web-9', address: '127.0.0.9' }, { token: 'f'.repeat(48) });

    let scraped = '';
    const hasAll = async () => {
      scraped = await (await fetch(`http://127.0.0.1:${metrics}/metrics`)).text();
      return Object.keys(expected).every((code) =>
        new RegExp(`^opengslb_problems\\{code="${code}",severity="warning"\\} [1-9]`, 'm').test(scraped),
      );
    };
    await until('the metric has them', hasAll, { instead: () => scraped.match(/^opengslb_problems.* [1-9]/gm), withinMs: 30_000 });
    const outputs = await Promise.all([[], ['--all']].map((flags) => runProgram('status', '--api', url, ...flags)));
    const { page } = await openPage(browser, url, { viewport });
    t.after(() => page.context().close());
    for (const [line, row] of Object.values(expected)) {
      for (const { stdout } of outputs) assert.ok(stdout.includes(line), stdout);
      await page.locator('.findings').getByRole('heading').filter({ hasText: row }).waitFor();
    }
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${Object.keys(expected)[0]}.png` });
  }

  describe('of each code', () => {
    let api: RunningApi;
    let page: Page;
    let url: string;
    let shown: Pick<ProblemCase, 'state' | 'facts'> | 'failure' = {};
    const exposition = createExposition(machine);
    async function list(limit: number) {
      if (shown === 'failure') throw new Error('a fault of the node');
      return runSteps(problemsOf(shown.state?.() ?? healthyState(), { node: 'test', ...shown.facts }, limit));
    }

    before(async () => {
      api = await runApi(undefined, { configuration: oneDomain([a], {}, unchecked), problems: { list }, dashboard: builtDashboard });
      url = `http://127.0.0.1:${api.port}`;
      problemMetrics(exposition, () => list(0));
      ({ page } = await openPage(browser, url, { viewport }));
    });
    after(async () => {
      await page?.context().close();
      await api?.close();
    });

    /** The rate limit of the API follows its clock. */
    async function show(next: typeof shown): Promise<void> {
      shown = next;
      await api.clock.moveTo(api.clock.now() + 10_000);
      await page.reload();
    }

    test('shows none for a healthy node', async () => {
      await show({});
      await assertOnFirstScreen(page, '1 of 1 name works');
      assert.equal(await toneOf(page), 'fine');
      assert.doesNotMatch((await exposition.render()).join(''), /^opengslb_problems\{.*\} [^0]/m);
      assert.doesNotMatch((await runProgram('status', '--api', url)).stdout, /^(?:critical|warning|notice) /m);
    });

    test('the dashboard is not green without the list', async () => {
      await show('failure');
      await assertOnFirstScreen(page, 'Cannot load the state');
      assert.equal(await toneOf(page), 'unknown');
    });

    for (const code of problemCodes) {
      test(code, async () => {
        const given = problemCases[code] ?? assert.fail('add a case to test/support/problem-cases.ts');
        const { severity = 'warning', line, row } = given;
        await show(given);
        const run = (...flags: string[]) => runInProcess(['status', '--api', url, ...flags]);
        const [status, all, json] = await Promise.all([run(), run('--all'), run('--json')]);
        const { problems, causes } = JSON.parse(json.stdout);
        assert.ok([...problems, ...causes].some((each) => each.severity === severity && (each.code === code || each.key !== undefined)));
        const isLine = (each: string) => each.startsWith(severity) && each.includes(line.replace('ENDPOINT', url));
        if (line !== '') assert.ok(status.stdout.split('\n').some(isLine), status.stdout);
        const runbookLine = `runbook: ${manualCommandOf(problemRules[code].runbook)}\n`;
        if (line !== '') assert.ok(status.stdout.includes(runbookLine), status.stdout);
        for (const [, text] of status.stdout.matchAll(/^(?:critical|warning|notice) +(.*)/gm))
          assert.ok(all.stdout.includes(text), all.stdout);
        const isCritical = problems.some((each) => each.severity === 'critical');
        assert.deepEqual([status.code, all.code], isCritical ? [1, 1] : [0, 0]);

        await assertOnFirstScreen(page, row);
        assert.equal(await toneOf(page), isCritical ? 'critical' : { warning: 'warning', notice: 'fine' }[severity]);

        assert.match(
          (await exposition.render()).join(''),
          new RegExp(`^opengslb_problems\\{code="${code}",severity="${severity}"\\} 1$`, 'm'),
        );
      });
    }
  });
});
