/** Email to a real SMTP server: one test for each row of the table of encryption, and for each way to fail. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { SMTPServer } from 'smtp-server';
import { createWebhook, type WebhookSettings } from '../../../src/outputs/notifications/webhook.ts';
import { virtualClock } from '../../../src/platform/clock.ts';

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
      mails.push({ secure, to: envelope.rcptTo.map(({ address }) => address), text: await text(stream) });
      done();
    },
    ...options,
  });
  server.on('error', () => {});
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close());
  return { logins, mails, host: `127.0.0.1:${server.server.address().port}` };
}

async function send(url: string, settings: Partial<WebhookSettings> = {}, monitor = 'shop', mayStillSend = true) {
  const webhook = createWebhook(
    { name: 'mail', template: 'email', url, from: 'gslb@example.com', to: ['ops@example.com'], ...settings },
    { clock: virtualClock(0), random: () => 1, logger: { info() {}, warn() {} }, version: '1', signal: new AbortController().signal },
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
  const { kind } = await webhook.send({ datacenter: 'va', sentAt: 0, changes: [change] }, () => mayStillSend);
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
