import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addedWebhook } from '../../../../src/outputs/notifications/added-webhook.ts';

const mail = { from: 'dns@example.com', to: ['ops@example.com'] };

test('recognizes the template from the URL', () => {
  for (const [template, url, settings] of [
    ['slack', 'https://hooks.slack.com/services/T0/B0/X'],
    ['slack', `https://chat.example.com/hooks/${'x1'.repeat(13)}`],
    ['slack', 'https://discord.com/api/webhooks/1/X/slack'],
    ['discord', 'https://discordapp.com/api/v10/webhooks/1/X?thread_id=2'],
    ['teams', 'https://prod-03.westus.logic.azure.com:443/workflows/1/triggers/manual/paths/invoke?sig=X'],
    ['teams', 'https://default1.2.environment.api.powerplatform.com/powerautomate/automations/direct/workflows/1'],
    ['pagerduty', 'https://events.eu.pagerduty.com/v2/enqueue', { routing_key: 'a'.repeat(32) }],
    ['ntfy', 'https://ntfy.sh/topic'],
    ['alertmanager', 'http://alerts.example.com:9093/api/v2/alerts'],
    ['email', 'smtps://mail.example.com', mail],
    ['telegram', 'https://api.telegram.org/bot1:A-b_c/sendMessage?chat_id=-100'],
    ['google_chat', 'https://chat.googleapis.com/v1/spaces/A/messages?key=k&token=t'],
    ['gotify', `https://example.com/push/message?token=A${'x'.repeat(14)}`],
    ['gotify', 'https://example.com/message?token=gtfya.X'],
    ['gotify', 'https://gotify.example.com/message', { headers: { 'X-Gotify-Key': 'X' } }],
    ['json', 'https://example.com/message?token=other'],
    ['heartbeat', 'https://hc-ping.com/X'],
    ['heartbeat', 'https://example.com/api/push/X?status=up&msg=OK&ping='],
    ['heartbeat', `https://example.com/api/push/${'x'.repeat(32)}`],
    ['heartbeat', 'https://uptime.betterstack.com/api/v1/heartbeat/X'],
    ['heartbeat', 'https://incidents.betterstack.com/api/v1/heartbeat/X'],
    ['json', 'https://incidents.betterstack.com/api/v1/heartbeat/X/fail'],
    ['json', 'https://incidents.betterstack.com/api/v1/incoming-webhook/X'],
    ['heartbeat', 'https://hc.example.com/ping/5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278'],
    ['heartbeat', `http://example.com:8000/checks/ping/${'Ab-_'.repeat(5)}c1/dns-1?create=1`],
    ['json', 'https://hc.example.com/ping/5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278/fail'],
    ['json', 'https://example.com/ping/team/alerts'],
    ['heartbeat', 'https://cronitor.link/p/X/dns'],
    ['heartbeat', 'https://heartbeat.uptimerobot.com/m1-X'],
    ['heartbeat', 'https://nosnch.in/X'],
    ['json', 'https://hc-ping.com/X/fail'],
    ['json', 'https://example.com/api/push/alerts'],
    ['json', 'https://example.com/hooks.slack.com/hooks/deploy'],
  ]) {
    assert.deepEqual(addedWebhook({ url, ...settings }, []).after, { name: template, template, url, ...settings });
  }
});

test('a request with the retired essential_problems changes nothing', () => {
  const url = 'https://example.com/hook';
  for (const stored of [{}, { essential_problems: false }]) {
    const present = { name: 'hook', template: 'json', url, ...stored };
    assert.deepEqual(addedWebhook({ url, essential_problems: true }, [present]).after, present);
  }
});

test('the same receiver keeps its settings, and other recipients get another webhook', () => {
  const url = 'smtp://mail.example.com';
  const present = [{ name: 'email', template: 'email', url, ...mail, repeat_interval: '4h' }];
  assert.deepEqual(addedWebhook({ url, ...mail }, present).after, present[0]);
  assert.equal(addedWebhook({ url, ...mail, to: ['dev@example.com'] }, present).after.name, 'email-2');
});

test('has the limits of an applied file', () => {
  assert.match(addedWebhook({ url: 'https://example.com/', ca_path: '/ca.pem' }, []).error, /^ca_path: belongs to one host/);
  assert.match(addedWebhook({ url: 'smtp://mail.example.com' }, []).error, /^from: required/);
});

test('names what the URL of a chat lacks, without the URL', () => {
  for (const [url, remedy] of [
    ['https://api.telegram.org/bot1:SECRET/sendMessage', /chat_id=ID/],
    ['https://api.telegram.org/1:SECRET/sendMessage?chat_id=1', /botTOKEN/],
    ['https://api.telegram.org/bot1:SECRET/sendMessage?chat_id=1&parse_mode=HTML', /remove parse_mode/],
    ['https://chat.googleapis.com/v1/spaces/A/messages?key=SECRET', /quote it/],
    ['https://gotify.example.com/SECRET/message', /token=TOKEN/],
    [`https://gotify.example.com/?token=A${'x'.repeat(14)}`, /\/message/],
    ['https://api.telegram.org/bot1:SECRET/sendMessage?chat_id=1&text=hi', /remove text/],
  ]) {
    const rejection = addedWebhook({ url }, []);
    assert.match(rejection.remedy, remedy);
    assert.doesNotMatch(JSON.stringify(rejection), /SECRET/);
  }
});

test('a name without a URL changes its webhook, but not where the messages go', () => {
  const email = { name: 'email', template: 'email', url: 'smtp://mail.example.com', ...mail };
  const present = [email, { name: 'new', template: 'slack', url: '', lacksSecrets: true }];
  assert.deepEqual(addedWebhook({ name: 'email', min_severity: 'critical' }, present), {
    before: email,
    after: { ...email, min_severity: 'critical' },
  });
  assert.match(addedWebhook({ name: 'email', to: ['eve@example.com'] }, present).error, /^to: needs the URL/);
  assert.match(addedWebhook({ name: 'new' }, present).error, /lacks its URL/);
  assert.equal(addedWebhook({ name: 'other' }, present).rejected, 'unknown-webhook');
});
