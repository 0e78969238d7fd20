/**
 * A complete key rotation with a real log, real key files and nameservers of a parent over UDP and
 * TCP: each stage starts at its time, and a restarted node continues at the same stage.
 */
import assert from 'node:assert/strict';
import { createPublicKey, verify } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { isRejection } from '../../../src/commands/command.ts';
import { apexOf, dsRecordOf } from '../../../src/dns/dnssec/keys/key-records.ts';
import { dsRdata } from '../../../src/dns/dnssec/signing-key.ts';
import type { SigningKey } from '../../../src/dns/dnssec/zone-signing.ts';
import { keysOf } from '../../../src/projections/keys/key-rotation.ts';
import { app, applying, someone } from '../../support/given.ts';
import { until } from '../../support/until.ts';
import { day, eachTurn, hour, type KeyNode, newFolder, runNode, start, withDnssec } from './node.ts';
import { type ParentServer, startParentServer } from './parent-server.ts';

const minute = 60_000;
const parentOf = (...servers: readonly ParentServer[]) => [{ zone: 'example.com', servers: servers.map(({ address }) => address) }];
const stage = (node: KeyNode, stages: string) => until(stages, () => node.stages() === stages, eachTurn);
const keyAt = (node: KeyNode, index: number) => {
  const key = keysOf(node.engine.state, app)[index];
  assert(key !== undefined);
  return key;
};

async function rotate(node: KeyNode) {
  const outcome = await node.keys.rotate(app, { actor: someone, idempotencyKey: 'my key' });
  assert(!isRejection(outcome), JSON.stringify(outcome));
}

/** Whether the DNSKEY with this record data verifies a signature of this key. */
function verifies(key: SigningKey, dnskey: Uint8Array): boolean {
  const point = Buffer.from(dnskey.subarray(4));
  const half = point.length / 2;
  const jwk = { kty: 'EC', crv: 'P-256', x: point.subarray(0, half).toString('base64url'), y: point.subarray(half).toString('base64url') };
  const data = Buffer.from('what is signed');
  return verify('sha256', data, { key: createPublicKey({ key: jwk, format: 'jwk' }), dsaEncoding: 'ieee-p1363' }, key.sign(data));
}

/** Tags of the published and signing keys of a zone. */
function shown({ keys }: KeyNode) {
  const signing = keys.signingOf(app);
  assert(signing !== undefined);
  const { dnskey, dnskeySigners, dataKey, cds, cdnskey } = signing;
  assert.deepEqual(
    dnskey.rdata,
    dnskeySigners.map((key) => key.dnskey),
    'every published key signs',
  );
  assert(dnskeySigners.every((key) => verifies(key, key.dnskey)));
  assert.equal(cds === undefined, cdnskey === undefined);
  return {
    dnskey: dnskeySigners.map(({ keyTag }) => keyTag),
    data: dataKey.keyTag,
    cds: cds?.rdata.map((rdata) => Buffer.from(rdata).readUInt16BE(0)),
  };
}

