import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { openDelegationChecker } from '../../../../src/dns/delegation/checker.ts';
import { dsRecordOf } from '../../../../src/dns/dnssec/keys/key-records.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { acknowledgment } from '../../../e2e/overwatch-process.ts';
import { at, configurationOf, configured, stateOf } from '../../../support/given.ts';
import { until } from '../../../support/until.ts';
import { answering, dsOf, keyOf, ns1, ns2, observed, servedKey, silent, view } from './delegated-zone.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-delegation-'));
after(() => rmSync(folder, { recursive: true, force: true }));

const minute = 60_000;
const delegating = (...nameservers) => ({ views: [view({ nameservers, ds: dsOf() })] });
const right = delegating(ns1, ns2);
const www = { name: 'www', type: 'A', address: '192.0.2.1', ttl: 0 };
const unreachable = { views: [], failures: ['timeout'] };

async function open(
  file: string,
  {
    delegation = { check_interval: '10m' },
    hosts = [ns1, ns2],
    parents = undefined,
    records = [www],
    listen = ':53',
    names = ['example.com'],
  } = {},
) {
  const nameservers = hosts.map(({ name, addresses: [address] }) => ({ name, address }));
  const zones = names.map((name) => ({ name, records, nameservers }));
  const dnssec = { enabled: false, security_acknowledgment: acknowledgment, parents };
  const state = stateOf(
    at(1, ...configured(configurationOf({ dns: { zones, listen_address: listen }, overwatch: { delegation, dnssec } }))),
  );
  const clock = virtualClock(0);
  const world = { changes: delegating(), askedAt: [] as number[], asked: [] as string[], isConfirmed: true };
  const checker = await openDelegationChecker(machine, {
    state,
    clock,
    logger: { info() {}, warn: assert.fail, error: assert.fail },
    path: join(folder, file, 'delegated'),
    isConfirmed: () => world.isConfirmed,
    async observeZone({ name }) {
      world.asked.push(name);
      world.askedAt.push(clock.now() / minute);
      return observed(world.changes);
    },
  });
  async function statusAfter(changes) {
    world.changes = changes;
    await checker.check('example.com');
    return checker.facts()[0]?.status;
  }
  async function runFor(minutes: number) {
    checker.restart();
    await new Promise(setImmediate);
    await clock.moveTo(clock.now() + minutes * minute);
    return world.askedAt;
  }
  return { checker, statusAfter, runFor, world, clock };
}

test('tells a delegation that is to come from one that differs, is lost or cannot be asked', async () => {
  const { statusAfter } = await open('statuses');
  for (const [changes, status] of [
    [unreachable, 'unchecked'],
    [{ ...delegating(), udp: silent }, 'not-delegated'],
    [delegating({ name: 'ns.example.net', addresses: [] }), 'not-delegated'],
    [delegating(ns1), 'differs'],
    [unreachable, 'differs'],
    [right, undefined],
    [unreachable, 'unchecked'],
    [{ ...right, udp: silent }, 'nameserver-silent'],
    [{ views: [view()] }, 'broken'],
    [delegating({ name: 'ns.example.net', addresses: [] }), 'broken'],
  ])
    assert.equal(await statusAfter(changes), status, JSON.stringify(changes));
});

test('knows after a restart that a zone was delegated', async () => {
  await (await open('restart')).statusAfter(right);
  assert.equal(await (await open('restart')).statusAfter(delegating()), 'broken');
});

const old = { name: 'old.example.com', addresses: ['192.0.2.9'] };
const others = { '192.0.2.9': { ...answering, nameservers: [old], keys: [] } };

