/** The connection settings in a configuration: their problems, and the secrets of proxies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectionProblems } from '../../../../src/commands/settings/connections.ts';
import { monitorProblems } from '../../../../src/commands/settings/monitors.ts';
import { configuration } from '../../../../src/events/settings/configuration.ts';
import { redactSecrets } from '../../../../src/inputs/configuration/secrets.ts';
import { tlsFileProblems } from '../../../../src/inputs/configuration/tls-file-problems.ts';
import { probe } from '../../../../src/inputs/health/probe.ts';
import { checkTargetOfMonitor } from '../../../../src/inputs/monitors/scheduled-monitors.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const configured = (monitor: object, webhook: object = {}, check: object = {}) =>
  configuration.parse({
    mode: 'monitor',
    monitor: { monitors: [{ id: 'a', url: 'https://a.example', ...monitor }] },
    webhooks: [{ name: 'a', url: 'https://a.example', ...webhook }],
    regions: [{ name: 'eu', health_check: check, servers: [] }],
  });

const table: readonly (readonly [monitor: object, webhook: object, places: string])[] = [
  [{ url: 'http://a.example', system_ca: false, no_proxy: ['*'], address_family: 'ipv6' }, { verify_tls: false }, ''],
  [{ url: 'icmp://a.example', proxy: 'http://proxy' }, {}, 'monitor.monitors.0.proxy'],
  [{ url: 'tcp://a.example:1', server_name: 'b.example' }, {}, 'monitor.monitors.0.server_name'],
  [{ url: 'tcp://a.example:1', no_proxy: ['*'] }, {}, 'monitor.monitors.0.no_proxy'],
  [{ url: 'https://127.0.0.1', address_family: 'ipv6' }, {}, 'monitor.monitors.0.address_family'],
  [{ ca_path: 'missing.crt' }, { ca_path: 'package.json' }, 'monitor.monitors.0.ca_path webhooks.0.ca_path'],
  [{}, { client_cert_path: 'test/fixtures/tls/valid.crt' }, 'webhooks.0.client_cert_path'],
  [{}, { url: 'http://a.example', verify_tls: false }, 'webhooks.0.verify_tls'],
];
for (const [monitor, webhook, places] of table) {
  test(`problems of ${JSON.stringify([monitor, webhook])}`, () => {
    const all = configured(monitor, webhook);
    const problems = [...connectionProblems(all), ...monitorProblems(all), ...tlsFileProblems(machine, all)];
    assert.equal(problems.map(({ path }) => path.join('.')).join(' '), places);
  });
}

test('a proxy is a word or a URL without a path, and a probe cannot name one', () => {
  for (const proxy of ['proxy:3128', 'ftp://proxy', 'http://proxy/a.pac', ''])
    assert.throws(() => configured({ proxy }), /expected environment/);
  const check = { address: '127.0.0.1', port: 80 };
  assert.deepEqual(
    [check, { ...check, proxy: 'http://proxy' }].map((each) => probe.safeParse(each).success),
    [true, false],
  );
});

for (const proxy of ['http://alice:hunter2@proxy:3128', 'socks5://alice:hunter2@proxy', 'environment']) {
  test(`proxy ${proxy} is stored without a login, stays valid, and is restored`, () => {
    const { configuration: stored, secrets } = redactSecrets(configured({ proxy }, { proxy }, { proxy }), new Uint8Array(32));
    assert.doesNotMatch(JSON.stringify(stored), /alice|hunter2/);
    const [monitor] = configuration.parse(stored).monitor?.monitors ?? [];
    assert.equal(monitor && checkTargetOfMonitor(monitor, secrets)?.proxy, proxy);
  });
}
