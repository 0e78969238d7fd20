/**
 * A validating resolver (unbound) that queries this server, with its DS record as trust anchor: valid answers are secure,
 * and modified ones are not returned.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createResponder } from '../../src/dns/authority/responder.ts';
import { createAnswerTable } from '../../src/dns/compiled/answer-table.ts';
import { types } from '../../src/dns/protocol/codes.ts';
import { textOf } from '../../src/dns/protocol/names.ts';
import { zoneSet } from '../../src/dns/zones/zones.ts';
import { cnameUseOf } from '../../src/projections/answers/service-cnames.ts';
import type { AnswerVariant } from '../../src/projections/routing/answer-variants.ts';
import { signedZones } from '../support/dnssec-keys.ts';
import { type ParentZone, startParentZone } from '../support/parent-zone.ts';
import { missing } from '../support/programs.ts';
import { type DnsServer, startDnsServer } from '../support/reference-server.ts';
import { startUnbound, type Unbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { createVariantSelector } from '../support/variant-selector.ts';
import { configure, query, serviceAnswer } from '../unit/dns/authority/demo.ts';
import { askUdp } from './nsd-server.ts';
import { answeringTable, demoZones, dsOf, serve, tampered } from './signed-server.ts';

const skip = missing('unbound');

describe("unbound with this server's DS as its trust anchor", { skip }, () => {
  const zones = demoZones();
  const table = answeringTable(zones);
  let folder = '';
  let servers: readonly DnsServer[] = [];
  let unbound: Unbound;
  const said = () => unbound.said();

  before(async () => {
    servers = [await serve(table), await serve(answeringTable(tampered(zones)))];
    folder = await mkdtemp(join(tmpdir(), 'opengslb-unbound-'));
    const { fields, digest } = dsOf(zones, 'demo.local');
    const stubs = { 'demo.local': [servers[0]?.port ?? 0], 'inner.demo.local': [servers[1]?.port ?? 0] };
    // Nothing is cached, so that each query reaches this server.
    unbound = await startUnbound({ folder, anchor: `demo.local. DS ${fields.join(' ')} ${digest}`, stubs });
  });
  after(async () => {
    await unbound.end();
    await Promise.all(servers.map((server) => server.close()));
    await rm(folder, { recursive: true });
  });

  const rows: readonly (readonly [name: string, type: keyof typeof types, rcode: string, lines?: readonly string[]])[] = [
    ['app.demo.local', 'AAAA', 'NOERROR'],
    ['demo.local', 'SOA', 'NOERROR'],
    ['demo.local', 'MX', 'NOERROR', ['demo.local MX 10 mail.demo.local']],
    ['demo.local', 'DNSKEY', 'NOERROR'],
    ['mail.demo.local', 'A', 'NOERROR', ['mail.demo.local A 192.0.2.25']],
    ['_https._tcp.demo.local', 'SRV', 'NOERROR'],
    ['middle.demo.local', 'TXT', 'NOERROR'],
    ['far.demo.local', 'AAAA', 'NOERROR'],
    ['v4.demo.local', 'AAAA', 'NOERROR', []],
    ['deep.demo.local', 'A', 'NOERROR', []],
    ['nowhere.demo.local', 'A', 'NXDOMAIN', []],
    ['x.y.app.demo.local', 'A', 'NXDOMAIN', []],
    ['broken.demo.local', 'A', 'NXDOMAIN', ['broken.demo.local CNAME nowhere.demo.local']],
    ['cut.demo.local', 'DS', 'NOERROR', []],
    ['safe.demo.local', 'DS', 'NOERROR'],
    ['inner.demo.local', 'DS', 'NOERROR'],
    ['inner.demo.local', 'SOA', 'NOERROR'],
    ['x.inner.demo.local', 'A', 'NXDOMAIN', []],
    ['any.shops.demo.local', 'A', 'NOERROR'],
    ['*.shops.demo.local', 'A', 'NOERROR'],
    ['any.shops.demo.local', 'AAAA', 'NOERROR', []],
    ['any.pages.demo.local', 'A', 'NOERROR'],
    ['any.pages.demo.local', 'MX', 'NOERROR', ['any.pages.demo.local CNAME app.demo.local']],
    ['any.notes.demo.local', 'TXT', 'NOERROR', ['any.notes.demo.local TXT for every name']],
    ['own.notes.demo.local', 'TXT', 'NOERROR', []],
    ['x.deep.notes.demo.local', 'TXT', 'NXDOMAIN', []],
    ['x.own.notes.demo.local', 'TXT', 'NXDOMAIN', []],
    ['web.demo.local', 'HTTPS', 'NOERROR'],
  ];
  for (const [name, type, rcode, expected] of rows) {
    it(`resolves as secure: ${name} ${type}`, { timeout: 20_000 }, async () => {
      const heard = await unbound.ask(name, types[type]);
      assert.deepEqual([heard.rcode, heard.isSecure], [rcode, true], said());
      if (expected !== undefined) assert.deepEqual(heard.lines, expected);
      else assert.notDeepEqual(heard.lines, []);
    });
  }

  it('returns a changed answer as secure', { timeout: 20_000 }, async () => {
    for (const address of ['192.0.2.201', '192.0.2.202']) {
      table.publish([serviceAnswer('app.demo.local', { A: [address] })]);
      assert.deepEqual(await unbound.ask('app.demo.local', types.A), {
        rcode: 'NOERROR',
        isSecure: true,
        lines: [`app.demo.local A ${address}`],
      });
    }
    const gone = await unbound.ask('app.demo.local', types.AAAA);
    assert.deepEqual([gone.rcode, gone.isSecure, gone.lines], ['NOERROR', true, []]);
  });

  it('returns SERVFAIL for modified answers, which are bogus, unless checking is disabled', { timeout: 20_000 }, async () => {
    const checked = await unbound.ask('ns1.inner.demo.local', types.A);
    assert.deepEqual([checked.rcode, checked.isSecure, checked.lines], ['SERVFAIL', false, []], said());
    const unchecked = await unbound.ask('ns1.inner.demo.local', types.A, 0x0110);
    assert.deepEqual([unchecked.rcode, unchecked.isSecure, unchecked.lines], ['NOERROR', false, ['ns1.inner.demo.local A 192.0.2.53']]);
  });
});

/**
 * A resolver that synthesizes negative responses, and an address family that is withheld for some time. Each case has its
 * own name, so that nothing is cached for it.
 */
