/** The store that the configuration selects. Without a server, its error names it. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { describe, test } from 'node:test';
import { openLeaseStore } from '../../../../../src/cluster/leases/open-lease-store.ts';
import { configuration } from '../../../../../src/events/settings/configuration.ts';
import { systemClock } from '../../../../../src/platform/clock.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { freePort } from '../../../../e2e/overwatch-process.ts';

describe('the store of leases', async () => {
  const port = await freePort();
  const postgres = { url: `postgres://127.0.0.1:${port}/x` };
  const etcd = { endpoints: [`http://127.0.0.1:${port}`] };
  const cases: readonly (readonly [store: string | undefined, servers: object, expected: string])[] = [
    ['postgres', { postgres, etcd }, 'postgres-unreachable'],
    ['etcd', { postgres, etcd }, 'etcd-unreachable'],
    ['local', { postgres, etcd }, 'granted'],
    [undefined, { postgres, etcd }, 'postgres-unreachable'],
    [undefined, { etcd }, 'etcd-unreachable'],
    [undefined, {}, 'granted'],
  ];
  for (const [store, servers, expected] of cases) {
    test(`is ${store ?? 'the default'} with ${Object.keys(servers).join(' and ') || 'no server'} configured`, async () => {
      const settings = configuration.parse({ mode: 'monitor', monitor: { lease: { store } }, ...servers });
      const leases = openLeaseStore(
        machine,
        { ...settings, ...settings.monitor!.lease },
        { clock: systemClock(machine.time), folder: tmpdir() },
      );
      const outcome = await leases.acquire({ lease: 'va', holder: 'a', ttlMs: 2_000 }).then(
        ({ isHolder }) => (isHolder ? 'granted' : 'rejected'),
        (error: { code?: string }) => error.code,
      );
      await leases.close();
      assert.equal(outcome, expected);
    });
  }
});
