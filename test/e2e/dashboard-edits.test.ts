/** The everyday work in Chromium, on two overwatches of `init` and `join`. Each test continues the one before. */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, afterEach, before, describe, test } from 'node:test';
import { pastedWords } from '../support/pasted-words.ts';
import { until } from '../support/until.ts';
import { openPage, startBrowser, withBrowser } from './browser.ts';
import { userAt } from './dashboard-user.ts';
import { operatorAt } from './operator.ts';
import { freePort } from './overwatch-process.ts';

const [dnsPort, apiPort, peerPort, gossipPort, webPort] = [
  await freePort(),
  await freePort(),
  await freePort(),
  await freePort(),
  await freePort(),
];
const hosts = { ns1: '127.0.2.53', ns2: '127.0.3.53' };
const [primary, standby, third] = ['127.0.2.10', '127.0.3.10', '127.0.4.10'];
const name = 'www.example.com';
const markup = `<img src=x onerror=alert(1)> "it's" $(id) &amp;`;
const folder = mkdtempSync(join(tmpdir(), 'opengslb-edits-'));
const [nodes, messages, broken] = [[], [], new Set()];
let browser: Awaited<ReturnType<typeof startBrowser>>;

/** It is the site, the receiver of the webhook, and another site in the browser. */
const webServers = [primary, standby, third].map((address) =>
  createServer(async (request, response) => {
    if (request.method === 'POST') messages.push(await text(request));
    response.writeHead(broken.has(address) || request.url === '/missing' ? 502 : 200).end(markup.slice(1));
  }).listen(webPort, address),
);

after(async () => {
  await browser?.close();
  for (const node of nodes) node.interrupt();
  await Promise.all(nodes.map(({ finished }) => finished));
  for (const server of webServers) server.close();
  rmSync(folder, { recursive: true, force: true });
});

const on = (host) => operatorAt(join(folder, host), { OPENGSLB_TIMEOUT: '300s' });

async function run(...words) {
  const { code, stdout, stderr } = await on('ns1').run(...words);
  assert.equal(code, 0, `${words.join(' ')}: ${stdout}${stderr}`);
  return stdout.trim();
}

async function start(host, command) {
  mkdirSync(join(folder, host));
  const ports = `--dns-port ${dnsPort} --api-port ${apiPort} --peer-port ${peerPort} --gossip-port ${gossipPort}`;
  const node = on(host).start(
    ...`${command} --address ${hosts[host]} --name ${host} --config node.yaml --data-dir data ${ports} --foreground`.split(' '),
  );
  nodes.push(node);
  await until(host, () => node.output().includes('"serving"'), { pause: 100, withinMs: 60_000, instead: node.output });
}

async function signIn({ host = 'ns1', width = 1280, byKeyboard = false, token = undefined, path = '' } = {}) {
  const options = { ignoreHTTPSErrors: true, viewport: { width, height: 844 } };
  const user = userAt((await openPage(browser, `https://${hosts[host]}:${apiPort}/#/${path}`, options)).page, byKeyboard);
  await user.fill({ 'API token': token ?? readFileSync(join(folder, host, 'data/credentials/admin.token'), 'utf8').trim() });
  await user.press('Sign in');
  return user;
}

/** Asks the overwatch on which the change was not made. */
function untilAnswered(owner, type, expected) {
  const resolver = new Resolver();
  resolver.setServers([`${hosts.ns2}:${dnsPort}`]);
  const lookUp = async () => (await resolver.resolve(owner, type).catch(() => [])).flat().sort().join();
  return until(`${owner} has ${expected}`, async () => (await lookUp()) === expected.join(), { pause: 200, withinMs: 180_000 });
}

/** Makes a change, after its printed command has shown the same differences in a dry run. */
async function change(user, button, values = {}, within = undefined) {
  await user.press(button, 'button', within);
  const response = user.page.waitForResponse(/dry_run=true/);
  const shown = await user.preview(values);
  assert.match(shown, /The same on the command line/);
  const printed = await run(...pastedWords(await user.form.locator('.command').innerText()), '--dry-run', '--json');
  const { differences } = await (await response).json();
  assert.ok(differences.length > 0 && JSON.stringify(JSON.parse(printed)).includes(JSON.stringify(differences)), printed);
  await user.apply();
  return shown;
}

