/** When a webhook that fails is tried again. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createWebhook } from '../../../src/outputs/notifications/webhook.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { configurationOf } from '../../support/given.ts';
import { startReceiver } from '../../support/webhook-receiver.ts';

test('a failing webhook is tried again after 5 s, then less often, up to every 5 min, and at once after a reload', async (context) => {
  const receiver = await startReceiver(context);
  receiver.answer = (response) => response.writeHead(503).end();
  const { webhooks } = configurationOf({ mode: 'monitor', monitor: {}, webhooks: [{ name: 'chat', url: receiver.url }] });
  const [settings] = webhooks;
  const logger = { info() {}, warn() {} };
  const { signal } = new AbortController();
  const webhook = createWebhook(settings!, { clock: virtualClock(0), random: () => 1, logger, version: '1.2.3', signal });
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
