/**
 * `npm run bench traffic [names]`: the cost of recording while every name is queried from three regions in every ten seconds, without a
 * network. All names route by location.
 */

import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { hourMs, minuteMs } from '../../src/base/values/duration.ts';
import { createTableReaders } from '../../src/dns/server/table-readers.ts';
import { setupTraffic } from '../../src/nodes/features/traffic/setup.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { answersOf } from '../support/answers-of.ts';
import { at, configurationOf, configured, stateOf } from '../support/given.ts';
import { until } from '../support/until.ts';
import { query } from '../unit/dns/authority/demo.ts';

const names = Array.from({ length: Number(process.argv[2] ?? 100_000) }, (_, index) => `svc-${index}.example.com`);
const regions = ['fra', 'iad', 'sin'];
const mappings = regions.map((region, index) => ({ cidr: `10.${index}.0.0/16`, region }));
const configuration = configurationOf({
  overwatch: { validation: { enabled: false }, geolocation: { default_region: 'fra', custom_mappings: mappings } },
  dns: { zones: ['example.com'] },
  regions: regions.map((name, index) => ({ name, servers: names.map((service) => ({ service, address: `192.0.2.${index + 1}` })) })),
  domains: names.map((name) => ({ name, regions, routing_algorithm: 'geolocation' })),
});
const state = stateOf({ ...at(0), facts: configured(configuration) });
const readers = createTableReaders(answersOf(machine.network, state, undefined as never), 0);
const folder = mkdtempSync(join(tmpdir(), 'opengslb-traffic-'));
const end = Date.UTC(2027, 0, 1, 12);
const clock = virtualClock(end - 2 * minuteMs);
const node = { engine: { state }, world: { clock, log: { node: 'bench' } }, logger: console, folder, routes() {} };
const peers = { channel: { serve() {} }, exchange: { views: () => [] } };
const traffic = setupTraffic(
  { host: machineNodeHost, ...node, recentQueries: { restore() {} }, onStart: (start: () => void) => start() } as never,
  readers,
  peers as never,
  { onReport() {} },
);
const answer = readers.answerTcp({ random: Math.random, sample: 0, onSample() {}, onError: console.error });
const packets = names.map((name) => query(name));
const clients = regions.map((_, index) => ({ address: `10.${index}.0.1`, port: 1024, transport: 'tcp' }) as const);

async function measure(what: string, work: () => Promise<unknown>): Promise<void> {
  const [loop, before] = [monitorEventLoopDelay({ resolution: 1 }), process.cpuUsage()];
  loop.enable();
  await work();
  const { user, system } = process.cpuUsage(before);
  console.log(`${what}: CPU ${((user + system) / 1_000).toFixed(0)} ms, longest delay ${(loop.max / 1e6).toFixed(0)} ms`);
  loop.disable();
}

const stored = join(folder, 'traffic', 'v1');
const has = (ending: string) => async () =>
  readdirSync(folder, { recursive: true }).some((name) => String(name).endsWith(ending)) || undefined;
const history = () => traffic.history({ period: [end - hourMs, end], steps: 360, service: names[0] });
for (let step = 1; step <= 12; step += 1) {
  for (const packet of packets)
    for (const client of clients) for (let left = Math.random() * 3; left > 0; left -= 1) answer(packet, client);
  await measure(`step ${step}${step % 6 === 0 ? ', with its files' : ''}`, async () => {
    await clock.moveTo(clock.now() + 10_000);
    await history();
    if (step % 6 === 0) await until('it is stored', has(step === 6 ? '.minute' : '.hour'), { withinMs: 120_000 });
  });
}
await measure('history of one name', history);
await measure('busiest demand', () => traffic.busiestDemand(end - hourMs, end));
for (const name of readdirSync(stored))
  console.log(`${name}: ${(statSync(join(stored, name)).size / names.length).toFixed(0)} bytes for each name`);
rmSync(folder, { recursive: true });
