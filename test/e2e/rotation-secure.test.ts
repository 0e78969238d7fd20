/**
 * A key rotation as resolvers see it: a real overwatch rotates keys, its parent is a signed zone on two NSD servers, and
 * validating resolvers with the parent's key as their only trust anchor send all queries continuously. One has no cache, one
 * keeps its cache, and one is behind a non-validating cache, which mixes records from different times. Every answer must be
 * secure.
 *
 *     zone             its parent
 *     punctual.test    publishes the DS record when CDS requests it, on both servers
 *     late.test        publishes it much later, and on one of its servers later than on the other
 *     never.test       never publishes it
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { types } from '../../src/dns/protocol/codes.ts';
import { type ParentZone, startParentZone } from '../support/parent-zone.ts';
import { missing } from '../support/programs.ts';
import { startUnbound, type Unbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { api, freePort, type RunningOverwatch, runProgram, startOverwatchProcess } from './overwatch-process.ts';

const skip = missing('nsd') || missing('unbound') || missing('ldns-signzone', 'ldnsutils') || missing('dig', 'dnsutils');
const parent = 'test';
const [punctual, late, never] = ['punctual.test', 'late.test', 'never.test'] as const;
const zones = [punctual, late, never] as const;
type ZoneName = (typeof zones)[number];

/** Names to query below a zone; `#` is replaced by a different number each time. */
const questions: readonly (readonly [name: string, type: keyof typeof types, rcode: string])[] = [
  ['app.', 'A', 'NOERROR'],
  ['app.', 'AAAA', 'NOERROR'],
  ['text.', 'TXT', 'NOERROR'],
  ['nowhere.', 'A', 'NXDOMAIN'],
  ['n#.', 'A', 'NXDOMAIN'],
  ['', 'SOA', 'NOERROR'],
  ['', 'NS', 'NOERROR'],
];

interface Status {
  readonly zones: readonly {
    readonly zone: string;
    readonly next_step: string | null;
    readonly parent: { readonly result: string; readonly message: string } | null;
  }[];
  readonly keys: readonly { readonly zone: string; readonly key_tag: number; readonly stage: string }[];
}

