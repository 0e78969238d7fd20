/** Extended errors (RFC 8914) and NSID (RFC 5001), as the query processor sends them. `test/integration/dns-nsid.test.ts` has dig as the client. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode, encode } from 'dns-packet';
import type { AnswerTable } from '../../../../src/dns/compiled/answer-table.ts';
import { packetBufferOf } from '../../../../src/dns/compiled/parsed-query.ts';
import { createTableVariantSelector, type TableVariantSelector } from '../../../../src/dns/compiled/table-variant-selector.ts';
import { types } from '../../../../src/dns/protocol/codes.ts';
import { extendedErrorOf, type Failure, failures } from '../../../../src/dns/protocol/failures.ts';
import { nameOf } from '../../../../src/dns/protocol/names.ts';
import { answerPublisher } from '../../../../src/dns/publication/published-answers.ts';
import { createQueryProcessor } from '../../../../src/dns/server/query-processor.ts';
import { createResponseLimiter } from '../../../../src/dns/server/rate-limit.ts';
import { words } from '../../../../src/dns/server/reader-counts.ts';
import { createTableReaders } from '../../../../src/dns/server/table-readers.ts';
import { signRequest, type TsigKey } from '../../../../src/dns/update/tsig.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { signedZones } from '../../../support/dnssec-keys.ts';
import { a, app, at, configured, oneDomain, stateOf } from '../../../support/given.ts';
import { nodeName, pairOver } from '../../../support/table-beside-reference.ts';
import { type Asked, cookieOption, type Decoded, demoTable, query } from '../authority/demo.ts';

const key: TsigKey = {
  name: nameOf(`${'k'.repeat(60)}.`.repeat(3).slice(0, -1))!,
  algorithm: 'hmac-sha256',
  secret: Buffer.from('secret'),
};
const now = 1_800_000_000;
const nsidRequest = Buffer.of(0, 3, 0, 0);
const withNsid: Asked = { edns: { options: nsidRequest } };

/** All queries of a test are in one batch, and so in one second of the rate limit. */
function serving(table: AnswerTable = demoTable(), selector: TableVariantSelector = createTableVariantSelector(() => 0)) {
  const readers = createTableReaders(table, 1);
  const { control, workers } = readers.writer;
  const answers = createQueryProcessor({
    ...readers.updateFor(0),
    counts: readers.counts[0]!,
    transport: 'udp',
    selector,
    slot: { control, workers, worker: 0 },
    tsig: { keys: () => [key], nowSeconds: () => now },
    rateLimiter: createResponseLimiter(7),
    receive: () => undefined,
    onError: () => {},
  });
  const buffer = packetBufferOf(Buffer.alloc(8_192));
  answers.setClient(Uint8Array.of(192, 0, 2, 1), 0, 4);
  answers.beginBatch();
  const ask = (packet: Buffer) => {
    buffer.bytes.set(packet);
    return Buffer.from(buffer.bytes.subarray(0, answers.answer(buffer, packet.length)));
  };
  return { readers, ask };
}

/** The rcode, TC, and the options that are for people. */
function summaryOf(reply: Buffer | null): string {
  const { rcode, flag_tc: isTruncated, additionals } = decode(reply ?? assert.fail()) as Decoded;
  const options = additionals.flatMap((record) => (record.type === 'OPT' ? record.options : []));
  const texts = options.flatMap(({ code, data }: { code: number; data: Buffer }) => {
    if (code === 15) return [`EDE ${data.readUInt16BE(0)} ${data.subarray(2)}`.trim()];
    return code === 3 ? [`NSID ${data}`] : [];
  });
  return [rcode, ...(isTruncated ? ['TC'] : []), ...texts].join(', ');
}

function withholding(withheld: 'denials' | 'everything'): AnswerTable {
  const table = demoTable();
  table.replaceZones({ ...table.zones, withheld });
  return table;
}

function joining(): AnswerTable {
  const state = stateOf(at(1_000, ...configured(oneDomain([a]))));
  const incomplete = { has: () => true, onChange: () => {} };
  return answerPublisher(machine, state, undefined, undefined, undefined, incomplete).firstTable(signedZones([]));
}

