import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createTableReader } from '../../../../src/dns/compiled/table-reader.ts';
import { types } from '../../../../src/dns/protocol/codes.ts';
import { createQueryLog, gapBefore, peerText, type QuerySample, sampleOf, sampling } from '../../../../src/dns/server/query-log.ts';
import { words } from '../../../../src/dns/server/reader-counts.ts';
import { createTableReaders } from '../../../../src/dns/server/table-readers.ts';
import { kernelAddress, peerBytes } from '../../../../src/native/kernel-address.ts';
import { seededChance } from '../../../e2e/stub-resolver.ts';
import { demoTable, query, subnetOption } from '../authority/demo.ts';

describe('query sampling', () => {
  it('selects the configured share, all at 1 and none at 0', () => {
    for (const share of [0, 0.01, 0.3, 1]) {
      const isSampled = sampling(share, seededChance(7));
      const asked = 100_000;
      let taken = 0;
      for (let count = 0; count < asked; count += 1) if (isSampled()) taken += 1;
      // Five standard deviations of a binomial count.
      const slack = 5 * Math.sqrt(asked * share * (1 - share));
      assert.ok(Math.abs(taken - asked * share) <= slack, `${taken} of ${asked} at ${share}`);
    }
  });

  it('skips more queries for a larger random value', () => {
    assert.deepEqual(
      [0, 0.5, 0.75, 0.9].map((draw) => gapBefore(0.5, () => draw)),
      [0, 1, 2, 3],
    );
  });
});

describe('query sample', () => {
  const samples: QuerySample[] = [];
  const readers = createTableReaders(demoTable(), 0);
  const answer = readers.answerTcp({
    random: () => 0,
    sample: 1,
    onSample: (sample) => samples.push(sample),
    onError: (error) => assert.fail(String(error)),
  });
  const sampled = (...asked: Parameters<typeof query>) => {
    answer(query(...asked), { address: '192.0.2.200', port: 1024, transport: 'tcp' });
    return samples.pop();
  };
  const subnetOf = (...option: Parameters<typeof subnetOption>) =>
    sampled('app.demo.local', { edns: { options: subnetOption(...option) } })?.subnet;

  it('contains client, subnet, selection and publication, which explain the answer', () => {
    const sample = sampled('aPp.demo.local');
    assert(sample?.name !== undefined);
    const { client, subnet, type, rcode, selection, publication } = sample;
    assert.deepEqual(
      { client, subnet, type, rcode, selection },
      { client: '192.0.2.200:1024', subnet: undefined, type: 1, rcode: 0, selection: 0 },
    );
    assert.equal(publication, readers.writer.publication.number);
    assert.equal(sampled('app.demo.local')?.selection, 1);
    assert.equal(Buffer.from(sample.name).toString('latin1'), '\x03app\x04demo\x05local\0');
  });

  it('contains the returned addresses, also those of an alias', () => {
    const returned = (name: string) => sampled(`${name}.demo.local`, { edns: { flags: 0x8000 } })?.addresses;
    assert.deepEqual([returned('v4'), returned('nowhere')], [['192.0.2.4'], undefined]);
    assert.match(String(returned('www')), /^192\.0\.2\.[123]$/);
    assert.deepEqual(sampled('mail.demo.local', { type: types.AAAA })?.addresses, ['2001:db8::25']);
  });

  it('contains the subnet as text, and no subnet if the query was rejected because of it', () => {
    assert.equal(subnetOf(1, 20, 0, [198, 51, 96]), '198.51.96.0/20');
    assert.equal(subnetOf(2, 56, 0, [0x20, 1, 0xd, 0xb8, 0, 0, 1]), '2001:db8:0:100::/56');
    assert.equal(subnetOf(1, 0, 0, []), '0.0.0.0/0');
    const { name, type, subnet } = sampled('app.demo.local', { edns: { options: subnetOption(1, 20, 1, [198, 51, 96]) } }) ?? {};
    assert.deepEqual([name, type, subnet], [undefined, undefined, undefined]);
    assert.equal(sampled('app.demo.local')?.subnet, undefined, 'the subnet of the previous query is cleared');
  });
});

describe('query samples of a thread', () => {
  it('are limited until the log has written some, and dropped ones are counted', () => {
    const readers = createTableReaders(demoTable(), 2);
    const { control, workers } = readers.writer;
    const reader = createTableReader({ control, workers, worker: 1 }, readers.writer.buffers());
    const logged: unknown[] = [];
    const log = createQueryLog({ info: (line: unknown) => logged.push(line) } as never, readers.counts);
    const sample = () => sampleOf(reader, readers.counts[1]!, 'udp', new Uint8Array(12), () => '192.0.2.7:4711');
    const waiting = Array.from({ length: 300 }, sample).filter((each) => each !== undefined);
    assert.equal(waiting.length, 256);
    for (const each of waiting.slice(0, 2)) log.writeFromWorker(1, each);
    assert.deepEqual(
      [sample(), sample(), sample()].map((each) => each !== undefined),
      [true, true, false],
    );
    assert.equal(logged.length, 2);
    assert.equal(readers.counts[1]?.words[words.samplesDropped], 300 - 256 + 1);
  });

  it('are written immediately on the main thread', () => {
    const readers = createTableReaders(demoTable(), 0);
    let samples = 0;
    const onSample = () => void (samples += 1);
    const answer = readers.answerTcp({ random: () => 0, sample: 1, onSample, onError: (error) => assert.fail(String(error)) });
    // The address is empty if the connection is already closed.
    for (let asked = 0; asked < 300; asked += 1) {
      const client = { address: asked === 0 ? '' : '::1', port: 1024, transport: 'tcp' } as const;
      assert.notEqual(answer(query('app.demo.local'), client), null);
      assert.equal(answer(query('app.demo.local', { flags: 0x8000 }), client), null);
    }
    assert.equal(samples, 300, 'one sample per response');
  });
});

describe('peerText', () => {
  it('formats address and port of IPv4 and IPv6', () => {
    const peers = new Uint8Array(2 * peerBytes);
    peers.set(kernelAddress('192.0.2.7', 4711), 0);
    peers.set(kernelAddress('2001:db8::7', 53), peerBytes);
    assert.deepEqual([peerText(peers, 0), peerText(peers, 1)], ['192.0.2.7:4711', '[2001:db8::7]:53']);
  });
});
