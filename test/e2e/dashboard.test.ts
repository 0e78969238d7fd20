/** The dashboard in a browser, on a real overwatch with real servers. `dashboard-path.test.ts` has the main path. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { after, afterEach, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import type { Overview } from '../../src/history/overview.ts';
import { monitorFolder, runMonitor, startCheckedServer } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';
import { openPage, startBrowser, withBrowser } from './browser.ts';
import {
  api,
  freePort,
  makeFolder,
  type RunningOverwatch,
  resolve,
  runProgram,
  startOverwatchProcess,
  startWebServer,
  type WebServer,
} from './overwatch-process.ts';

const addresses = ['127.0.0.31', '127.0.0.32'] as const;
const service = 'app.demo.local';
const recording = fileURLToPath(new URL('../fixtures/first-release/outage.ndjson', import.meta.url));

let browser: Browser;
before(async () => {
  if (withBrowser.skip === undefined) browser = await startBrowser();
});
// An open page reloads its data after each event, which would slow down every later test.
afterEach(() => Promise.all(browser?.contexts().map((context) => context.close()) ?? []));
after(() => browser?.close());

describe('the dashboard', withBrowser, () => {
  let overwatch: RunningOverwatch;
  let port: number;
  let servers: WebServer[];
  let remove: () => Promise<void>;
  const home = () => new URL('/', overwatch.apiUrl).href;

  const state = async () => (await api<Overview>(`${overwatch.apiUrl}/state`)).body;
  const statusOf = async (address: string) => (await state()).services[0]?.servers.find((server) => server.address === address)?.health;
  const untilStatus = (address: string, status: string) =>
    until(`${address} is ${status}`, async () => {
      const health = await statusOf(address);
      return health?.status === status ? health : undefined;
    });

  before(async () => {
    port = await freePort(addresses[0]);
    servers = await Promise.all(addresses.map((address) => startWebServer(address, port)));
    // The servers run in this process, which a busy machine can stall.
    const folder = await makeFolder({ addresses, port, checkTime: '1s' });
    remove = folder.remove;
    overwatch = await startOverwatchProcess(folder.configFile);
    for (const address of addresses) await untilStatus(address, 'healthy');
    // Early, because the chart of traffic shows it only after some seconds.
    await resolve(overwatch.dnsPort);
  });
  after(async () => {
    await overwatch?.end('SIGTERM');
    await Promise.all(servers?.map((server) => server.close()) ?? []);
    await remove?.();
  });

  const headline = (page: Page) => page.getByRole('heading', { level: 1 });

  test('shows the traffic, the availability and the failed checks of a service, and filters the list', async () => {
    const { page, errors } = await openPage(browser, `${home()}#/?status=critical`);
    await page.getByText('No name matches the filters.').waitFor();
    await page.getByLabel('Filter names by status').selectOption('');
    await page
      .locator('.services')
      .getByRole('img', { name: /^History: .*fine/ })
      .waitFor();
    await page.locator('.services').getByRole('link').click();

    await servers[1]?.close();
    await page.getByRole('region', { name: 'Problems' }).getByText('connection refused').first().waitFor();
    const caption = page.locator('figcaption', { hasText: `${addresses[1]}:${port}` });
    await caption.getByText('connection refused').waitFor();
    assert.doesNotMatch(await caption.innerText(), / ms/);
    await page.getByRole('img', { name: /^History: .*some servers failed/ }).waitFor();
    servers[1] = await startWebServer(addresses[1], port);
    await caption.getByText(/failed checks?, mean [\d.]+ ms/).waitFor();
    await untilStatus(addresses[1], 'healthy');

    await page.locator('.traffic .u-over').click();
    await page.waitForURL((url) => url.hash.includes('at='));
    assert.deepEqual(errors, []);
  });

  test('names the cause if it cannot read the moment of its URL', async () => {
    const { page } = await openPage(browser, `${home()}#/?at=01/02/2026`);
    await page.getByRole('alert').getByText('write 2026-01-02 or 2026-02-01').waitFor();
    await page.goto(`${home()}#/?at=now-1s`);
    await page.getByRole('button', { name: 'Go live', disabled: false }).waitFor();
    assert.equal(await page.getByRole('alert').count(), 0);
  });

  test('returns by the slider from a moment after the loaded period', async () => {
    const { page } = await openPage(browser, home());
    await page.getByRole('button', { name: 'Previous change', disabled: false }).waitFor();
    // The period is not loaded again.
    await page.route('**/timeline?*', () => {});
    await page.goto(`${home()}#/?at=${new Date().toISOString()}`);
    await page.getByRole('button', { name: 'Go live', disabled: false }).waitFor();
    await page.getByRole('slider').press('End');
    await page.waitForURL((url) => !url.hash.includes('at='));
  });

  test('requests history only after the names and the problems have arrived', async () => {
    const { page } = await openPage(browser, 'about:blank');
    const order: string[] = [];
    page.on('request', (request) => /\/(timeline|outages|availability|traffic\/history)\?/.test(request.url()) && order.push('history'));
    page.on('response', (response) => order.push(...(/problems|offset/.exec(response.url()) ?? [])));
    await page.goto(home());
    await page.getByRole('button', { name: 'Previous change', disabled: false }).waitFor();
    assert.deepEqual([...new Set(order)], ['problems', 'offset', 'history']);
  });

  test('claims that nothing is drained only after the drains have arrived', async () => {
    const { page } = await openPage(browser, 'about:blank');
    await page.route(/\/drains\b/, () => {});
    await page.goto(home());
    const header = page.locator('header', { hasText: 'Drains and shifts' });
    assert.equal(await header.locator('p').textContent(), 'not loaded yet');
  });

  test('runs a what-if over the real period while the timeline is still loading', async () => {
    const { page } = await openPage(browser, 'about:blank');
    await page.route('**/timeline?*', () => {});
    await page.goto(`${home()}#/what-if`);
    const sent = page.waitForRequest('**/what-if');
    await page.getByRole('button', { name: 'Run' }).click();
    const { events } = (await api<{ events: { at: number }[] }>(`${overwatch.apiUrl}/events?limit=1`)).body;
    assert.equal(Date.parse((await sent).postDataJSON().from), events[0]?.at);
    await page.getByText('What these figures assume').waitFor();
  });

  test('lists the changes although the clock of the browser is wrong', async () => {
    for (const hours of [-3, 3]) {
      const { page, errors } = await openPage(browser, 'about:blank');
      await page.clock.setSystemTime(Date.now() + hours * 3_600_000);
      await page.goto(home());
      await page.getByRole('button', { name: 'Previous change', disabled: false }).waitFor();
      assert.deepEqual(errors, []);
      await page.close();
    }
  });

  test('previews an override, and shows why one is rejected, by keyboard alone', async () => {
    const { page, errors } = await openPage(browser, home());
    const focusOn = async (name: RegExp) => {
      for (let presses = 0; presses < 60; presses += 1) {
        await page.keyboard.press('Tab');
        const focused = await page.evaluate<string>('document.activeElement.ariaLabel ?? document.activeElement.textContent');
        if (name.test(focused)) return;
      }
      assert.fail(`${name} cannot be reached by keyboard`);
    };
    await page.getByRole('link', { name: service }).first().waitFor();
    await focusOn(/^app\.demo\.local$/);
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: `Drain or override ${addresses[0]}:${port}` }).waitFor();

    const take = async (address: string) => {
      await focusOn(new RegExp(`^Drain or override ${address}`));
      await page.keyboard.press('Enter');
      await page.getByRole('dialog').waitFor();
      await page.keyboard.press('ArrowDown');
      await page.keyboard.press('ArrowDown'); // from "Drain for all names" to "Take out"
      await page.keyboard.press('Tab');
      await page.keyboard.type('replace the disk');
      await page.keyboard.press('Enter');
    };
    await take(addresses[0]);
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('button', { name: 'Apply' }).waitFor();
    assert.equal((await state()).overrides.length, 0, 'a preview changes nothing');
    const applied: string[] = [];
    page.on('request', (request) => request.method() === 'PUT' && applied.push(request.url()));
    const apply = await dialog.getByRole('button', { name: 'Apply' }).boundingBox();
    assert(apply !== null);
    await page.mouse.move(apply.x + apply.width / 2, apply.y + apply.height / 2);
    // The second click of a double click, of which the first one requested the preview.
    await page.mouse.down({ clickCount: 2 });
    await page.mouse.up({ clickCount: 2 });
    assert.equal(await dialog.count(), 1);
    assert.deepEqual(applied, []);
    assert.match(await dialog.innerText(), new RegExp(`${addresses[0]}[^]*${addresses[1]}[^]*Then|Then[^]*${addresses[1]}`));
    await page.keyboard.press('Enter');
    await dialog.waitFor({ state: 'detached' });
    const [override] = (await state()).overrides;
    assert.deepEqual([override?.address, override?.action, override?.reason], [addresses[0], 'down', 'replace the disk']);

    await take(addresses[1]);
    const rejection = dialog.getByRole('alert');
    await rejection.waitFor();
    assert.match(await rejection.innerText(), /healthy server/);
    await page.keyboard.press('Escape');
    await dialog.waitFor({ state: 'detached' });
    assert.equal((await state()).overrides.length, 1);
    await api(`${overwatch.apiUrl}/overrides/${service}/${addresses[0]}:${port}`, 'DELETE');
    // The browser reports each rejected request.
    assert(
      errors.every((error) => /status of 4\d\d/.test(error)),
      errors.join('\n'),
    );
  });

  test('lists new changes, also after several in a row', async () => {
    const { page } = await openPage(browser, `${home()}#/services/${service}`);
    const path = `${overwatch.apiUrl}/overrides/${service}/${addresses[0]}:${port}`;
    const drain = (reason: string) => api(path, 'PUT', { action: 'drain', reason });
    const changes = page.locator('.changes');
    for (const reason of ['first disk', 'second disk']) {
      await drain(reason);
      await page.locator('.servers').getByText(reason).waitFor();
      await api(path, 'DELETE');
      await page.locator('.servers').getByText(reason).waitFor({ state: 'detached' });
    }
    await changes.getByText('second disk').waitFor();
    await drain('last disk');
    await changes.getByText('last disk').waitFor();
    await api(path, 'DELETE');
  });

  test('starts and ends a mute', async () => {
    const { page } = await openPage(browser, home());
    const press = async (...names: readonly string[]) => {
      for (const name of names) await page.getByRole('button', { name, exact: true }).click();
    };
    await press('Mute messages');
    await page.getByLabel('Host or name').fill(service);
    await press('Preview', 'Apply');
    const mute = page.getByText(/app\.demo\.local is muted by local/);
    await mute.waitFor();
    await press('End mute', 'Preview', 'Apply');
    await mute.waitFor({ state: 'detached' });
  });

  test('starts and ends a shift, and shows and ends the drain of a region and a freeze', async () => {
    const { page } = await openPage(browser, home());
    const apply = async (button: string, reason: string) => {
      await page.getByRole('button', { name: button, exact: true }).click();
      await page.getByLabel('Reason').fill(reason);
      for (const name of ['Preview', 'Apply']) await page.getByRole('button', { name }).click();
    };
    const headers = { 'content-type': 'application/json' };
    await fetch(`${overwatch.apiUrl}/regions/demo/drain?force=true`, { method: 'POST', headers, body: '{"reason": "power work"}' });
    const drain = page.getByRole('row', {
      name: /demo is drained for all names; it gets up to 100 % of all clients.* by local .*: power work/,
    });
    await drain.waitFor();
    await apply('Undrain', 'power is back');
    await drain.waitFor({ state: 'detached' });

    await fetch(`${overwatch.apiUrl}/freezes`, { method: 'POST', headers, body: '{"expires_in": "30m", "reason": "new firewall"}' });
    const freeze = page.getByRole('row', { name: /All names ?: 0 servers held back by local .*: new firewall/ });
    await freeze.waitFor();
    await apply('End freeze', 'checks work');
    await freeze.waitFor({ state: 'detached' });

    await page.getByRole('link', { name: service }).last().click();
    await apply('Shift clients', 'version 2');
    const shift = page.getByRole('row', { name: /shifts 10 % to demo; the target gets 100 % of all clients by local .*: version 2/ });
    await shift.waitFor();
    await apply('End', 'released');
    await shift.waitFor({ state: 'detached' });
  });

  test('switches the primary of a failover service', async () => {
    const { page, errors } = await openPage(browser, home());
    const set = (...settings: readonly string[]) => runProgram('domains', 'set', service, ...settings, '--api', home());
    assert.equal((await set('routing_algorithm=failover', 'failback=manual')).code, 0);
    await page.getByRole('link', { name: service }).last().click();
    async function switchTo(address: string, reason: string): Promise<void> {
      await page.getByRole('button', { name: 'Switch primary' }).click();
      await page.getByLabel('New primary').selectOption(address);
      await page.getByLabel('Reason').fill(reason);
      for (const name of ['Preview', 'Apply']) await page.getByRole('button', { name }).click();
    }
    await switchTo(addresses[1], 'replica promoted');
    await page.getByText(`${addresses[1]} in demo, chosen by local: replica promoted`).waitFor();
    assert.equal((await set('failback=auto')).code, 0);
    await page.getByText('the first server that works').waitFor();
    await switchTo(addresses[1], 'broken release');
    const shift = page.getByText('failover: broken release').first();
    await shift.waitFor();
    assert.equal((await runProgram('shift', service, '--end', '--api', home())).code, 0);
    assert.deepEqual(errors, []);
    assert.equal((await runProgram('domains', 'reset', service, '--api', home())).code, 0);
  });

  test('marks answers that differ from those that an earlier version recorded', async () => {
    const { page } = await openPage(browser, home());
    const text = (await readFile(recording, 'utf8')).replace(/("type":"node\.attested".*?"answers":")[0-9a-f]{8}/, '$100000000');
    const chosen = page.waitForEvent('filechooser');
    await page.getByRole('button', { name: 'Open a bundle' }).click();
    await (await chosen).setFiles({ name: 'earlier.ndjson', mimeType: 'text/plain', buffer: Buffer.from(text) });
    await page.getByText('Version 0.1.0 recorded other answers').waitFor();
    await page.getByRole('link', { name: 'Timeline' }).click();
    await page.getByText(/^Recomputed from /).waitFor();
  });

  test('keeps its source after a wrong file, and opens another recording at its end', async () => {
    const { page } = await openPage(browser, home());
    const input = page.getByLabel('Bundle or exported log');
    await input.setInputFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('no events\n') });
    await page.getByRole('alert').getByText('Cannot open the recording: notes.txt').waitFor();
    await page.getByText('Live', { exact: true }).waitFor();
    await input.setInputFiles(recording);
    await page.getByText('end of the recording').waitFor();
    await page.getByRole('button', { name: 'Previous change' }).click();
    await page.getByText(/ before the end$/).waitFor();
    await input.setInputFiles(recording);
    await page.getByText('end of the recording').waitFor();
  });

  test('opens a recording from a file, without any request', async () => {
    const { page, errors, hosts } = await openPage(browser, 'about:blank');
    await page.clock.install();
    // After a slow list of hosts, the page postpones its next request for that list by ten seconds.
    await page.route('**/api/v1/hosts?*', (route) => page.clock.fastForward(2_000).then(() => route.continue()), { times: 1 });
    const listed = page.waitForEvent('requestfinished', (request) => request.url().includes('/api/v1/hosts?'));
    await page.goto(home());
    await listed;
    await page.getByRole('link', { name: 'Timeline' }).click();
    await page.getByRole('link', { name: 'Overview' }).click();
    const chosen = page.waitForEvent('filechooser');
    await page.getByRole('button', { name: 'Open a bundle' }).click();
    await (await chosen).setFiles(recording);
    await page.getByText('end of the recording').waitFor();
    const sent: string[] = [];
    page.on('request', (request) => sent.push(request.url()));
    await page.clock.fastForward(10_000);
    await page.getByRole('link', { name: 'Timeline' }).click();
    const outage = page.locator('.changes > li', { hasText: /127\.0\.0\.\d+ failed for / }).first();
    await outage.locator('summary').first().click();
    await outage
      .getByText(/check of 127\.0\.0\.\d+:\d+ failed/)
      .first()
      .waitFor();
    await page.getByRole('button', { name: 'Previous change' }).click();
    await page.getByText(/ before the end$/).waitFor();
    assert.deepEqual([sent, errors, [...hosts]], [[], [], [new URL(home()).host]]);
    // A page that only a running node has.
    await page.goto(`${home()}#/publishers`);
    await page.getByText('A recording cannot show the page publishers').waitFor();
  });

  test('of a monitor node shows problems first, finds a monitor, checks it and pauses it', async (context) => {
    const web = await startCheckedServer(context);
    const fast = { url: web.url, interval: '1s', group: 'Web', success_threshold: 1 };
    const monitors = [
      { ...fast, id: 'shop', name: '<b>Shop</b>', public: true },
      { ...fast, id: 'pay', expected_body: 'paid', failure_threshold: 1 },
    ];
    const monitor = { monitors, status_page: { address: '127.0.0.1:0' } };
    const node = await runMonitor(context, monitorFolder(context), { monitor, api: { enabled: true, address: '127.0.0.1:0' } });
    await until('both are checked twice', () => web.requests.length > 4);
    const { page, errors } = await openPage(browser, `http://127.0.0.1:${node.apiPort}/`);
    await headline(page).getByText('1 down, 1 up').waitFor();
    await page
      .getByRole('region', { name: 'Problems' })
      .getByRole('img', { name: /History:.*down/ })
      .waitFor();
    await page.getByRole('region', { name: 'Web' }).getByText('100 %').waitFor();
    await page.getByRole('searchbox').fill('pay');
    await page.getByRole('link', { name: '<b>Shop</b>' }).waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'pay' }).click();
    await page.getByRole('region', { name: 'Incidents' }).getByText('ongoing').waitFor();
    await page.getByRole('button', { name: 'Check now' }).click();
    await page.getByRole('status').getByText('Failed after').waitFor();
    await page.getByRole('button', { name: 'Pause' }).click();
    await page.getByLabel('Reason').fill('deployment');
    await page.getByRole('button', { name: 'Pause monitor' }).click();
    await page.getByText(/^Paused by local until .*: deployment/).waitFor();
    await page.getByRole('button', { name: 'Resume' }).click();
    await page.getByText(/^Down since/).waitFor();
    await page.goto(`http://127.0.0.1:${node.lines.find(({ msg }) => msg === 'status page listening')?.port}/`);
    await page.getByText('<b>Shop</b>').waitFor();
    assert.deepEqual(errors, []);
  });
});

