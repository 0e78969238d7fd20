import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode } from 'dns-packet';
import { createAnswerTable } from '../../../../src/dns/compiled/answer-table.ts';
import { controlOf, countsAt } from '../../../../src/dns/compiled/control.ts';
import { packetBufferOf } from '../../../../src/dns/compiled/parsed-query.ts';
import { createTableVariantSelector } from '../../../../src/dns/compiled/table-variant-selector.ts';
import { createQueryProcessor, type TableUpdate } from '../../../../src/dns/server/query-processor.ts';
import {
  countDuration,
  countServiceQuery,
  createCounterTotals,
  createReaderCounts,
  durationBuckets,
  serviceCells,
  words,
} from '../../../../src/dns/server/reader-counts.ts';
import { createTableReaders } from '../../../../src/dns/server/table-readers.ts';
import { udpCounterAt } from '../../../../src/native/udp-batch.ts';
import { numbered, passing, steady, zonesWith } from '../../../support/dns-stage.ts';
import { query } from '../authority/demo.ts';

const client = { address: '192.0.2.200', port: 1024, transport: 'tcp' } as const;

/** A real answer table on this thread, with access to its counters. */
function counting() {
  const readers = createTableReaders(createAnswerTable(zonesWith(3)), 1);
  readers.writer.publish([numbered(steady, 1), numbered(passing, 1)], 1, 1);
  const answer = readers.answerTcp({ random: () => 0, sample: 0, onSample: () => {}, onError: (error) => assert.fail(String(error)) });
  const numbers = readers.numbers({
    tcp: { dropped: new Map(), socketErrors: 0 },
    kind: () => undefined,
    pool: () => undefined,
  });
  const control = controlOf(readers.writer.control, readers.writer.workers);
  return { readers, numbers, ask: (name: string, type = 1) => answer(query(name, { type }), client), control };
}

describe('queries by service', () => {
  it("are counted for the service's own name, and without a service otherwise", () => {
    const { ask, numbers } = counting();
    for (const name of [steady, steady.toUpperCase(), 'absent.example.com', 'elsewhere.test']) ask(name);
    ask(steady, 28);
    for (const unknown of [3, 999]) ask(steady, unknown);
    ask('name-0.example.com');
    assert.deepEqual(numbers.queries(), [
      { service: steady, type: 'A', rcode: 'NOERROR', count: 2 },
      { service: steady, type: 'AAAA', rcode: 'NOERROR', count: 1 },
      { service: steady, type: 'other', rcode: 'NOERROR', count: 2 },
      { service: 'name-0.example.com', type: 'A', rcode: 'SERVFAIL', count: 1 },
      { service: undefined, type: 'A', rcode: 'NXDOMAIN', count: 1 },
      { service: undefined, type: 'A', rcode: 'REFUSED', count: 1 },
    ]);
  });

  it('are not lost when the counter memory grows', () => {
    const { ask, readers, numbers } = counting();
    ask(steady);
    readers.writer.replaceZones(zonesWith(2_000), 2, 2);
    ask(steady);
    ask('name-1999.example.com');
    assert.deepEqual(numbers.queries(), [
      { service: steady, type: 'A', rcode: 'NOERROR', count: 2 },
      { service: 'name-1999.example.com', type: 'A', rcode: 'SERVFAIL', count: 1 },
    ]);
  });
});

