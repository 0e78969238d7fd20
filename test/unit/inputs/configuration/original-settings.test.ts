/** Settings of the original without a meaning here: the configuration is valid without them, and each causes a warning. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readText } from './folder.ts';

test('accepts settings of the original that have no meaning, with a warning each', (t) => {
  const text = `
latency_config: { smoothing_factor: 0.3 }
geolocation: { database_path: /var/lib/country.mmdb }
overwatch:
  gossip: { bind_address: "", encryption_key: ${Buffer.alloc(32, 1).toString('base64')}, legacy_agents: accept }
  dnssec: { algorithm: RSASHA256 }
regions:
  - name: eu
    health_check: { host: "" }
    servers: [{ address: 192.0.2.1, service: app.example.com }, { address: 192.0.2.2, service: app.example.com, host: "" }]
domains: [{ name: app.example.com, regions: [eu] }]
api: { enable_cors: true, cors: { allowed_origins: ["*"] } }
logging: { level: WARN }
`;
  const { configuration, warnings } = readText(t, text);
  assert.deepEqual(
    warnings.map((line) => line.replace(/^.*?:(\d+):\d+: /, '$1 ')),
    [
      '2 latency_config: ignored here, as in the original; move it to the names with routing_algorithm: latency, or remove it',
      '3 geolocation: ignored here, as in the original; move it to overwatch.geolocation, or remove it',
      '12 api.enable_cors: ignored: pages of other sites cannot use the API; remove it',
      '12 api.cors: ignored: pages of other sites cannot use the API; remove it',
      '6 overwatch.dnssec.algorithm: is not supported, so new keys use ECDSAP256SHA256 (got "RSASHA256"); remove it',
      '5 overwatch.gossip.bind_address: is empty, so 0.0.0.0:7946 is used; remove it',
      '9 regions[0].health_check.host: is empty, so the address of the server is used; remove it',
      '10 regions[0].servers[1].host: is empty, so the address of the server is used; remove it',
    ],
  );
  assert.equal(configuration.overwatch.dnssec.algorithm, 'ECDSAP256SHA256');
  assert.equal(configuration.logging.level, 'warn');
});