describe('the extended error', () => {
  const withoutKey = () => demoTable({ ...signedZones([]), waitsForKey: () => true });
  const rows: readonly (readonly [what: string, table: () => AnswerTable, name: string, asked: Asked, expected: string])[] = [
    ['servers that are down', demoTable, 'down.demo.local', {}, 'SERVFAIL, EDE 0 no healthy server'],
    ['a CNAME to them', demoTable, 'dark.demo.local', {}, 'SERVFAIL, EDE 0 no healthy server'],
    ['a name without an answer yet', demoTable, 'silent.demo.local', {}, 'SERVFAIL, EDE 14 starting'],
    ['a node that joins', joining, app, {}, 'SERVFAIL, EDE 14 starting'],
    ['lost data', () => withholding('everything'), 'down.demo.local', {}, 'SERVFAIL, EDE 14 recovering'],
    ['a denial after a restore', () => withholding('denials'), 'nowhere.demo.local', {}, 'SERVFAIL, EDE 14 recovering from a backup'],
    ['servers that are down after a restore', () => withholding('denials'), 'down.demo.local', {}, 'SERVFAIL, EDE 0 no healthy server'],
    ['a zone without its key', withoutKey, 'down.demo.local', {}, 'SERVFAIL, EDE 14 no key'],
    ['another zone', demoTable, 'example.com', {}, 'REFUSED, EDE 20'],
    ['another class', demoTable, 'id.server', { class: 3 }, 'REFUSED, EDE 21'],
    ['a transfer', demoTable, 'demo.local', { type: types.AXFR }, 'REFUSED, EDE 21'],
  ];
  for (const [what, table, name, asked, expected] of rows) {
    it(`names the cause for ${what}, and needs EDNS`, () => {
      const pair = pairOver(table());
      for (const more of [{}, { edns: {} }, withNsid]) pair.compare(query(name, { ...asked, ...more }), 'udp');
      assert.equal(summaryOf(pair.ask(query(name, { ...asked, edns: {} }))), expected);
      assert.equal(summaryOf(pair.ask(query(name, { ...asked, ...withNsid }))), `${expected}, NSID ${nodeName}`);
      assert.equal(pair.ask(query(name, asked))?.length, query(name, asked).length);
    });
  }

  it('names an internal error', () => {
    const { ask } = serving(demoTable(), { sequence: () => assert.fail(), random: () => assert.fail() });
    const reply = ask(query('app.demo.local', { edns: { options: cookieOption(Buffer.from('a client')) } }));
    assert.deepEqual([summaryOf(reply), reply.includes('a client')], ['SERVFAIL, EDE 0 internal error', false]);
  });

  it('fits into 512 bytes beside the longest question, subnet and cookie', () => {
    const others = 12 + 255 + 4 + 11 + 24 + 28;
    for (const failure of Object.keys(failures) as Failure[]) assert.ok(others + 4 + extendedErrorOf(failure).length <= 512, failure);
  });

  it('is omitted beyond the rate limit, so that the response is not longer than its query and is not truncated', () => {
    for (const [name, rcode, error] of [
      ['down.demo.local', 'SERVFAIL', 'EDE 0 no healthy server'],
      ['example.com', 'REFUSED', 'EDE 20'],
    ] as const) {
      const { readers, ask } = serving();
      readers.setNsid('ns1');
      readers.setRateLimit({ mode: 'enforce', responsesPerSecond: 1, networkResponsesPerSecond: 1_000 });
      const packet = query(name, { edns: {} });
      const replies = [packet, packet, query(name, withNsid)].map(ask);
      assert.deepEqual(replies.map(summaryOf), [`${rcode}, ${error}`, rcode, rcode]);
      assert.deepEqual([replies[1]?.length, readers.counts[0]?.words[words.limitTruncated]], [packet.length, 0]);
    }
  });

  it('does not exempt a response that its cookie makes longer than the query', () => {
    const { readers, ask } = serving();
    readers.setCookieSecrets(new Uint8Array(32).fill(1));
    readers.setRateLimit({ mode: 'enforce', responsesPerSecond: 1, networkResponsesPerSecond: 1_000 });
    const packet = query('example.com', { edns: { options: cookieOption(Buffer.alloc(8)) } });
    assert.deepEqual([packet, packet].map(ask).map(summaryOf), ['REFUSED, EDE 20', 'REFUSED, TC']);
  });

  it('stays, and raises no report, where the rate limit only reports', () => {
    const { readers, ask } = serving();
    readers.setRateLimit({ mode: 'report', responsesPerSecond: 1, networkResponsesPerSecond: 1_000 });
    const summaries = Array.from({ length: 64 }, () => summaryOf(ask(query('example.com', { edns: {} }))));
    assert.deepEqual([new Set(summaries), readers.counts[0]?.words[words.limitReported]], [new Set(['REFUSED, EDE 20']), 0]);
  });
});