describe('key rotation', () => {
  it('replaces the first key at the pace of caches and of the parent', async (test) => {
    const folder = newFolder(test);
    const parents = [await startParentServer(test), await startParentServer(test)] as const;
    const node = await runNode(test, { folder, configuration: withDnssec({ parents: parentOf(...parents) }) });
    await stage(node, '1 active');
    const old = keyAt(node, 0);
    const oldDs = dsRecordOf(old, 2);
    for (const parent of parents) parent.records = [oldDs];
    assert.deepEqual(shown(node), { dnskey: [old.keyTag], data: old.keyTag, cds: undefined });

    await rotate(node);
    await stage(node, '1 active, 2 published');
    const next = keyAt(node, 1);
    const newDs = dsRecordOf(next, 2);
    assert.deepEqual(shown(node), { dnskey: [old.keyTag, next.keyTag], data: old.keyTag, cds: undefined });
    await node.pass(hour - 1);
    assert.equal(node.stages(), '1 active, 2 published', 'resolvers may still cache the old DNSKEY');

    await node.pass(1);
    await stage(node, '1 active, 2 announced');
    assert.deepEqual(shown(node), { dnskey: [old.keyTag, next.keyTag], data: old.keyTag, cds: [next.keyTag] });
    assert.deepEqual(
      node.keys.signingOf(app)?.cds?.rdata[0],
      dsRdata(apexOf(app), node.keys.signingOf(app)?.dnskeySigners[1] as SigningKey),
    );

    await until('the parent was asked', () => node.keys.lastParentCheck(app)?.result === 'waiting', eachTurn);
    assert.match(node.keys.lastParentCheck(app)?.message ?? '', new RegExp(`publishes the DS of key ${old.keyTag}$`));
    parents[0].records = [oldDs, newDs];
    for (let days = 0; days < 4; days += 1) await node.pass(day);
    await until('it was asked again and again', () => parents[1].asked.udp > 5, eachTurn);
    assert.equal(node.stages(), '1 active, 2 announced', 'one nameserver of the parent is late, and time alone does not end this stage');

    parents[1].records = [newDs];
    parents[1].ttlSeconds = 7_200;
    while (node.keys.parentChecks.published === 0) await node.pass(minute);
    assert.equal(node.stages(), '1 active, 2 announced', 'one check is not sufficient');
    while (node.stages() === '1 active, 2 announced') await node.pass(minute);
    assert.equal(node.stages(), '1 active, 2 trusted');
    assert.equal(node.keys.parentChecks.published, 2);
    const { since, until: end } = keyAt(node, 1);
    assert.equal((end as number) - since, 7_200_000, 'the longest TTL that a server of the parent gave');
    assert.deepEqual(shown(node), { dnskey: [old.keyTag, next.keyTag], data: old.keyTag, cds: [next.keyTag] });

    await node.clock.moveTo((end as number) - 1);
    assert.equal(node.stages(), '1 active, 2 trusted', 'resolvers may still cache the old DS');
    await node.pass(1);
    await stage(node, '1 retiring, 2 active');
    assert.deepEqual(shown(node), { dnskey: [old.keyTag, next.keyTag], data: next.keyTag, cds: [next.keyTag] });
    assert.equal(existsSync(join(folder, 'secrets', 'dnssec', `${app}+${old.keyTag}`)), true);

    await node.clock.moveTo((keyAt(node, 0).until as number) - 1);
    assert.equal(node.stages(), '1 retiring, 2 active');
    await node.pass(1);
    await stage(node, '2 active');
    assert.deepEqual(shown(node), { dnskey: [next.keyTag], data: next.keyTag, cds: undefined });
    assert.deepEqual(readdirSync(join(folder, 'secrets', 'dnssec')), [`${app}+${next.keyTag}`], 'the old private key is gone');
    assert.deepEqual(new Set(node.changed), new Set([app]), 'each stage was reported to the signer');
    assert.equal(node.changed.length, 5);
  });

  it('continues at the same stage after each restart, and completes due steps immediately', async (test) => {
    const folder = newFolder(test);
    let node = await runNode(test, { folder });
    await rotate(node);
    const tags = keysOf(node.engine.state, app).map(({ keyTag }) => keyTag);
    const restart = async (later: number) => {
      const at = node.clock.now() + later;
      await node.stop();
      node = await runNode(test, { folder, at, configuration: withDnssec({ parents: [{ zone: 'com', servers: ['127.0.0.1:9'] }] }) });
      node.stages();
      assert.deepEqual(
        keysOf(node.engine.state, app).map(({ keyTag }) => keyTag),
        tags,
      );
    };
    await restart(minute);
    assert.equal(node.stages(), '1 active, 2 published', 'a restart does not advance the rotation');
    await restart(hour);
    await stage(node, '1 active, 2 announced');
    await restart(30 * day);
    await until('the parent was asked', () => node.keys.lastParentCheck(app) !== undefined, eachTurn);
    assert.equal(node.keys.lastParentCheck(app)?.result, 'failed', 'no nameserver answers there');
    assert.equal(node.stages(), '1 active, 2 announced');
    await node.give({ kind: 'confirmDs', zone: app, keyTag: null, dsTtlSeconds: 60, evidence: 'kim says so' });
    await restart(59_000);
    assert.equal(node.stages(), '1 active, 2 trusted');
    await restart(1_000);
    await stage(node, '1 retiring, 2 active');
    await restart(hour);
    await stage(node, '2 active');
  });

  it('waits from the time at which clients get the responses of a stage', async (test) => {
    let shownAt: number | undefined;
    const servedSince = (_zone: string, factAt: number) => (shownAt === undefined ? undefined : Math.max(shownAt, factAt));
    const node = await runNode(test, { folder: newFolder(test), servedSince });
    await rotate(node);
    await stage(node, '1 active, 2 published');
    await node.pass(2 * hour);
    assert.equal(node.stages(), '1 active, 2 published', 'resolvers still get only the old key');
    shownAt = node.clock.now();
    await node.pass(hour - 1);
    assert.equal(node.stages(), '1 active, 2 published', 'a resolver that queried just before may still cache it');
    await node.pass(1_000);
    await stage(node, '1 active, 2 announced');
  });

  it('waits for the TTL of the old DS if that is longer than the new one', async (test) => {
    const parent = await startParentServer(test);
    const node = await runNode(test, { folder: newFolder(test), configuration: withDnssec({ parents: parentOf(parent) }) });
    parent.records = [dsRecordOf(keyAt(node, 0), 2)];
    parent.ttlSeconds = 86_400;
    await rotate(node);
    await node.pass(hour);
    await until('the parent was asked', () => node.keys.lastParentCheck(app)?.result === 'waiting', eachTurn);
    parent.records = [dsRecordOf(keyAt(node, 1), 2)];
    parent.ttlSeconds = 60;
    while (node.stages() === '1 active, 2 announced') await node.pass(minute);
    const { since, until: end } = keyAt(node, 1);
    assert.deepEqual([node.stages(), (end as number) - since], ['1 active, 2 trusted', 86_400_000]);
  });

  it('waits for the TTL that DNSKEY had before a reload, and uses the new one in responses', async (test) => {
    const node = await runNode(test, { folder: newFolder(test) });
    await stage(node, '1 active');
    await node.give(applying(withDnssec({ dnskey_ttl: '5s' }), { force: true }));
    assert.equal(node.keys.signingOf(app)?.dnskey.ttlSeconds, 5);
    await rotate(node);
    await node.pass(hour);
    assert.equal(node.stages(), '1 active, 2 published', 'one hour, and one minute for building the answers with the new TTL');
    await node.pass(minute);
    await stage(node, '1 active, 2 announced');
    assert.deepEqual([node.keys.signingOf(app)?.dnskey.ttlSeconds, node.keys.signingOf(app)?.cds?.ttlSeconds], [5, 5]);
  });

  it('repeats the start of a token for that token only', async (test) => {
    const node = await runNode(test, { folder: newFolder(test) });
    const rotateAs = (token: string) => node.keys.rotate(app, { actor: someone, idempotencyKey: 'my key', token });
    await rotateAs('kim');
    const [again, other] = [await rotateAs('kim'), await rotateAs('deploy')];
    assert.deepEqual(['repeated' in again && again.repeated, 'rejected' in other && other.rejected], [true, 'rotation-in-progress']);
  });

  it('starts once per idempotency key, and rejects another one until it ends', async (test) => {
    const folder = newFolder(test);
    const node = await runNode(test, { folder });
    await rotate(node);
    const again = await node.keys.rotate(app, { actor: someone, idempotencyKey: 'my key' });
    assert('repeated' in again && again.repeated);
    const other = await node.keys.rotate(app, { actor: someone, idempotencyKey: 'another key' });
    assert('rejected' in other && other.rejected === 'rotation-in-progress');
    assert.equal(readdirSync(join(folder, 'secrets', 'dnssec')).length, 2, 'no unused key file remains');
    await node.give({ kind: 'abortRotation', zone: app, reason: 'a mistake', force: false });
    await until('its file is gone', () => readdirSync(join(folder, 'secrets', 'dnssec')).length === 1, eachTurn);
    assert.equal(node.stages(), '1 active');
  });

  it('starts automatically at the configured interval', async (test) => {
    const node = await runNode(test, { folder: newFolder(test), configuration: withDnssec({ rotate_every: '30d' }) });
    await stage(node, '1 active');
    await node.pass(30 * day - 1);
    assert.equal(node.stages(), '1 active');
    await node.pass(1);
    await stage(node, '1 active, 2 published');
    const events = [];
    for await (const batch of node.log.read({ from: 1 })) events.push(...batch.events);
    const made = events.filter(({ type }) => type === 'key.generated').map(({ at, actor }) => [at, actor?.kind]);
    assert.deepEqual(made, [
      [start, 'system'],
      [start + 30 * day, 'system'],
    ]);
  });
});
