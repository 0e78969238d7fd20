/** The behaviour of every log implementation, in memory, on disk and in the simulated world. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { type Codec, codec, createCodec } from '../../../src/engine/log/batch-codec.ts';
import { openLevelLog } from '../../../src/engine/log/level-log.ts';
import { type EventLog, noHash } from '../../../src/engine/log/log.ts';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import type { Event, NewEvent } from '../../../src/events/event.ts';
import { initialState } from '../../../src/projections/state.ts';
import { madeUpFact, newerCatalogue } from '../../support/catalogues.ts';
import { restated } from '../../support/given.ts';
import { asNode, simulatedStorage } from '../../support/simulated-storage.ts';

const fact = (reason: string): NewEvent => ({ type: 'node.stopped', data: { reason } });
const facts = (count: number): NewEvent[] => Array.from({ length: count }, (_, index) => fact(`fact ${index}`));
const synced = { sync: true };
const unsynced = { sync: false };

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}

const positionsOf = async (log: EventLog, from?: number) =>
  (await all(log.read(from === undefined ? {} : { from }))).flatMap((batch) => batch.events.map((event) => event.position));

/** The next `count` events. */
async function take(count: number, events: AsyncIterable<Event>): Promise<Event[]> {
  const taken: Event[] = [];
  for await (const event of events) {
    taken.push(event);
    if (taken.length === count) break;
  }
  return taken;
}

const turn = () => new Promise((resolve) => setImmediate(resolve));
const numbers = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => from + index);

interface Place {
  open(codec?: Codec): Promise<EventLog>;
  remove(): Promise<void>;
}

const memoryPlace = async (): Promise<Place> => ({
  open: async (own = codec) => openMemoryLog({ node: 'ow-1', codec: own }),
  remove: async () => {},
});

async function diskPlace(): Promise<Place> {
  const directory = await mkdtemp(join(tmpdir(), 'opengslb-log-'));
  return {
    open: (own = codec) => openLevelLog({ directory, node: 'ow-1', codec: own }),
    remove: () => rm(directory, { recursive: true }),
  };
}

/** Its logs always have the program's own codec. */
async function simulatedPlace(): Promise<Place> {
  const { logs } = simulatedStorage().startProcess();
  return { open: () => logs.openOwn('/var/lib/log', asNode('ow-1')), remove: async () => {} };
}