describe('NSID', () => {
  it('is sent only on request, and only while it is set', () => {
    const { readers, ask } = serving();
    const summaries = () => [withNsid, { edns: {} }].map((asked) => summaryOf(ask(query('app.demo.local', asked))));
    assert.deepEqual(summaries(), ['NOERROR', 'NOERROR']);
    readers.setNsid('nœud-1');
    assert.deepEqual(summaries(), ['NOERROR, NSID nœud-1', 'NOERROR']);
    assert.equal(summaryOf(ask(query('nowhere.demo.local', { edns: { options: Buffer.of(0, 3, 0, 1, 7) } }))), 'NXDOMAIN, NSID nœud-1');
    readers.setNsid(undefined);
    assert.deepEqual(summaries(), ['NOERROR', 'NOERROR']);
  });

  it('has the longest name of a node whole', () => {
    const { readers, ask } = serving();
    const name = '€'.repeat(253);
    readers.setNsid(name);
    assert.equal(summaryOf(ask(query('app.demo.local', withNsid))), `NOERROR, NSID ${name}`);
  });

  it('never costs a record', () => {
    const pair = pairOver(demoTable(signedZones(['demo.local'])));
    const asking = (size: number, options: Buffer) => query('middle.demo.local', { type: types.TXT, edns: { size, options } });
    const plain = pair.ask(asking(1232, Buffer.alloc(0))) ?? assert.fail();
    const needed = plain.length + 4 + nodeName.length;
    const sizes = [needed, needed - 1, plain.length, plain.length - 1];
    for (const size of sizes) pair.compare(asking(size, nsidRequest), 'udp');
    assert.deepEqual(
      sizes.map((size) => summaryOf(pair.ask(asking(size, nsidRequest)))),
      [`NOERROR, NSID ${nodeName}`, 'NOERROR', 'NOERROR', `NOERROR, TC, NSID ${nodeName}`],
    );
  });
});

it('the extended error and NSID are omitted before a signed response is truncated', () => {
  const { readers, ask } = serving();
  readers.setNsid('ns1');
  const name = `${`${'x'.repeat(60)}.`.repeat(4)}com`;
  const askSigned = (size: number) => ask(signRequest(query(name, { edns: { size, options: nsidRequest } }), key, now).bytes);
  const { length } = askSigned(1232);
  const bare = length - (4 + 2) - (4 + 3);
  assert.deepEqual([length, length - 1, bare, bare - 1].map(askSigned).map(summaryOf), [
    'REFUSED, EDE 20, NSID ns1',
    'REFUSED',
    'REFUSED',
    'NOERROR, TC',
  ]);
});

it('serves the pulse only under the name of this node', () => {
  const { readers, ask } = serving();
  const pulseOf = (name: string) => {
    const { rcode, answers } = decode(ask(encode({ type: 'query', questions: [{ name, type: 'TXT', class: 'CH' }] }))) as Decoded;
    return `${rcode} ${answers.map((record) => Object(record).data)}`.trim();
  };
  const own = `${'a'.repeat(16)}.pulse`;
  assert.deepEqual([own, '.'].map(pulseOf), ['REFUSED', 'REFUSED']);
  readers.setPulse('a'.repeat(64), now);
  assert.deepEqual([own, own.replace('a.', 'b.'), `${own}s`].map(pulseOf), [`NOERROR ${now}`, 'REFUSED', 'REFUSED']);
});