test('the dashboard asks for a token, keeps it out of URLs, and offers only what it permits', withBrowser, async (t) => {
  const port = await freePort(addresses[0]);
  const server = await startWebServer(addresses[0], port);
  const { configFile, remove } = await makeFolder({ addresses: [addresses[0]], port });
  const tokens = `tokens: [{ name: vera, role: viewer, kind: human, token: "\${VIEWER_TOKEN}" }]`;
  await writeFile(configFile, (await readFile(configFile, 'utf8')).replace('api: {', `api: { ${tokens},`));
  const token = 'a-token-of-vera-0123456789';
  let overwatch = await startOverwatchProcess(configFile, { env: { VIEWER_TOKEN: token } });
  t.after(async () => {
    await overwatch.end('SIGTERM');
    await server.close();
    await remove();
  });
  const { page } = await openPage(browser, new URL(`/#/services/${service}`, overwatch.apiUrl).href);
  const urls: string[] = [];
  page.on('request', (request) => urls.push(request.url()));
  page.on('websocket', (socket) => urls.push(socket.url()));
  await page.getByLabel('API token').fill('a-wrong-token-0123456789');
  await page.keyboard.press('Enter');
  await page.getByText('unknown API token').waitFor();
  await page.getByLabel('API token').fill(token);
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: service }).waitFor();
  await page.getByText(`${addresses[0]}:${port}`).first().waitFor();
  assert.equal(await page.getByRole('button', { name: /^(?:Drain|Edit|Remove|Add)/ }).count(), 0);
  await page.reload();
  await page.getByRole('heading', { name: service }).waitFor();
  assert(urls.length > 5 && urls.some((url) => url.startsWith('ws:')));
  assert(!urls.some((url) => url.includes(token)) && !page.url().includes(token));
  await overwatch.end('SIGTERM');
  const { host } = new URL(overwatch.apiUrl);
  await writeFile(configFile, (await readFile(configFile, 'utf8')).replace(/(api: \{.*)127\.0\.0\.1:0/, `$1${host}`));
  overwatch = await startOverwatchProcess(configFile, { env: { VIEWER_TOKEN: 'a-token-of-her-successor-0123' } });
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('heading', { level: 1, name: /^No access to/ }).waitFor();
  assert.equal(await page.getByText('connects again by itself').count(), 0);
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByLabel('API token').waitFor();
});

