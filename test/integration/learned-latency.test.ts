/**
 * Agents of two regions report the latency of client networks to a complete overwatch: DNS sends each network to its nearest region, also
 * after a restart, and explains it. Some queries explore the other region. An agent that reports a false latency changes nothing.
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { decode } from 'dns-packet';
import { pino } from 'pino';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { api, freePort } from '../e2e/overwatch-process.ts';
import { app, configurationOf } from '../support/given.ts';
import { until } from '../support/until.ts';
import { query, subnetOption } from '../unit/dns/authority/demo.ts';
import { gossipKey, handDrivenAgent } from './hand-driven-agent.ts';

const servers = { eu: '127.0.0.11', us: '127.0.0.12' } as const;

/** How often each address is the answer for clients of 10.1.2.0/24, and the last scope. */
async function ask(port: number, queries: number): Promise<{ readonly counts: Readonly<Record<string, number>>; readonly scope: number }> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  const counts: Record<string, number> = {};
  let scope = -1;
  for (let index = 0; index < queries; index += 1) {
    socket.send(query(app, { edns: { options: subnetOption(1, 24, 0, [10, 1, 2]) } }), port, '127.0.0.1');
    const [reply] = (await once(socket, 'message', { signal: AbortSignal.timeout(10_000) })) as [Buffer];
    const { answers = [], additionals = [] } = decode(reply);
    for (const answer of answers) if (answer.type === 'A') counts[answer.data] = (counts[answer.data] ?? 0) + 1;
    for (const record of additionals)
      if (record.type === 'OPT')
        for (const option of record.options) if ('scopePrefixLength' in option) scope = option.scopePrefixLength ?? -1;
  }
  socket.close();
  return { counts, scope };
}

test('learned latency decides where clients connect', async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-latency-'));
  const gossipPort = await freePort();
  const configuration = configurationOf({
    overwatch: {
      data_dir: join(folder, 'data'),
      identity: { node_id: 'overwatch-1' },
      validation: { enabled: false },
      gossip: { bind_address: `127.0.0.1:${gossipPort}`, encryption_key: gossipKey, preset: 'local' },
      agent_tokens: { [app]: 'a token of app, long enough' },
      geolocation: { default_region: 'eu' },
      latency_learning: { exploration_percent: 4 },
    },
    dns: { listen_address: '127.0.0.1:0', zones: ['example.com'] },
    regions: Object.entries(servers).map(([name, address]) => ({ name, servers: [{ service: app, address }] })),
    domains: [{ name: app, regions: ['eu', 'us'], routing_algorithm: 'learned_latency' }],
    api: { enabled: true, address: '127.0.0.1:0' },
    metrics: { enabled: true, address: '127.0.0.13:0' },
  });
  const start = () =>
    startOverwatch(
      { path: join(folder, 'config.yaml'), configuration, version: '1.2.3', logger: pino({ level: 'silent' }) },
      machineNodeHost,
    );
  let overwatch = await start();
  context.after(async () => {
    await overwatch.stop('the test is over');
    await rm(folder, { recursive: true });
  });
  const answeredBy = (address: string) =>
    until(`clients get ${address}`, async () => ((await ask(overwatch.dnsPort, 10)).counts[address] ?? 0) >= 8);

  await answeredBy(servers.eu);
  const enter = async (fields: object) => {
    const body = JSON.stringify({ subnet: '10.1.2.0/24', backend: app, region: 'us', latency_ms: 5, samples: 3, ...fields });
    const url = `http://127.0.0.1:${overwatch.apiPort}/api/v1/overwatch/latency`;
    const response = await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
    const { message, error } = (await response.json()) as { message?: string; error?: string };
    return `${response.status} ${message ?? error}`;
  };
  assert.match(await enter({ subnet: '10.1.0.0/16' }), /^400 .*expected a \/24/);
  assert.match(await enter({ region: 'asia' }), /^422 .*has no region asia/);
  assert.match(await enter({}), /^201 .*no effect until 10.1.2.0\/24 has the latency of a second region/);
  assert.match(await enter({ region: 'eu', latency_ms: 70 }), /^201 .*the nearest region of 10.1.2.0\/24 is us/);
  await answeredBy(servers.us);
  await overwatch.stop('restart');
  overwatch = await start();
  await answeredBy(servers.us);
  await enter({ latency_ms: 300 });
  await answeredBy(servers.eu);

  const report = async (name: string, region: string, rttUs: number) => {
    const agent = await handDrivenAgent(context, {
      agent: name,
      region,
      tokens: { [app]: 'a token of app, long enough' },
      overwatch: { name: 'overwatch-1', port: gossipPort },
    });
    assert.equal(await agent.introduce(), 'welcomed');
    agent.latencies([{ network: '10.1.2.0/24', rttUs, samples: 5 }]);
  };
  await report('web-eu', 'eu', 95_000);
  await report('web-us', 'us', 10_000);
  await answeredBy(servers.us);

  // A second agent of eu reports a false latency, which attracts no clients.
  await report('liar', 'eu', 1);
  await until('the false latency is received', async () => {
    const url = `http://127.0.0.1:${overwatch.apiPort}/api/v1/overwatch/latency`;
    const { entries } = (await api<{ entries: readonly { backend: string }[] }>(url)).body;
    return entries.some(({ backend }) => backend === 'liar');
  });

  const explorations = async () => {
    const text = await (await fetch(`http://127.0.0.13:${overwatch.metricsPort}/metrics`)).text();
    assert.match(text, /^opengslb_overwatch_latency_table_entries_total 1$/m);
    return Number(/^opengslb_routing_explorations_total (\d+)$/m.exec(text)?.[1]);
  };
  const before = await explorations();
  const { counts, scope } = await ask(overwatch.dnsPort, 2_000);
  assert.equal(scope, 24);
  const explored = (await explorations()) - before;
  // 80 are expected, and half of them get the answer of the nearest region.
  assert.ok(explored > 30 && explored < 150, `${explored} of 2,000 queries explore`);
  const others = counts[servers.eu] ?? 0;
  assert.ok(others > 5 && others < explored, `${others} of ${explored} get the other region`);

  await overwatch.stop('restart');
  overwatch = await start();
  await answeredBy(servers.us);
  const { body } = await api<{ client: { explanation: string } }>(
    `http://127.0.0.1:${overwatch.apiPort}/api/v1/services/${app}/answers?client=10.1.2.0/24`,
  );
  const measured = 'measured latency: us 10.0 ms (5 samples), eu 95.0 ms (10 samples); receives the answer of us';
  const alone = 'in us, only agent web-us measured this network, and it alone sends 100 % of all measured networks there';
  assert.equal(body.client.explanation, `${measured}; ${alone}`);
});
