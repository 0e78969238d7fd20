/** The old name of a setting, the setting `compatibility`, and the defaults that it restores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serverNetworkProblem } from '../../../../src/commands/servers/server-networks.ts';
import type { ActiveConfiguration } from '../../../../src/projections/configuration/configuration.ts';
import { at, configured, stateOf } from '../../../support/given.ts';
import { complaintsOf, readText, valid } from '../../inputs/configuration/folder.ts';

const environment = { OPENGSLB_COMPATIBILITY: '2026-12-17' };

test('reads guards.min_fit_servers as the current setting, without a warning', (t) => {
  const expected = readText(t, `${valid}guards: { min_healthy_servers: 3 }`).configuration;
  for (const guards of ['min_fit_servers: 3', 'min_fit_servers: 3, min_healthy_servers: 3']) {
    const { configuration, warnings } = readText(t, `${valid}guards: { ${guards} }`);
    assert.deepEqual([configuration, warnings], [expected, []]);
  }
});

test('rejects both names with different values', (t) => {
  assert.deepEqual(complaintsOf(t, `${valid}guards:\n  min_fit_servers: 3\n  min_healthy_servers: 2`), [
    '9:20 guards.min_fit_servers: is the old name of min_healthy_servers, which has another value at main.yaml:10:24; keep only min_healthy_servers',
  ]);
});

test('the setting and the variable have the same effect; without them nothing is stored', (t) => {
  const { configuration } = readText(t, `${valid}compatibility: 2026-12-17`);
  assert.equal(configuration.compatibility, '2026-12-17');
  assert.deepEqual(readText(t, valid, { environment }).configuration, configuration);
  assert(!('compatibility' in readText(t, valid).configuration));
  assert.match(complaintsOf(t, `${valid}compatibility: 2026-12-18`).join(), /^8:16 compatibility: .*2026-12-17/);
});

test('restores old defaults with a warning each, and opens no special address', (t) => {
  const { configuration, warnings } = readText(t, `${valid}metrics: { enabled: true }`, { environment });
  assert.equal(configuration.metrics.address, ':9090');
  assert.deepEqual(
    warnings.map((warning) => warning.split(' ')[0]),
    ['metrics.address', 'overwatch.server_networks'],
  );
  const active = stateOf(at(1_000, ...configured(configuration))).configuration as ActiveConfiguration;
  const allowed = ['10.0.0.1', '198.51.100.1', '2001:db8::1', '127.0.0.1', '169.254.0.1', 'fe80::1'].filter(
    (address) => serverNetworkProblem(active, address) === undefined,
  );
  assert.deepEqual(allowed, ['10.0.0.1', '198.51.100.1', '2001:db8::1']);
});

test('keeps written values, also those that equal the current default', (t) => {
  const text = `${valid}metrics: { enabled: true, address: "127.0.0.1:9090" }\noverwatch: { server_networks: [10.0.0.0/8] }`;
  const { configuration, warnings } = readText(t, text, { environment });
  assert.deepEqual([configuration, warnings], [{ ...readText(t, text).configuration, compatibility: '2026-12-17' }, []]);
});

test('warns that a monitor node ignores the setting', (t) => {
  const text = 'mode: monitor\nmonitor: { datacenter: eu, monitors: [{ id: a, url: "http://192.0.2.1" }] }\ncompatibility: 2026-12-17';
  assert.match(readText(t, text).warnings.join(), /compatibility: ignored: that release had no monitor nodes/);
});
