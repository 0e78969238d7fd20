import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiRequest } from '../../../../src/cli/client/client.ts';
import { eventPages, eventsAt, latestEvents } from '../../../../src/cli/client/events.ts';
import { NodeError } from '../../../../src/cli/client/node-error.ts';
import { scriptedNode } from './scripted-node.ts';

const event = (position: number) => ({ position, at: 0, node: 'n', type: 't', v: 1, data: {} });

/** A log from `oldest` to `last`, returned in pages of at most `page` events. */
function logOf({ oldest = 1, last, page = 1_000 }: { oldest?: number; last: () => number; page?: number }) {
  return scriptedNode('http://node', ({ query }: ApiRequest) => {
    const asked = query?.from === undefined ? oldest : Number(query.from);
    const end = last();
    if (asked > 0 && asked < oldest)
      throw new NodeError('rejected', 'http://node', 'events were deleted', 'use a later position', 'log-dropped');
    const first = asked > 0 ? asked : Math.max(end + 1 + asked, oldest);
    const limit = Math.min(Number(query?.limit), page);
    const events = Array.from({ length: Math.max(0, Math.min(limit, end - first + 1)) }, (_, index) => event(first + index));
    return { events, next: first + events.length, oldest, last: end };
  });
}

async function positionsOf(node: ReturnType<typeof logOf>, from: number | undefined, to?: number): Promise<number[]> {
  const positions: number[] = [];
  for await (const { events } of eventPages(node, { from, to })) positions.push(...events.map(({ position }) => position));
  return positions;
}
const range = (first: number, last: number) => Array.from({ length: Math.max(0, last - first + 1) }, (_, index) => first + index);

const cases: readonly (readonly [
  name: string,
  log: Parameters<typeof logOf>[0],
  from: number | undefined,
  to: number | undefined,
  found: readonly number[],
])[] = [
  ['all events, page by page', { last: () => 10, page: 3 }, 1, undefined, range(1, 10)],
  ['a range', { last: () => 10, page: 3 }, 4, 8, range(4, 8)],
  ['the end', { last: () => 10, page: 3 }, -4, undefined, range(7, 10)],
  ['the remaining events', { last: () => 10, oldest: 6, page: 2 }, undefined, undefined, range(6, 10)],
  ['nothing beyond the end', { last: () => 10 }, 11, undefined, []],
  ['nothing from an empty log', { last: () => 0 }, 1, undefined, []],
];
for (const [name, log, from, to, found] of cases)
  test(`returns ${name}`, async () => assert.deepEqual(await positionsOf(logOf(log), from, to), found));

test('stops at the end that the log had at the first request', async () => {
  let last = 4;
  assert.deepEqual(await positionsOf(logOf({ last: () => last++, page: 2 }), 1), range(1, 4));
});

test('fails if an event between two pages is missing', async () => {
  const node = scriptedNode('http://node', ({ query }) => {
    const from = Number(query?.from);
    return { events: [event(from === 1 ? 1 : 5)], next: from === 1 ? 2 : 6, oldest: 1, last: 9 };
  });
  await assert.rejects(positionsOf(node, 1), { name: 'NodeError', message: /returned no event at position 2/ });
});

test('fails if a node returns the same position again', async () => {
  const node = scriptedNode('http://node', () => ({ events: [], next: 1, oldest: 1, last: 9 }));
  await assert.rejects(positionsOf(node, 1), { name: 'NodeError', message: /position 1/ });
});

test('fetches adjacent events with one request', async () => {
  const node = logOf({ last: () => 5_000, oldest: 3 });
  const found = await eventsAt(node, [900, 5, 2, 7, 5]);
  assert.deepEqual([...found.keys()], [5, 7, 900], 'deleted events are omitted');
  assert.deepEqual(
    node.asked.map(({ query }) => [query?.from, query?.limit]),
    [
      [2, 6],
      [undefined, 1],
      [5, 3],
      [900, 1],
    ],
    'a second attempt starts at the oldest position',
  );
});

test('fails if requested events were deleted', async () => {
  await assert.rejects(positionsOf(logOf({ last: () => 10, oldest: 6 }), 1), { name: 'NodeError', reason: 'log-dropped' });
});

test('finds the last events that match, however old they are', async () => {
  const [oldest, last, matching] = [5, 300_000, [5, 150_000, 299_000, 299_001, 300_000]];
  const node = scriptedNode('http://node', ({ query }: ApiRequest) => {
    const from = Number(query?.from);
    if (from < 0) return { events: [event(last)], next: last + 1, oldest, last };
    assert(from >= oldest && query?.type === 't');
    const [found] = matching.filter((position) => position >= from && position < from + 100_000);
    return { events: found === undefined ? [] : [event(found)], next: found === undefined ? from + 100_000 : found + 1, oldest, last };
  });
  for (const count of [1, 3, 4, 10]) {
    const { events, next } = await latestEvents(node, count, { type: 't' });
    assert.deepEqual([events.map(({ position }) => position), next], [matching.slice(-count), last + 1]);
  }
  node.asked.length = 0;
  await latestEvents(node, 2, { type: 't' });
  assert(
    node.asked.every(({ query }) => Number(query?.from) > 299_000 || query?.from === -1),
    'older events are not read',
  );
});
