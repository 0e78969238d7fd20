/** Private keys on a real disk: created once, found again, never replaced silently, and stored only in their files. */
import assert from 'node:assert/strict';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { openKeyFiles } from '../../../src/dns/dnssec/keys/key-files.ts';
import { exportLines } from '../../../src/engine/log/export.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { SecretsError } from '../../../src/platform/secrets-folder.ts';
import { keysOf } from '../../../src/projections/keys/key-rotation.ts';
import { app, oneDomain, someone } from '../../support/given.ts';
import { until } from '../../support/until.ts';
import { eachTurn, hour, type KeyNode, newFolder, runNode, start, withDnssec } from './node.ts';

const placeOf = (folder: string) => join(folder, 'secrets', 'dnssec');
const only = (folder: string) => {
  const [name, ...others] = readdirSync(placeOf(folder));
  assert(name !== undefined && others.length === 0);
  return join(placeOf(folder), name);
};
const modeOf = (path: string) => statSync(path).mode & 0o777;
const tagOf = (node: KeyNode) => keysOf(node.engine.state, app)[0]?.keyTag;

/** A folder in which a node has created its first key. */
async function withKey(test: TestContext): Promise<{ readonly folder: string; readonly keyTag: number }> {
  const folder = newFolder(test);
  const node = await runNode(test, { folder });
  const keyTag = tagOf(node);
  assert(keyTag !== undefined);
  await node.stop();
  return { folder, keyTag };
}

describe('first key', () => {
  it('is readable only by this user, stored before its event, and used after a restart', async (test) => {
    const { folder, keyTag } = await withKey(test);
    assert.equal(only(folder), join(placeOf(folder), `${app}+${keyTag}`));
    assert.deepEqual([modeOf(placeOf(folder)), modeOf(only(folder))], [0o700, 0o600]);
    const again = await runNode(test, { folder, at: start + hour });
    assert.equal(again.keys.signingOf(app)?.dataKey.keyTag, keyTag);
    assert.equal(keysOf(again.engine.state, app).length, 1);
  });

  for (const [algorithm, bytes] of [
    ['ECDSAP256SHA256', 64],
    ['ECDSAP384SHA384', 96],
  ] as const) {
    it(`has the configured algorithm, as has its successor: ${algorithm}`, async (test) => {
      const node = await runNode(test, { folder: newFolder(test), configuration: withDnssec({ algorithm }) });
      await node.keys.rotate(app, { actor: someone });
      const points = keysOf(node.engine.state, app).map(({ publicKey }) => Buffer.from(publicKey, 'base64').length);
      assert.deepEqual(points, [bytes, bytes]);
      assert.equal(node.keys.signingOf(app)?.dataKey.sign(Buffer.from('data')).length, bytes);
    });
  }

  it('is created only by the node with bootstrap if keys are shared', async (test) => {
    const peers = { key_sync: { peers: [{ url: 'https://overwatch-2.example', fingerprint: 'a'.repeat(64) }] } };
    const waiting = await runNode(test, { folder: newFolder(test), configuration: withDnssec(peers) });
    assert.deepEqual([waiting.keys.waiting(), waiting.keys.signingOf(app)], [[app], undefined]);
    const first = await runNode(test, { folder: newFolder(test), configuration: withDnssec({ ...peers, bootstrap: true }) });
    assert.deepEqual([first.keys.waiting(), first.keys.signingOf(app) !== undefined], [[], true]);
  });

  it('is created for a zone that a reload adds, but not for unsigned zones', async (test) => {
    const node = await runNode(test, { folder: newFolder(test) });
    const two = { ...oneDomain(['192.0.2.1'], {}, { dns: { zones: [app, 'other.example'] } }) };
    await node.give({ kind: 'applyConfiguration', configuration: two, force: true });
    await until('it has one', () => node.keys.signingOf('other.example') !== undefined, eachTurn);
    const acknowledged =
      'I understand that disabling DNSSEC removes cryptographic authentication of DNS responses and allows DNS spoofing attacks against my zones';
    const off = await runNode(test, {
      folder: newFolder(test),
      configuration: withDnssec({ enabled: false, security_acknowledgment: acknowledged }),
    });
    assert.deepEqual([off.engine.state.keys.size, off.keys.signingOf(app)], [0, undefined]);
  });
});

