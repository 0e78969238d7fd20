/**
 * A key rotation as real resolvers see it. The parent is a signed zone on NSD, and its key is their only trust anchor. One resolver has
 * no cache, one keeps its cache, and one is behind a non-validating cache, which mixes records from different times.
 * `test/simulation/key-rotation.test.ts` and `key-sync.test.ts` have slow parents and several overwatches.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { types } from '../../src/dns/protocol/codes.ts';
import { startParentZone } from '../support/parent-zone.ts';
import { missing } from '../support/programs.ts';
import { startUnbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { api, startOverwatchProcess } from './overwatch-process.ts';

const skip = missing('nsd') || missing('unbound') || missing('ldns-signzone', 'ldnsutils') || missing('dig', 'dnsutils');
const zone = 'gslb.test';

/** Names to query below the zone; `#` is replaced by a different number each time. */
const questions = [
  ['app.', 'A', 'NOERROR'],
  ['app.', 'AAAA', 'NOERROR'],
  ['text.', 'TXT', 'NOERROR'],
  ['nowhere.', 'A', 'NXDOMAIN'],
  ['n#.', 'A', 'NXDOMAIN'],
  ['', 'SOA', 'NOERROR'],
  ['', 'NS', 'NOERROR'],
] as const;

/** TTLs of seconds, for short waits. */
const configuration = (dataDirectory: string, parentPort: number) => `
overwatch:
  data_dir: ${dataDirectory}
  validation: { enabled: false }
  dnssec: { dnskey_ttl: 2s, parent_interval: 1s, parents: [{ zone: test, servers: ["127.0.0.1:${parentPort}"] }] }
dns:
  listen_address: 127.0.0.1:0
  default_ttl: 1
  apex_ttl: 2
  zones: [{ name: ${zone}, records: [{ name: text, type: TXT, text: hello, ttl: 3 }] }]
regions: [{ name: eu, servers: [{ service: app.${zone}, address: 192.0.2.1, port: 80 }] }]
domains: [{ name: app.${zone}, regions: [eu], ttl: 1 }]
api: { enabled: true, address: "127.0.0.1:0" }`;

it('a key rotation keeps all answers secure at every time, for every resolver', { skip }, async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-rotation-'));
  const started: { end(signal: 'SIGTERM'): Promise<unknown> }[] = [];
  const keep = <T extends (typeof started)[number]>(server: T) => (started[started.length] = server);
  context.after(async () => {
    await Promise.all(started.map((server) => server.end('SIGTERM')));
    await rm(folder, { recursive: true, force: true });
  });
  const parent = keep(await startParentZone({ folder: join(folder, 'parent'), zone: 'test', children: [zone], dsTtlSeconds: 4 }, {}));
  await writeFile(join(folder, 'config.yaml'), configuration(join(folder, 'data'), parent.ports[0]), { mode: 0o600 });
  const { apiUrl, dnsPort } = keep(await startOverwatchProcess(join(folder, 'config.yaml')));
  const [{ ds_record: firstDs }] = (await api<{ ds_records: { ds_record: string }[] }>(`${apiUrl}/dnssec/ds`)).body.ds_records;
  await parent.publish({ [zone]: [firstDs.replace(/^.* IN DS /, '')] });

  const [stubs, validating] = [
    { test: parent.ports, [zone]: [dnsPort] },
    { folder, anchor: parent.anchor },
  ];
  const cache = keep(await startUnbound({ folder, name: 'cache', stubs, caches: true }));
  const resolvers = Object.entries({
    'without a cache': keep(await startUnbound({ ...validating, name: 'fresh', stubs })),
    'with a cache': keep(await startUnbound({ ...validating, name: 'warm', stubs, caches: true })),
    'behind a non-validating cache': keep(await startUnbound({ ...validating, name: 'behind', forwardTo: cache.port })),
  });
  for (const [, resolver] of resolvers)
    await until('the first DS record', async () => (await resolver.ask(`app.${zone}`, types.A)).isSecure);

  const seen = new Set<string>();
  let rounds = 0;
  /** Sends every query to every resolver, and returns the stages of the keys. */
  async function round(): Promise<string> {
    const { keys } = (await api<{ keys: { stage: string }[] }>(`${apiUrl}/dnssec/status`)).body;
    const stages = keys.map(({ stage }) => stage).join(' ');
    seen.add(stages);
    rounds += 1;
    for (const [which, resolver] of resolvers)
      for (const [labels, type, rcode] of questions) {
        const reply = await resolver.ask(labels.replace('#', String(rounds)) + zone, types[type]);
        assert.deepEqual([reply.rcode, reply.isSecure], [rcode, true], `${which}, ${stages}: ${labels} ${type}`);
      }
    return stages;
  }
  const reach = (stages: string) => until(stages, async () => (await round()) === stages, { pause: 100, withinMs: 60_000 });

  await reach('active');
  assert.equal((await api(`${apiUrl}/dnssec/rotate`, 'POST', { zone })).status, 200);
  await reach('active announced');
  const cds = () =>
    execFileSync('dig', ['@127.0.0.1', '-p', String(dnsPort), '+short', zone, 'CDS'], { encoding: 'utf8' }).trim() || undefined;
  await parent.publish({ [zone]: [await until('the CDS record', cds)] });
  await reach('active');
  assert.deepEqual([...seen], ['active', 'active published', 'active announced', 'active trusted', 'retiring active']);
});
