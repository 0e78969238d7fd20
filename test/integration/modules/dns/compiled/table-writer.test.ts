import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode } from 'dns-packet';
import { runSteps, type Steps } from '../../../../../src/base/steps.ts';
import { createAnswerTable } from '../../../../../src/dns/compiled/answer-table.ts';
import { type Control, controlOf, countsOf, enterEpoch, generationOf, publicationOf } from '../../../../../src/dns/compiled/control.ts';
import { initialSizes } from '../../../../../src/dns/compiled/table-memory.ts';
import type { TableBuffers } from '../../../../../src/dns/compiled/table-reader.ts';
import { createTableWriter } from '../../../../../src/dns/compiled/table-writer.ts';
import { types } from '../../../../../src/dns/protocol/codes.ts';
import { textOf } from '../../../../../src/dns/protocol/names.ts';
import { withChallenges } from '../../../../../src/dns/zones/challenge-records.ts';
import { loadBalancedName } from '../../../../../src/dns/zones/zone.ts';
import { zoneSet } from '../../../../../src/dns/zones/zones.ts';
import { withFallback } from '../../../../../src/projections/answers/service-cnames.ts';
import { rotatedAnswerSet } from '../../../../../src/projections/routing/answer-variants.ts';
import { signedZones } from '../../../../support/dnssec-keys.ts';
import { manualSteps, type Pair, pairOver } from '../../../../support/table-beside-reference.ts';
import { configure, type Decoded, demoSerial, demoTable, lines, query, serviceAnswer } from '../../../../unit/dns/authority/demo.ts';

const at = (demoSerial + 10) * 1000;
const one = (address: string) => serviceAnswer('app.demo.local', { A: [address] });
const addressesIn = (reply: Buffer | null) => lines(((reply && decode(reply)) as Decoded).answers).map((line) => line.split(' ').at(-1));

