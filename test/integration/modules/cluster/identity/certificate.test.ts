import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { isDueForRotation, makeCertificate, mayBePinned, readCertificate } from '../../../../../src/cluster/identity/certificate.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import {
  agentCertificate,
  agentCertificateFingerprint,
  agentPublicKey,
  certificateOnAnotherCurve,
} from '../../../../unit/cluster/identity/vectors.ts';

const now = Date.UTC(2027, 0, 31, 12);
const hour = 3_600_000;
const day = 24 * hour;
const own = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now });

describe('readCertificate', () => {
  it('leaves TLS usable in a thread that has not loaded it before', async () => {
    const module = JSON.stringify(new URL('../../../../../src/cluster/identity/certificate.ts', import.meta.url));
    const script = `import { parentPort, workerData } from 'node:worker_threads';
      (await import(${module})).readCertificate(workerData);
      parentPort.postMessage(typeof (await import('node:tls')).createSecureContext);`;
    const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(script)}`), { workerData: agentCertificate });
    assert.deepEqual(await once(worker, 'message'), ['function']);
  });

  it('returns key, name, dates and fingerprint', () => {
    const read = readCertificate(agentCertificate);
    assert.equal(read?.fingerprint, agentCertificateFingerprint);
    assert.equal(read.commonName, 'opengslb-agent-web-1');
    assert.ok(read.publicKey.equals(agentPublicKey));
    assert.equal(new Date(read.notBefore).toISOString(), '2026-11-21T14:59:10.000Z');
    assert.equal(new Date(read.notAfter).toISOString(), '2126-10-28T14:59:10.000Z');
  });

  const invalid: Readonly<Record<string, Uint8Array>> = {
    'empty input': new Uint8Array(),
    'trailing bytes': Buffer.concat([agentCertificate, Buffer.from([0])]),
    'a truncated certificate': agentCertificate.subarray(0, 200),
    'another curve': certificateOnAnotherCurve,
    'text instead of DER': Buffer.from(new X509Certificate(agentCertificate).toString()),
  };
  for (const [what, bytes] of Object.entries(invalid)) it(`rejects ${what}`, () => assert.equal(readCertificate(bytes), undefined));

  it('limits the length', () => {
    assert.ok(makeCertificate(machine.randomness, { role: 'agent', id: 'x'.repeat(800), now }).der.length < 2_048);
    assert.throws(() => makeCertificate(machine.randomness, { role: 'agent', id: 'x'.repeat(900), now }), /cannot create a certificate/);
  });

  it('rejects a flipped bit in any byte', () => {
    const accepted: number[] = [];
    for (let place = 0; place < agentCertificate.length; place += 1) {
      const changed = Buffer.from(agentCertificate);
      changed[place] = (changed[place] ?? 0) ^ (1 << (place & 7));
      if (readCertificate(changed) !== undefined) accepted.push(place);
    }
    assert.deepEqual(accepted, []);
  });
});

describe('makeCertificate', () => {
  it('is valid for one year and is not a CA certificate', () => {
    assert.equal(own.commonName, 'opengslb-agent-web-1');
    assert.equal(own.notBefore, now - hour);
    assert.equal(own.notAfter - own.notBefore, 365 * day);
    const certificate = new X509Certificate(own.der);
    assert.equal(certificate.ca, false);
    assert.ok(certificate.checkPrivateKey(own.privateKey));
    assert.equal(certificate.issuer, certificate.subject);
  });
  it('creates a new key and serial number each time', () => {
    const other = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now });
    assert.ok(!other.publicKey.equals(own.publicKey));
    const again = makeCertificate(machine.randomness, { role: 'agent', id: 'web-1', now, privateKey: own.privateKey });
    assert.ok(again.publicKey.equals(own.publicKey));
    assert.notEqual(new X509Certificate(again.der).serialNumber, new X509Certificate(own.der).serialNumber);
  });
  it('accepts names with special characters', () => {
    for (const id of ['a', 'web-1.example.com', 'Zürich, Süd', 'a=b/CN=c+d "e"', 'ö'.repeat(127)])
      assert.equal(makeCertificate(machine.randomness, { role: 'overwatch', id, now }).commonName, `opengslb-overwatch-${id}`);
  });
});

describe('validity', () => {
  const rows = [
    ['an hour before its start', own.notBefore - hour, true],
    ['a day before its start', own.notBefore - day, true],
    ['more than a day before its start', own.notBefore - day - 1, false],
    ['while it is valid', now, true],
    ['an hour after its end', own.notAfter + hour, true],
    ['a day after its end', own.notAfter + day, true],
    ['more than a day after its end', own.notAfter + day + 1, false],
  ] as const;
  for (const [when, at, may] of rows)
    it(`${when}: ${may ? 'may be pinned' : 'must not be pinned'}`, () => assert.equal(mayBePinned(own, at), may));

  it('is renewed 30 days before its end', () => {
    assert.equal(isDueForRotation(own, own.notAfter - 30 * day - 1), false);
    assert.equal(isDueForRotation(own, own.notAfter - 30 * day), true);
  });
  it('is renewed if its start is in the future', () => {
    assert.equal(isDueForRotation(own, own.notBefore - day), false);
    assert.equal(isDueForRotation(own, own.notBefore - day - 1), true);
  });
});
