/** The page of clients, on a real overwatch with location databases and entered latencies. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { until } from '../support/until.ts';
import { assertAccessible, openPage, startBrowser, withBrowser } from './browser.ts';
import { type ClientWorld, names, openClientWorld, type Provider } from './client-world.ts';
import { api } from './overwatch-process.ts';

/** Turkey is configured for `sin`, but nearer to `fra`. India is nearer to `fra` than to `iad`, the substitute of `sin`. */
const providers: readonly Provider[] = [
  ['DE', 'EU', 4, 9, 96, 162],
  ['TR', 'AS', 2, 42, 128, 184],
  ['IN', 'AS', 2, 128, 204, 52],
  ['MT', 'EU', 1, 42, 130, 170],
  ['RE', 'AF', 1, 150, 268, 202],
];
const recording = fileURLToPath(new URL('../../replay-fixtures/outage.ndjson', import.meta.url));

const headline = (page: Page, name: string | RegExp) => page.getByRole('heading', { level: 1, name }).waitFor();
const country = (page: Page, name: string) => page.getByRole('region', { name: 'Map' }).getByRole('img', { name });
const row = (page: Page, table: string, name: RegExp) => page.getByRole('region', { name: table }).getByRole('row', { name });
const fillOf = (page: Page, name: string) => country(page, name).locator('path').first().getAttribute('style');