describe('publish', () => {
  it('changes the answer of the name and of its aliases', () => {
    const pair = pairOver(demoTable());
    pair.writer.publish([one('192.0.2.200')], at);
    assert.deepEqual(addressesIn(pair.ask(query('app.demo.local'))), ['192.0.2.200']);
    for (const alias of ['www', 'far']) assert.equal(addressesIn(pair.ask(query(`${alias}.demo.local`))).at(-1), '192.0.2.200', alias);
  });

  it('distinguishes a withheld family from one without servers, although both return NODATA', () => {
    const pair = pairOver(demoTable(signedZones(['demo.local'])));
    const given = one('192.0.2.200');
    const withheld = serviceAnswer('app.demo.local', { A: ['192.0.2.200'], AAAA: 'nodata' });
    for (const [index, each] of [withheld, given, withheld].entries()) {
      pair.writer.publish([each], at + index * 5000);
      for (const type of [types.AAAA, types.TXT, types.NSEC, types.ANY]) {
        pair.compare(query('app.demo.local', { type, edns: { flags: 0x8000 } }), 'tcp');
      }
    }
  });

  it('updates the NSEC types of a name in proofs for names below it', () => {
    const pair = pairOver(demoTable(signedZones(['demo.local'])));
    const both = { A: ['192.0.2.200'], AAAA: ['2001:db8::200'] };
    for (const [index, addresses] of [{ A: both.A }, both, { AAAA: both.AAAA }, both, { A: both.A }].entries()) {
      pair.writer.publish([serviceAnswer('app.demo.local', addresses)], at + index * 5000);
      pair.compare(query('x.app.demo.local', { edns: { flags: 0x8000 } }), 'tcp');
    }
  });

  it('updates the NSEC types in proofs when a name becomes a CNAME, and when it has addresses again', () => {
    const pair = pairOver(demoTable(signedZones(['demo.local'])));
    const addresses = serviceAnswer('app.demo.local', { A: ['192.0.2.200'], AAAA: ['2001:db8::200'] });
    const families = withFallback({ A: undefined, AAAA: undefined }, 'status.example.net');
    for (const [index, answer] of [addresses, { ...addresses, families, cname: 'always' as const }, addresses].entries()) {
      pair.writer.publish([answer], at + index * 5000);
      pair.compare(query('x.app.demo.local', { edns: { flags: 0x8000 } }), 'tcp');
    }
  });

  it('refreshes the aliases of all refreshed names', () => {
    const source = demoTable();
    const pair = pairOver(source);
    const [app, other] = ['\x03app', '\x03big'].map((label) => [...pair.writer.names()].filter((name) => name.startsWith(label)));
    assert(app !== undefined && other !== undefined && app.length * other.length > 0);
    for (const [index, names] of [
      [...app, ...other],
      [...other, ...app],
    ].entries()) {
      source.publish([one(`192.0.2.${200 + index}`)]);
      runSteps(pair.writer.refresh(names));
      assert.equal(addressesIn(pair.ask(query('far.demo.local'))).at(-1), `192.0.2.${200 + index}`);
    }
  });

  it('leaves a due signature of the NSEC record to the renewal if only addresses change', () => {
    let now = at;
    const signed = signedZones(['demo.local'], () => now);
    const pair = pairOver(demoTable(signed));
    const { zone, name } = loadBalancedName(pair.writer.zones, 'app.demo.local') ?? assert.fail();
    now += 6 * 24 * 3_600_000;
    pair.writer.publish([serviceAnswer('app.demo.local', { A: ['192.0.2.201'], AAAA: ['2001:db8::201'] })], now);
    const nsec = pair.writer.dnssec?.denialOf(zone)?.atOrBefore(name) ?? assert.fail();
    assert.equal(signed.signatures.tasksFor(zone, nsec).length, 1);
  });

  it('renews a signature everywhere that a difference has renewed for one name', () => {
    let now = at;
    const signed = signedZones(['demo.local'], () => now);
    const zonesWith = (...names: string[]) => {
      const records = names.map((name) => ({ name, type: 'CNAME', target: name === 'www' ? 'elsewhere.org' : 'www.demo.local' }));
      return zoneSet(configure({ zones: [{ name: 'demo.local', records }] }), '192.0.2.53:53');
    };
    const pair = pairOver(createAnswerTable(zonesWith('www', 'old'), signed));
    signed.signatures.takeSignedOwners();
    now += 6 * 24 * 3_600_000;
    pair.writer.replaceZones(zonesWith('www', 'old', 'new'), now);
    const owners = [...signed.signatures.takeSignedOwners()].filter((owner) => textOf(owner) === 'www.demo.local');
    runSteps(pair.writer.refresh(owners));
    for (const name of ['www', 'old']) pair.compare(query(`${name}.demo.local`, { edns: { flags: 0x8000 } }), 'tcp');
  });

  it('creates new signatures on refresh, also for names between two zones', () => {
    let now = at;
    const zones = ['demo.local', 'inner.demo.local'];
    const source = createAnswerTable(
      zoneSet(configure({ zones }), '192.0.2.53:53'),
      signedZones(zones, () => now),
    );
    const pair = pairOver(source);
    now += 6 * 24 * 3_600_000;
    runSteps(pair.writer.refresh(source.zones.zones.keys()));
    // The first name is covered by the NSEC record of the outer zone at the inner zone.
    for (const name of ['innes.demo.local', 'absent.inner.demo.local']) {
      pair.compare(query(name, { edns: { flags: 0x8000 } }), 'tcp');
    }
  });

  it('shares number, position and time with all threads, and rejects an older publication', () => {
    const writer = createTableWriter(demoTable(), { workers: 1 });
    const before = writer.publication.number;
    writer.publish([one('192.0.2.200')], at, 50);
    assert.deepEqual(publicationOf(controlOf(writer.control, 1)), { number: before + 1, position: 50, at });
    assert.throws(() => writer.publish([one('192.0.2.201')], at + 1, 49), /I6/);
    assert.throws(() => writer.replaceZones(writer.zones, at + 1, 49), /I6/);
    assert.deepEqual(writer.answerOf('app.demo.local')?.families.A?.answerSet.variants[0]?.addresses, ['192.0.2.200']);
  });

  it('counts queries by the number of the service, but not queries for aliases', () => {
    const pair = pairOver(demoTable());
    const [reader] = pair.readers;
    pair.ask(query('app.demo.local'));
    assert.equal(reader?.lastService, pair.writer.serviceNumbers().get('app.demo.local'));
    assert.deepEqual([reader?.lastRcode, reader?.lastSelection], [0, 0]);
    for (const name of ['*.shops.demo.local', 'any.shops.demo.local', 'a.b.shops.demo.local']) {
      pair.ask(query(name));
      assert.equal(reader?.lastService, pair.writer.serviceNumbers().get('*.shops.demo.local'), name);
    }
    for (const name of ['www.demo.local', 'nowhere.demo.local', 'example.com']) {
      pair.ask(query(name));
      assert.equal(reader?.lastService, -1, name);
    }
  });

  it('allocates no block if the answer is unchanged', () => {
    const writer = createTableWriter(demoTable(), { workers: 1 });
    enterEpoch(controlOf(writer.control, 1), 0);
    writer.publish([one('192.0.2.200')], at);
    const retired = writer.size().retiredBlocks;
    assert.ok(retired > 0, 'the old blocks wait for the reader');
    writer.publish([one('192.0.2.200')], at);
    assert.equal(writer.size().retiredBlocks, retired);
  });
});

