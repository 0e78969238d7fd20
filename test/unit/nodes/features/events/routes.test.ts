/** Pages of events: the limits that end a page, and the position at which the next one starts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { apiLimits } from '../../../../../src/api/http/limits.ts';
import { noHash } from '../../../../../src/engine/log/log.ts';
import { openMemoryLog } from '../../../../../src/engine/log/memory-log.ts';
import { readEventPage } from '../../../../../src/nodes/features/events/routes.ts';
import { a, at, checked, events, overridden, times } from '../../../../support/given.ts';

const all = () => true;
const positions = ({ events }: Awaited<ReturnType<typeof readEventPage>>) => events.map(({ position }) => position);

/** A log with more check results than a test could append in reasonable time. */
function logOf(length: number): Parameters<typeof readEventPage>[0] {
  const batch = events(at(0, ...times(length, checked(a, 'ok'))));
  const end = { position: length, at: 0, hash: noHash };
  return {
    synced: end,
    oldest: { position: 1, at: 0 },
    async *read() {
      yield { ...end, first: 1, last: length, events: batch };
    },
  };
}

describe('a page of events', () => {
  it('is empty for an empty log', async () => {
    const log = openMemoryLog({ node: 'test' });
    for (const from of [1, -5, 7]) {
      assert.deepEqual(await readEventPage(log, from, 10, all), { events: [], next: Math.max(from, 1), oldest: null, last: 0 });
    }
  });

  it('starts and ends within batches', async () => {
    const log = openMemoryLog({ node: 'test' });
    for (const _ of [1, 2, 3]) await log.append(times(4, checked(a, 'ok')), 5, { sync: true });
    assert.deepEqual(positions(await readEventPage(log, 3, 4, all)), [3, 4, 5, 6]);
    assert.deepEqual(positions(await readEventPage(log, -2, 4, all)), [11, 12]);
    const odd = await readEventPage(log, 1, 3, ({ position }) => position % 2 === 1);
    assert.deepEqual([positions(odd), odd.next], [[1, 3, 5], 6]);
  });

  it('does not exceed the end that it reports', async () => {
    const log = openMemoryLog({ node: 'test' });
    await log.append(times(3, checked(a, 'ok')), 5, { sync: true });
    const reading = readEventPage(log, 1, 10, all);
    await log.append(times(3, checked(a, 'ok')), 5, { sync: true });
    const page = await reading;
    assert.deepEqual([positions(page), page.next, page.last], [[1, 2, 3], 4, 3]);
  });

  it('ends after a limited number of events that do not match', async () => {
    const more = apiLimits.eventsScannedMax + 5;
    const log = logOf(more);
    const first = await readEventPage(log, 2, 10, ({ position }) => position === more);
    assert.deepEqual([positions(first), first.next], [[], apiLimits.eventsScannedMax + 2]);
    const second = await readEventPage(log, first.next, 10, ({ position }) => position === more);
    assert.deepEqual([positions(second), second.next], [[more], more + 1]);
  });

  it('ends after a limited number of bytes, with at least one event', async () => {
    const log = openMemoryLog({ node: 'test' });
    const reason = 'x'.repeat(1_000);
    const batch = times(1_000, overridden(a, 'up', { reason }));
    for (const _ of times(6, 0)) await log.append(batch, 5, { sync: true });
    const { events: found, next } = await readEventPage(log, 1, 6_000, all);
    const bytes = JSON.stringify(found).length;
    assert(bytes >= apiLimits.eventsBytesMax && bytes < apiLimits.eventsBytesMax + 20_000, `${bytes} bytes`);
    assert.deepEqual([next, found.length], [found.length + 1, next - 1]);
    assert.equal((await readEventPage(log, next, 6_000, all)).next, 6_001);
  });
});
