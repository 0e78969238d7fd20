/** The headers that a command may not set. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { prepareHeaders } from '../../../src/api/check-headers.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { app, at, configurationOf, configured, stateOf } from '../../support/given.ts';

const regions = [{ name: 'eu', health_check: { headers: { 'User-Agent': `hmac-sha256:${'0'.repeat(64)}` } } }];
const state = stateOf(at(0, ...configured(configurationOf({ regions, domains: [{ name: app, regions: ['eu'] }] }))));

function prepare(headers: object | null, version = '0.9.0') {
  const sharedSecrets = { add() {}, remove() {}, async exchange() {} };
  const context = { host: machine, engine: { state }, sharedSecrets, sharing: { peers: () => [{ name: 'ns2', version }] } };
  return prepareHeaders(context, { section: 'region', name: 'eu' }, { health_check: { headers } });
}

it('neither replaces nor removes a header of the configuration file', () => {
  for (const headers of [{ 'user-agent': 'other' }, { 'User-Agent': null }, null])
    assert.throws(() => prepare(headers), /the configuration file sets this header/);
});

it('rejects a new header while a peer runs 0.8', async () => {
  const execute = (version: string) => prepare({ 'X-Monitor': 'yes' }, version).withSecrets(async () => 'executed');
  await assert.rejects(execute('0.8.0'), /ns2 runs 0\.8\.0/);
  assert.equal(await execute('0.9.0'), 'executed');
});
