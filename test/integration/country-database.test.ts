/** DNS does not depend on the country database: an overwatch starts and reloads without one, and loads it later. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { pino } from 'pino';
import { stringify } from 'yaml';
import { mmdbFile } from '../../src/demo/mmdb-file.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { app } from '../support/given.ts';
import { until } from '../support/until.ts';

const whole = mmdbFile({ '192.0.2.0/24': { country: { iso_code: 'DE' } } });
const actor = { kind: 'human', name: 'ada' } as const;

for (const [what, damaged] of [
  ['missing', undefined],
  ['truncated', whole.subarray(0, whole.length - 40)],
] as const) {
  it(`starts and reloads with a ${what} country database, and shows it`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'opengslb-countries-'));
    const [path, database] = [join(folder, 'config.yaml'), join(folder, 'countries.mmdb')];
    const configure = (ttl: number) => {
      const settings = {
        overwatch: {
          data_dir: join(folder, 'data'),
          validation: { enabled: false },
          identity: { node_id: 'overwatch-1' },
          geolocation: { database_path: database, default_region: 'eu' },
        },
        dns: { listen_address: '127.0.0.1:0' },
        regions: [{ name: 'eu', countries: ['DE'], servers: [{ service: app, address: '192.0.2.1' }] }],
        domains: [{ name: app, regions: ['eu'], ttl, routing_algorithm: 'geolocation' }],
        api: { enabled: true, address: '127.0.0.1:0' },
      };
      writeFileSync(path, stringify(settings), { mode: 0o600 });
    };
    if (damaged !== undefined) writeFileSync(database, damaged);
    configure(60);
    const { configuration } = readConfiguration(machine, { path, environment: {} });
    const overwatch = await startOverwatch({ path, configuration, version: '1.2.3', logger: pino({ level: 'silent' }) }, machineNodeHost);
    t.after(async () => {
      await overwatch.stop('the test is over');
      rmSync(folder, { recursive: true });
    });
    const readiness = async () => {
      const response = await fetch(`http://127.0.0.1:${overwatch.apiPort}/api/v1/ready`);
      return (await response.json()) as { readonly ready: boolean; readonly message?: string };
    };
    const { ready, message = '' } = await readiness();
    assert.equal(ready, true);
    assert.match(message, /country database is not loaded/);

    configure(30);
    assert.equal((await overwatch.reload({ actor, force: false })).applied, true);
    assert.equal(overwatch.engine.state.configuration?.domains.get(app)?.ttl, 30);

    writeFileSync(database, whole);
    configure(20);
    assert.equal((await overwatch.reload({ actor, force: false })).applied, true);
    await until('the database is loaded', async () => (await readiness()).message === undefined);
  });
}
