import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { chmodSync, copyFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { isSuccessor } from '../../../../src/cluster/identity/handshake.ts';
import {
  IdentityError,
  type IdentityErrorCode,
  type IdentityPaths,
  openIdentity,
  rotateIdentity,
  rotationAfter,
} from '../../../../src/cluster/identity/own-certificate.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const now = Date.UTC(2027, 0, 31);
let folder = '';
let place: IdentityPaths;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'opengslb-identity-'));
  const [certPath, keyPath] = [join(folder, 'own', 'agent.crt'), join(folder, 'own', 'agent.key')];
  place = { role: 'agent', id: 'web-1', certPath, keyPath };
});
afterEach(() => rmSync(folder, { recursive: true }));

const identityError = (code: IdentityErrorCode, text: RegExp) => (error: unknown) => {
  assert.ok(error instanceof IdentityError, String(error));
  assert.equal(error.code, code);
  assert.match(`${error.message}: ${error.remedy}`, text);
  return true;
};
const files = () => readdirSync(join(folder, 'own')).sort();
const inFolder = (name: string) => join(folder, name);

describe('without files', () => {
  it('creates key and certificate, and loads them at the next start', () => {
    const made = openIdentity(machine, place, now);
    assert.deepEqual(files(), ['agent.crt', 'agent.key']);
    assert.deepEqual(
      [place.certPath, place.keyPath, join(folder, 'own')].map((path) => statSync(path).mode & 0o777),
      [0o644, 0o600, 0o700],
    );
    assert.match(readFileSync(place.keyPath, 'utf8'), /^-----BEGIN PRIVATE KEY-----\n/);
    const again = openIdentity(machine, place, now + 1_000_000);
    assert.equal(again.certificate.fingerprint, made.certificate.fingerprint);
    assert.ok(again.certificate.privateKey.equals(made.certificate.privateKey));
    assert.equal(again.rotation, null);
  });
});

describe('with missing or damaged files', () => {
  beforeEach(() => void openIdentity(machine, place, now));

  it('creates a certificate for an existing key', () => {
    const key = readFileSync(place.keyPath, 'utf8');
    rmSync(place.certPath);
    openIdentity(machine, place, now);
    assert.equal(readFileSync(place.keyPath, 'utf8'), key);
    assert.ok(existsSync(place.certPath));
  });
  it('ignores a pending certificate of another key', () => {
    openIdentity(machine, { ...place, certPath: inFolder('other.crt'), keyPath: inFolder('other.key') }, now);
    rmSync(place.certPath);
    copyFileSync(inFolder('other.crt'), `${place.certPath}.next`);
    const { certificate } = openIdentity(machine, place, now);
    assert.ok(new X509Certificate(readFileSync(place.certPath)).checkPrivateKey(certificate.privateKey));
  });
  it('rejects a missing or damaged key', () => {
    writeFileSync(place.keyPath, 'no key');
    assert.throws(
      () => openIdentity(machine, place, now),
      identityError('identity-damaged', /agent\.key contains no P-256 private key: restore it/),
    );
    rmSync(place.keyPath);
    assert.throws(
      () => openIdentity(machine, place, now),
      identityError('identity-damaged', /the private key .*agent\.key of .*agent\.crt is missing.*restore/),
    );
  });
  it('rejects the certificate of another key', () => {
    openIdentity(machine, { ...place, certPath: inFolder('other.crt'), keyPath: inFolder('other.key') }, now);
    copyFileSync(inFolder('other.crt'), place.certPath);
    assert.throws(() => openIdentity(machine, place, now), identityError('identity-damaged', /agent\.crt does not match the key in/));
    writeFileSync(place.certPath, '');
    assert.throws(() => openIdentity(machine, place, now), identityError('identity-damaged', /agent\.crt does not match the key in/));
  });
  it('rejects a certificate for another name', () => {
    assert.throws(
      () => openIdentity(machine, { ...place, id: 'web-2' }, now),
      identityError('identity-damaged', /opengslb-agent-web-1, not of web-2/),
    );
    assert.throws(
      () => openIdentity(machine, { ...place, role: 'overwatch' }, now),
      identityError('identity-damaged', /opengslb-agent-web-1/),
    );
  });
  it('rejects a key that other users can read', () => {
    chmodSync(place.keyPath, 0o640);
    assert.throws(() => openIdentity(machine, place, now), identityError('identity-exposed', /\(mode 640\): chmod 600 /));
  });
  it('reports a path that is not accessible', () => {
    const inAFile = join(place.keyPath, 'agent.key');
    assert.throws(
      () => openIdentity(machine, { ...place, keyPath: inAFile }, now),
      identityError('identity-unavailable', /let this user read and write/),
    );
  });
});