describe('replaced blocks', () => {
  it('are kept while a reader may read them, and freed when the reader is known to have stopped', () => {
    const writer = createTableWriter(demoTable(), { workers: 2 });
    enterEpoch(controlOf(writer.control, 2), 1);
    for (let change = 1; change < 20; change += 1) writer.publish([one(`192.0.2.${change}`)], at + change);
    const { retiredBlocks, bufferBytes } = writer.size();
    assert.ok(retiredBlocks >= 19, `${retiredBlocks}`);
    writer.releaseReader(1);
    writer.publish([one('192.0.2.100')], at);
    assert.equal(writer.size().retiredBlocks, 0);
    for (let change = 1; change < 1000; change += 1) writer.publish([one(`192.0.2.${change % 250}`)], at);
    assert.equal(writer.size().bufferBytes, bufferBytes, 'repeated changes need no more memory');
  });
});

describe('difference', () => {
  const names = Array.from({ length: 20 }, (_, index) => `s${index}.demo.local`);
  const aliases = names.map((_, index) => ({ name: `c${index}`, type: 'CNAME', target: 's5.demo.local' }));
  const zonesWith = (...records: object[]) =>
    zoneSet(configure({ zones: [{ name: 'demo.local', records: [...aliases, ...records] }] }, names), '192.0.2.53:53');
  const texts = (count: number, text: string) => Array.from({ length: count }, (_, index) => ({ name: `t${index}`, type: 'TXT', text }));

  /** `compiled`: the first labels of the names whose records were compiled during the action. */
  function watched(options = {}) {
    const keys = signedZones(['demo.local']);
    const owners = new Set<string>();
    const signaturesOver: typeof keys.signatures.signaturesOver = (zone, rrset) => {
      if (rrset.type !== types.SOA) owners.add(textOf(rrset.owner).split('.')[0] as string);
      return keys.signatures.signaturesOver(zone, rrset);
    };
    const source = createAnswerTable(zonesWith(), { ...keys, signatures: { signaturesOver } });
    source.publish(names.map((name) => serviceAnswer(name, { A: ['192.0.2.1'] })));
    const pair = pairOver(source, 1, { sizes: initialSizes, ...options });
    const compiled = (action: () => unknown) => {
      owners.clear();
      action();
      return [...owners].sort();
    };
    return { source, pair, compiled };
  }

  it('compiles a new name and the one before it, but no alias of that one', () => {
    const { pair, compiled } = watched();
    const { zones } = withChallenges(zonesWith(), [{ name: '_acme-challenge.s5.demo.local', value: 'v' }]);
    assert.deepEqual(
      compiled(() => pair.writer.replaceZonesInBackground(zones, at)),
      ['_acme-challenge', 's5'],
    );
  });

  it('compiles no alias when its target gets other addresses or another family', () => {
    const { pair, compiled } = watched();
    for (const addresses of [{ A: ['192.0.2.7', '192.0.2.8'] }, { AAAA: ['2001:db8::7'] }]) {
      assert.deepEqual(
        compiled(() => pair.writer.publish([serviceAnswer('s5.demo.local', addresses)], at)),
        ['s5'],
      );
      for (const type of [types.A, types.AAAA, types.TXT]) pair.compare(query('c3.demo.local', { type, edns: { flags: 0x8000 } }), 'udp');
    }
  });

  it('needs no more memory after names have come and gone', () => {
    const { pair } = watched();
    const usedAfter = (round: number) => {
      pair.writer.replaceZones(zonesWith({ name: `r${round}.x`, type: 'CNAME', target: 's1.demo.local' }), at);
      pair.writer.replaceZones(zonesWith(), at);
      return pair.writer.size().usedBytes;
    };
    const [first, ...later] = Array.from({ length: 30 }, (_, round) => usedAfter(round));
    assert.ok((later.at(-1) as number) < (first as number) + 2_000, `${first} ${later}`);
  });

  it('joins a running build, which compiles no name twice for it', () => {
    const slices = manualSteps();
    const { source, pair, compiled } = watched(slices);
    void pair.writer.replaceZonesInBackground(zonesWith(...texts(10, 'one')), at);
    const early = compiled(() => slices.go(8));
    const newer = zonesWith(...texts(10, 'one'), { name: 'c5x', type: 'TXT', text: 'two' });
    void pair.writer.replaceZonesInBackground(newer, at);
    const late = compiled(() => slices.go(6));
    assert.equal(source.zones, newer);
    assert.deepEqual(
      late.filter((name) => early.includes(name)),
      [],
    );
  });

  it('forgets the services that a running build has removed, and those that the zones which join it remove', () => {
    const slices = manualSteps();
    const { source, pair } = watched(slices);
    const without = (count: number) =>
      zoneSet(
        configure({ zones: [{ name: 'demo.local', records: [...aliases, ...texts(10, 'one')] }] }, names.slice(count)),
        '192.0.2.53:53',
      );
    const old = source.zones;
    void pair.writer.replaceZonesInBackground(without(1), at);
    slices.go(2);
    assert.equal(source.zones, old, 'the build is still running');
    void pair.writer.replaceZonesInBackground(without(2), at);
    slices.go(100);
    assert.deepEqual(
      names.filter((name) => source.answerOf(name) === undefined),
      names.slice(0, 2),
    );
  });

  it('that waits for a running build is replaced by a newer one, which keeps its callers and the answers of its names', async () => {
    const slices = manualSteps();
    const { source, pair } = watched(slices);
    const large = (text: string) =>
      zoneSet(configure({ zones: [{ name: 'demo.local', records: texts(60, text) }] }, [...names, 'late.demo.local']), '192.0.2.53:53');
    const results: string[] = [];
    const replace = (zones: typeof source.zones, first?: Steps<void>) => {
      void pair.writer.replaceZonesInBackground(zones, at, undefined, first).then((result) => results.push(result));
      slices.go(1);
    };
    replace(zonesWith(...texts(10, 'one')));
    function* oneStep(): Steps<void> {
      yield;
    }
    replace(large('two'), oneStep());
    pair.writer.publish([serviceAnswer('late.demo.local', { A: ['192.0.2.9'] })], at);
    const newest = large('three');
    replace(newest);
    slices.go(Number.POSITIVE_INFINITY);
    await Promise.resolve();
    assert.equal(source.zones, newest);
    assert.deepEqual(results, ['answered', 'answered', 'answered']);
    assert.deepEqual(addressesIn(pair.ask(query('late.demo.local'))), ['192.0.2.9']);
  });

  it('is served although large ones keep coming', () => {
    const slices = manualSteps();
    const { source, pair } = watched(slices);
    const old = source.zones;
    for (let round = 0; round < 20 && source.zones === old; round += 1) {
      void pair.writer.replaceZonesInBackground(zonesWith(...texts(10, `round ${round}`)), at);
      slices.go(3);
    }
    assert.notEqual(source.zones, old);
  });

  it('compiles a zone again whose key was missing for one answer', () => {
    const keys = signedZones(['demo.local']);
    const pair = pairOver(createAnswerTable(zonesWith(), keys));
    const signing = keys.signings.get('demo.local') ?? assert.fail();
    keys.signings.clear();
    pair.writer.publish([serviceAnswer('s5.demo.local', { A: ['192.0.2.7'] })], at);
    keys.signings.set('demo.local', signing);
    pair.writer.replaceZones(pair.writer.zones, at);
    pair.compare(query('s5.demo.local', { edns: { flags: 0x8000 } }), 'udp');
  });
});

