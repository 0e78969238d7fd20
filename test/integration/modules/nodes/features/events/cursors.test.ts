/** Readers that continue with a cursor, or limit the size of a message, over real connections. */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { messageSchema } from '../../../../../../src/api/stream/message-schema.ts';
import type { EventLog } from '../../../../../../src/engine/log/log.ts';
import { openMemoryLog } from '../../../../../../src/engine/log/memory-log.ts';
import { virtualClock } from '../../../../../../src/platform/clock.ts';
import { a, app, applying, b, c, clearingOverride, oneDomain, order, settingOverride, unchecked } from '../../../../../support/given.ts';
import { ask, runApi } from '../../../../../support/running-api.ts';
import { type Frame, isChange, isEvent, type RunningStream, runStream } from '../../../../../support/running-stream.ts';

const start = Date.UTC(2026, 10, 21, 3, 12);
const configuration = oneDomain([a, b], { answers: 'all' }, unchecked);

const cursorOf = (frame: Frame | undefined): string => Object(frame).cursor;
const withoutBookmarks = (frames: readonly Frame[]) => frames.filter((frame) => !('bookmark' in frame));
const page = async ({ port }: RunningStream, query: string) => {
  const { status, body } = await ask(port, 'GET', `/events?${query}`);
  return { status, ...Object(body) };
};

/** The first `count` messages, apart from bookmarks. */
async function received(running: RunningStream, query: string, count: number): Promise<readonly Frame[]> {
  const consumer = await running.open(query);
  const frames = withoutBookmarks(await consumer.until((all) => withoutBookmarks(all).length >= count));
  await consumer.end();
  for (const frame of consumer.frames) messageSchema.parse(frame);
  return frames;
}

/** Another node, whose log is a copy of this one up to a position. */
async function restored(t: TestContext, from: EventLog, last: number, now = start + 200_000): Promise<RunningStream> {
  const log = openMemoryLog({ node: 'test' });
  for await (const { events, at, first } of from.read()) {
    const copies = events.map(({ position: _position, at: _at, node: _node, v: _v, ...event }) => event);
    if (first <= last) await log.append(copies, at, { sync: true });
  }
  return runStream(t, { clock: virtualClock(now), configuration, log });
}

describe('a cursor', () => {
  for (const filter of ['', '&type=override.cleared', `&service=${app}&events=false`]) {
    test(`continues behind each message, before and after a restart (changes=true${filter})`, async (t) => {
      const clock = virtualClock(start);
      const running = await runStream(t, { clock, configuration });
      const { engine, log } = running;
      // The first stream begins after this deadline, so only a replay has its changes.
      await engine.execute(order(settingOverride(b, 'drain', { expiresInMs: 1_000 })));
      await clock.moveTo(start + 2_000);
      const live = await running.open(`changes=true&cursor=${filter}`);
      await engine.execute(order(settingOverride(a, 'down', { expiresInMs: 60_000 })));
      await live.until((frames) => frames.filter(isChange).length === 2);
      await clock.moveTo(start + 63_000);
      await engine.execute(order(settingOverride(b, 'drain')));
      await engine.execute(order(clearingOverride(b)));
      const frames = await live.until((all) => all.filter(isChange).length === 8);
      for (const node of [running, await restored(t, log, log.end.position)]) {
        for (const [index, frame] of [...frames.entries()].slice(1)) {
          const rest = withoutBookmarks(frames.slice(index + 1));
          const again = await received(node, `changes=true&cursor=${cursorOf(frame)}${filter}`, rest.length);
          assert.deepEqual(again.slice(0, rest.length), rest, cursorOf(frame));
        }
      }
    });
  }

  test('is in the first message of a stream, and does not go back when a stream continues', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const [first] = await (await running.open('cursor=')).until((frames) => frames.length > 0);
    await running.engine.execute(order(settingOverride(a, 'down')));
    const [event, change] = await received(running, `from=1&changes=true&cursor=${cursorOf(first)}`, 3);
    assert.equal(Object(event).type, 'override.set');
    const [bookmark] = await (await running.open(`changes=true&cursor=${cursorOf(change)}`)).until((frames) => frames.length > 0);
    assert.equal(cursorOf(bookmark), cursorOf(change));
  });

  test('is rejected after a restore, however long the log has become, unless the backup has its event', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const before = await page(running, 'from=-1');
    await running.engine.execute(order(settingOverride(a, 'down')));
    const after = await page(running, `cursor=${before.cursor}`);
    assert.deepEqual(after.events.length, 1);
    const other = await restored(t, running.log, before.last);
    for (const action of ['drain', 'up', 'down'] as const) {
      const { status, reason } = await page(other, `cursor=${after.cursor}`);
      assert.deepEqual([status, reason], [409, 'history-differs']);
      assert.equal((await (await other.open(`cursor=${after.cursor}`)).closed).code, 4409);
      await other.engine.execute(order(settingOverride(b, action)));
    }
    const { events } = await page(other, `cursor=${before.cursor}`);
    assert.equal(events[0].position, before.next);
    const streamed = await received(other, `cursor=${before.cursor}`, events.length);
    assert.deepEqual(
      streamed.map((frame) => ({ ...frame, cursor: undefined })),
      events.map((event) => ({ ...event, cursor: undefined })),
    );
  });

  test('survives retention as long as no later event is deleted', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const [early, late] = [await page(running, 'limit=1'), await page(running, 'from=-1')];
    await running.engine.execute(order({ kind: 'takeCheckpoint' }));
    await running.log.deleteBefore(late.next);
    assert.equal((await page(running, `cursor=${late.cursor}`)).events[0].type, 'log.checkpoint');
    assert.equal(Object((await received(running, `changes=true&cursor=${late.cursor}`, 1))[0]).type, 'log.checkpoint');
    assert.equal((await page(running, `cursor=${early.cursor}`)).reason, 'log-dropped');
    assert.deepEqual(await (await running.open(`cursor=${early.cursor}`)).closed, { code: 4410, reason: String(late.next) });
  });
});

