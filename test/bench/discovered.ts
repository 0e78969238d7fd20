/**
 * Cost of discovered services for an overwatch with a publisher for Traefik: each of 1,000 agents adds a service, and then reports a change of
 * its health each second. Traefik's requests are one each second, five times as many as by default.
 */
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { acknowledgment, startOverwatchProcess } from '../e2e/overwatch-process.ts';
import { benchAddress } from './load/addresses.ts';
import { benchToken } from './load/agent-names.ts';
import { costOf } from './load/child.ts';
import { startSimulatedAgents } from './load/simulated-agents.ts';

const seconds = Number(process.env.BENCH_SECONDS ?? 30);
const count = Number(process.argv[2] ?? 1_000);
const wildcard = '*.bench.local';
const key = randomBytes(32).toString('base64');
const folder = await mkdtemp(join(tmpdir(), 'opengslb-discovered-'));
const path = join(folder, 'config.yaml');
const configuration = {
  overwatch: {
    identity: { node_id: 'bench' },
    data_dir: join(folder, 'data'),
    validation: { enabled: false },
    dnssec: { enabled: false, security_acknowledgment: acknowledgment },
    agent_tokens: { [wildcard]: benchToken },
    gossip: { bind_address: '127.0.0.1:0', encryption_key: key, preset: 'local' },
  },
  dns: { listen_address: '127.0.0.1:0', zones: ['bench.local'] },
  regions: [{ name: 'r', servers: [{ service: wildcard, address: '127.0.0.1' }] }],
  domains: [{ name: wildcard, regions: ['r'], discover: true }],
  api: { enabled: true, address: '127.0.0.1:0' },
  metrics: { enabled: true, address: '127.0.0.2:0' },
  publishers: { traefik: { address: '127.0.0.1:0' } },
};
await writeFile(path, JSON.stringify(configuration), { mode: 0o600 });
const overwatch = await startOverwatchProcess(path);
try {
  const lines = overwatch.output().split('\n');
  const logged = (message: string) => JSON.parse(lines.find((line) => line.includes(`"${message}"`)) ?? '{}');
  const gossipPort = Number(/\d+$/.exec(logged('serving').gossip)?.[0]);
  const url = `http://127.0.0.1:${logged('serving Traefik documents').port}/api/providers/http`;
  const metricsPort = /\d+$/.exec(logged('serving').metrics)?.[0];
  const received = async () => {
    const text = await (await fetch(`http://127.0.0.2:${metricsPort}/metrics`)).text();
    return Number(/^opengslb_overwatch_agent_messages_received_total\{type="heartbeat"\} (\d+)$/m.exec(text)?.[1]);
  };
  const names = Array.from({ length: count }, (_, index) => ({
    name: `agent-${index}`,
    service: `app${index}.bench.local`,
    address: benchAddress(index),
  }));
  const agents = await startSimulatedAgents({ agents: names, key, gossipPort, token: benchToken });
  const receivedBefore = await received();
  const before = costOf(overwatch.pid);
  const began = performance.now();
  let sent = 0;
  for (let fetched = 0; performance.now() - began < seconds * 1_000; await setTimeout(5)) {
    const passed = performance.now() - began;
    for (; sent < (passed / 1_000) * count; sent += 1) agents.heartbeat(sent % count, { healthy: Math.floor(sent / count) % 2 === 1 });
    if (passed < fetched * 1_000) continue;
    fetched += 1;
    await (await fetch(url)).arrayBuffer();
  }
  const ms = performance.now() - began;
  const cost = costOf(overwatch.pid);
  const changes = (await received()) - receivedBefore;
  const document = (await (await fetch(url)).json()) as { readonly http: { readonly routers: object } };
  console.log(
    `${Object.keys(document.http.routers).length} services, ${((1_000 * changes) / ms).toFixed(0)} changes/s (${sent - changes} lost):`,
    `${((100 * (cost.cpuMs - before.cpuMs)) / ms).toFixed(1)} % of a core, ${((cost.cpuMs - before.cpuMs) / changes).toFixed(2)} ms per change,`,
    `${before.rssMiB.toFixed(0)} MiB before, ${cost.rssMiB.toFixed(0)} MiB after`,
  );
  await agents.close();
} finally {
  await overwatch.end('SIGTERM');
  await rm(folder, { recursive: true, force: true });
}