describe('changed key file stops the start:', () => {
  const faults: Readonly<Record<string, readonly [(path: string, folder: string) => void, code: string, remedy: RegExp]>> = {
    missing: [
      (path) => rmSync(path),
      'secrets-damaged',
      /^restore it from a backup of secrets\/dnssec, .* remove the DS of app\.example\.com/,
    ],
    'not a key': [(path) => writeFileSync(path, 'no key'), 'secrets-damaged', /^restore it/],
    empty: [(path) => writeFileSync(path, ''), 'secrets-damaged', /^restore it/],
    'too long': [(path) => writeFileSync(path, 'x'.repeat(5_000)), 'secrets-damaged', /^restore it/],
    'another key': [
      (path, folder) => {
        const files = openKeyFiles(machine, join(folder, 'other'));
        copyFileSync(join(folder, 'other', 'dnssec', `x.example+${files.create(['x.example'], 13)[0]?.keyTag}`), path);
      },
      'secrets-damaged',
      /^restore it/,
    ],
    'readable by others': [(path) => chmodSync(path, 0o640), 'secrets-exposed', /^chmod 600 /],
    'folder accessible to others': [(path) => chmodSync(join(path, '..'), 0o755), 'secrets-exposed', /^chmod 700 /],
    'a link': [
      (path) => {
        renameSync(path, `${path}.away`);
        symlinkSync(`${path}.away`, path);
      },
      'secrets-unavailable',
      /./,
    ],
  };
  for (const [name, [fault, code, remedy]] of Object.entries(faults)) {
    it(name, async (test) => {
      const { folder } = await withKey(test);
      fault(only(folder), folder);
      const before = readdirSync(placeOf(folder));
      await assert.rejects(runNode(test, { folder, at: start + hour }), (error) => {
        assert(error instanceof SecretsError, String(error));
        assert.equal(error.code, code, error.message);
        assert.match(error.remedy, remedy);
        assert.match(error.message, /secrets\/dnssec/);
        return true;
      });
      assert.deepEqual(readdirSync(placeOf(folder)), before, 'no other key was created');
    });
  }
});

describe('an error of one zone', () => {
  const other = 'other.example';
  const two = (name: string) => oneDomain(['192.0.2.1'], {}, { dns: { zones: ['example.com', name, other] } });

  it('does not affect the start and other zones if its name is too long for a file', async (test) => {
    const long = `${'a.'.repeat(121)}example.com`;
    const folder = newFolder(test);
    for (const at of [start, start + hour]) {
      const node = await runNode(test, { folder, configuration: two(long), at });
      assert.notEqual(node.keys.signingOf(other), undefined);
      assert.deepEqual([node.keys.withoutKey(), node.keys.waiting()], [[long], []]);
      assert.equal(node.keys.errorOf(long)?.code, 'secrets-name-too-long');
      assert.match(node.keys.errorOf(long)?.remedy ?? '', /^use a shorter name/);
      assert.equal(node.logged.filter((line) => line.includes('secrets-name-too-long')).length, 1);
      await node.stop();
    }
  });

  it('does not affect zones that are added later', async (test) => {
    const folder = newFolder(test);
    const files = openKeyFiles(machine, join(folder, 'secrets'));
    for (let count = 0; count < 2; count += 1) files.create(['broken.example'], 13);
    const node = await runNode(test, { folder });
    await node.give({ kind: 'applyConfiguration', configuration: two('broken.example'), force: true });
    await until('the other zone has a key', () => node.keys.signingOf(other) !== undefined, eachTurn);
    assert.match(node.keys.errorOf('broken.example')?.message ?? '', /^several keys of broken\.example/);
  });
});

it('an incomplete key file of a crashed process is deleted', async (test) => {
  const { folder, keyTag } = await withKey(test);
  writeFileSync(join(placeOf(folder), `${app}+7.new`), 'half');
  const node = await runNode(test, { folder, at: start + hour });
  assert.deepEqual([tagOf(node), readdirSync(placeOf(folder))], [keyTag, [`${app}+${keyTag}`]]);
});