test('the first answer of a name has the servers of its configuration', async (t) => {
  const running = await runStream(t, { clock: virtualClock(start), configuration });
  const isAnswer = (frame: Frame) => Object(frame).change?.kind === 'answer';
  const frames = await (await running.open('changes=true&from=1')).until((all) => all.some(isAnswer));
  const { position, change } = Object(frames.find(isAnswer));
  assert.deepEqual([position > 1, change.from, change.to.A.addresses.length > 0], [true, null, true]);
});

test('the events of one command change an answer once, also for a reader that continues between them', async (t) => {
  const running = await runStream(t, { clock: virtualClock(start), configuration });
  const live = await running.open('changes=true&cursor=');
  await running.engine.execute(order(applying(oneDomain([c, '192.0.2.4', '192.0.2.5'], { answers: 'all' }, unchecked))));
  await running.engine.execute(order(settingOverride(c, 'down')));
  const isOverride = (frame: Frame) => Object(frame).type === 'override.set';
  const all = withoutBookmarks(await live.until((frames) => frames.some(isOverride)));
  const frames = all.slice(0, all.findIndex(isOverride));
  const answers = frames.map((frame) => Object(frame).change).filter((change) => change?.kind === 'answer');
  const sizes = answers.map(({ from, to }) => [from.A.addresses.length, to.A.addresses.length]);
  assert.deepEqual(sizes, [[2, 3]]);
  const later = await restored(t, running.log, running.log.end.position);
  for (const [index, frame] of frames.slice(0, -1).entries()) {
    const rest = frames.slice(index + 1);
    const again = await received(later, `changes=true&cursor=${cursorOf(frame)}`, rest.length);
    assert.deepEqual(again.slice(0, rest.length), rest);
  }
});

test('a negative `from` counts from the end, as far as the log goes', async (t) => {
  const running = await runStream(t, { clock: virtualClock(start), configuration });
  const positions = async (from: number, count: number) =>
    (await received(running, `from=${from}`, count)).map((frame) => Object(frame).position);
  assert.deepEqual([await positions(-1, 1), await positions(-20, 3)], [[3], [1, 2, 3]]);
});

test('`events=false` leaves `touched` alone', async (t) => {
  const clock = virtualClock(start);
  const running = await runStream(t, { clock, configuration });
  const [consumer, all] = [await running.open('touched=true&events=false'), await running.open()];
  await running.engine.execute(order(settingOverride(a, 'down')));
  await all.until((frames) => frames.some(isEvent));
  await clock.moveTo(start + 100);
  assert.deepEqual(await consumer.until((frames) => frames.length > 0), [{ touched: 4 }]);
});

test('`max_bytes` replaces exactly the larger events and changes by references', async (t) => {
  const addresses = Array.from({ length: 30 }, (_, index) => `10.0.0.${index + 1}`);
  const large = oneDomain(addresses, { answers: 'all' }, unchecked);
  const running = await runStream(t, { clock: virtualClock(start), configuration: large });
  // This node has the same events, and also the routes of the history.
  const twin = await runApi(t, { configuration: large });
  for (const { engine } of [running, twin]) await engine.execute(order(settingOverride(addresses[0], 'down')));
  const consumer = await running.open('from=1&changes=true&cursor=');
  const isLast = (frame: Frame) => isChange(frame) && frame.position === running.log.end.position && frame.change.kind === 'answer';
  const whole = withoutBookmarks(await consumer.until((frames) => frames.some(isLast)));
  const bytesMax = JSON.stringify(whole.at(-1)).length - 1;
  const limited = await received(running, `from=1&changes=true&cursor=&max_bytes=${bytesMax}`, whole.length);
  for (const [index, frame] of whole.entries()) {
    if (JSON.stringify(frame).length <= bytesMax) assert.deepEqual(limited[index], frame);
    else assert.deepEqual([Object(limited[index]).reference.position, cursorOf(limited[index])], [Object(frame).position, cursorOf(frame)]);
  }
  const fetched = async (frame: Frame | undefined) => (await fetch(`http://127.0.0.1:${twin.port}${Object(frame).reference.path}`)).json();
  assert.deepEqual({ ...Object(await fetched(limited[0])).events[0], cursor: cursorOf(whole[0]) }, whole[0]);
  const { candidates } = Object(await fetched(limited.at(-1)));
  assert.equal(candidates.find(({ address }) => address === addresses[0]).servers[0].health.status, 'unhealthy');
});
