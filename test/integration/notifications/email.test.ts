/** Email to a real SMTP server: one test for each row of the table of encryption, and for each way to fail. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { text } from 'node:stream/consumers';
import { describe, type TestContext, test } from 'node:test';
import { SMTPServer } from 'smtp-server';
import { clientName, sendEmail } from '../../../src/outputs/notifications/send-email.ts';
import { sendMessage } from '../../../src/outputs/notifications/send-message.ts';
import { createWebhook, type WebhookSettings } from '../../../src/outputs/notifications/webhook.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { until } from '../../support/until.ts';
import { startReceiver } from '../../support/webhook-receiver.ts';

const fixture = (name: string) => new URL(`../../fixtures/tls/${name}`, import.meta.url).pathname;
const login = 'ops%40example.com:p%2Fw@';
const trusted = { ca_path: fixture('valid.crt') };
const withoutTls = { disabledCommands: ['STARTTLS'] };
const refusal = (responseCode: number) => Object.assign(new Error('p/w'), { responseCode });

async function mailServer(context: TestContext, options: object = {}) {
  const logins: string[] = [];
  const mails: { readonly secure: boolean; readonly to: readonly string[]; readonly text: string }[] = [];
  const server = new SMTPServer({
    key: readFileSync(fixture('valid.key')),
    cert: readFileSync(fixture('valid.crt')),
    authOptional: true,
    allowInsecureAuth: true,
    disableReverseLookup: true,
    closeTimeout: 100,
    onAuth({ username, password }, _session, done) {
      logins.push(`${username} ${password}`);
      done(password === 'p/w' ? null : refusal(535), { user: username });
    },
    onRcptTo: ({ address }, _session, done) => done(address.startsWith('gone') ? refusal(550) : null),
    async onData(stream, { secure, envelope }, done) {
      // A message without its final dot is discarded.
      const content = await text(stream).catch(() => undefined);
      if (content !== undefined) mails.push({ secure, to: envelope.rcptTo.map(({ address }) => address), text: content });
      done();
    },
    ...options,
  });
  server.on('error', () => {});
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close());
  return { logins, mails, host: `127.0.0.1:${server.server.address().port}` };
}

function mailWebhook(url: string, settings: Partial<WebhookSettings> = {}, monitor = 'shop') {
  const clock = virtualClock(0);
  const webhook = createWebhook(
    machine,
    { name: 'mail', template: 'email', url, from: 'gslb@example.com', to: ['ops@example.com'], ...settings },
    { clock, random: () => 1, logger: { info() {}, warn() {} }, version: '1', signal: new AbortController().signal },
  );
  const change = {
    id: '1',
    monitor,
    status: 'down',
    since: 0,
    reason: 'refused',
    before: { status: 'up', since: 0 },
    state: undefined,
  } as const;
  return { clock, webhook, message: { datacenter: 'va', sentAt: 0, changes: [change] } };
}

async function send(url: string, settings: Partial<WebhookSettings> = {}, monitor = 'shop', mayStillSend = true) {
  const { webhook, message } = mailWebhook(url, settings, monitor);
  const { kind } = await webhook.send(message, () => mayStillSend);
  return `${kind}: ${webhook.status().error ?? '-'}`;
}

for (const [name, prefix, options, secure] of [
  ['smtps with a login', `smtps://${login}`, { secure: true }, true],
  ['STARTTLS with a login', `smtp://${login}`, {}, true],
  ['STARTTLS without a login', 'smtp://', {}, true],
  ['a relay without TLS and login', 'smtp://', withoutTls, false],
] as const) {
  test(`delivers by ${name}`, async (context) => {
    const { host, mails, logins } = await mailServer(context, options);
    assert.equal(await send(`${prefix}${host}`, trusted), 'accepted: -');
    assert.deepEqual([mails.length, mails[0]?.secure, logins], [1, secure, prefix.endsWith('@') ? ['ops@example.com p/w'] : []]);
    assert.match(mails[0]?.text ?? '', /^Subject: shop is down \(va\)\r$/m);
  });
}

for (const [name, prefix, options, settings, reason] of [
  ['without STARTTLS', `smtp://${login}`, withoutTls, trusted, /rejected STARTTLS/],
  ['with an unknown certificate after STARTTLS', `smtp://${login}`, {}, {}, /self-signed/],
  ['with an unknown certificate', `smtps://${login}`, { secure: true }, {}, /self-signed/],
  ['with the certificate of another host', `smtp://${login}`, {}, { ...trusted, server_name: 'other.example' }, /for another host/],
  ['without TLS on its port', `smtps://${login}`, {}, trusted, /does not use TLS/],
] as const) {
  test(`sends neither login nor message to a server ${name}`, async (context) => {
    const { host, mails, logins } = await mailServer(context, options);
    const result = await send(`${prefix}${host}`, settings);
    assert.match(result, reason);
    assert.deepEqual([result.split(':')[0], mails, logins], ['rejected', [], []]);
  });
}

test('names a rejected login and rejected recipients, without the text of the server', async (context) => {
  const { host, mails } = await mailServer(context);
  const to = (...names: string[]) => send(`smtp://${host}`, { ...trusted, to: names.map((name) => `${name}@example.com`) });
  assert.equal(await send(`smtp://ops:wrong@${host}`, trusted), 'rejected: the mail server rejected the login (535)');
  assert.equal(await to('gone'), 'rejected: the mail server rejected the recipients (550)');
  assert.equal(await to('gone', 'ops'), 'accepted: the mail server rejected gone@example.com');
  assert.equal(mails.length, 1);
});

test('is rejected without a server, withheld without the lease, and unclear without a last reply', async (context) => {
  assert.equal(await send('smtp://127.0.0.1:1'), 'rejected: connection refused');
  const { host, mails } = await mailServer(context, withoutTls);
  assert.deepEqual([await send(`smtp://${host}`, {}, 'shop', false), mails], ['withheld: -', []]);
  const sockets: { destroy(): void }[] = [];
  const onData = (stream) => stream.resume().once('end', () => sockets[0]?.destroy());
  const server = new SMTPServer({ ...withoutTls, authOptional: true, disableReverseLookup: true, closeTimeout: 100, onData });
  await once(
    server.listen(0, '127.0.0.1').on('connection', (socket) => sockets.push(socket)),
    'listening',
  );
  context.after(() => server.close());
  assert.match(await send(`smtp://127.0.0.1:${server.server.address().port}`), /^unclear/);
});

test('a name adds no header and no recipient', async (context) => {
  const { host, mails } = await mailServer(context, withoutTls);
  await send(`smtp://${host}`, {}, 'a\r\nBcc: x@example.com\r\n.\r\n<b>');
  assert.deepEqual(mails[0]?.to, ['ops@example.com']);
  assert.doesNotMatch(mails[0]?.text ?? '', /^Bcc/m);
  assert.match(mails[0]?.text ?? '', /^Content-Type: text\/plain/m);
});

/** A server that stops at one of its hooks. `reached` returns the function that lets it continue. */
async function slowServer(context: TestContext, hook: 'onConnect' | 'onRcptTo' | 'onData') {
  let proceed: (() => void) | undefined;
  const stop = (done: () => void) => {
    proceed = done;
  };
  const hooks = {
    onConnect: (_session, done) => stop(done),
    onRcptTo: (_address, _session, done) => stop(done),
    onData: (stream, _session, done) => stream.resume().once('end', () => stop(done)),
  };
  const { host, mails } = await mailServer(context, { ...withoutTls, [hook]: hooks[hook] });
  return { url: `smtp://${host}`, mails, reached: () => until(hook, () => proceed) };
}

