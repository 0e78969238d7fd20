/** Two hosts whose zone stays at the mock of Cloudflare: its faults, and the number of requests that it gets. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { hostOfServer, providerServers } from '../../src/simulation/parties.ts';
import type { DnsProvider } from '../../src/simulation/publishing/provider-zone.ts';
import { secondZone } from '../../src/simulation/publishing/served-zone.ts';
import { createCloudflareApi, editToken } from '../support/cloudflare-api.ts';
import { changesIn, judged, judgedAsUnwritten, recordsIn, startUnjudged, trialOf } from './provider-zones.ts';
import { primary, service, standby } from './shared-hosts.ts';

const zone = 'example.com';
const statuses = { errors: 500, token: 403, rate_limit: 429 };

function dnsProvider(now: () => number): DnsProvider & { readonly arrivals: readonly number[] } {
  const api = createCloudflareApi({ zones: [zone], now, recordsMax: 1_000, nameservers: providerServers.map(hostOfServer) });
  return {
    port: 80,
    token: editToken,
    arrivals: api.arrivals,
    flags: (address) => ['--provider', 'cloudflare', '--provider-url', `http://${address}/client/v4`],
    records: () => api.storedIn(zone),
    replace(name, type, contents) {
      if (name.endsWith(secondZone)) return;
      const deletes = api.storedIn(zone).filter((record) => record.name === name && record.type === type);
      api.change(zone, { deletes, posts: contents.map((content) => ({ name, type, content, ttl: 300 })) });
    },
    createServer: (admit) =>
      createServer(async (request, response) => {
        const body = await text(request).catch(() => undefined);
        if (body === undefined) return;
        admit(request.socket.remoteAddress, request.method !== 'GET', async (fault) => {
          if (fault === undefined) await api.handle(request, body, response);
          else response.writeHead(statuses[fault], fault === 'rate_limit' ? { 'retry-after': 60 } : {}).end();
        });
      }),
  };
}

const atCloudflare = (duration: string, steps: readonly object[]) => trialOf(duration, steps, { dnsProvider });

test('the standby is at Cloudflare within 30 s if the host of the writer loses power, and clients follow with a TTL of 60 s', async () => {
  const report = await judged(atCloudflare('160s', [{ at: '60s', power_cut: 'ow-1' }]), ['dark-host-is-replaced', 'foreign-records-stay']);
  assert.deepEqual(recordsIn(report), [standby]);
  assert(changesIn(report)[0].seconds <= 90);
  const failedForMs = report.clients[0].lastFailure - report.from - 60_000;
  assert(failedForMs > 40_000 && failedForMs <= 90_000, `${failedForMs} ms`);
});

test('a failover is critical during a rate limit, and is written after it', async () => {
  const steps = [
    { at: '50s', for: '130s', provider_fails: 'rate_limit' },
    { at: '60s', down: primary },
  ];
  assert.deepEqual(recordsIn(await judgedAsUnwritten(atCloudflare('250s', steps), 60 + 60)), [standby]);
});

test('a late request of the former writer leaves a working address', async () => {
  const steps = [
    { at: '55s', for: '100s', late_updates: 'ow-1' },
    { at: '60s', for: '50s', down: primary },
    { at: '140s', down: standby },
  ];
  assert.equal(recordsIn(await judged(atCloudflare('280s', steps), ['published-records-follow'])).at(-1), primary);
});

test('a host is safe to stop only after the TTL of Cloudflare, which exceeds that of the name', async () => {
  const steps = [{ at: '50s', run: { on: 'ow-2', command: 'drain ow-1 --reason work --wait' } }];
  await judged(atCloudflare('150s', steps), ['safe-to-stop-is-true']);
});

async function startWithNames(nameCount: number) {
  const trial = atCloudflare('1m', []);
  const one = trial.configuration;
  const names = Array.from({ length: nameCount }, (_, index) => `${index}-${service}`);
  const configuration = {
    ...one,
    domains: names.map((name) => ({ ...one.domains[0], name })),
    regions: one.regions.map((region) => ({ ...region, servers: names.map((name) => ({ ...region.servers[0], service: name })) })),
  };
  const { world, provider, overwatches, api } = await startUnjudged({ ...trial, configuration });
  const countOf = (address: string): number => provider.records().filter(({ content }) => content === address).length;
  assert.equal(countOf(primary), nameCount);
  return { world, provider, overwatches, arrivals: api.arrivals, countOf };
}

test('the CNAME of an emergency page stays until a server works', async () => {
  const { world, api, overwatches } = await startUnjudged(atCloudflare('1m', []));
  const served = () => api.records().flatMap(({ name, type, content }) => (name === service && /^(?:A|CNAME)$/.test(type) ? content : []));
  function redirect(): void {
    for (const type of ['A', 'TXT', 'MX']) api.replace(service, type, []);
    api.replace(service, 'CNAME', ['sorry.example.net']);
  }
  // Only a name that `add` has taken over gets its addresses back in place of a CNAME.
  redirect();
  const { code, stdout, stderr } = await overwatches[0].machine.run(['add', service]);
  assert.equal(code, 0, stdout + stderr);
  await world.pass(5_000);
  assert.deepEqual(served(), [primary]);
  const repair = world.servers.disturb(
    [primary, standby].map((address) => ({ address, port: 80 })),
    { kind: 'down' },
  );
  await world.pass(20_000);
  redirect();
  await world.pass(130_000);
  assert.deepEqual(served(), ['sorry.example.net']);
  repair();
  await world.pass(30_000);
  assert.deepEqual(served(), [primary]);
});

test('a quiet hour writes nothing', async () => {
  const { world, provider, arrivals } = await startWithNames(1);
  const [minutes, before] = [60, arrivals.length];
  provider.takeWrites();
  await world.pass(minutes * 60_000);
  assert.equal(provider.takeWrites().length, 0);
  assert(arrivals.length - before <= 10 * minutes, `${arrivals.length - before} reads`);
});

test('a partition with 100 names, and the loss of the writer after it, stay under half of 1,200 requests in five minutes', async (t) => {
  const { world, overwatches, arrivals, countOf } = await startWithNames(100);
  world.network.cut({ from: 'ow-1', to: 'ow-2' });
  await world.pass(30_000);
  assert.deepEqual([countOf(primary), countOf(standby)], [100, 100]);
  await world.pass(240_000);
  overwatches[0].end('power-cut');
  await world.pass(30_000);
  assert.deepEqual([countOf(primary), countOf(standby)], [0, 100]);
  const most = Math.max(...arrivals.map((at) => arrivals.filter((other) => other >= at && other < at + 300_000).length));
  t.diagnostic(`${most} requests`);
  assert(most < 600, `${most} requests`);
});