describe('unbound with aggressive NSEC caching, when IPv6 of a name is unhealthy', { skip }, () => {
  const [a, aaaa] = ['192.0.2.1', '2001:db8::1'] as const;
  const names = ['first.short.test', 'second.short.test', 'third.short.test'] as const;
  const signed = signedZones(['short.test']);
  const configuration = configure({ default_ttl: 2, zones: [{ name: 'short.test' }] }, names);
  const table = createAnswerTable(zoneSet(configuration, '127.0.0.1:53'), signed);
  /** Queries that reached this server. */
  const heard: string[] = [];
  let folder = '';
  let server: DnsServer;
  let unbound: Unbound;

  before(async () => {
    const responder = createResponder(table);
    server = await startDnsServer({
      listenAddress: '127.0.0.1:0',
      respond(packet, client) {
        const outcome = responder.respond(
          packet,
          client,
          createVariantSelector(() => 0),
        );
        if ('name' in outcome && outcome.name !== undefined) heard.push(`${textOf(outcome.name)} ${outcome.type}`);
        return outcome;
      },
    });
    folder = await mkdtemp(join(tmpdir(), 'opengslb-aggressive-'));
    const { fields, digest } = dsOf(signed, 'short.test');
    const anchor = `short.test. DS ${fields.join(' ')} ${digest}`;
    unbound = await startUnbound({ folder, anchor, caches: true, isAggressive: true, stubs: { 'short.test': [server.port] } });
  });
  after(async () => {
    await unbound.end();
    await server.close();
    await rm(folder, { recursive: true });
  });

  const dies = (name: string) => table.publish([{ ...serviceAnswer(name, { A: [a], AAAA: 'nodata' }), ttlSeconds: 2 }]);
  const recovers = (name: string) => table.publish([{ ...serviceAnswer(name, { A: [a], AAAA: [aaaa] }), ttlSeconds: 2 }]);
  const ask = async (name: string, type: keyof typeof types) => {
    const { rcode, isSecure, lines } = await unbound.ask(name, types[type]);
    assert.deepEqual([rcode, isSecure], ['NOERROR', true], unbound.said());
    return lines;
  };
  const ofA = (name: string) => [`${name} A ${a}`];
  const ofAaaa = (name: string) => [`${name} AAAA ${aaaa}`];

  for (const [name, order] of [
    [names[0], ['AAAA', 'A']],
    [names[1], ['A', 'AAAA']],
  ] as const) {
    it(`resolves IPv4, and IPv6 soon after it has recovered: ${order.join(', then ')}`, { timeout: 60_000 }, async () => {
      dies(name);
      for (const type of [...order, ...order]) assert.deepEqual(await ask(name, type), type === 'A' ? ofA(name) : []);
      assert.deepEqual(await ask(name, 'TXT'), []);
      assert(!heard.includes(`${name} ${types.TXT}`), 'the resolver synthesized the response, as this test requires');
      recovers(name);
      const since = Date.now();
      await until('IPv6 resolves', async () => (await ask(name, 'AAAA')).length > 0);
      assert(Date.now() - since < 15_000, 'the negative response was cached for longer than an address');
      assert.deepEqual(await ask(name, 'AAAA'), ofAaaa(name));
    });
  }

  it('resolves a recovered address after a negative response for another type', { timeout: 60_000 }, async () => {
    const [, , name] = names;
    dies(name);
    assert.deepEqual(await ask(name, 'TXT'), []);
    recovers(name);
    assert.deepEqual(await ask(name, 'AAAA'), ofAaaa(name));
  });
});