describe('counters of all readers', () => {
  /** Sends queries as a UDP worker thread receives them. */
  function askingByThread(readers: ReturnType<typeof createTableReaders>, worker: number, chance = () => 0) {
    const { control, workers } = readers.writer;
    const failures: unknown[] = [];
    const updates: TableUpdate[] = [];
    readers.onUpdate(() => updates.push(readers.updateFor(worker)));
    const answers = createQueryProcessor({
      // A thread has its own copy of the object and shares only the memory.
      ...readers.updateFor(worker),
      counts: { ...readers.counts[worker]! },
      transport: 'udp',
      selector: createTableVariantSelector(chance),
      slot: { control, workers, worker },
      receive: () => updates.shift(),
      onError: (error) => failures.push(error),
    });
    const ask = (...packets: readonly Buffer[]) => {
      answers.beginBatch();
      const replies = packets.map((packet) => {
        const buffer = packetBufferOf(Buffer.alloc(4096));
        buffer.bytes.set(packet);
        return Buffer.from(buffer.bytes.subarray(0, answers.answer(buffer, packet.length)));
      });
      answers.endBatch();
      return replies;
    };
    return { answers, ask, failures };
  }
  const running = () => {
    const readers = createTableReaders(createAnswerTable(zonesWith(3)), 2);
    readers.writer.publish([numbered(steady, 1), numbered(passing, 1)], 1, 1);
    const dropped = { transport: 'tcp', reason: 'no-source-port', count: 5 } as const;
    const numbers = readers.numbers({
      tcp: { dropped: new Map([[dropped.reason, dropped.count]]), socketErrors: 7 },
      kind: () => undefined,
      pool: () => undefined,
    });
    return { readers, numbers, dropped };
  };

  it('are summed over threads, and count each response once however often they are read', () => {
    const { readers, numbers } = running();
    const [first, second] = [askingByThread(readers, 0), askingByThread(readers, 1)];
    const began = performance.now();
    for (let time = 1; time <= 3; time += 1) {
      first.ask(query(steady));
      second.ask(query(steady), query('absent.example.com'), query(passing), Buffer.alloc(5), query(steady, { flags: 0x8000 }));
      assert.deepEqual(numbers.queries(), [
        { service: steady, type: 'A', rcode: 'NOERROR', count: 2 * time },
        { service: passing, type: 'A', rcode: 'NOERROR', count: time },
        { service: undefined, type: 'A', rcode: 'NXDOMAIN', count: time },
      ]);
      const replies = numbers.durations().map((row) => [row.rcode, row.replies.reduce((sum, count) => sum + count, 0)]);
      assert.deepEqual(replies, [
        ['NOERROR', 3 * time],
        ['NXDOMAIN', time],
      ]);
      const seconds = numbers.durations().reduce((sum, row) => sum + row.seconds, 0);
      assert.ok(seconds > 0 && seconds <= (performance.now() - began) / 1000, `${seconds} s`);
      const ofTable = numbers.dropped().filter(({ transport }) => transport === 'udp');
      assert.deepEqual(
        ofTable.map(({ reason, count }) => [reason, count]),
        [
          ['short', time],
          ['response', time],
        ],
      );
    }
  });

  it('include the socket counters of all threads and of TCP', () => {
    const { readers, numbers, dropped } = running();
    readers.counts.forEach(({ udp, words: own }, worker) => {
      for (const [name, at] of Object.entries(udpCounterAt)) udp[at] = (worker + 1) * (name === 'received' ? 100 : 10 + at);
      own[words.samplesDropped] = worker + 1;
    });
    const sum = (name: keyof typeof udpCounterAt) => 3 * (10 + udpCounterAt[name]);
    assert.deepEqual(numbers.dropped(), [
      { transport: 'udp', reason: 'no-source-port', count: sum('unanswerable') },
      { transport: 'udp', reason: 'unsent-replies', count: sum('crowdedOut') },
      { transport: 'udp', reason: 'send-failed', count: sum('refused') },
      dropped,
    ]);
    assert.equal(numbers.socketFailed(), sum('receiveFailed') + 7);
    const { received, samplesDropped } = numbers.threads();
    assert.deepEqual([received, samplesDropped], [[100, 200], 3]);
  });

  it('include failed queries, which return SERVFAIL without affecting the next one', () => {
    const { readers, numbers } = running();
    const answer = numbered(steady, 1);
    const byChance = { ...answer.families.A!, answerSet: { ...answer.families.A!.answerSet, selection: 'random' as const } };
    readers.writer.publish([{ ...answer, families: { A: byChance, AAAA: undefined } }], 2, 2);
    let isBroken = true;
    const chance = () => (isBroken ? assert.fail('broken') : 0);
    const { ask, failures } = askingByThread(readers, 1, chance);
    const [failed] = ask(query(steady));
    assert.equal(failed?.toString('hex', 2), '80020000000000000000');
    isBroken = false;
    assert.equal(decode(ask(query(steady))[0] as Buffer).answers?.length, 2);
    assert.deepEqual([numbers.failed(), failures.length], [1, 1]);
    assert.deepEqual(numbers.queries(), [
      { service: steady, type: 'A', rcode: 'NOERROR', count: 1 },
      { service: undefined, type: 'none', rcode: 'SERVFAIL', count: 1 },
    ]);
  });

  it('continue when their memory grows again, and an idle thread releases the old memory', () => {
    const { readers, numbers } = running();
    for (const [round, names] of [500, 1_500].entries()) {
      const { answers, ask } = askingByThread(readers, round);
      // The thread has not received the larger memory yet, as in the middle of a batch.
      answers.beginBatch();
      readers.writer.replaceZones(zonesWith(names), 2 + round, 2 + round);
      const buffer = packetBufferOf(Buffer.alloc(4096));
      buffer.bytes.set(query(steady));
      answers.answer(buffer, query(steady).length);
      answers.endBatch();
      assert.ok(readers.writer.size().names > names);
      answers.takeUpdates();
      assert.equal(answers.reader.generation, readers.writer.buffers().generation);
      readers.writer.publish([numbered(steady, 10 + round)], 2 + round);
      assert.equal(readers.writer.size().retiredBlocks, 0, 'they have no readers');
      ask(query(`name-${names - 1}.example.com`));
    }
    assert.deepEqual(numbers.queries(), [
      { service: steady, type: 'A', rcode: 'NOERROR', count: 2 },
      { service: 'name-499.example.com', type: 'A', rcode: 'SERVFAIL', count: 1 },
      { service: 'name-1499.example.com', type: 'A', rcode: 'SERVFAIL', count: 1 },
    ]);
  });
});