describe('replaceZonesInBackground', () => {
  const zonesOf = (...domains: string[]) => zoneSet(configure({ zones: ['demo.local'] }, domains), '192.0.2.53:53');
  const answer = (name: string, address: string) => serviceAnswer(`${name}.demo.local`, { A: [address] });
  const before = () => {
    const source = createAnswerTable(zonesOf('stays.demo.local', 'goes.demo.local'), signedZones(['demo.local']));
    source.publish([answer('stays', '192.0.2.1'), answer('goes', '192.0.2.2')]);
    const slices = manualSteps();
    return { source, slices, pair: pairOver(source, 1, slices) };
  };
  const after = zonesOf('stays.demo.local', 'comes.demo.local');
  const asked = (pair: Pair, name: string) => {
    const question = query(`${name}.demo.local`, { edns: { flags: 0x8000 } });
    pair.compare(question, 'tcp');
    return addressesIn(pair.ask(question)).filter((data) => data?.startsWith('192.0.2.'));
  };

  it('answers from the old zones until the new ones are complete, and publishes to both meanwhile', async () => {
    const { source, slices, pair } = before();
    const old = source.zones;
    const replaced = pair.writer.replaceZonesInBackground(after, at + 1000, 7);
    // The apex, its nameserver, and one of the two load-balanced names.
    slices.go(3);
    pair.writer.publish([answer('stays', '192.0.2.11'), answer('goes', '192.0.2.12'), answer('comes', '192.0.2.13')], at + 2000, 8);
    assert.equal(source.zones, old);
    assert.equal(pair.writer.zones, after, 'the zones are those of the pending generation');
    assert.deepEqual(
      ['stays', 'goes', 'comes'].map((name) => asked(pair, name)),
      [['192.0.2.11'], ['192.0.2.12'], []],
    );
    slices.go(2);
    pair.writer.publish([answer('stays', '192.0.2.21'), answer('comes', '192.0.2.23')], at + 3000, 9);
    slices.go(Number.POSITIVE_INFINITY);
    await replaced;
    assert.equal(source.zones, after);
    assert.deepEqual(
      ['stays', 'goes', 'comes'].map((name) => asked(pair, name)),
      [['192.0.2.21'], [], ['192.0.2.23']],
    );
    assert.deepEqual(
      { ...pair.writer.publication, number: 0 },
      { number: 0, position: 9, at: at + 3000 },
      'I6: the position never decreases',
    );
    pair.writer.publish([answer('comes', '192.0.2.33')], at + 4000);
    assert.deepEqual(asked(pair, 'comes'), ['192.0.2.33']);
  });

  it('keeps an answer that is published at any moment of the build', async () => {
    for (let done = 0; done < 12; done += 1) {
      const { slices, pair } = before();
      const replaced = pair.writer.replaceZonesInBackground(after, at + 1000, 7);
      slices.go(done);
      await new Promise(setImmediate);
      pair.writer.publish([answer('stays', '192.0.2.11')], at + 2000, 8);
      slices.go(Number.POSITIVE_INFINITY);
      await replaced;
      assert.deepEqual(asked(pair, 'stays'), ['192.0.2.11'], `after ${done} slices`);
    }
  });

  it('is superseded by newer zones, which keep the published answers of shared names', async () => {
    const { source, slices, pair } = before();
    const first = pair.writer.replaceZonesInBackground(after, at + 1000);
    slices.go(2);
    pair.writer.publish([answer('comes', '192.0.2.13')], at + 2000);
    const newest = zonesOf('comes.demo.local', 'another.demo.local');
    const second = pair.writer.replaceZonesInBackground(newest, at + 3000);
    slices.go(Number.POSITIVE_INFINITY);
    assert.deepEqual(
      await Promise.all([first, second]),
      ['answered', 'answered'],
      'callers that wait for the first zones get the newer ones',
    );
    assert.equal(source.zones, newest);
    assert.deepEqual(
      ['stays', 'comes'].map((name) => asked(pair, name)),
      [[], ['192.0.2.13']],
    );
  });

  it('is cancelled when the table stops', async () => {
    const { source, slices, pair } = before();
    const old = source.zones;
    const replaced = pair.writer.replaceZonesInBackground(after, at + 1000);
    pair.writer.stop();
    assert.equal(await replaced, 'cancelled');
    slices.go(Number.POSITIVE_INFINITY);
    assert.equal(source.zones, old);
    assert.deepEqual(asked(pair, 'goes'), ['192.0.2.2']);
  });

  it('yields to the event loop for large zones', async () => {
    const { source, pair } = before();
    const writer = createTableWriter(source, { workers: 1 });
    const many = zonesOf(...Array.from({ length: 3000 }, (_, index) => `s${index}.demo.local`));
    let turns = 0;
    let isReplaced = false;
    const replaced = writer.replaceZonesInBackground(many, at + 1000).then(() => (isReplaced = true));
    while (!isReplaced) {
      await new Promise((resolve) => setImmediate(resolve));
      turns += 1;
    }
    await replaced;
    assert.ok(turns > 3, `${turns} turns`);
    assert.equal(pair.writer.zones, many);
    assert.ok(writer.size().names > 3000);
  });

  it('is synchronous for small zones', () => {
    const { source } = before();
    const writer = createTableWriter(source, { workers: 1 });
    void writer.replaceZonesInBackground(after, at + 1000);
    assert.equal(source.zones, after);
  });
});