test('has only notices while a zone moves here, and keeps the wait over a restart', async () => {
  const unsigned = { ...answering, keys: [] };
  const arrived = { ...right, udp: unsigned, others: { ...others, '192.0.2.53': unsigned } };
  const first = await open('move');
  assert.equal(await first.statusAfter({ ...delegating(old), others }), 'not-delegated');
  assert.equal(await first.statusAfter({ views: [...delegating(old).views, ...right.views], others }), 'moving');
  assert.equal(await first.statusAfter(arrived), 'moving');

  const { checker, statusAfter, clock } = await open('move');
  assert.equal(await statusAfter({ ...arrived, others: { ...arrived.others, '192.0.2.9': { lame: 'REFUSED' } } }), 'differs');
  assert.equal(await statusAfter(arrived), 'moving');
  assert.equal((await checker.check('example.com')).move?.step.safeAt, 182_000);
  await clock.moveTo(182_000);
  assert.equal(await statusAfter(arrived), undefined);
});

test('takes a lost delegation for a move only if the other nameservers sign with a key that is published here', async () => {
  const { statusAfter } = await open('leaving');
  const key = keyOf(9, 'active');
  const views = [view({ nameservers: [old], ds: dsOf(dsRecordOf(key, 2)) })];
  const left = { views, others: { '192.0.2.9': { ...others['192.0.2.9'], keys: [servedKey(key)] } } };
  assert.equal(await statusAfter(right), undefined);
  assert.equal(await statusAfter(left), 'broken');
  assert.equal(await statusAfter({ ...left, udp: { ...answering, keys: [servedKey(key, false)] } }), 'moving');
});

test('takes a lost delegation for a move only if the zone announces all of its addresses', async () => {
  const { statusAfter } = await open('announced', { records: [www, { name: '_moving-to', type: 'TXT', text: '192.0.2.9' }] });
  const thief = { ...old, addresses: ['192.0.2.66'] };
  const served = { ...others, '192.0.2.66': others['192.0.2.9'] };
  for (const [changes, status] of [
    [right, undefined],
    [{ ...delegating(old), others }, 'moving'],
    [{ ...delegating(thief), others: served }, 'broken'],
    [{ ...delegating(old, { ...thief, name: 'second.example.com' }), others: served }, 'broken'],
    [{ ...delegating(old), others: { '192.0.2.9': { lame: 'REFUSED' } } }, 'broken'],
    [delegating(), 'broken'],
  ])
    assert.equal(await statusAfter(changes), status, JSON.stringify(changes));
});

test('raises no alarm while a zone that has left is removed from one overwatch after the other', async () => {
  const announcement = { name: '_moving-to', type: 'TXT', text: '192.0.2.9' };
  const left = { ...delegating(old), others };
  for (const [records, status] of [
    [[announcement], 'moving'],
    [[announcement, www], 'broken'],
  ]) {
    const { statusAfter } = await open(`removed-${status}`, { records });
    await statusAfter(right);
    assert.deepEqual([await statusAfter(left), await statusAfter({ ...left, udp: { lame: 'REFUSED' } })], ['moving', status]);
  }
});

test('raises no alarm if a query to an overwatch is lost after the zone has left as announced', async () => {
  const { statusAfter } = await open('left-and-lossy', { records: [{ name: '_moving-to', type: 'TXT', text: '192.0.2.9' }, www] });
  await statusAfter(right);
  assert.equal(await statusAfter({ ...delegating(old), others, udp: { failure: 'no response in time' }, tcp: answering }), 'moving');
});

test('takes dead addresses of all nameservers for old glue after a restart, if the zone was delegated here', async () => {
  const stale = { ...delegating({ ...ns1, addresses: ['192.0.2.9'] }), others: { '192.0.2.9': silent } };
  await (await open('renumbered')).statusAfter(right);
  for (const [file, step] of [
    ['renumbered', undefined],
    ['never-here', 'change-ns'],
  ]) {
    const { checker, world } = await open(file);
    world.changes = stale;
    assert.equal((await checker.check('example.com')).move?.step.kind, step);
  }
});

test('gives no advice while the node waits for the data of a peer', async () => {
  const { checker, world } = await open('unconfirmed');
  world.isConfirmed = false;
  const { findings } = await checker.check('example.com');
  assert.deepEqual([findings.map(({ kind }) => kind), checker.facts()[0].status, world.askedAt], [['data-unconfirmed'], 'unchecked', []]);
});

