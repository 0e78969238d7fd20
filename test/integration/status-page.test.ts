/** The public status page: what it shows of a real monitor node, and how often visitors make it read the status. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cachePage, listenStatusPage } from '../../src/outputs/status-page/listen.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { monitorFolder, runMonitor, startCheckedServer } from '../support/running-monitor.ts';
import { until } from '../support/until.ts';

async function get(port: unknown, path: string, method = 'GET') {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { method });
  return { status: response.status, text: await response.text() };
}

test('shows chosen monitors only, without URL, error or markup of users', async (context) => {
  const [web, folder] = [await startCheckedServer(context), monitorFolder(context)];
  const path = join(folder, 'monitor.yaml');
  const fast = { url: `${web.url}/secret-path`, interval: '1s', failure_threshold: 1, success_threshold: 1 };
  const shop = { ...fast, id: 'shop', name: '<b>Shop</b> & "more"', group: '<i>Web</i>', public: true };
  const others = [
    { ...fast, id: 'pay', name: fast.url, expected_body: 'secret-text', public: true },
    { ...fast, id: 'internal' },
  ];
  const monitor = { status_page: { address: '127.0.0.1:0', title: '<u>Ours</u>' }, monitors: [shop, ...others] };
  const node = await runMonitor(context, folder, { monitor }, path);
  const { port } = node.lines.find(({ msg }) => msg === 'status page listening') ?? {};
  await until('all are checked', () => [...node.engine.state.monitors.values()].every(({ last }) => last !== null));

  const [page, badge] = [await get(port, '/'), await get(port, '/badges/shop/status.svg')];
  const [down, uptime] = [await get(port, '/badges/pay/status.svg'), await get(port, '/badges/pay/uptime.svg')];
  assert.equal(page.status, 200);
  assert.match(page.text, /Some services are down.*<b>pay<\/b> <span class="down">.*&#60;b&#62;Shop.*Operational/s);
  assert.match(badge.text, /<title>&#60;b&#62;Shop&#60;\/b&#62; &#38; &#34;more&#34;: up</);
  assert.match(down.text, /pay: down/);
  assert.match(uptime.text, /uptime 90d: /);
  for (const { text } of [page, badge, down, uptime]) assert.doesNotMatch(text, /secret|127\.0|internal|<[iu]>|<b>Shop|<script/);
  for (const other of ['/badges/internal/status.svg', '/badges/none/status.svg', '/api/v1/monitors', '/metrics'])
    assert.deepEqual(await get(port, other), { status: 404, text: 'Not found.\n' }, other);
  assert.equal((await get(port, '/', 'POST')).status, 405);

  const hidden = { ...monitor, data_dir: folder, monitors: [{ ...shop, public: false }, ...others] };
  writeFileSync(path, JSON.stringify({ monitor: hidden }), { mode: 0o600 });
  await node.reload({ actor: { kind: 'system', name: 'test' }, force: false });
  assert.doesNotMatch((await get(port, '/')).text, /Shop/);
});

test('reads the status once in 10 s, and responds with 503 while it is not current', async (context) => {
  let [now, reads] = [0, 0];
  const read = async () => ({ title: 'Status', at: now, isCurrent: reads++ === 0, from: 0, monitors: [] });
  const { content } = cachePage(machine.time, read, { ...systemClock(machine.time), now: () => now });
  const { port, close } = await listenStatusPage(machine.network, content, '127.0.0.1:0');
  context.after(close);
  const pages = await Promise.all(Array.from({ length: 50 }, (_, index) => get(port, `/?${index}`)));
  assert.deepEqual([reads, new Set(pages.map(({ status }) => status))], [1, new Set([200])]);
  now = 10_000;
  assert.deepEqual([(await get(port, '/')).status, reads], [503, 2]);
});
