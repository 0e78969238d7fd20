/** Tools of others read the responses that the DNS server sends by dnstap. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { encode } from 'dns-packet';
import { pino } from 'pino';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { configurationOf } from '../support/given.ts';
import { missing } from '../support/programs.ts';
import { until } from '../support/until.ts';
import { askTcp, askUdp } from './nsd-server.ts';

const skip = missing('fstrm_capture', 'fstrm-bin') || missing('dnstap-ldns');
const service = 'app.example.com';

async function running(context: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-dnstap-'));
  const socket = join(folder, 'dnstap.sock');
  const configuration = configurationOf({
    overwatch: {
      data_dir: join(folder, 'data'),
      identity: { node_id: 'overwatch-1' },
      validation: { enabled: false },
    },
    dns: { listen_address: '127.0.0.1:0', zones: ['example.com'], dnstap: { socket } },
    regions: [{ name: 'eu', servers: [{ service, address: '127.0.0.7', port: 80 }] }],
    domains: [{ name: service, regions: ['eu'], ttl: 33 }],
    metrics: { enabled: true, address: '127.0.0.1:0' },
  });
  const overwatch = await startOverwatch({ path: '', configuration, version: '1.2.3', logger: pino({ level: 'silent' }) }, machineNodeHost);
  /** The lines of the metrics about dnstap. */
  const scrape = async () => {
    const text = await (await fetch(`http://127.0.0.1:${overwatch.metricsPort}/metrics`)).text();
    return text.split('\n').filter((line) => line.startsWith('opengslb_dnstap_'));
  };
  context.after(async () => {
    await overwatch.stop('the test is over');
    await rm(folder, { recursive: true, force: true });
  });
  return { folder, socket, overwatch, scrape };
}

const query = (id: number, name = service) => encode({ type: 'query', id, questions: [{ type: 'A', name }] });

test('a receiver gets each response once, over UDP and TCP', { skip }, async (context) => {
  const { folder, socket, overwatch, scrape } = await running(context);
  const file = join(folder, 'responses.fstrm');
  const receiver = spawn('fstrm_capture', ['-t', 'protobuf:dnstap.Dnstap', '-u', socket, '-w', file], { stdio: 'ignore' });
  context.after(() => receiver.kill('SIGKILL'));
  // The node connects again by itself, because the receiver was started later.
  await until('a connected receiver', async () => (await scrape()).includes('opengslb_dnstap_connected 1'));
  for (let id = 1; id <= 20; id += 1) await askUdp(overwatch.dnsPort, query(id));
  await askUdp(overwatch.dnsPort, query(21, 'missing.example.com'));
  await askTcp(overwatch.dnsPort, query(22));
  assert.deepEqual(await scrape(), ['opengslb_dnstap_connected 1', 'opengslb_dnstap_dropped_total 0']);
  await overwatch.stop('the test reads the file');
  receiver.kill('SIGTERM');
  await once(receiver, 'exit');

  // `2026-12-24 00:09:48.673000 AR 127.0.0.1 UDP 49b "app.example.com." IN A`
  const lines = execFileSync('dnstap-ldns', ['-q', '-r', file], { encoding: 'utf8' }).trim().split('\n');
  const responses = lines.map((line) => line.slice(line.indexOf('AR ')));
  assert.deepEqual(responses.sort(), [
    `AR 127.0.0.1 TCP 49b "${service}." IN A`,
    'AR 127.0.0.1 UDP 110b "missing.example.com." IN A',
    ...Array.from({ length: 20 }, () => `AR 127.0.0.1 UDP 49b "${service}." IN A`),
  ]);
  const detailed = execFileSync('dnstap-ldns', ['-y', '-r', file], { encoding: 'utf8' });
  assert.match(detailed, /identity: "overwatch-1"/);
  assert.match(detailed, /version: "opengslb 1\.2\.3"/);
  assert.match(detailed, /app\.example\.com\.\s+33\s+IN\s+A\s+127\.0\.0\.7/);
});

test('responses without a receiver are counted, and DNS is answered', { skip }, async (context) => {
  const { overwatch, scrape } = await running(context);
  for (let id = 1; id <= 5; id += 1) await askUdp(overwatch.dnsPort, query(id));
  await until('counted responses', async () => (await scrape()).includes('opengslb_dnstap_dropped_total 5'));
  assert.deepEqual(await scrape(), ['opengslb_dnstap_connected 0', 'opengslb_dnstap_dropped_total 5']);
});