describe('full answer table', () => {
  it('grows if records need more memory than estimated', () => {
    const text = Array.from({ length: 10 }, (_, index) => `${index}`.repeat(200));
    const names = Array.from({ length: 200 }, (_, index) => `large-${index}`);
    const zone = { name: 'demo.local', records: names.map((name) => ({ name, type: 'TXT', text })) };
    const pair = pairOver(createAnswerTable(zoneSet(configure({ zones: [zone] }), '192.0.2.53:53')));
    const estimated = 4 * (128 * names.length + (1 << 14));
    assert.ok(pair.writer.size().usedBytes > estimated, 'the buffer has to grow during compilation');
    for (const name of names) pair.compare(query(`${name}.demo.local`, { type: types.TXT }), 'tcp');
  });

  it('continues in a larger buffer, which readers get before its generation is active', () => {
    const names = Array.from({ length: 200 }, (_, index) => `s${index}.demo.local`);
    const table = demoTable();
    table.replaceZones(zoneSet(configure({ zones: ['demo.local'] }, names), '192.0.2.53:53'));
    const seen: TableBuffers[] = [];
    let control: Control | undefined;
    const onBuffers = (buffers: TableBuffers) => {
      if (control !== undefined) assert.ok(generationOf(control) < buffers.generation);
      seen.push(buffers);
    };
    const writer = createTableWriter(table, { workers: 1, onBuffers });
    control = controlOf(writer.control, 1);
    const wide = Array.from({ length: 250 }, (_, last) => `192.0.2.${last}`);
    for (const name of names) writer.publish([serviceAnswer(name, { A: wide })], at);
    assert.ok(seen.length > 1);
    assert.equal(seen.at(-1)?.generation, generationOf(control));
    assert.equal(seen.at(-1)?.table, writer.buffers().table);
    const pair = pairOver(table);
    assert.deepEqual(addressesIn(pair.ask(query('s199.demo.local'))), ['192.0.2.0']);
  });
});