describe('the dashboard of two new overwatches', withBrowser, () => {
  before(async () => {
    await start('ns1', 'init --zone example.com --server-network 127.0.0.0/8');
    await start('ns2', `join ${await run('invite', 'overwatch')}`);
    browser = await startBrowser();
  });
  afterEach(async () => {
    for (const context of browser.contexts()) {
      assert.equal(await context.pages()[0].locator('img').count(), 0, 'markup stays text');
      await context.close();
    }
  });

  test('leads from an empty installation to an incident, on a phone and by keyboard', async () => {
    const { page, press, preview, apply, inspect, result } = await signIn({ width: 390, byKeyboard: true });
    await page.getByText('Nameservers: ns1.example.com').waitFor();
    await inspect('empty');
    const shown = await preview({ 'URL to check': `http://${name}:${webPort}/up`, 'Hosts or addresses': `${primary} ${standby}` });
    assert.match(shown, /1 of 1 server passes.*opengslb add http.* --failover/s);
    await apply();
    await untilAnswered(name, 'A', [primary]);
    await press('Dismiss');
    assert.ok((await page.locator('.services').getByText(standby).boundingBox()).y < 750, 'the servers are on the first screen');
    await inspect('names');

    await press('Records', 'link');
    await press('Add a record');
    await preview({ Name: 'phone', Type: 'TXT', Value: markup, Reason: markup });
    await inspect('preview');
    await apply();
    await untilAnswered('phone.example.com', 'TXT', [markup]);
    assert.equal(await page.locator('tr', { hasText: 'phone' }).locator('code').innerText(), markup);
    await inspect('records');

    await press('Settings', 'link');
    await press('Add a webhook');
    messages.length = 0;
    assert.doesNotMatch(await preview({ URL: `http://${third}:${webPort}/s3cret`, Name: 'phone' }), /s3cret/);
    await apply();
    await result.getByText('The receiver accepted a test message').waitFor();
    assert.equal(messages.length, 1);
    await inspect('settings');

    broken.add(primary);
    await untilAnswered(name, 'A', [standby]);
    await until('the alert arrives', () => messages.length > 1, { pause: 200, withinMs: 90_000 });
    await press('Timeline', 'link');
    const story = [`server ${primary}:${webPort} of ${name} failed`, 'sent a message to webhook phone', `${name} now goes to`, markup];
    await page
      .locator('summary', { hasText: /^\d+ events$/ })
      .first()
      .click();
    for (const part of story) await page.getByText(part).first().waitFor();
    await inspect('story');
    broken.clear();
    await untilAnswered(name, 'A', [primary]);
  });

  test('changes servers and checks as its commands do', async () => {
    const user = await signIn({ path: `services/${name}` });
    await change(user, 'Add a server', { Address: ` ${third} ` });
    await change(user, `Edit ${third}:${webPort}`, { Weight: '7' });
    await change(user, `Remove ${third}:${webPort}`);
    await change(user, 'Undo this change');
    await user.page.locator('.servers').getByText(`${third}:${webPort}`).waitFor();
    await change(user, `Edit the check of ${name}`, { 'Expected text': markup.slice(1), 'Expected status': '200, 300-399', Timeout: '' });
    await user.page.locator('.health-check').getByText(markup.slice(1)).waitFor();
  });

  test('switches the status page on and off', async () => {
    const [user, port] = [await signIn({ path: 'settings' }), await freePort()];
    assert.match(await change(user, 'Switch the status page', { Port: String(port), Title: markup }), /No name is public/);
    await user.page.getByText(`http://${hosts.ns2}:${port}/`).waitFor();
    assert.match(await (await fetch(`http://${hosts.ns2}:${port}/`)).text(), /<h1>&#60;img/);
    await user.inspect('status-page');
    await user.press('Dismiss');
    await change(user, 'Switch the status page', { Page: 'off' });
    await assert.rejects(fetch(`http://${hosts.ns2}:${port}/`));
  });

  test('has all tabs in one row at 1280 px, and on a phone', async () => {
    const { page, inspect } = await signIn({ path: 'settings' });
    await page.locator('.top .tone').waitFor();
    const used = { regions: 3, clients: true, agents: true, overwatches: true, publishers: true };
    await page.route('**/features', (route) => route.fulfill({ json: used }));
    await page.reload();
    await page.locator('.top .tone').waitFor();
    for (const width of [1920, 1280, 390]) {
      await page.setViewportSize({ width, height: 844 });
      await inspect('tabs');
      const tops = await page.locator('.top nav a').evaluateAll((links) => links.map(({ offsetTop }) => offsetTop));
      assert.deepEqual([tops.length, new Set(tops).size === 1], [11, width > 390], `tabs in one row at ${width} px`);
      const { x, width: own } = await page.getByRole('link', { name: 'Settings' }).boundingBox();
      assert.ok(x + own <= width, `the last tab needs no scrolling at ${width} px`);
    }
  });

  test('shows an error at its field, and keeps the input', async () => {
    for (const [path, button, values, label, problem] of [
      [`services/${name}`, `Edit the check of ${name}`, { Interval: markup }, 'Interval', /duration/],
      ['', 'Add a name', { 'URL to check': 'http://a.example.com', 'Hosts or addresses': markup }, 'Hosts or addresses', /address/i],
      ['records', 'Add a record', { Name: '@', Type: 'MX', Value: 'mail.example.com' }, 'Value', /PREFERENCE TARGET/],
      ['settings', 'Add a webhook', { URL: markup }, 'URL', /expected a URL/],
    ]) {
      const { page, press, preview, field } = await signIn({ path });
      await press(button);
      await preview(values);
      assert.match(await page.locator(`#${await field(label).getAttribute('aria-describedby')}`).innerText(), problem);
      assert.equal(await field(label).inputValue(), values[label]);
    }
  });

  test('stops an edit of what a colleague has changed on the other overwatch', async () => {
    const path = 'records?search=phone';
    const [one, other] = [await signIn({ path }), await signIn({ host: 'ns2', path })];
    await one.page.locator('tr', { hasText: 'phone' }).waitFor();
    await one.inspect('records');
    await one.press('Edit phone.example.com TXT');
    await one.preview({ Value: 'mine' });
    await change(other, 'Add a record', { Name: 'phone', Type: 'TXT', Value: 'theirs' });
    await one.press('Apply');
    await one.form.getByText('This was changed while you were editing it').waitFor();
    await one.preview();
    await one.apply();
    await untilAnswered('phone.example.com', 'TXT', ['mine', 'theirs']);
    await change(one, 'Remove phone.example.com TXT', {}, one.page.locator('tr', { hasText: 'mine' }));
    await untilAnswered('phone.example.com', 'TXT', ['theirs']);
  });

  test('offers a new token only its own actions', async () => {
    const admin = await signIn({ path: 'settings' });
    for (const [values, isOffered] of [
      [{ 'Name of the person': 'reader' }, false],
      [{ 'Name of the person': 'shop', Role: 'operator', 'Only these names': '*.shop.example.com' }, false],
      [{ 'Name of the person': 'web', Role: 'operator', 'Only these names': name, 'Valid for': '1d' }, true],
    ]) {
      await admin.press('Create a token');
      await admin.preview(values);
      await admin.apply();
      const user = await signIn({ host: 'ns2', token: await admin.page.getByLabel('New token').inputValue(), path: `services/${name}` });
      const actions = user.page.getByRole('button', { name: /^(?:Add|Edit|Remove|Drain|Shift)/ });
      await user.page.locator('.health-check').waitFor();
      assert.equal((await actions.count()) > 0, isOffered);
      if (isOffered) await change(user, `Edit ${name}`, { 'TTL in seconds': '20' });
      await user.press('Records', 'link');
      await user.page.getByText('theirs').waitFor();
      assert.equal(await actions.count(), 0);
    }
  });

  test('accepts no change from another site, also while an admin is signed in', async () => {
    const { page } = await signIn();
    await page.locator('.services').waitFor();
    await page.goto(`http://${third}:${webPort}/`);
    const url = `https://${hosts.ns1}:${apiPort}/api/v1/records/phone.example.com/TXT/add`;
    const response = page.waitForResponse(url);
    await page.setContent(`<form method=post enctype=text/plain action=${url}><button name='{"records":[{"text":"a' value='b"}]}'>`);
    await page.getByRole('button').click();
    assert.equal((await response).status(), 401);
    await page.waitForURL(url);
  });

  test('removes a working name only by force', async () => {
    const user = await signIn({ path: 'settings', width: 390 });
    await change(user, 'Edit webhook phone', { Messages: 'Also all other problems', 'Least severity': 'critical' });
    await user.page.getByText('failures and all problems, if critical').waitFor();
    await change(user, 'Remove webhook phone');
    await user.press('Overview', 'link');
    await user.page.locator('.services a').click();
    await user.page.locator('.health-check').waitFor();
    await user.inspect('name');
    await user.press(`Remove ${name}`);
    assert.match(await user.preview(), /would not exist any more/);
    await user.page.getByLabel('Force the change').check();
    assert.match(await user.preview({ Reason: 'closed' }), /opengslb remove www.example.com --force --reason closed/);
    await user.apply();
    await untilAnswered(name, 'A', []);
    await user.field('URL to check').waitFor();
  });

  test('searches and edits 1,000 names and records of a pipeline, and loads only one page of each', async () => {
    const many = (length, make) => Array.from({ length }, (_, index) => make(index));
    const servers = many(1_000, (index) => ({ service: `n${index}.example.com`, address: third, port: webPort }));
    const file = {
      dns: {
        zones: [{ name: 'example.com', records: many(999, (index) => ({ name: `r${index}`, type: 'TXT', text: `value-${index}` })) }],
      },
      regions: [{ name: 'bulk', servers, health_check: { type: 'tcp', interval: '10m' } }],
      domains: servers.map(({ service }) => ({ name: service, regions: ['bulk'] })),
    };
    writeFileSync(join(folder, 'ns1/bulk.yaml'), JSON.stringify(file));
    // No later change is confirmed while these names are being published.
    await run('apply', 'bulk.yaml', '--force', '--reason', 'bulk', '--wait');
    await untilAnswered('r998.example.com', 'TXT', ['value-998']);
    const user = await signIn({ path: 'records' });
    const { page } = user;
    await page.getByText('1 to 25 of 1,000').waitFor();
    assert.equal(await page.locator('tbody tr').count(), 25);
    await page.getByLabel('Search records').fill('txt VALUE-876 example.com.');
    assert.match(await change(user, 'Edit r876.example.com TXT', { Value: 'edited' }), /comes from a file that was applied by admin/);
    await untilAnswered('r876.example.com', 'TXT', ['edited']);
    await user.press('Overview', 'link');
    await page.getByLabel('Filter names by text').fill('n876');
    await page.locator('.services a', { hasText: 'n876' }).click();
    assert.match(await change(user, 'Edit n876.example.com', { 'On the public status page': 'Yes' }), /comes from a file/);
  });
});
