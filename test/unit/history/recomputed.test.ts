import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { formatTime } from '../../../src/base/format-time.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import { replay } from '../../../src/engine/replay.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import { redactedAnswers } from '../../../src/events/node/node.ts';
import { createHistoryQueries } from '../../../src/history/history-queries.ts';
import { answersDigest } from '../../../src/projections/answers/answer-text.ts';
import { evolve } from '../../../src/projections/evolve.ts';
import { initialState } from '../../../src/projections/state.ts';
import { a, app, b, checked, configured, failing, oneDomain } from '../../support/given.ts';

const minute = 60_000;
const startedAs = (version: string): NewEvent => ({ type: 'node.started', data: { version, configuration: '0'.repeat(64) } });
const attested = (answers: string): NewEvent => ({ type: 'node.attested', data: { answers } });
const other = attested('1'.repeat(64));

/** `same`: the digest of the answers at that time. */
async function logOf(...batches: readonly (readonly [minutes: number, ...(NewEvent | 'same')[]])[]) {
  const log = openMemoryLog({ node: 'test' });
  const state = initialState();
  for (const [minutes, ...events] of batches) {
    const written = events.map((event) => (event === 'same' ? attested(answersDigest(state)) : event));
    for (const event of (await log.append(written, minutes * minute, { sync: true })).events) evolve(state, event);
  }
  return log;
}

const begin = (version: string) => [1, ...configured(oneDomain([a, b])), startedAs(version)] as const;

/** Version 0.1.0 recorded other answers at minutes 20 and 50. */
const upgradedLog = () =>
  logOf(
    begin('0.1.0'),
    [2, 'same'],
    [19, ...failing(a)],
    [20, other],
    [30, 'same'],
    [50, other],
    [60, startedAs('0.2.0')],
    [70, checked(b, 'ok')],
  );

test('marks each moment from shortly before a digest that differs, until one matches or another version starts', async () => {
  const history = createHistoryQueries(await upgradedLog(), { version: '0.2.0' });
  const marked = [];
  for (const minutes of [1, 10, 17, 19, 20, 29, 30, 40, 49, 59, 60, 65]) {
    const moment = { at: minutes * minute };
    const { recomputed } = await history.overview(moment);
    assert.deepEqual((await history.explain(moment, app))?.recomputed, recomputed);
    assert.deepEqual((await history.differences(moment, moment, 1)).to.recomputed, recomputed);
    if (recomputed !== undefined) marked.push(`${minutes} ${recomputed.version}`);
  }
  assert.deepEqual(marked, ['19 0.1.0', '20 0.1.0', '29 0.1.0', '49 0.1.0', '59 0.1.0']);
});

test('lists the periods in a replay, and the parts of them in a timeline', async () => {
  const log = await upgradedLog();
  const period = (since: number, until: number) => ({ since: since * minute, until: until * minute, version: '0.1.0' });
  assert.deepEqual((await replay(log)).recomputed, [period(18, 30), period(48, 60)]);
  const history = createHistoryQueries(log, { version: '0.2.0' });
  const between = async (from: number, to: number) =>
    (await history.timeline({ at: from * minute }, { at: to * minute }, { entriesMax: 10 })).recomputed;
  const shown = (since: number, until: number) => ({
    since: formatTime(since * minute),
    until: formatTime(until * minute),
    version: '0.1.0',
  });
  assert.deepEqual(await between(25, 49), [shown(25, 30), shown(48, 49)]);
  assert.equal(await between(31, 45), undefined);
});

test('marks a moment at which the last digest of the same version differs', async () => {
  const history = createHistoryQueries(await logOf(begin('0.2.0'), [2, other], [9, checked(b, 'ok')]), { version: '0.2.0' });
  assert.deepEqual((await history.overview({ at: 5 * minute })).recomputed, { version: '0.2.0' });
});

test('marks nothing for a redacted digest, or for a change that is not recorded yet', async () => {
  for (const version of ['0.1.0', '0.2.0']) {
    const log = await logOf(begin(version), [2, attested(redactedAnswers)], [5, 'same'], [9, ...failing(a)]);
    const history = createHistoryQueries(log, { version: '0.2.0' });
    for (const minutes of [3, 9]) assert.equal((await history.overview({ at: minutes * minute })).recomputed, undefined);
  }
});

test('accepts the digest that release 5d6005b recorded for weighted answers', async () => {
  const weighted = configured(oneDomain([a, b], { routing_algorithm: 'weighted', ttl: 5 }));
  const digest = createHash('sha256').update(`${app} 5 A chance ${a}*100 ${b}*100 AAAA nodata\n`).digest('hex');
  const differences = async (version: string) =>
    (await replay(await logOf([1, ...weighted, startedAs(version), attested(digest)]))).recomputed;
  assert.deepEqual(await differences('0.1.0'), []);
  assert.equal((await differences('0.2.0')).length, 1);
});