describe('the page of clients', withBrowser, () => {
  let browser: Browser;
  let world: ClientWorld;
  const open = (path: string, options?: Parameters<typeof openPage>[2]) => openPage(browser, `${world.url}#/${path}`, options);

  before(async () => {
    browser = await startBrowser();
    world = await openClientWorld(providers, 'iad');
  });
  after(() => Promise.all([browser?.close(), world?.close()]));

  test('explains what is missing before the first measurement, and is the only page that loads the map', async () => {
    const { page, errors } = await openPage(browser, 'about:blank');
    const scripts: Promise<string>[] = [];
    page.on('response', (response) => response.url().endsWith('.js') && scripts.push(response.text()));
    const hasOutlines = async () => (await Promise.all(scripts)).some((text) => text.includes('"Topology"'));
    await page.goto(`${world.url}#/regions`);
    await headline(page, 'All regions are healthy');
    assert.equal(await hasOutlines(), false);

    await page.getByRole('link', { name: 'Clients' }).click();
    await headline(page, 'No client network has been measured yet');
    await page.getByText('Outlines: Natural Earth').waitFor();
    assert.equal(await hasOutlines(), true);
    await page.getByText('No name with learned_latency has answered').waitFor();
    await page.getByText('Providers need agents that measure latency').waitFor();
    const { missing } = (await api<{ missing: string[] }>(`${world.overwatch.apiUrl}/geo/advice`)).body;
    assert.equal(await page.getByRole('region', { name: 'What limits the advice' }).getByRole('paragraph').count(), missing.length);
    assert.deepEqual(errors, []);
    await page.close();
  });

  test('shows the same facts on the map and in the tables, in light and dark', async () => {
    await world.enterLatencies();
    await until('the advice has all networks', async () => {
      const { body } = await api<{ networks: number }>(`${world.overwatch.apiUrl}/geo/advice?service=${names.located}`);
      return body.networks === 4 * providers.length;
    });
    for (const [colorScheme, width] of [
      ['light', 1360],
      ['dark', 390],
    ] as const) {
      const { page, errors, hosts } = await open(`clients/${names.located}`, { colorScheme, viewport: { width, height: 900 } });
      await headline(page, 'Another region is faster for 1 country and 1 provider');
      await country(page, 'Malta: fra, 42 ms').waitFor();
      await page.getByText(/are not on the map: iad\. Only in the table: Réunion\./).waitFor();
      await row(page, 'Countries', /TR.*20 %.*sin.*184 ms.*fra 42 ms.*142 ms/).waitFor();
      await row(page, 'Providers', /AS64513.*142 ms.*opengslb geo move AS64513 fra/).waitFor();
      assert.deepEqual([await fillOf(page, 'Germany'), await fillOf(page, 'India')], ['fill: var(--region-0);', 'fill: var(--region-2);']);
      await country(page, 'India').hover();
      await page.getByRole('tooltip').getByText('Receives sin').waitFor();
      await assertAccessible(page);
      assert.equal(await page.evaluate('document.documentElement.scrollWidth'), width);
      assert.deepEqual([errors, [...hosts]], [[], [new URL(world.url).host]]);
      await page.close();
    }
  });

  test('switches the colours, shows details and copies a command, by keyboard', async () => {
    const { page } = await open(`clients/${names.located}`, { permissions: ['clipboard-read', 'clipboard-write'] });
    await country(page, 'Germany').waitFor();
    await page.getByRole('button', { name: 'By latency' }).press('Enter');
    await page.waitForURL(/color=latency/);
    await page
      .getByRole('list', { name: 'Legend' })
      .getByText(/below 25 ms.*1 country/)
      .waitFor();
    assert.deepEqual([await fillOf(page, 'Germany'), await fillOf(page, 'India')], ['fill: var(--latency-0);', 'fill: var(--latency-2);']);
    await page.keyboard.press('Tab');
    await page.getByRole('tooltip').getByText('Germany').waitFor();
    await page.keyboard.press('ArrowLeft');
    await page.getByRole('tooltip').getByText('Malta').waitFor();

    const provider = row(page, 'Providers', /AS64513/);
    await provider.getByRole('button', { name: 'Copy' }).press('Enter');
    await provider.getByRole('button', { name: 'Copied' }).waitFor();
    const { body } = await api<{ providers: { command: string }[] }>(`${world.overwatch.apiUrl}/geo/advice?service=${names.located}`);
    assert.equal(await page.evaluate('navigator.clipboard.readText()'), body.providers[0]?.command);
    await page.close();
  });

  test('shows the loss of a region live and on the time bar, without new requests for the advice', async () => {
    const { page, errors } = await openPage(browser, 'about:blank');
    // Only the interval of the advice is stopped, so that each request for it has another cause.
    await page.addInitScript('const start = setInterval; setInterval = (run, ms) => (ms === 10_000 ? 0 : start(run, ms));');
    let requests = 0;
    page.on('request', (request) => (requests += Number(request.url().includes('/geo/advice'))));
    await page.goto(`${world.url}#/clients/${names.located}`);
    await country(page, 'India: sin, 52 ms').waitFor();
    const { at } = (await api<{ at: string }>(`${world.overwatch.apiUrl}/state`)).body;

    await world.stop('sin');
    await country(page, 'India: iad instead of sin, 204 ms').waitFor();
    await headline(page, 'Clients in 2 countries receive another region than sin');
    await page
      .getByRole('list', { name: 'Legend' })
      .getByText(/sin.*in no answer/)
      .waitFor();
    await assertAccessible(page);

    await page.goto(`${world.url}#/clients/${names.located}?at=${at}`);
    await country(page, 'India: sin, 52 ms').waitFor();
    await page.getByText(/The regions that answered at .* are those of now/).waitFor();
    await page.getByRole('slider').press('End');
    await row(page, 'Countries', /India.*iad instead of sin/).waitFor();
    assert.equal(requests, 1);

    await page.getByRole('combobox', { name: 'Name' }).selectOption(names.learned);
    await country(page, 'India: fra instead of sin, 128 ms').waitFor();
    assert.deepEqual(errors, []);
    await page.close();
  });

  test('explains an unknown name and a recording', async () => {
    const { page } = await open('clients/nothing.example.com');
    await page.getByRole('alert').getByText('nothing.example.com').waitFor();
    await page.getByRole('link', { name: 'Show the clients of another name' }).click();
    await page.locator('input[type=file]').setInputFiles(recording);
    await headline(page, 'A recording cannot show the clients');
    await page.close();
  });
});