describe('unbound with aggressive NSEC caching, when a name changes between addresses and a CNAME', { skip }, () => {
  const [a, aaaa, target] = ['192.0.2.1', '2001:db8::1', 'status.alias.test'] as const;
  const services = ['app.alias.test', 'mixed.alias.test', '*.shops.alias.test'] as const;
  const signed = signedZones(['alias.test']);
  const records = [
    { name: 'status', type: 'A', address: '192.0.2.9' },
    { name: 'status', type: 'TXT', text: 'down' },
  ];
  const configuration = configure({ default_ttl: 1, zones: [{ name: 'alias.test', records }] }, services);
  const table = createAnswerTable(zoneSet(configuration, '127.0.0.1:53'), signed);
  let folder = '';
  let server: DnsServer;
  let unbound: Unbound;

  before(async () => {
    server = await serve(table);
    folder = await mkdtemp(join(tmpdir(), 'opengslb-alias-'));
    const { fields, digest } = dsOf(signed, 'alias.test');
    const anchor = `alias.test. DS ${fields.join(' ')} ${digest}`;
    unbound = await startUnbound({ folder, anchor, caches: true, isAggressive: true, stubs: { 'alias.test': [server.port] } });
  });
  after(async () => {
    await unbound.end();
    await server.close();
    await rm(folder, { recursive: true });
  });

  const cname = { addresses: [], cname: target, weight: 1 };
  const only = (...addresses: string[]) => ({ addresses, weight: 1 });
  /** The server always selects the first variant. */
  const publish = (service: string, ofA: readonly AnswerVariant[], ofAaaa = ofA) => {
    const familyOf = (variants: readonly AnswerVariant[]) => ({ tier: 'healthy', answerSet: { selection: 'random', variants } }) as const;
    const families = { A: familyOf(ofA), AAAA: familyOf(ofAaaa) };
    table.publish([{ ...serviceAnswer(service, {}), ttlSeconds: 1, families, cname: cnameUseOf(families) }]);
  };
  const ask = async (name: string, type: keyof typeof types, expected = 'NOERROR') => {
    const { rcode, isSecure, lines } = await unbound.ask(name, types[type]);
    assert.deepEqual([rcode, isSecure], [expected, true], unbound.said());
    return lines.join(', ');
  };

  for (const [service, name] of [
    [services[0], services[0]],
    [services[2], 'any.shops.alias.test'],
  ] as const) {
    it(`resolves every type as secure, before, during and after the CNAME: ${name}`, { timeout: 60_000 }, async () => {
      const alias = `${name} CNAME ${target}`;
      publish(service, [only(a)], [only()]);
      assert.deepEqual([await ask(name, 'TXT'), await ask(name, 'AAAA'), await ask(name, 'CNAME')], ['', '', '']);
      publish(service, [cname]);
      assert.equal(await ask(name, 'A'), `${alias}, ${target} A 192.0.2.9`, 'no cached denial covers A');
      await until('TXT follows the CNAME', async () => (await ask(name, 'TXT')) === `${alias}, ${target} TXT down`);
      await until('AAAA follows the CNAME', async () => (await ask(name, 'AAAA')) === alias);
      await until('the CNAME is returned', async () => (await ask(name, 'CNAME')) === alias);
      assert.equal(await ask('apq.alias.test', 'A', 'NXDOMAIN'), '');
      publish(service, [only(a)], [only(aaaa)]);
      await until('the addresses return', async () => {
        const [ofText, ofAaaa] = [await ask(name, 'TXT'), await ask(name, 'AAAA')];
        return ofText === '' && ofAaaa === `${name} AAAA ${aaaa}`;
      });
    });
  }

  it('proves NODATA for other types and for a missing family while only some queries get the CNAME', { timeout: 20_000 }, async () => {
    const name = services[1];
    publish(name, [only(a), cname], [only(), cname]);
    assert.deepEqual([await ask(name, 'HTTPS'), await ask(name, 'AAAA')], ['', '']);
    assert.equal(await ask(name, 'A'), `${name} A ${a}`);
  });
});

