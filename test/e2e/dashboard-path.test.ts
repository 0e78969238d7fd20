/** The main path of the dashboard in Chromium: an operator sees a failure, looks at the past, and drains a server. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Browser, Page, Route } from 'playwright-core';
import type { Overview } from '../../src/history/overview.ts';
import { until } from '../support/until.ts';
import { openPage, startBrowser, withBrowser } from './browser.ts';
import {
  api,
  freePort,
  makeFolder,
  type RunningOverwatch,
  startOverwatchProcess,
  startWebServer,
  type WebServer,
} from './overwatch-process.ts';

const addresses = ['127.0.0.31', '127.0.0.32'] as const;
const service = 'app.demo.local';
/** A busy machine may add a warning. */
const calm = /^1 of 1 name works$|^Health checks are late$/;
const headline = (page: Page) => page.getByRole('heading', { level: 1 });

describe('the dashboard', withBrowser, () => {
  let browser: Browser;
  let overwatch: RunningOverwatch;
  let port: number;
  let servers: WebServer[];
  let remove: () => Promise<void>;
  const home = () => new URL('/', overwatch.apiUrl).href;
  const state = async () => (await api<Overview>(`${overwatch.apiUrl}/state`)).body;
  const statusOf = async (address: string) =>
    (await state()).services[0]?.servers.find((server) => server.address === address)?.health.status;
  const untilStatus = (address: string, status: string) =>
    until(`${address} is ${status}`, async () => (await statusOf(address)) === status);

  before(async () => {
    browser = await startBrowser();
    port = await freePort(addresses[0]);
    servers = await Promise.all(addresses.map((address) => startWebServer(address, port)));
    // The servers run in this process, which a busy machine can stall.
    const folder = await makeFolder({ addresses, port, checkTime: '1s' });
    remove = folder.remove;
    overwatch = await startOverwatchProcess(folder.configFile);
    for (const address of addresses) await untilStatus(address, 'healthy');
  });
  afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));
  after(async () => {
    await browser?.close();
    await overwatch?.end('SIGTERM');
    await Promise.all(servers?.map((server) => server.close()) ?? []);
    await remove?.();
  });

  test('shows a failed server within a second, and any earlier moment', async () => {
    const { page, errors, hosts } = await openPage(browser, 'about:blank');
    await page.clock.install();
    await page.addInitScript(`window.stream = { opened: false, changed: false };
      window.WebSocket = class extends WebSocket {
        constructor(...args) {
          super(...args);
          this.addEventListener('open', () => (stream.opened = true));
          this.addEventListener('message', ({ data }) => (stream.changed ||= !data.startsWith('{"bookmark"')));
        }
      };`);
    await page.goto(home());
    await headline(page).getByText(calm).waitFor();
    await until(() => page.evaluate('stream.opened'));
    const healthyAt = (await state()).at;

    // The second is that of the page's own timers, so that the speed of this machine does not count.
    await page.clock.pauseAt((await page.evaluate<number>('Date.now()')) + 10_000);
    await page.clock.runFor(1_000);
    await servers[1]?.close();
    await until(() => page.evaluate('stream.changed'));
    await untilStatus(addresses[1], 'unhealthy');
    await page.clock.runFor(500);
    await headline(page).getByText(`${addresses[1]} is down (connection refused), since`).waitFor();
    await page.clock.resume();
    await page.getByText(`${addresses[1]}:${port} is unhealthy: connection refused`).first().waitFor();

    // The moment is part of the URL, which another person can open.
    await page.getByRole('button', { name: 'Previous change' }).click();
    await page.goto(`${home()}#/?at=${healthyAt}`);
    await headline(page).getByText(calm).waitFor();
    await page.getByText(/^Not live: /).waitFor();
    await until('the tab tells the past', async () => (await page.title()).startsWith('Past') || undefined);
    // The last moment of the slider is now.
    await page.getByRole('slider').press('End');
    await headline(page).getByText(`${addresses[1]} is down (connection refused), since`).waitFor();
    await page.waitForURL((url) => !url.hash.includes('at='));

    servers[1] = await startWebServer(addresses[1], port);
    await headline(page).getByText(calm).waitFor();
    assert.deepEqual([errors, [...hosts]], [[], [new URL(home()).host]]);
  });

  test('drains a server for all names without an expiry, and undrains it', async () => {
    const { page, errors } = await openPage(browser, home());
    await page.locator('.services').getByRole('link', { name: service }).click();
    const dialog = page.getByRole('dialog');
    const change = () => page.getByRole('button', { name: `Drain or override ${addresses[0]}:${port}` }).click();
    const confirm = async () => {
      for (const name of ['Preview', 'Apply']) await dialog.getByRole('button', { name }).click();
      await dialog.waitFor({ state: 'detached' });
    };
    const listed = async () => (await (await fetch(`${overwatch.apiUrl}/drains`)).json()).addresses;
    await change();
    await dialog.getByLabel('Reason').fill('reboot');
    await confirm();
    const [drain] = await listed();
    assert.deepEqual([drain.address, drain.port, drain.service, drain.expires_at], [addresses[0], null, null, null]);
    await page.getByText(`${addresses[0]} is drained for all names`).waitFor();
    await page.locator('.servers').getByText('reboot').waitFor();
    await change();
    await confirm();
    assert.deepEqual([await listed(), errors], [[], []]);
  });

  test('repeats the preview of an untried check, and gives the check a header without showing its value', async () => {
    const { page, errors } = await openPage(browser, home());
    await page.locator('.services').getByRole('link', { name: service }).click();
    await page.locator('.health-check').getByRole('button', { name: 'Edit' }).click();
    const dialog = page.getByRole('dialog');
    const press = (name: string) => dialog.getByRole('button', { name, exact: true }).click();
    const withoutResults = async (route: Route) => {
      const preview = await (await route.fetch()).json();
      await route.fulfill({ json: { ...preview, trial: preview.trial.map((region) => ({ ...region, tried: 0, passed: 0 })) } });
    };
    await page.route(/dry_run=true/, withoutResults, { times: 1 });
    await dialog.getByLabel('Header').fill('X-Monitor: hunter2');
    await press('Preview');
    await dialog.getByRole('button', { name: 'Apply untried' }).waitFor();
    assert.match(await dialog.locator('.command').innerText(), /health_check\.headers\.X-Monitor=VALUE/);
    await press('Try again');
    await press('Apply');
    await page.locator('.health-check').getByText('headers=X-Monitor').waitFor();
    assert.deepEqual([(await page.content()).includes('hunter2'), errors], [false, []]);
  });
});