describe('a slow server', { concurrency: true }, () => {
  for (const [hook, minutes, kind, reason] of [
    ['onConnect', 5, 'rejected', 'complete its greeting and the login within 5m'],
    ['onRcptTo', 5, 'rejected', 'accept sender and recipients within 5m'],
    ['onData', 10, 'unclear', 'confirm the message within 10m'],
  ] as const) {
    const timedOut = { kind, reason: `the mail server did not ${reason}` };
    for (const [ms, expected] of [
      [minutes * 60_000 - 1, { kind: 'accepted' }],
      [minutes * 60_000, timedOut],
    ] as const) {
      test(`that takes ${ms} ms in ${hook}: ${expected.kind}`, async (context) => {
        const { url, reached } = await slowServer(context, hook);
        const { clock, webhook, message } = mailWebhook(url);
        const outcome = webhook.send(message, () => true);
        const proceed = await reached();
        await clock.moveTo(ms);
        proceed();
        assert.deepEqual(await outcome, expected);
      });
    }
  }

  test('is not limited by the time to connect', async (context) => {
    const { url, reached } = await slowServer(context, 'onData');
    const email = { url, from: 'a@example.com', to: ['b@example.com'], subject: 'a', text: 'a', connection: {} };
    const deadlines = { greeting: 1, envelope: 1, confirmation: 1 };
    const options = { timeoutMs: 1_000, signal: new AbortController().signal, mayStillSend: () => true, clock: virtualClock(0), deadlines };
    const outcome = sendEmail(machine, email, options);
    const proceed = await reached();
    // A later request with the same timeout shows that it has passed.
    const silent = Object.assign(await startReceiver(context), { answer() {} });
    await sendMessage(machine, { url: silent.url, headers: {}, body: '{}' }, options);
    proceed();
    assert.deepEqual(await outcome, { kind: 'accepted' });
  });

  test('gets no text if the lease is lost during the envelope', async (context) => {
    const { url, reached, mails } = await slowServer(context, 'onRcptTo');
    const { webhook, message } = mailWebhook(url);
    let hasLease = true;
    const outcome = webhook.send(message, () => hasLease);
    const proceed = await reached();
    hasLease = false;
    proceed();
    assert.deepEqual([await outcome, mails], [{ kind: 'withheld' }, []]);
  });

  test('delays neither changed settings nor the result of a test', async (context) => {
    const { url, reached } = await slowServer(context, 'onConnect');
    const { webhook, message } = mailWebhook(url);
    const outcome = webhook.send(message, () => true);
    await reached();
    webhook.configure({ ...webhook.settings(), url: 'smtp://127.0.0.1:1' });
    assert.deepEqual([(await outcome).kind, webhook.status().error, webhook.status().retryAt], ['rejected', undefined, 0]);

    const other = await slowServer(context, 'onData');
    const tested = mailWebhook(other.url);
    const result = tested.webhook.test(message);
    await other.reached();
    await tested.clock.moveTo(30_000);
    assert.deepEqual(await result, { kind: 'unclear', reason: 'the mail server did not confirm the message within 30s' });
  });
});

test('greets with a qualified host name, or else with its own address', async (context) => {
  for (const [host, address, expected] of [
    ['ns1.example.net', '192.0.2.1', 'ns1.example.net'],
    ['ns1', '192.0.2.1', '[192.0.2.1]'],
    ['localhost.example.net', '2001:db8::1', '[IPv6:2001:db8::1]'],
    ['ns1.localdomain', 'fe80::1%eth0', '[IPv6:fe80::1]'],
    ['ns_1.example.net', '192.0.2.1', '[192.0.2.1]'],
    ['ns1', undefined, 'example.com'],
  ])
    assert.equal(clientName(host, address, 'gslb@example.com'), expected);

  const names: string[] = [];
  const onMailFrom = (_address, { hostNameAppearsAs }, done) => done(void names.push(hostNameAppearsAs));
  const server = new SMTPServer({ ...withoutTls, authOptional: true, disableReverseLookup: true, closeTimeout: 100, onMailFrom });
  await once(server.listen(0, '::1'), 'listening');
  context.after(() => server.close());
  await send(`smtp://[::1]:${server.server.address().port}`);
  assert.deepEqual(names, [clientName(hostname(), '::1', '').toLowerCase()]);
});
