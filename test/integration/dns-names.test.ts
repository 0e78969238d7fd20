/** An overwatch looks up the DNS names of its servers with a real resolver: many names, large answers, and every kind of failure. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import { createAddressLookups } from '../../src/dns/resolution/address-lookup.ts';
import { resolutionLimits } from '../../src/dns/resolution/limits.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { serversIn, serversOf } from '../../src/projections/servers/registry.ts';
import { app, configurationOf } from '../support/given.ts';
import { type NameAnswers, startRecursiveResolver } from '../support/recursive-resolver.ts';
import { until } from '../support/until.ts';

async function resolverWith(context: TestContext, names: Readonly<Record<string, NameAnswers>>) {
  const resolver = await startRecursiveResolver(0, new Map(Object.entries(names)));
  context.after(() => resolver.close());
  return resolver;
}

const addressesIn = (network: string, count: number) =>
  Array.from({ length: count }, (_, index) => `${network}.${index >> 8}.${index & 255}`);

test('a lookup returns the addresses and the TTL, or the reason of its failure', { timeout: 60_000 }, async (context) => {
  const { endpoint } = await resolverWith(context, {
    'both.test': { A: ['192.0.2.1'], AAAA: ['2001:DB8::0:1', '::ffff:192.0.2.9'], ttl: 7 },
    'large.test': { A: addressesIn('10.0', 500), ttl: 9 },
    'none.test': {},
    'broken.test': 'SERVFAIL',
    'silent.test': 'silent',
  });
  const { lookUp } = createAddressLookups(machine);
  const both = { A: { addresses: ['192.0.2.1'], ttlSeconds: 7 }, AAAA: { addresses: ['2001:db8::1'], ttlSeconds: 7 } };
  assert.deepEqual(await lookUp('both.test', [endpoint]), both);
  const large = await lookUp('large.test', [endpoint]);
  const [used, ttlSeconds] = 'failure' in large.A ? [] : [large.A.addresses, large.A.ttlSeconds];
  assert.deepEqual(
    used,
    addressesIn('10.0', 500)
      .sort()
      .slice(0, resolutionLimits.addressesMax + 1),
    'over TCP',
  );
  assert.equal(ttlSeconds, 9, 'although Node does not return it for each of so many addresses');
  const none = { addresses: [], ttlSeconds: Infinity };
  assert.deepEqual(await lookUp('none.test', [endpoint]), { A: none, AAAA: none });
  for (const [name, failure, resolver] of [
    ['broken.test', 'SERVFAIL', endpoint],
    ['missing.test', 'NXDOMAIN', endpoint],
    ['silent.test', 'no response in time', endpoint],
    ['both.test', 'the resolver refuses connections', '127.0.0.1:1'],
  ] as const) {
    const began = performance.now();
    assert.deepEqual(await lookUp(name, [resolver]), { A: { failure }, AAAA: { failure } }, name);
    assert.ok(performance.now() - began < resolutionLimits.lookupMs + 2_000, `${name} in time`);
  }
});

test('the next resolver is asked after a failure or silence, but not after a denial', async (context) => {
  const works = { A: ['192.0.2.1'] };
  const resolvers = [
    await resolverWith(context, { 'a.test': 'SERVFAIL', 'b.test': 'REFUSED', 'c.test': 'silent', 'e.test': 'SERVFAIL' }),
    await resolverWith(context, { 'a.test': 'silent', 'b.test': works, 'c.test': 'SERVFAIL', 'd.test': works }),
    await resolverWith(context, { 'a.test': works, 'c.test': works }),
  ].map(({ endpoint }) => endpoint);
  const results = [...'abcde'].map(async (label) => {
    const resolver = machine.network.createResolver();
    resolver.setServers(resolvers);
    return resolver.resolve4(`${label}.test`).catch(({ code }) => code);
  });
  assert.deepEqual(await Promise.all(results), [works.A, works.A, works.A, 'ENOTFOUND', 'ENOTFOUND']);
});

test('the other resolvers are asked after empty responses for both families, but not for one', async (context) => {
  const works = { A: ['192.0.2.1'], AAAA: ['2001:db8::1'] };
  const first = await resolverWith(context, { 'a.test': {}, 'b.test': { A: ['192.0.2.2'] }, 'c.test': {} });
  const second = await resolverWith(context, { 'a.test': works, 'b.test': works, 'c.test': 'SERVFAIL' });
  const results = [...'abc'].map(async (label) => {
    const lookup = await createAddressLookups(machine, 60_000).lookUp(`${label}.test`, [first.endpoint, second.endpoint]);
    return Object.values(lookup).flatMap((each) => ('failure' in each ? each.failure : each.addresses));
  });
  assert.deepEqual(await Promise.all(results), [[...works.A, ...works.AAAA], ['192.0.2.2'], []]);
  assert.ok(!second.queries.includes('AAAA b.test'));
});

test('an overwatch finds the servers of a thousand names', { timeout: 120_000 }, async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-names-'));
  const names = Array.from({ length: 1_000 }, (_, index) => `name-${index}.test`);
  const resolver = await resolverWith(context, {
    ...Object.fromEntries(names.map((name, index) => [name, { A: [`10.1.${index >> 8}.${index & 255}`], ttl: 300 }])),
    'large.test': { A: addressesIn('10.2', 500), ttl: 300 },
    'hostile.test': { A: ['169.254.169.254'], ttl: 300 },
    'broken.test': 'SERVFAIL',
  });
  const other = 'other.example.com';
  const servers = [...names, 'large.test', 'hostile.test', 'broken.test'].map((dns_name) => ({ service: app, dns_name }));
  const configuration = configurationOf({
    overwatch: { data_dir: join(folder, 'data'), resolvers: [resolver.endpoint], validation: { enabled: false } },
    dns: { listen_address: '127.0.0.1:0' },
    regions: [{ name: 'eu', servers: [...servers, ...names.map((dns_name) => ({ service: other, dns_name }))] }],
    domains: [app, other].map((name) => ({ name, regions: ['eu'] })),
  });
  const logged: string[] = [];
  const logger = pino({ level: 'warn' }, { write: (line: string) => void logged.push(line) });
  const overwatch = await startOverwatch({ path: join(folder, 'config.yaml'), configuration, version: '1.2.3', logger }, machineNodeHost);
  context.after(async () => {
    await overwatch.stop('the test is over');
    rmSync(folder, { recursive: true });
  });
  const { registry } = overwatch.engine.state;
  const expected = 2_000 + resolutionLimits.addressesMax;
  await until('all names are resolved', () => serversIn(registry) === expected);
  assert.equal([...serversOf(registry, app)].length, 1_000 + resolutionLimits.addressesMax);
  const queried = resolver.queries.filter((query) => query.startsWith('A name-'));
  assert.equal(new Set(queried).size, 1_000);
  assert.ok(queried.length < 1_500, `servers with the same name share a lookup; some queries are repeated: ${queried.length}`);
  const problems = logged.filter((line) => line.includes('cannot resolve DNS names'));
  assert.ok(problems.length === 1 || problems.length === 2, `one line, and the others after a minute: ${problems.length}`);
});
