/** The behaviour of every store of shared values, with the real servers. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { openEtcdValues } from '../../../src/cluster/leases/etcd-values.ts';
import { openLocalValues } from '../../../src/cluster/leases/local-leases.ts';
import { openPostgresValues } from '../../../src/cluster/leases/postgres-values.ts';
import { updateValue, type ValueStore } from '../../../src/cluster/leases/value-store.ts';
import { systemClock } from '../../../src/platform/clock.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { openers, servers } from './store-servers.ts';

const timeoutMs = 30_000;

async function temporaryFile() {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-values-'));
  return { url: join(folder, 'values.json'), remove: async () => rmSync(folder, { recursive: true }) };
}

const places = [
  { kind: 'local', skip: false, start: temporaryFile, open: (file: string) => openLocalValues(machine, file) },
  { kind: 'postgres', ...servers.postgres, open: (url: string) => openPostgresValues(machine.network, { url, timeoutMs }) },
  { kind: 'etcd', ...servers.etcd, open: (url: string) => openEtcdValues(machine, { endpoints: [url], timeoutMs }) },
] as const;

for (const { kind, skip, start, open } of places) {
  describe(`shared values: ${kind}`, { skip, timeout: 120_000 }, () => {
    let place: Awaited<ReturnType<typeof start>>;
    let a: ValueStore;
    let b: ValueStore;
    before(async () => {
      place = await start();
      a = open(place.url);
      b = kind === 'local' ? a : open(place.url);
    });
    after(async () => {
      await Promise.all([a.close(), b.close()]);
      await place.remove();
    });

    test('creates, replaces and deletes a value only if it is the expected one', async () => {
      assert.equal(await a.get('one'), undefined);
      assert.deepEqual([await a.swap('one', 'x', 'y'), await a.swap('one', undefined, 'Grüße')], [false, true]);
      for (const expected of [undefined, 'grüße'])
        for (const text of ['y', undefined]) assert.equal(await b.swap('one', expected, text), false);
      assert.deepEqual([await b.swap('one', 'Grüße', 'y'), await a.get('one')], [true, 'y']);
      assert.deepEqual([await a.swap('one', 'y', undefined), await b.get('one')], [true, undefined]);
    });

    test('lists values by the beginning of their keys, also after a restart', async () => {
      for (const key of ['ü_/a', 'ü_/value', 'üx/b', 'ü_']) await a.swap(key, undefined, `of ${key}`);
      const restarted = open(place.url);
      const listed = await restarted.list('ü_/');
      await restarted.close();
      assert.deepEqual(Object.fromEntries(listed), { a: 'of ü_/a', value: 'of ü_/value' });
    });

    test('loses none of the changes that two nodes make at once', async () => {
      const count = (store: ValueStore) => updateValue(store, 'count', (text = '0') => String(Number(text) + 1));
      await Promise.all(Array.from({ length: 10 }, (_, index) => count(index % 2 === 0 ? a : b)));
      assert.equal(await a.get('count'), '10');
    });

    if (kind === 'local') return;
    test('shows no value as a lease', async () => {
      for (const key of ['named/term', 'named/held']) await a.swap(key, undefined, '{}');
      const leases = openers[kind](place.url, systemClock(machine.time), timeoutMs);
      const held = await leases.list('');
      await leases.close();
      assert.deepEqual(held, []);
    });
  });
}