for (const [name, makePlace] of [
  ['in memory', memoryPlace],
  ['on disk', diskPlace],
  ['in the simulated world', simulatedPlace],
] as const) {
  describe(`the log ${name}`, () => {
    let place: Place;
    let log: EventLog;
    beforeEach(async () => {
      place = await makePlace();
      log = await place.open();
    });
    afterEach(async () => {
      await log.close();
      await place.remove();
    });

    describe('when empty', () => {
      test('ends at position 0', () => {
        const start = { position: 0, at: 0, hash: noHash };
        assert.deepEqual([log.node, log.end, log.synced], ['ow-1', start, start]);
      });

      test('returns no events from any position', async () => {
        assert.deepEqual(await all(log.read()), []);
        assert.deepEqual(await all(log.read({ from: 7 })), []);
        assert.deepEqual(await all(log.readStored()), []);
      });

      test('syncs without effect', async () => {
        await log.sync();
        assert.equal(log.synced.position, 0);
      });
    });

    describe('appending', () => {
      test('assigns consecutive positions, one timestamp per batch, and a chained hash', async () => {
        const first = await log.append(facts(2), 100, synced);
        const second = await log.append(facts(3), 100, synced);
        assert.deepEqual([first.first, first.last, first.at], [1, 2, 100]);
        assert.deepEqual([second.first, second.last, second.at], [3, 5, 100]);
        assert.deepEqual(
          second.events.map((event) => [event.position, event.at, event.node]),
          numbers(3, 5).map((position) => [position, 100, 'ow-1']),
        );
        assert.deepEqual(log.end, { position: 5, at: 100, hash: second.hash });
        const stored = await all(log.readStored());
        assert.deepEqual(
          stored.map((batch) => batch.previousHash),
          [noHash, new Uint8Array(first.hash)],
        );
      });

      test('returns the batch as it is read later', async () => {
        const batches = [await log.append(facts(2), 100, synced), await log.append(facts(1), 200, synced)];
        assert.deepEqual(await all(log.read()), batches);
      });

      test('asserts that a batch has events, timestamps do not decrease, and calls do not overlap', async () => {
        await assert.rejects(log.append([], 1, synced), { name: 'AssertionError', message: /without events/ });
        await log.append(facts(1), 100, synced);
        await assert.rejects(log.append(facts(1), 99, synced), { name: 'AssertionError', message: /I2/ });
        const running = log.append(facts(1), 100, synced);
        await assert.rejects(log.append(facts(1), 100, synced), { name: 'AssertionError', message: /I1/ });
        await running;
        assert.equal(log.end.position, 2);
      });

      test('leaves the log unchanged after an invalid event', async () => {
        await assert.rejects(log.append([fact('good'), madeUpFact('node.dreamt', {})], 1, synced), { name: 'AssertionError' });
        await log.append(facts(1), 1, synced);
        assert.deepEqual(await positionsOf(log), [1]);
      });
    });

    describe('syncing', () => {
      test('makes events visible', async () => {
        await log.append(facts(2), 100, synced);
        const batch = await log.append(facts(1), 200, unsynced);
        assert.deepEqual([log.end.position, log.synced.position], [3, 2]);
        assert.deepEqual(await positionsOf(log), [1, 2]);
        assert.deepEqual(await positionsOf(log, 3), []);
        await log.sync();
        assert.deepEqual(log.synced, { position: 3, at: 200, hash: batch.hash });
        assert.deepEqual(await positionsOf(log), [1, 2, 3]);
      });

      test('includes all earlier batches', async () => {
        await log.append(facts(1), 100, unsynced);
        await log.append(facts(1), 100, synced);
        assert.equal(log.synced.position, 2);
        assert.deepEqual(await positionsOf(log), [1, 2]);
      });

      test('includes a batch that is being written', async () => {
        const appended = log.append(facts(1), 100, unsynced);
        const syncing = log.sync();
        await Promise.all([appended, syncing]);
        assert.equal(log.synced.position, 1);
      });
    });

    describe('reading', () => {
      beforeEach(async () => {
        for (let index = 0; index < 4; index++) await log.append(facts(3), index, synced);
      });

      test('starts with the batch that contains the position', async () => {
        assert.deepEqual(await positionsOf(log, 4), numbers(4, 12));
        assert.deepEqual(await positionsOf(log, 5), numbers(4, 12));
        assert.deepEqual(await positionsOf(log, 12), numbers(10, 12));
        assert.deepEqual(await positionsOf(log, 13), []);
      });

      test('ends at the last event that was synced when it started', async () => {
        const seen: number[] = [];
        for await (const batch of log.read()) {
          seen.push(batch.first);
          if (seen.length < 10) await log.append(facts(1), 100, synced);
        }
        assert.deepEqual(seen, [1, 4, 7, 10]);
      });

      test('can stop early and run concurrently', async () => {
        for await (const batch of log.read()) {
          assert.equal(batch.first, 1);
          break;
        }
        const [one, other] = await Promise.all([positionsOf(log), positionsOf(log, 7)]);
        assert.deepEqual([one, other], [numbers(1, 12), numbers(7, 12)]);
      });

      test('rejects an invalid position', async () => {
        for (const from of [0, -1, 1.5, Number.NaN]) await assert.rejects(positionsOf(log, from), { code: 'log-closed' });
      });
    });

    describe('following', () => {
      let controller: AbortController;
      beforeEach(() => {
        controller = new AbortController();
      });

      test('returns existing and new events from a position, without gaps and duplicates', async () => {
        await log.append(facts(5), 1, synced);
        const following = take(28, log.follow({ from: 3, signal: controller.signal }));
        for (let index = 0; index < 25; index++) {
          await log.append(facts(1), index + 1, { sync: index % 3 === 0 });
          if (index % 4 === 0) await turn();
        }
        await log.sync();
        assert.deepEqual(
          (await following).map((event) => event.position),
          numbers(3, 30),
        );
      });

      test('returns events after the call when no position is given', async () => {
        await log.append(facts(2), 1, synced);
        const events = log.follow({ signal: controller.signal });
        await log.append(facts(1), 1, synced);
        assert.deepEqual(
          (await take(1, events)).map((event) => event.position),
          [3],
        );
      });

      test('waits for a future position', async () => {
        const following = take(1, log.follow({ from: 4, signal: controller.signal }));
        for (let index = 0; index < 3; index++) await log.append(facts(2), 1, synced);
        assert.deepEqual(
          (await following).map((event) => event.position),
          [4],
        );
      });

      test('returns only synced events', async () => {
        const seen: number[] = [];
        const following = (async () => {
          for await (const event of log.follow({ from: 1, signal: controller.signal })) seen.push(event.position);
        })();
        await log.append(facts(2), 1, synced);
        await log.append(facts(2), 1, unsynced);
        // These reads start after the follower's, so the follower had its chance when they end.
        for (let index = 0; index < 20; index++) await positionsOf(log);
        assert.deepEqual(seen, [1, 2]);
        controller.abort();
        await following;
      });

      test('returns all events to a slow follower without blocking appends', async () => {
        const events = log.follow({ from: 1, signal: controller.signal })[Symbol.asyncIterator]();
        const seen: number[] = [];
        for (let index = 0; index < 30; index++) {
          await log.append(facts(2), 1, synced);
          if (index % 5 === 0) seen.push((await events.next()).value.position);
        }
        while (seen.length < 60) seen.push((await events.next()).value.position);
        assert.deepEqual(seen, numbers(1, 60));
      });

      test('ends when it is cancelled, waiting or not', async () => {
        await log.append(facts(2), 1, synced);
        const waiting = all(log.follow({ signal: controller.signal }));
        const seen: number[] = [];
        for await (const event of log.follow({ from: 1, signal: controller.signal })) {
          seen.push(event.position);
          controller.abort();
        }
        assert.deepEqual([seen, await waiting], [[1], []]);
        assert.deepEqual(await all(log.follow({ from: 1, signal: controller.signal })), []);
      });

      test('ends when the log is closed, waiting or reading', async () => {
        await log.append(facts(3), 1, synced);
        const waiting = all(log.follow({ signal: controller.signal }));
        const seen: number[] = [];
        for await (const event of log.follow({ from: 1, signal: controller.signal })) {
          seen.push(event.position);
          await log.close();
        }
        assert.deepEqual([seen, await waiting], [[1], []]);
      });
    });

    describe('deleting', () => {
      const checkpoint = restated(initialState());
      /** Batches at 1-3, 4-6 and 7-9, a checkpoint at 10, and a batch at 11-13. */
      beforeEach(async () => {
        for (let index = 0; index < 3; index++) await log.append(facts(3), 100 + index, synced);
        await log.append([checkpoint], 200, synced);
        await log.append(facts(3), 300, synced);
      });
      const isDropped = {
        name: 'LogError',
        code: 'log-dropped',
        message: /^The log no longer contains position \d: it begins at position 10, 1970-01-01T00:00:00\.200Z\.$/,
      };

      test('removes events before a checkpoint, where the log starts afterwards', async () => {
        assert.deepEqual(log.oldest, { position: 1, at: 100 });
        const before = await all(log.readStored({ from: 10 }));
        await log.deleteBefore(10);
        assert.deepEqual(log.oldest, { position: 10, at: 200 });
        assert.deepEqual(await all(log.readStored()), before);
        assert.deepEqual(await positionsOf(log), numbers(10, 13));
        assert.deepEqual(await positionsOf(log, 12), numbers(11, 13));
        assert.equal((await log.append(facts(1), 300, synced)).first, 14);
      });

      test('is reported to readers of deleted events', async () => {
        await log.deleteBefore(10);
        await assert.rejects(positionsOf(log, 9), isDropped);
        await assert.rejects(take(1, log.follow({ from: 1, signal: new AbortController().signal })), isDropped);
        await assert.rejects(log.deleteBefore(4), isDropped);
      });

      test('does not increase the size', async () => {
        const [whole, rest] = [await log.size(), await log.size(10)];
        assert.ok(rest <= whole);
        await log.deleteBefore(10);
        assert.ok((await log.size()) <= whole);
      });

      test('requires a synced checkpoint', async () => {
        for (const position of [4, 5, 11]) {
          await assert.rejects(log.deleteBefore(position), { name: 'AssertionError', message: /is not one/ });
        }
        await log.append([checkpoint], 400, unsynced);
        await assert.rejects(log.deleteBefore(14), { name: 'AssertionError', message: /not synced/ });
        assert.deepEqual(log.oldest, { position: 1, at: 100 });
        await log.sync();
        await log.deleteBefore(14);
        assert.deepEqual(await positionsOf(log), [14]);
      });

      test('has no further effect when it is repeated, and does not overlap', async () => {
        await log.deleteBefore(10);
        await log.deleteBefore(10);
        await log.append([checkpoint], 400, synced);
        const dropping = log.deleteBefore(14);
        await assert.rejects(log.deleteBefore(14), { name: 'AssertionError', message: /previous deletion is still running/ });
        await dropping;
        assert.deepEqual(await positionsOf(log), [14]);
      });

      test('does not affect active readers or appends', async () => {
        const reading = log.read()[Symbol.asyncIterator]();
        const seen = [(await reading.next()).value.first];
        const dropping = log.deleteBefore(10);
        const { first } = await log.append(facts(2), 300, unsynced);
        await dropping;
        for (let next = await reading.next(); !next.done; next = await reading.next()) seen.push(next.value.first);
        assert.deepEqual([seen, first], [[1, 4, 7, 10, 11], 14]);
        assert.deepEqual([log.synced.position, await positionsOf(log)], [15, numbers(10, 15)]);
      });

      test('ends before the log is closed', async () => {
        const dropping = Promise.allSettled([log.deleteBefore(10)]);
        await log.close();
        const [{ status }] = await dropping;
        assert.equal(status, 'fulfilled');
      });
    });

    describe('after closing', () => {
      test('rejects every call', async () => {
        await log.append(facts(300), 1, synced);
        await log.append(facts(1), 1, synced);
        const reading = log.read()[Symbol.asyncIterator]();
        await reading.next();
        await log.close();
        const closed = { name: 'LogError', code: 'log-closed' };
        await assert.rejects(reading.next(), closed);
        await assert.rejects(log.append(facts(1), 1, synced), closed);
        await assert.rejects(log.sync(), closed);
        await assert.rejects(positionsOf(log), closed);
        await log.close();
      });

      test('completes or rejects a running read', async () => {
        await log.append(facts(3), 1, synced);
        const [read] = await Promise.allSettled([log.read()[Symbol.asyncIterator]().next(), log.close()]);
        assert.equal(read.status === 'fulfilled' ? 'log-closed' : read.reason.code, 'log-closed');
      });

      test('has synced all earlier events', async () => {
        await log.append(facts(2), 1, unsynced);
        await log.close();
        assert.equal(log.synced.position, 2);
      });
    });

    if (makePlace === simulatedPlace) return;
    test('uses the catalogue of the given codec', async () => {
      await log.close();
      log = await place.open(createCodec(newerCatalogue));
      const { events } = await log.append([madeUpFact('lamp.broken', { lamp: 'hall' })], 1, synced);
      assert.deepEqual(events[0]?.data as unknown, { lamp: 'hall' });
    });
  });
}
