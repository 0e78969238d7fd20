/** dig reads the name and the extended errors of a real overwatch, from a DNS worker and over TCP. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { pino } from 'pino';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { configurationOf, someone } from '../support/given.ts';
import { missing } from '../support/programs.ts';

const service = 'app.example.com';

const settings = (folder: string, dns: object) => ({
  mode: 'overwatch' as const,
  overwatch: { data_dir: join(folder, 'data'), identity: { node_id: 'overwatch-1' }, validation: { enabled: false } },
  dns: { listen_address: '127.0.0.1:0', workers: 1, zones: ['example.com'], ...dns },
  regions: [{ name: 'eu', servers: [{ service, address: '127.0.0.7', port: 80 }] }],
  domains: [{ name: service, regions: ['eu'] }],
});

test('dig +nsid shows the name of the node after a reload has set dns.nsid', {
  skip: missing('dig', 'bind9-dnsutils'),
}, async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-nsid-'));
  const path = join(folder, 'overwatch.yaml');
  const options = { path, configuration: configurationOf(settings(folder, {})), version: '1.2.3', logger: pino({ level: 'silent' }) };
  const overwatch = await startOverwatch(options, machineNodeHost);
  context.after(async () => {
    await overwatch.stop('the test is over');
    await rm(folder, { recursive: true, force: true });
  });
  const dig = async (...words: string[]) =>
    (await promisify(execFile)('dig', ['@127.0.0.1', '-p', `${overwatch.dnsPort}`, ...words])).stdout;

  assert.doesNotMatch(await dig('+nsid', service), /NSID/);
  await writeFile(path, JSON.stringify(settings(folder, { nsid: true })), { mode: 0o600 });
  assert.equal((await overwatch.reload({ actor: someone, force: false })).applied, true);
  for (const transport of ['+notcp', '+tcp']) {
    assert.match(await dig(transport, '+nsid', service), /COOKIE: .*good.*NSID: [ 0-9a-f]+\("overwatch-1"\).*127\.0\.0\.7/s);
    assert.match(await dig(transport, '+nsid', 'other.test'), /REFUSED.*EDE: 20 \(Not Authoritative\).*NSID: [ 0-9a-f]+\("overwatch-1"\)/s);
    assert.doesNotMatch(await dig(transport, service), /NSID|EDE/);
  }
});
