import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogError } from '../../../src/engine/log/log.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import { replay } from '../../../src/engine/replay.ts';
import { createHistoryQueries } from '../../../src/history/history-queries.ts';
import { type Moment, newestMoment } from '../../../src/history/moments/moment.ts';
import { stateAt } from '../../../src/history/past-state.ts';
import { digest } from '../../../src/projections/digest.ts';
import { advance, evolve } from '../../../src/projections/evolve.ts';
import { initialState } from '../../../src/projections/state.ts';
import { a, app, b, checked, configured, failing, oneDomain, overridden, started } from '../../support/given.ts';
import { interruptedLog } from '../../support/interrupted-log.ts';

/** Four batches, a second apart from 1,000 on; the override of the third expires at 3,500. */
async function recordedLog() {
  const log = openMemoryLog({ node: 'test' });
  const batches = [configured(oneDomain([a, b])), failing(a), [overridden(b, 'down', { until: 3_500 })], [checked(a, 'ok')]];
  for (const [index, batch] of batches.entries()) await log.append(batch, 1_000 * (index + 1), { sync: true });
  return log;
}

async function digestAt(moment: Moment): Promise<string> {
  return digest(await stateAt(await recordedLog(), moment));
}

test('returns the state after a position, or at a time with its deadlines', async () => {
  const log = await recordedLog();
  const state = initialState();
  for await (const { events } of log.read()) {
    for (const event of events) {
      if (event.at > state.at + 500) {
        advance(state, event.at - 400);
        assert.equal(await digestAt({ at: event.at - 400 }), digest(state), `at ${event.at - 400}`);
      }
      evolve(state, event);
      assert.equal(await digestAt({ position: event.position }), digest(state), `position ${event.position}`);
    }
  }
  assert.equal(await digestAt(newestMoment), digest(state));
});

test('continues from a snapshot', async () => {
  const log = await recordedLog();
  const snapshot = await stateAt(log, { position: 3 });
  const read: (number | undefined)[] = [];
  const source = {
    node: 'test',
    readEvents: (options: { readonly from?: number } = {}) => {
      read.push(options.from);
      return log.readEvents(options);
    },
  };
  const state = await stateAt(source, newestMoment, { restore: async () => snapshot });
  assert.equal(digest(state), await digestAt(newestMoment));
  assert.deepEqual(read, [4]);
});

test('rejects a moment whose events were deleted', async () => {
  const log = await recordedLog();
  const source = { node: 'test', oldest: { position: 4, at: 2_000 }, readEvents: log.readEvents };
  const isDropped = (error: unknown) => error instanceof LogError && error.code === 'log-dropped' && /position 4, 1970/.test(error.message);
  await assert.rejects(stateAt(source, { at: 1_999 }), isDropped);
  await assert.rejects(stateAt(source, { position: 3 }), isDropped);
});

test('shows when the node was not running', async () => {
  const log = await interruptedLog();
  const history = createHistoryQueries(log, { isRunning: true });
  const shown = async (at: number) => (await history.explain({ at }, app))?.not_running;
  const gap = { since: '1970-01-01T00:00:03.000Z', until: '1970-01-01T00:00:26.000Z' };
  assert.deepEqual([await shown(2_500), await shown(3_000), await shown(27_000), await shown(40_000)], Array(4).fill(undefined));
  assert.deepEqual([await shown(3_001), await shown(25_999)], [gap, gap]);
  const { entries } = await history.timeline({ at: 2_000 }, { at: 40_000 }, { entriesMax: 10 });
  assert.deepEqual((await history.overview({ at: 9_000 })).not_running, gap);
  const { from, to } = await history.differences({ at: 9_000 }, { at: 27_000 }, 9);
  assert.deepEqual([from.not_running, to.not_running], [gap, undefined]);
  assert.deepEqual((await history.timeline({ at: 8_000 }, { at: 9_000 }, { entriesMax: 1 })).not_running, gap);
  const text = 'the node started (version 1.2.3); it was not running for 23s';
  assert.deepEqual(
    entries.filter(({ kind }) => kind === 'restart'),
    [{ kind: 'restart', at: gap.until, position: 6, not_running_since: gap.since, text }],
  );
});

test('does not show a slow first start as a restart', async () => {
  const log = openMemoryLog({ node: 'test' });
  await log.append([...configured(oneDomain([a])), { type: 'node.stalled', data: { forMs: 3_000 } }], 4_000, { sync: true });
  await log.append([started()], 7_000, { sync: true });
  const history = createHistoryQueries(log, { isRunning: true });
  const { entries } = await history.timeline({ at: 4_000 }, { at: 9_000 }, { entriesMax: 10 });
  assert.deepEqual([entries, (await history.overview({ at: 5_000 })).not_running], [[], undefined]);
  assert.deepEqual((await replay(log)).notRunning, []);
});

test('returns figures at evenly spaced moments, without those when the node was not running', async () => {
  const log = await interruptedLog();
  await log.append([...failing(a), ...failing(a)], 35_000, { sync: true });
  const { figures } = createHistoryQueries(log, { isRunning: true });
  const shown = async (from: number, to: number, count: number) =>
    (await figures({ from, to, count })).map((each) => [Date.parse(each.timestamp), each.healthy_servers, each.unhealthy_servers]);
  const found = [
    [3_000, 1, 0],
    [27_000, 1, 0],
    [30_000, 1, 0],
    [33_000, 1, 0],
    [36_000, 0, 1],
  ];
  assert.deepEqual(await shown(3_000, 36_000, 12), found);
  assert.deepEqual(await shown(35_000, 35_000, 9), [[35_000, 0, 1]]);
  assert.deepEqual(await shown(9_000, 8_000, 9), []);
  assert.deepEqual(
    await createHistoryQueries(openMemoryLog({ node: 'test' }), { isRunning: true }).figures({ from: 1, to: 9, count: 2 }),
    [],
  );
});
