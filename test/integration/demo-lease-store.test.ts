/** The lease stores that `opengslb demo constellation` starts, with the programs that this machine has. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { openLeaseStore } from '../../src/cluster/leases/open-lease-store.ts';
import { findLeaseStore } from '../../src/demo/constellation/lease-store.ts';
import { findProgram } from '../../src/demo/constellation/other-program.ts';
import { createProcessGroup } from '../../src/demo/processes.ts';
import { configuration } from '../../src/events/settings/configuration.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { etcdMissing } from '../support/etcd-server.ts';
import { postgresMissing } from '../support/postgres-server.ts';

const programs = [
  ['etcd', etcdMissing, findProgram],
  [
    'PostgreSQL',
    postgresMissing,
    (name: string, folders?: readonly string[]) => (name === 'etcd' ? undefined : findProgram(name, folders)),
  ],
] as const;

describe('lease store of the demo', () => {
  for (const [name, skip, find] of programs) {
    test(`is ${name}`, { skip, timeout: 120_000 }, async () => {
      const folder = mkdtempSync(join(tmpdir(), 'opengslb-demo-'));
      const children = createProcessGroup(folder);
      const { signal } = new AbortController();
      try {
        const server = await findLeaseStore(find)({ children, folder, address: '127.0.0.1', password: 'secret', signal });
        assert.equal(server.name, name);
        const { overwatch, postgres, etcd } = configuration.parse(server.settings);
        const leases = openLeaseStore(
          machine,
          { ...overwatch.lease, ...(postgres && { postgres }), ...(etcd && { etcd }) },
          { clock: systemClock(machine.time), folder },
        );
        const { isHolder } = await leases.acquire({ lease: 'lb-leader', holder: 'host1', ttlMs: 60_000 });
        assert.equal(isHolder, true);
        await leases.close();
      } finally {
        await children.stop();
        rmSync(folder, { recursive: true });
      }
    });
  }

  test('is missing: names the packages', () => {
    assert.throws(() => findLeaseStore(() => undefined), { code: 'lease-store-missing', remedy: /apt install etcd-server/ });
  });
});