const skipBeside = skip || missing('nsd') || missing('ldns-signzone', 'ldnsutils');

/** Child zones with their own keys, served by NSD. This server has their DS records. */
describe("unbound with this server's DS, and child zones on NSD", { skip: skipBeside }, () => {
  const children = ['right.ours.test', 'both.ours.test', 'wrong.ours.test', 'none.ours.test'] as const;
  const signed = signedZones(['ours.test']);
  let folder = '';
  let others: readonly ParentZone[] = [];
  let server: DnsServer;
  let unbound: Unbound;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'opengslb-children-'));
    others = await Promise.all(
      children.map((zone) => startParentZone({ folder: join(folder, zone), zone, children: [], dsTtlSeconds: 2 }, {})),
    );
    const [right, both] = others.map(({ anchor }) => dsRecord(anchor));
    const vouching: Readonly<Record<(typeof children)[number], readonly object[]>> = {
      'right.ours.test': [{ ...right }],
      // As during a key replacement by the owner: one DS record does not match any published key.
      'both.ours.test': [{ ...right }, { ...both }],
      'wrong.ours.test': [{ ...right }],
      'none.ours.test': [],
    };
    const records = children.flatMap((child) => {
      const name = child.replace('.ours.test', '');
      const delegation = { name, type: 'NS', target: `ns.${child}` };
      return [delegation, { name: `ns.${name}`, type: 'A', address: '127.0.0.1' }, ...vouching[child].map((ds) => ({ name, ...ds }))];
    });
    const zones = zoneSet(configure({ zones: [{ name: 'ours.test', records }] }), '127.0.0.1:53');
    assert.deepEqual(zones.problems, []);
    server = await serve(createAnswerTable(zones, signed));
    const ports = others.map((zone) => zone.ports[0] ?? 0);
    await Promise.all(children.map((zone, index) => until(`${zone} is served`, () => isServed(ports[index] ?? 0, zone))));
    const { fields, digest } = dsOf(signed, 'ours.test');
    const stubs = Object.fromEntries([['ours.test', [server.port]], ...children.map((zone, index) => [zone, [ports[index] ?? 0]])]);
    unbound = await startUnbound({ folder, anchor: `ours.test. DS ${fields.join(' ')} ${digest}`, stubs });
  });
  after(async () => {
    await unbound.end();
    await server.close();
    await Promise.all(others.map((zone) => zone.end()));
    await rm(folder, { recursive: true });
  });

  const heard = async (zone: string) => {
    const { rcode, isSecure, lines } = await unbound.ask(`ns.${zone}`, types.A);
    return [rcode, isSecure, lines];
  };
  const address = (zone: string) => [`ns.${zone} A 127.0.0.1`];

  for (const zone of ['right.ours.test', 'both.ours.test']) {
    it(`resolves as secure if the DS matches its key: ${zone}`, { timeout: 20_000 }, async () => {
      assert.deepEqual(await heard(zone), ['NOERROR', true, address(zone)], unbound.said());
      const nowhere = await unbound.ask(`nowhere.${zone}`, types.A);
      assert.deepEqual([nowhere.rcode, nowhere.isSecure], ['NXDOMAIN', true], unbound.said());
    });
  }

  it('returns SERVFAIL for wrong.ours.test, which is bogus, because its DS is for another key', { timeout: 20_000 }, async () => {
    assert.deepEqual(await heard('wrong.ours.test'), ['SERVFAIL', false, []], unbound.said());
    const unchecked = await unbound.ask('ns.wrong.ours.test', types.A, 0x0110);
    assert.deepEqual([unchecked.rcode, unchecked.lines], ['NOERROR', address('wrong.ours.test')], 'the zone is served');
  });

  it('returns none.ours.test as insecure, because it provably has no DS', { timeout: 20_000 }, async () => {
    assert.deepEqual(await heard('none.ours.test'), ['NOERROR', false, address('none.ours.test')], unbound.said());
    const ds = await unbound.ask('none.ours.test', types.DS);
    assert.deepEqual([ds.rcode, ds.isSecure, ds.lines], ['NOERROR', true, []], unbound.said());
  });
});

/** A DS line as a configured record. */
function dsRecord(line: string): object {
  const [keyTag, algorithm, digestType, digest] = line.split(' ').slice(-4);
  return { type: 'DS', key_tag: Number(keyTag), algorithm: Number(algorithm), digest_type: Number(digestType), digest };
}

async function isServed(port: number, zone: string): Promise<true | undefined> {
  const reply = await askUdp(port, query(zone, { type: types.SOA }), 300).catch(() => undefined);
  return reply !== undefined && (reply.readUInt8(3) & 0xf) === 0 ? true : undefined;
}
