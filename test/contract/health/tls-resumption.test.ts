/** Which checks resume their session, as a real server sees it. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { createServer, type SecureVersion } from 'node:tls';
import type { CheckTarget } from '../../../src/inputs/health/check.ts';
import { createChecks } from '../../../src/inputs/health/checks/check-kinds.ts';
import { createTlsContexts } from '../../../src/inputs/health/connection/tls-contexts.ts';
import { rememberCertificates } from '../../../src/inputs/health/servers/server-certificates.ts';
import { resumingSessions, withResumptions } from '../../../src/inputs/health/tls-resumption.ts';
import { virtualClock } from '../../../src/platform/clock.ts';
import { answerWith, certificates, ok, target, tcpServer } from '../../integration/check-servers.ts';

const never = new AbortController().signal;
const intervalMs = 15_000;
const certificate = new X509Certificate(certificates.valid);
const identity = (name: keyof typeof certificates) => ({ cert: certificates[name], key: readFileSync(`test/fixtures/tls/${name}.key`) });
const unavailable = 'HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n';

async function prepare(context: TestContext, maxVersion: SecureVersion, startAt = Date.now()) {
  /** F: a full handshake. r: a resumed one. */
  let handshakes = '';
  const behaviour = { answer: (_isResumed: boolean): string | undefined => ok };
  const server = createServer({ ...identity('valid'), maxVersion }, (socket) => {
    handshakes += socket.isSessionReused() ? 'r' : 'F';
    const answer = behaviour.answer(socket.isSessionReused());
    socket.on('error', () => {});
    if (answer === undefined) socket.destroy();
    else answerWith(answer)(socket);
  });
  const { port } = await tcpServer(context, (socket) => server.emit('connection', socket));
  const tlsContexts = createTlsContexts(() => Object.values(certificates));
  const clock = virtualClock(startAt);
  const client = createChecks(tlsContexts);
  const { check, of } = rememberCertificates(resumingSessions(client, tlsContexts, clock), clock);
  const expiryOf = (each: CheckTarget) => of([{ target: { service: 'app' }, check: { target: each } } as never])[0]?.until;
  const plain = target({ type: 'https', port, timeoutMs: 60_000 });
  const usual = withResumptions(plain, intervalMs);
  /** Returns the handshakes of so many checks, and an ! for each failure. */
  async function run(count: number, each: CheckTarget = usual): Promise<string> {
    handshakes = '';
    for (let round = 0; round < count; round++) {
      const result = await check(each, never);
      assert.equal(result.session, undefined);
      if (!result.ok) handshakes += '!';
      await clock.moveTo(clock.now() + intervalMs);
    }
    return handshakes;
  }
  return { run, expiryOf, client, check, plain, usual, behaviour, clock, tlsContexts, server };
}

for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
  describe(version, () => {
    it('makes a full handshake once a minute, at different times for checks that start together', async (context) => {
      const { run, usual } = await prepare(context, version);
      assert.equal(await run(9), 'FrrrFrrrF');
      assert.equal(await run(9, { ...usual }), 'FrrFrrrFr');
    });

    it('never resumes without the setting, or if the next check would be too late', async (context) => {
      const { run, plain, clock } = await prepare(context, version);
      assert.equal(await run(2, plain), 'FF');
      assert.equal(await run(2, withResumptions(plain, 31_000)), 'FF');
      assert.equal(await run(1), 'F');
      await clock.moveTo(clock.now() + 45_000);
      assert.equal(await run(1), 'F');
    });

    it('makes a full handshake after each failure, and after a reload', async (context) => {
      const { run, behaviour, tlsContexts } = await prepare(context, version);
      await run(1);
      behaviour.answer = () => unavailable;
      assert.equal(await run(3), 'r!F!F!');
      behaviour.answer = () => ok;
      assert.equal(await run(2), 'Fr');
      tlsContexts.reload();
      assert.equal(await run(2), 'Fr');
    });

    it('does not resume after the certificate has expired', async (context) => {
      const { run } = await prepare(context, version, Date.parse(certificate.validTo) - 2 * intervalMs);
      assert.equal(await run(4), 'FrFF');
    });

    it('verifies the certificate of a server that rejects the session, and keeps no session of a rejected one', async (context) => {
      const { run, check, usual, server } = await prepare(context, version);
      await run(1);
      server.setSecureContext({ ...identity('expired'), maxVersion: version });
      for (let round = 0; round < 3; round++) assert.equal((await check(usual, never)).error, 'certificate expired');
    });

    it('repeats a check at once if the server ends resumed connections, and then pauses', async (context) => {
      const { run, behaviour, clock } = await prepare(context, version);
      behaviour.answer = (isResumed) => (isResumed ? undefined : ok);
      assert.equal(await run(5), 'FrFFFF');
      behaviour.answer = () => ok;
      await clock.moveTo(clock.now() + 600_000);
      assert.equal(await run(2), 'Fr');
    });

    it('fails only once if the server rejects the requests of resumed connections', async (context) => {
      const { run, behaviour } = await prepare(context, version);
      behaviour.answer = (isResumed) => (isResumed ? unavailable : ok);
      assert.equal(await run(6), 'Fr!FFFF');
    });

    it('remembers the certificate during resumed sessions, and for ten minutes of an outage', async (context) => {
      const { run, expiryOf, usual, server } = await prepare(context, version);
      assert.equal(await run(3), 'Frr');
      server.removeAllListeners('connection').on('connection', (socket) => socket.destroy());
      await run(30);
      assert.equal(expiryOf(usual), Date.parse(certificate.validTo));
      await run(10);
      assert.equal(expiryOf(usual), undefined);
    });

    it('reads the certificate once a minute without sessions, and so sees a renewal', async (context) => {
      const { run, expiryOf, plain, server } = await prepare(context, version);
      server.setSecureContext({ ...identity('expired'), maxVersion: version });
      await run(1, plain);
      server.setSecureContext({ ...identity('valid'), maxVersion: version });
      await run(3, plain);
      assert.equal(expiryOf(plain), Date.parse('2020-01-02'));
      await run(1, plain);
      assert.equal(expiryOf(plain), Date.parse(certificate.validTo));
    });

    it('keeps no certificate in a session', async (context) => {
      const { client, plain } = await prepare(context, version);
      const { session } = await client({ ...plain, offeredSession: null }, never);
      assert.equal(session?.bytes.includes(certificate.raw.toString('latin1')), false);
    });
  });
}