describe('key without events in the log', () => {
  it('is used if the log was lost, because the parent may have its DS', async (test) => {
    const { folder, keyTag } = await withKey(test);
    const node = await runNode(test, { folder, at: start + hour, logName: 'new-log' });
    assert.equal(node.keys.signingOf(app)?.dataKey.keyTag, keyTag);
    assert.equal(keysOf(node.engine.state, app)[0]?.from, 'file');
  });

  it('is rejected if there are several', async (test) => {
    const { folder } = await withKey(test);
    openKeyFiles(machine, join(folder, 'secrets')).create([app], 13);
    await assert.rejects(
      runNode(test, { folder, at: start + hour, logName: 'new-log' }),
      /several keys of app\.example\.com are in secrets\/dnssec/,
    );
  });

  it('is ignored if another key is in the log', async (test) => {
    const { folder, keyTag } = await withKey(test);
    const [stray] = openKeyFiles(machine, join(folder, 'secrets')).create([app], 13);
    const node = await runNode(test, { folder, at: start + hour });
    assert.equal(node.keys.signingOf(app)?.dataKey.keyTag, keyTag);
    assert(existsSync(join(placeOf(folder), `${app}+${stray?.keyTag}`)));
  });
});

it('a removed zone keeps its key until an operator removes it, and uses it again when the zone returns', async (test) => {
  const folder = newFolder(test);
  const node = await runNode(test, { folder });
  const keyTag = tagOf(node);
  const away = oneDomain(['192.0.2.1'], {}, { dns: { zones: ['example.com'] } });
  await node.give({ kind: 'applyConfiguration', configuration: away, force: true });
  assert.equal(node.keys.signingOf(app), undefined);
  await node.give({ kind: 'applyConfiguration', configuration: withDnssec(), force: true });
  assert.equal(node.keys.signingOf(app)?.dataKey.keyTag, keyTag);
  await node.give({ kind: 'applyConfiguration', configuration: away, force: true });
  await node.give({ kind: 'removeZoneKeys', zone: app, reason: 'sold' });
  assert.equal(existsSync(join(placeOf(folder), `${app}+${keyTag}`)), false);
  assert.equal(node.engine.state.keys.has(app), false);
});

describe('private keys', () => {
  it('are not in events, log files, log messages and exports', async (test) => {
    const folder = newFolder(test);
    const node = await runNode(test, { folder });
    await node.keys.rotate(app, { actor: someone });
    const files = readdirSync(placeOf(folder)).map((name) => readFileSync(join(placeOf(folder), name), 'utf8'));
    assert.equal(files.length, 2);
    await node.engine.stop();
    const exported: string[] = [];
    for await (const lines of exportLines(machine.randomness, node.log, {})) exported.push(...lines);
    const stored = readdirSync(join(folder, 'log')).map((name) => readFileSync(join(folder, 'log', name)).toString('latin1'));
    const places = { exported: exported.join('\n'), logged: node.logged.join('\n'), stored: stored.join('\n') };
    assert.match(places.exported, /key\.generated/);
    assert.match(places.logged, /zone keys created/);
    for (const [place, text] of Object.entries(places)) {
      for (const secret of files.flatMap(secretsIn)) assert(!text.includes(secret), `${place} holds a private key`);
    }
  });
});

/** The private number in every form in which it could leak: PEM, base64, hexadecimal and raw bytes. */
function secretsIn(pem: string): readonly string[] {
  const der = Buffer.from(pem.replace(/-----[^-]+-----|\s/g, ''), 'base64');
  // PKCS#8 of P-256: 32 bytes after a header of 36 bytes that is equal for every key.
  const number = der.subarray(36, 68);
  return [
    ...pem.split('\n').filter((line) => line.length > 40),
    ...[number.toString('hex'), number.toString('base64'), number.toString('base64url'), number.toString('latin1')],
    der.toString('base64'),
  ];
}