describe('query counters', () => {
  it('count by type, rcode, transport, reader and selected variant', () => {
    const pair = pairOver(demoTable());
    for (let time = 0; time < 4; time += 1) pair.ask(query('app.demo.local'));
    pair.ask(query('www.demo.local'), 'tcp');
    pair.ask(query('nowhere.demo.local', { type: types.TXT }));
    pair.ask(query('app.demo.local', { counts: [2, 0, 0, 0] }));
    pair.ask(query('app.demo.local', { edns: { version: 1 } }));
    pair.ask(Buffer.alloc(3));
    pair.ask(query('app.demo.local', { flags: 0x8000 }));
    const control = controlOf(pair.writer.control, pair.writer.workers);
    assert.deepEqual(countsOf(control, 0), {
      answered: [
        { transport: 'udp', type: 'A', rcode: 'NOERROR', count: 4 },
        { transport: 'udp', type: 'A', rcode: 'BADVERS', count: 1 },
        { transport: 'udp', type: 'TXT', rcode: 'NXDOMAIN', count: 1 },
        { transport: 'udp', type: 'none', rcode: 'FORMERR', count: 1 },
        { transport: 'tcp', type: 'A', rcode: 'NOERROR', count: 1 },
      ],
      dropped: [
        { transport: 'udp', reason: 'short', count: 1 },
        { transport: 'udp', reason: 'response', count: 1 },
      ],
    });
    assert.deepEqual(countsOf(control, 1), { answered: [], dropped: [] });
    const chosen: string[] = [];
    pair.writer.collectDecisions(({ service, algorithm, addresses }, count) =>
      chosen.push(`${service} ${algorithm} ${addresses} ${count}`),
    );
    assert.deepEqual(chosen.sort(), [
      'app.demo.local round-robin 192.0.2.1 2',
      'app.demo.local round-robin 192.0.2.2 2',
      'app.demo.local round-robin 192.0.2.3 1',
    ]);
  });

  it('continue for every service when zones are added and memory grows', () => {
    const names = Array.from({ length: 20 }, (_, index) => `s${index}.demo.local`);
    const zonesWith = (count: number) => zoneSet(configure({ zones: ['demo.local'] }, names.slice(0, count)), '192.0.2.53:53');
    const pair = pairOver(createAnswerTable(zonesWith(1)));
    const addressOf = (index: number) => `192.0.2.${index}`;
    for (let count = 1; count <= names.length; count += 1) {
      pair.writer.replaceZones(zonesWith(count), at + count);
      pair.writer.publish([serviceAnswer(names[count - 1] as string, { A: [addressOf(count)], AAAA: ['2001:db8::1'] })], at + count);
      for (const name of names.slice(0, count)) pair.ask(query(name));
      const counted = new Map<string, number>();
      pair.writer.collectDecisions(({ service, addresses }, times) => counted.set(`${service} ${addresses}`, times));
      assert.deepEqual(counted, new Map(names.slice(0, count).map((name, index) => [`${name} ${addressOf(index + 1)}`, 1])));
    }
  });

  it('include the last queries of a removed service, and restart at zero when it is added again', () => {
    const zonesWith = (...names: string[]) => zoneSet(configure({ zones: ['demo.local'] }, names), '192.0.2.53:53');
    const [stays, goes] = ['stays.demo.local', 'goes.demo.local'];
    const pair = pairOver(createAnswerTable(zonesWith(stays, goes)));
    const counted = () => {
      const lines: string[] = [];
      pair.writer.collectDecisions(({ service, addresses }, times) => lines.push(`${service} ${addresses} ${times}`));
      return lines;
    };
    pair.writer.publish([serviceAnswer(goes, { A: ['192.0.2.1'] })], at);
    for (let time = 0; time < 3; time += 1) pair.ask(query(goes));
    pair.writer.replaceZones(zonesWith(stays), at + 1);
    assert.deepEqual(counted(), [`${goes} 192.0.2.1 3`]);
    pair.writer.replaceZones(zonesWith(stays, goes), at + 2);
    pair.writer.publish([serviceAnswer(goes, { A: ['192.0.2.2'] })], at + 2);
    pair.ask(query(goes));
    assert.deepEqual(counted(), [`${goes} 192.0.2.2 1`]);
  });
});

describe('name with many servers', () => {
  for (const [what, signed] of [
    ['unsigned', undefined],
    ['signed', signedZones(['demo.local'])],
  ] as const) {
    it(`has 300 answers of 16 addresses, equal to the reference, ${what}`, () => {
      const ring = Array.from({ length: 300 }, (_, index) => ({ address: `10.0.${index >> 8}.${index & 255}`, weight: 1 }));
      const pair = pairOver(demoTable(signed));
      const { variants } = rotatedAnswerSet(ring, 16);
      const families = { A: { tier: 'healthy' as const, answerSet: { selection: 'sequence' as const, variants } }, AAAA: undefined };
      pair.writer.publish([{ ...one('192.0.2.1'), families }], at);
      for (let time = 0; time <= ring.length; time += 1)
        pair.compare(query('app.demo.local', { edns: { flags: 0x8000 * (time & 1) } }), 'udp');
      pair.compare(query('far.demo.local'), 'tcp');
    });
  }
});