test('checks a new problem again soon, then at the interval, and not after a stop', async () => {
  const { runFor, checker } = await open('times');
  assert.deepEqual(await runFor(40), [0, 1, 2, 4, 8, 16, 26, 36]);
  checker.stop();
  assert.equal((await runFor(40)).length, 8);
});

test('runs one check for concurrent requests, and another round after a reload during one', async () => {
  const { checker, world, runFor } = await open('concurrent');
  await Promise.all([checker.check('example.com'), checker.check('example.com')]);
  assert.equal(world.askedAt.length, 1);
  checker.restart();
  await runFor(0);
  await until(() => world.askedAt.length === 3);
});

const byDefault = { delegation: {} };

test('checks every ten minutes by default, unless DNS is only on loopback or the zone has no public parent', async () => {
  const parents = [{ zone: 'com', servers: ['127.0.0.1'] }];
  for (const [options, askedAt] of [
    [{}, [0, 10, 20]],
    [{ listen: ['127.0.0.1:53', '0.0.0.0:5353'] }, [0, 10, 20]],
    [{ listen: ['127.0.0.1:53', '[::1]:53'] }, []],
    [{ listen: '127.0.0.1:53', parents }, [0, 10, 20]],
    [{ names: ['demo.local'] }, []],
  ])
    assert.deepEqual(await (await open('default', { ...byDefault, ...options })).runFor(25), askedAt, JSON.stringify(options));
  assert.deepEqual(await (await open('written', { listen: '127.0.0.1:53' })).runFor(0), [0]);
});

test('has no problem by default with an internal zone or a closed network, but with a lost delegation after a restart', async () => {
  const { statusAfter } = await open('internal', byDefault);
  for (const changes of [unreachable, delegating(), { ...delegating(old), others }, right])
    assert.equal(await statusAfter(changes), undefined, JSON.stringify(changes));
  for (const changes of [delegating(), { views: [view()] }])
    assert.equal(await (await open('internal', byDefault)).statusAfter(changes), 'broken');
});

test('tolerates by default the flaws of a delegation until it has matched once', async () => {
  const toleratedAfter = async (changes) => {
    const { statusAfter, checker } = await open('tolerated', byDefault);
    return [await statusAfter(changes), checker.facts()[0]?.isTolerated];
  };
  const otherName = delegating({ name: 'ns.example.net', addresses: [] });
  assert.deepEqual(await toleratedAfter({ ...otherName, lookups: { 'ns.example.net': ns1.addresses } }), ['differs', true]);
  assert.deepEqual(await toleratedAfter({ ...otherName, lookups: { 'ns.example.net': silent } }), ['differs', true]);
  assert.deepEqual(await toleratedAfter({ ...right, udp: silent }), ['nameserver-silent', true]);
  await toleratedAfter(right);
  assert.deepEqual(await toleratedAfter(delegating(ns1)), ['differs', undefined]);
  assert.deepEqual(await toleratedAfter({ ...right, udp: silent }), ['nameserver-silent', undefined]);
});

test('checks fifty of many internal zones in a round, and each in its turn', async () => {
  const names = Array.from({ length: 120 }, (_, index) => `zone${index}.com`);
  const { runFor, world, clock, checker } = await open('many', { ...byDefault, names });
  await runFor(0);
  await until(() => world.asked.length === 50);
  await until(async () => {
    await clock.moveTo(clock.now() + minute);
    return world.asked.length >= 120;
  });
  checker.stop();
  assert.deepEqual(world.asked.slice(0, 120), names);
  assert.ok(world.askedAt[50] >= 10 && world.askedAt[100] >= 20);
});

test('checks a zone on loopback addresses only if its parent is configured', async () => {
  const hosts = [
    { ...ns1, addresses: ['127.0.2.53'] },
    { ...ns2, addresses: ['::1'] },
  ];
  assert.deepEqual(await (await open('loopback', { hosts })).runFor(60), []);
  assert.deepEqual(await (await open('loopback', { hosts, parents: [{ zone: 'com', servers: ['127.0.0.1'] }] })).runFor(0), [0]);
});