test('the dashboard shows the other overwatches of the gossip, with their state', withBrowser, async (t) => {
  const env = { GOSSIP_KEY: randomBytes(32).toString('base64') };
  const ports = [await freePort(), await freePort()] as const;
  const start = async (own: 0 | 1) => {
    const { configFile, remove } = await makeFolder({ addresses: [addresses[0]], port: 9 });
    const gossip = `gossip: { bind_address: "127.0.0.1:${ports[own]}", encryption_key: "\${GOSSIP_KEY}", join: ["127.0.0.1:${ports[0]}"] }`;
    const identity = `identity: { node_id: ow-${own + 1}, region: demo }\n  ${gossip}`;
    await writeFile(configFile, (await readFile(configFile, 'utf8')).replace('identity: { node_id: overwatch-1 }', identity));
    const overwatch = await startOverwatchProcess(configFile, { env });
    t.after(async () => {
      await overwatch.end('SIGKILL');
      await remove();
    });
    return overwatch;
  };
  const [first, second] = [await start(0), await start(1)];
  const { page, errors } = await openPage(browser, new URL('/#/overwatches', first.apiUrl).href);
  await page.getByRole('heading', { name: 'ow-2 is not a peer' }).waitFor();
  await second.end('SIGTERM');
  await page.getByText('gossip: left').waitFor();
  assert.deepEqual(errors, []);
  await first.end('SIGKILL');
  await page.getByText('The connection to the node is interrupted').waitFor();
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('heading', { level: 1, name: 'No connection to ow-1' }).waitFor();
});
