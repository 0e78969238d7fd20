/** When a webhook that fails is tried again. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { createWebhook } from '../../../src/outputs/notifications/webhook.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { configurationOf } from '../../support/given.ts';
import { startReceiver } from '../../support/webhook-receiver.ts';

test('a failing webhook is tried again after 5 s, then less often, up to every 5 min, and at once after a reload', async (context) => {
  const receiver = await startReceiver(context);
  receiver.answer = (response) => response.writeHead(503).end();
  const { webhooks } = configurationOf({ mode: 'monitor', monitor: {}, webhooks: [{ name: 'chat', url: receiver.url }] });
  const [settings] = webhooks;
  const logger = { info() {}, warn() {} };
  const { signal } = new AbortController();
  const webhook = createWebhook(machine, settings!, { clock: virtualClock(0), random: () => 1, logger, version: '1.2.3', signal });
  const failure = async () => {
    await webhook.send({ datacenter: 'va', sentAt: 0, changes: [] }, () => true);
    return webhook.status().retryAt / 1_000;
  };
  const delays = [];
  for (let attempt = 0; attempt < 8; attempt += 1) delays.push(await failure());
  assert.deepEqual(delays, [5, 10, 20, 40, 80, 160, 300, 300]);

  webhook.configure({ ...settings! });
  assert.equal(webhook.status().retryAt, 300_000, 'the same settings');
  webhook.configure({ ...settings!, url: `${receiver.url}other` });
  assert.equal(webhook.status().retryAt, 0);
  assert.equal(await failure(), 5);
});

test('Retry-After is read in the unit of the receiver, and delays a message by at most 5 min', async (context) => {
  let header = '';
  const server = createServer((_, response) => response.writeHead(429, { 'Retry-After': header }).end()).listen(0, '127.0.0.1');
  context.after(() => server.close());
  await once(server, 'listening');
  const logger = { info() {}, warn() {} };
  const world = { clock: virtualClock(0), random: () => 1, logger, version: '1', signal: new AbortController().signal };
  const templates = ['json', 'slack', 'alertmanager', 'teams', 'discord', 'pagerduty', 'ntfy'] as const;
  for (const [template, path, retryAfter, seconds] of [
    ['discord', '/api/webhooks/1/a', '1800', 5],
    ['discord', '/api/webhooks/1/a', '45000', 45],
    ['discord', '/api/v6/webhooks/1/a', '45000', 45],
    ['slack', '/api/webhooks/1/a/slack', '45000', 45],
    ['discord', '/api/v10/webhooks/1/a', '45', 45],
    ['slack', '/services/T/B/a', '45', 45],
    ['json', '/api/webhooks/1/a', '45', 45],
    ['json', '/', 'Fri, 31 Dec 9999 23:59:59 GMT', 300],
    ...templates.map((each) => [each, '/', '86400', 300] as const),
  ] as const) {
    header = retryAfter;
    const webhook = createWebhook(machine, { name: 'chat', template, url: `http://127.0.0.1:${server.address().port}${path}` }, world);
    const cause = { id: '1', key: 'a', kind: 'a', event: 'a', subject: 'a', text: 'a', level: 1, outage: 0, before: undefined } as const;
    await webhook.send({ overwatch: 'a', sentAt: 0, causes: [cause] }, () => true);
    assert.equal(webhook.status().retryAt, seconds * 1_000, `${template} ${path} ${retryAfter}`);
  }
});