describe('rotation', () => {
  it('creates a pair signed with the old key, also after a restart', () => {
    const before = openIdentity(machine, place, now);
    const rotated = rotateIdentity(machine, place, before, now + 1);
    assert.notEqual(rotated.certificate.fingerprint, before.certificate.fingerprint);
    for (const { certificate, rotation } of [rotated, openIdentity(machine, place, now + 2)]) {
      assert.equal(certificate.fingerprint, rotated.certificate.fingerprint);
      assert.ok(isSuccessor(certificate, rotation, before.certificate.fingerprint));
    }
    assert.deepEqual(files(), ['agent.crt', 'agent.crt.previous', 'agent.key', 'agent.key.earlier']);
    assert.equal(statSync(place.keyPath).mode & 0o777, 0o600);
    const twice = rotateIdentity(machine, place, rotated, now + 3);
    assert.ok(isSuccessor(twice.certificate, twice.rotation, rotated.certificate.fingerprint));
    assert.ok(!isSuccessor(twice.certificate, twice.rotation, before.certificate.fingerprint));
  });

  it('offers the signature of each earlier certificate in turn, newest first, also after a restart', () => {
    const all = [openIdentity(machine, place, now)];
    for (let count = 0; count < 3; count += 1) all.unshift(rotateIdentity(machine, place, all[0], now));
    const [newest, ...earlier] = all.map(({ certificate }) => certificate.fingerprint);
    for (const identity of [all[0], openIdentity(machine, place, now)]) {
      const signers = [0, 1, 2, 3].map((turn) =>
        earlier.find((each) => isSuccessor(identity.certificate, rotationAfter(identity, turn), each)),
      );
      assert.deepEqual([identity.certificate.fingerprint, signers], [newest, [...earlier, earlier[0]]]);
    }
    assert.equal(statSync(`${place.keyPath}.earlier`).mode & 0o777, 0o600);
  });

  it('offers no signature of an identity that was moved away', () => {
    rotateIdentity(machine, place, openIdentity(machine, place, now), now);
    for (const path of [place.certPath, place.keyPath]) rmSync(path);
    openIdentity(machine, place, now);
    assert.equal(rotationAfter(openIdentity(machine, place, now), 0), null);
  });

  it('keeps the old pair after a crash before the key was renamed', () => {
    const before = openIdentity(machine, place, now);
    const old = [place.certPath, place.keyPath].map((path) => readFileSync(path));
    rotateIdentity(machine, place, before, now + 1);
    copyFileSync(place.certPath, `${place.certPath}.next`);
    for (const [index, path] of [place.certPath, place.keyPath].entries()) writeFileSync(path, old[index] ?? '');
    const opened = openIdentity(machine, place, now + 2);
    assert.equal(opened.certificate.fingerprint, before.certificate.fingerprint);
    assert.equal(opened.rotation, null);
    assert.deepEqual(files(), ['agent.crt', 'agent.crt.previous', 'agent.key', 'agent.key.earlier']);
  });

  for (const exists of [true, false]) {
    it(`is completed after a crash between both renames, ${exists ? 'with' : 'without'} the old certificate`, () => {
      const before = openIdentity(machine, place, now);
      const old = readFileSync(place.certPath);
      const { certificate } = rotateIdentity(machine, place, before, now + 1);
      copyFileSync(place.certPath, `${place.certPath}.next`);
      if (exists) writeFileSync(place.certPath, old);
      else rmSync(place.certPath);
      const opened = openIdentity(machine, place, now + 2);
      assert.equal(opened.certificate.fingerprint, certificate.fingerprint);
      assert.ok(isSuccessor(opened.certificate, opened.rotation, before.certificate.fingerprint));
      assert.deepEqual(files(), ['agent.crt', 'agent.crt.previous', 'agent.key', 'agent.key.earlier']);
    });
  }
});
