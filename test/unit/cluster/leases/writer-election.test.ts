/** Which overwatch may write the published records; `config/scenarios/partition.yaml` shows the whole election. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reachesServers } from '../../../../src/cluster/leases/writer-election.ts';
import { a, at, b, checked, configured, failing, oneDomain, stateOf } from '../../../support/given.ts';

const rows = [
  ['no server was checked', [], true],
  ['all servers are healthy', [checked(a, 'ok'), checked(b, 'ok')], true],
  ['one server is unhealthy', [checked(a, 'ok'), ...failing(b)], true],
  ['a server failed for the first time', [checked(a, 'failed')], true],
  ['all servers are unhealthy', [...failing(a), ...failing(b)], false],
] as const;

for (const [condition, events, expected] of rows) {
  test(`an overwatch ${expected ? 'reaches' : 'does not reach'} servers if ${condition}`, () => {
    assert.equal(reachesServers(stateOf(at(0, ...configured(oneDomain([a, b]))), at(1, ...events)).health), expected);
  });
}
