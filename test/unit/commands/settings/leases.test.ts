/** Settings of leases that contradict others. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { leaseProblems } from '../../../../src/commands/settings/leases.ts';
import { configurationOf } from '../../../support/given.ts';

describe('leases of an overwatch', () => {
  for (const [name, input, expected] of [
    ['the defaults', {}, []],
    ['a store with its section', { overwatch: { lease: { store: 'etcd' } }, etcd: { endpoints: ['http://127.0.0.1:2379'] } }, []],
    ['a store without its section', { overwatch: { lease: { store: 'etcd' } } }, ['overwatch.lease.store: there is no section etcd']],
    ['a login in a URL', { etcd: { endpoints: ['http://root:secret@127.0.0.1:2379'] } }, ['etcd.endpoints.0: the URL contains a login']],
    ['a leader without a store', { overwatch: { leader: {} } }, ['overwatch.leader: without a lease store, every overwatch is the leader']],
    ['a leader that is the only overwatch', { overwatch: { leader: {}, lease: { store: 'local' } } }, []],
    ['a leader with a store', { overwatch: { leader: {} }, etcd: { endpoints: ['http://127.0.0.1:2379'] } }, []],
    [
      'records without a store',
      { publishers: { cloudflare: [{ zone: 'example.com', policy: 'sync', token: 'A'.repeat(40) }] } },
      ['publishers.cloudflare: without a lease store, every overwatch writes the records'],
    ],
    [
      'the name of another lease',
      { overwatch: { lease: { store: 'local' }, leader: { lease: 'dns-writer' } } },
      ['overwatch.leader.lease: dns-writer is another lease'],
    ],
  ] as const) {
    test(`are checked: ${name}`, () => {
      const problems = [...leaseProblems(configurationOf(input as Parameters<typeof configurationOf>[0]))];
      assert.deepEqual(
        problems.map(({ path, message }) => `${path.join('.')}: ${message}`),
        expected,
      );
    });
  }
});