describe('a key rotation', { skip }, () => {
  let folder = '';
  let parentZone: ParentZone;
  let overwatch: RunningOverwatch;
  let resolvers: Readonly<Record<string, Unbound>> = {};
  let metricsPort = 0;
  const ds: Record<ZoneName, readonly string[]> = { [punctual]: [], [late]: [], [never]: [] };
  /** The stages of each zone, and the number of rounds in which all answers were secure. */
  const rounds = new Map<ZoneName, Map<string, number>>(zones.map((zone) => [zone, new Map()]));
  const insecure: string[] = [];
  let asking: Promise<void> | undefined;
  let isOver = false;

  /** As of the latest round of queries: the API has a rate limit. */
  let status: Status = { zones: [], keys: [] };
  async function look(): Promise<Status> {
    const { status: code, body } = await api<Status>(`${overwatch.apiUrl}/dnssec/status`);
    assert.equal(code, 200);
    status = body;
    return body;
  }
  const stagesIn = ({ keys }: Status, zone: string) =>
    keys
      .filter((key) => key.zone === zone)
      .map(({ stage }) => stage)
      .join(' ');
  const shown = (zone: ZoneName) => ({ ...status.zones.find((one) => one.zone === zone), stages: stagesIn(status, zone) });
  const whenSecure = (holds: boolean) => {
    assert.deepEqual(insecure, []);
    return holds || undefined;
  };
  const reaches = (zone: ZoneName, stages: string) =>
    until(`${zone} is ${stages}`, () => whenSecure(shown(zone).stages === stages), { withinMs: 30_000 });
  const enoughRounds = (zone: ZoneName, stages: string) =>
    until(`queries for ${zone} while it is ${stages}`, () => whenSecure((rounds.get(zone)?.get(stages) ?? 0) >= 2));

  /** The DS records that the zone requests from its parent, as an operator gets them. */
  function cdsOf(zone: ZoneName): readonly string[] {
    const asked = ['@127.0.0.1', '-p', String(overwatch.dnsPort), '+short', zone, 'CDS'];
    return spawnSync('dig', asked, { encoding: 'utf8' })
      .stdout.split('\n')
      .filter((line) => line !== '');
  }
  /** The DS records that an operator copies by hand: only the data, without owner and TTL. */
  async function dsByHand(zone: ZoneName): Promise<readonly string[]> {
    const { stdout } = await runProgram('dnssec', 'ds', '--zone', zone, '--api', overwatch.apiUrl.replace('/api/v1', ''));
    return stdout
      .trim()
      .split('\n')
      .map((line) => line.replace(/^.* IN DS /, ''));
  }

  async function askOnce(number: number): Promise<void> {
    const before = status;
    const asked = zones.flatMap((zone) =>
      Object.entries(resolvers).flatMap(([resolverName, resolver]) =>
        questions.map(async ([below, type, rcode]) => {
          const name = `${below.replace('#', String(number))}${zone}`;
          const reply = await resolver.ask(name, types[type]);
          if (reply.rcode === rcode && reply.isSecure) return;
          insecure.push(
            `${resolverName}, ${stagesIn(before, zone)}: ${name} ${type} is ${reply.rcode}${reply.isSecure ? '' : ', not secure'}`,
          );
        }),
      ),
    );
    await Promise.all(asked);
    const now = await look();
    for (const zone of zones) {
      const [stages, counts] = [stagesIn(before, zone), rounds.get(zone) as Map<string, number>];
      // A round during which the stage changed does not count.
      if (stages === stagesIn(now, zone)) counts.set(stages, (counts.get(stages) ?? 0) + 1);
    }
  }
  /** A few rounds per second; in each, every resolver gets every query. */
  async function askAllTheTime(): Promise<void> {
    await look();
    for (let number = 0; !isOver && insecure.length === 0; number += 1) {
      await askOnce(number);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'opengslb-rotation-'));
    parentZone = await startParentZone({ folder: join(folder, 'parent'), zone: parent, children: zones, servers: 2, dsTtlSeconds: 6 }, {});
    metricsPort = await freePort();
    const configFile = join(folder, 'config.yaml');
    await writeFile(configFile, configuration(join(folder, 'data'), parentZone.ports, metricsPort), { mode: 0o600 });
    overwatch = await startOverwatchProcess(configFile);
    Object.assign(ds, Object.fromEntries(await Promise.all(zones.map(async (zone) => [zone, await dsByHand(zone)]))));
    await parentZone.publish(ds);
    const { anchor, ports } = parentZone;
    const stubs = { [parent]: ports, ...Object.fromEntries(zones.map((zone) => [zone, [overwatch.dnsPort]])) };
    await mkdir(join(folder, 'unbound'));
    const own = { folder: join(folder, 'unbound'), anchor };
    const cache = await startUnbound({ folder: own.folder, name: 'cache', stubs, caches: true });
    others.push(cache);
    resolvers = {
      'without a cache': await startUnbound({ ...own, name: 'fresh', stubs }),
      'with a cache': await startUnbound({ ...own, name: 'warm', stubs, caches: true }),
      'behind a non-validating cache': await startUnbound({ ...own, name: 'behind', forwardTo: cache.port }),
    };
    await until('every server of the parent serves the first DS record', async () => {
      const reply = await Promise.all(Object.values(resolvers).map((resolver) => resolver.ask(`app.${never}`, types.A)));
      return reply.every(({ isSecure }) => isSecure);
    });
  });
  const others: Unbound[] = [];
  after(async () => {
    isOver = true;
    await asking?.catch(() => {});
    await Promise.all([...Object.values(resolvers), ...others].map((resolver) => resolver.end()));
    await overwatch?.end('SIGTERM');
    await parentZone?.end();
    await rm(folder, { recursive: true, force: true });
  });

  it('starts with secure answers', { timeout: 30_000 }, async () => {
    asking = askAllTheTime();
    asking.catch(() => {});
    for (const zone of zones) await enoughRounds(zone, 'active');
  });

  it('continues immediately when the parent publishes the DS record', { timeout: 60_000 }, async () => {
    const api = ['--api', overwatch.apiUrl.replace('/api/v1', '')];
    const results = await Promise.all(zones.map((zone) => runProgram('dnssec', 'rotate', zone, ...api)));
    for (const { code, stderr } of results) assert.equal(code, 0, stderr);
    for (const zone of zones) await reaches(zone, 'active announced');
    await enoughRounds(punctual, 'active announced');
    const asksFor = cdsOf(punctual);
    assert.equal(asksFor.length, 1);
    assert.notDeepEqual(asksFor, ds[punctual]);
    ds[punctual] = asksFor;
    await parentZone.publish(ds);
    await reaches(punctual, 'active trusted');
  });

  it('waits for a slow parent, and for each of its servers', { timeout: 60_000 }, async () => {
    const before = shown(late);
    assert.equal(before.stages, 'active announced', 'the rotation of the other zone continued');
    const both = await dsByHand(late);
    assert.equal(both.length, 2, 'the DS records of the old and the new key');
    ds[late] = both.filter((record) => !ds[late].includes(record));
    await parentZone.publish(ds, 0);
    const looksBefore = await looks();
    await until('the parent was checked several more times', async () => (await looks()) > looksBefore + 5);
    const between = shown(late);
    assert.equal(between.stages, 'active announced');
    assert.match(between.parent?.message ?? '', new RegExp(`^127.0.0.1:${parentZone.ports[1]} publishes the DS of key \\d+$`));
    await parentZone.publish(ds, 1);
    await reaches(late, 'retiring active');
    await enoughRounds(late, 'retiring active');
    await reaches(late, 'active');
  });

  it('reports the missing DS record when the parent is inactive', { timeout: 30_000 }, async () => {
    await enoughRounds(never, 'active announced');
    const { stages, next_step: waitsFor, parent: look } = shown(never);
    assert.deepEqual([stages, waitsFor, look?.result], ['active announced', 'ask-parent', 'waiting']);
    const old = ds[never][0]?.split(' ')[0];
    assert.match(look?.message ?? '', new RegExp(`^127.0.0.1:\\d+ publishes the DS of key ${old}$`));
    const successor = status.keys.find((key) => key.zone === never && key.stage === 'announced')?.key_tag;
    assert.match(
      await metrics(),
      new RegExp(`^opengslb_dnssec_key_stage\\{zone="never.test",key_tag="${successor}",stage="announced"\\} 1$`, 'm'),
    );
    const { stdout } = await runProgram('dnssec', 'status', '--api', overwatch.apiUrl.replace('/api/v1', ''));
    assert.match(stdout, new RegExp(`never\\.test .* waiting for the parent: 127.0.0.1:\\d+ publishes the DS of key ${old}`));
  });

  it('keeps all answers secure at every time, for every resolver', { timeout: 30_000 }, async () => {
    await reaches(punctual, 'active');
    for (const zone of [punctual, late]) {
      const seen = [...(rounds.get(zone) ?? [])].map(([stages]) => stages);
      assert.deepEqual(seen, ['active', 'active published', 'active announced', 'active trusted', 'retiring active']);
    }
    isOver = true;
    await asking;
    assert.deepEqual(insecure, []);
    for (const [zone, counts] of rounds) for (const [stages, count] of counts) assert(count > 1, `${zone} while ${stages}`);
    assert.equal(
      spawnSync('dig', ['@127.0.0.1', '-p', String(overwatch.dnsPort), '+short', punctual, 'DNSKEY'])
        .stdout.toString()
        .trim()
        .split('\n').length,
      1,
    );
  });

  async function metrics(): Promise<string> {
    return (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  }
  async function looks(): Promise<number> {
    return [...(await metrics()).matchAll(/^opengslb_dnssec_parent_queries_total\{[^}]*\} (\d+)$/gm)].reduce(
      (sum, [, count]) => sum + Number(count),
      0,
    );
  }
});

