/** Queries of the last five minutes, counted by the real answer table and read on a manual clock. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createRecentQueries } from '../../../../src/dns/server/recent-queries.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { pairOver } from '../../../support/table-beside-reference.ts';
import { demoSerial, demoTable, query, serviceAnswer } from '../authority/demo.ts';

const app = 'app.demo.local';

it('counts by first address, and forgets queries after five minutes', async () => {
  const clock = virtualClock(0);
  const recent = createRecentQueries(clock);
  assert.deepEqual(recent.mix(), { seconds: 0, queries: 0, names: new Map() });

  const pair = pairOver(demoTable());
  let collections = 0;
  let readings = 0;
  const stop = recent.follow({
    openTally(periods) {
      const { begin, gather, read, readNames } = pair.writer.counters.openTally(periods);
      return {
        begin,
        readNames,
        gather(onReplaced) {
          collections += 1;
          gather(onReplaced);
        },
        read(report) {
          readings += 1;
          read(report);
        },
      };
    },
  });
  const ask = (times: number) => {
    for (let time = 0; time < times; time += 1) pair.ask(query(app));
  };
  const counts = () => {
    const { seconds, queries, names } = recent.mix();
    return [seconds, queries, (names.get(app) ?? []).map(({ address, queries: count }) => `${address} ${count}`).sort()];
  };
  ask(4);
  await clock.moveTo(20_000);
  assert.deepEqual(counts(), [20, 4, ['192.0.2.1 2', '192.0.2.2 1', '192.0.2.3 1']]);

  pair.writer.publish([serviceAnswer(app, { A: ['192.0.2.200', '192.0.2.1'] })], (demoSerial + 10) * 1_000);
  await clock.moveTo(200_000);
  assert.equal(readings, 1, 'decisions are looked up on request only');
  ask(2);
  // As a scrape does.
  pair.writer.collectDecisions(() => {});
  assert.deepEqual(counts(), [200, 6, ['192.0.2.1 3', '192.0.2.2 1', '192.0.2.200 1', '192.0.2.3 1']]);
  await clock.moveTo(310_000);
  assert.deepEqual(counts(), [280, 2, ['192.0.2.1 1', '192.0.2.200 1']]);
  await clock.moveTo(520_000);
  assert.deepEqual(counts(), [280, 0, []]);
  stop();
  const before = collections;
  await clock.moveTo(600_000);
  assert.equal(collections, before);
});

it('has the total of each name, also after its answer was replaced', () => {
  const [recent, pair] = [createRecentQueries(virtualClock(0)), pairOver(demoTable())];
  recent.follow(pair.writer.counters);
  for (let time = 0; time < 5; time += 1) pair.ask(query(app));
  pair.writer.publish([serviceAnswer(app, { A: ['192.0.2.99'] })], 0);
  pair.ask(query(app));
  assert.deepEqual(recent.byName(), new Map([[app, 6]]));
});