describe('counter that wraps at 2^32', () => {
  it('continues in the sum', () => {
    const { readers } = counting();
    const counts = [createReaderCounts(4)];
    const totals = createCounterTotals({ writer: () => readers.writer, counts });
    const number = [...readers.writer.serviceNumbers()].find(([service]) => service === steady)?.[1] as number;
    const control = controlOf(readers.writer.control, readers.writer.workers);
    const at = countsAt(control, 0);
    const cell = counts[0]!.services;
    const [place] = [...cell.keys()].filter((index) => {
      cell.fill(0);
      countServiceQuery(counts[0]!, number, 1, false);
      return cell[index] === 1;
    });
    for (const count of [0xffff_fffe, 3]) {
      // NOERROR is the first cell of the row of A, which is the first row.
      control.words[at] = count;
      cell.fill(0);
      cell[place as number] = count;
      totals.collect();
    }
    assert.equal(cell.length, 4 * serviceCells);
    assert.deepEqual(totals.queries(), [{ service: steady, type: 'A', rcode: 'NOERROR', count: 2 ** 32 + 3 }]);
  });
});

describe('response duration', () => {
  it('is counted in the bucket that contains it, including its upper bound', () => {
    const counts = [createReaderCounts(1)];
    const totals = createCounterTotals({ writer: assert.fail, counts });
    countDuration(counts[0]!, 0, 5, durationBuckets[1]);
    countDuration(counts[0]!, 3, 2, 9);
    assert.deepEqual(
      totals
        .durations()
        .map(({ rcode, replies, seconds }) => [rcode, replies.flatMap((count, bucket) => (count > 0 ? [[bucket, count]] : [])), seconds]),
      [
        ['NOERROR', [[1, 5]], 5 * durationBuckets[1]],
        ['NXDOMAIN', [[durationBuckets.length, 2]], 18],
      ],
    );
  });
});