/** TTLs of seconds, for short waits. */
function configuration(dataDirectory: string, parents: readonly number[], metricsPort: number): string {
  return [
    'overwatch:',
    '  identity: { node_id: overwatch-1 }',
    `  data_dir: ${dataDirectory}`,
    '  validation: { enabled: false }',
    '  dnssec:',
    '    dnskey_ttl: 2s',
    '    parent_interval: 1s',
    `    parents: [{ zone: ${parent}, servers: [${parents.map((port) => `"127.0.0.1:${port}"`).join(', ')}] }]`,
    'dns:',
    '  listen_address: 127.0.0.1:0',
    '  default_ttl: 1',
    '  apex_ttl: 2',
    '  zones:',
    ...zones.map((zone) => `    - { name: ${zone}, records: [{ name: text, type: TXT, text: hello, ttl: 3 }] }`),
    'regions:',
    '  - name: eu',
    '    servers:',
    ...zones.map((zone) => `      - { service: app.${zone}, address: 192.0.2.1, port: 80 }`),
    'domains:',
    ...zones.map((zone) => `  - { name: app.${zone}, regions: [eu], ttl: 1 }`),
    'api: { enabled: true, address: "127.0.0.1:0" }',
    `metrics: { enabled: true, address: "127.0.0.1:${metricsPort}" }`,
    '',
  ].join('\n');
}
