import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import { isSuccessor } from '../../../../src/cluster/identity/handshake.ts';
import {
  agentPaths,
  fingerprintOfOverwatch,
  openAgentIdentity,
  openOverwatchIdentity,
} from '../../../../src/cluster/identity/node-identity.ts';
import { openIdentity } from '../../../../src/cluster/identity/own-certificate.ts';
import { verifyRotation } from '../../../../src/cluster/identity/proofs.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const now = Date.UTC(2027, 0, 31);
const day = 86_400_000;

function temporaryFolder(context: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-node-identity-'));
  context.after(() => rmSync(folder, { recursive: true, force: true }));
  chmodSync(folder, 0o700);
  return folder;
}

function overwatchIn(context: TestContext) {
  const secrets = temporaryFolder(context);
  const messages: string[] = [];
  const logger = { info: (_fields: unknown, message?: string) => void messages.push(message ?? '') };
  return { secrets, messages, start: (at: number) => openOverwatchIdentity(machine, { secrets, node: 'ow-1', now: at, logger }) };
}

test('an overwatch renews its certificate once, when it is due, and signs the new one with the old key', (context) => {
  const { messages, start } = overwatchIn(context);
  const first = start(now);
  assert.equal(start(now + 300 * day).certificate.fingerprint, first.certificate.fingerprint);
  assert.deepEqual(messages, []);
  const next = start(now + 340 * day);
  assert.ok(isSuccessor(next.certificate, next.rotation, first.certificate.fingerprint));
  assert.equal(start(now + 341 * day).certificate.fingerprint, next.certificate.fingerprint);
  assert.deepEqual(messages, ['certificate renewed']);
});

test('the fingerprint of an overwatch does not depend on the host name once the certificate exists', (context) => {
  const { secrets, start } = overwatchIn(context);
  const created = fingerprintOfOverwatch(machine, secrets, 'ow-1', now);
  assert.equal(start(now).certificate.fingerprint, created);
  assert.equal(fingerprintOfOverwatch(machine, secrets, 'another-host', now), created);
});

test('an agent keeps the name in its certificate when the host name changes', (context) => {
  const folder = temporaryFolder(context);
  const paths = { certPath: join(folder, 'agent.crt'), keyPath: join(folder, 'agent.key') };
  const nameWith = (agent_id?: string) =>
    agentPaths(machine, { identity: { agent_id, cert_path: paths.certPath, key_path: paths.keyPath }, state_dir: join(folder, 'state') })
      .id;
  assert.equal(nameWith(), hostname());
  openIdentity(machine, { role: 'agent', id: 'first-host', ...paths }, now);
  assert.equal(nameWith(), 'first-host');
  assert.equal(nameWith('web-1'), 'web-1');
});

test('an agent renews its certificate 30 days before it expires, and loads the new one at the next start', async (context) => {
  const folder = temporaryFolder(context);
  const clock = virtualClock(now);
  let renewals = 0;
  const paths = { role: 'agent', id: 'web-1', certPath: join(folder, 'a.crt'), keyPath: join(folder, 'a.key') } as const;
  const options = { paths, clock, logger: pino({ level: 'silent' }), renewed: () => renewals++ };
  const identity = openAgentIdentity(machine, options);
  const { certificate: first } = identity.current();
  await clock.moveTo(now + 330 * day);
  assert.deepEqual([renewals, identity.current().certificate.fingerprint], [0, first.fingerprint]);
  await clock.moveTo(now + 340 * day);
  const { certificate: next, rotation } = identity.current();
  assert.equal(renewals, 1);
  assert.notEqual(next.fingerprint, first.fingerprint);
  assert(rotation !== null && verifyRotation(first.publicKey, first.fingerprint, next.fingerprint, rotation.signature));
  identity.stop();
  assert.equal(openAgentIdentity(machine, options).current().certificate.fingerprint, next.fingerprint);
});

test('an agent that started with a wrong clock renews its certificate as soon as the clock is corrected', async (context) => {
  const folder = temporaryFolder(context);
  let wall = now - 1_000 * day;
  const clock = { ...virtualClock(now), systemNow: () => wall };
  const paths = { role: 'agent', id: 'web-1', certPath: join(folder, 'a.crt'), keyPath: join(folder, 'a.key') } as const;
  let renewals = 0;
  const identity = openAgentIdentity(machine, { paths, clock, logger: pino({ level: 'silent' }), renewed: () => renewals++ });
  wall = now;
  identity.current();
  await clock.moveTo(now + 1);
  assert.deepEqual([renewals, identity.current().certificate.notAfter > now], [1, true]);
});

/** In the form of the original: it names the region. */
const certificateOfOriginal = `-----BEGIN CERTIFICATE-----
MIIBvjCCAWWgAwIBAgIURo82uubb5ayYMGEpwwecSvOglvswCgYIKoZIzj0EAwIw
NTEXMBUGA1UECgwOT3BlbkdTTEIgQWdlbnQxGjAYBgNVBAMMEW9wZW5nc2xiLWFn
ZW50LWV1MB4XDTI2MTIyMzEyNDIxN1oXDTI3MTIyMzEyNDIxN1owNTEXMBUGA1UE
CgwOT3BlbkdTTEIgQWdlbnQxGjAYBgNVBAMMEW9wZW5nc2xiLWFnZW50LWV1MFkw
EwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEtCTZwHQZ0DyEik6WnD1V5toESw4fLX4J
y2C80gdOOmO3hH25rk6E0MPd0kvodvYZYqW70KeFV1xgC0ysgv1fOKNTMFEwHQYD
VR0OBBYEFFaS26VsiA0tvJ9iVeXzDhNKAZeNMB8GA1UdIwQYMBaAFFaS26VsiA0t
vJ9iVeXzDhNKAZeNMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIg
TOLTCfY4mlr32PSbpGihn9OcC34uEiFMzpeeXgw8xpQCIDfXVDVQveJnului1E6e
l7fy8t/I0+6QEpAw5hDH+jpb
-----END CERTIFICATE-----
`;

test('an agent leaves the certificate of the original unchanged, and keeps its own one when that is deleted', (context) => {
  const [folder, state_dir] = [temporaryFolder(context), temporaryFolder(context)];
  const identity = { cert_path: join(folder, 'agent.crt'), key_path: join(folder, 'agent.key') };
  writeFileSync(identity.cert_path, certificateOfOriginal);
  const open = () => openIdentity(machine, agentPaths(machine, { identity, state_dir }), now).certificate;
  const own = open();
  assert.equal(own.commonName, `opengslb-agent-${hostname()}`);
  assert.equal(readFileSync(identity.cert_path, 'utf8'), certificateOfOriginal);
  rmSync(identity.cert_path);
  assert.equal(open().fingerprint, own.fingerprint);
});
