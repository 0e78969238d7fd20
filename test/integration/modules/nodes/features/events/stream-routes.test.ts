/** The event stream over real WebSockets, from a log in memory: its content, order, and close codes. */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { apiLimits } from '../../../../../../src/api/http/limits.ts';
import type { Event } from '../../../../../../src/events/event.ts';
import { virtualClock } from '../../../../../../src/platform/clock.ts';
import { decodeState, encodeState } from '../../../../../../src/projections/snapshot.ts';
import {
  a,
  app,
  b,
  c,
  checked,
  clearingOverride,
  drainingRegion,
  manyDomains,
  oneDomain,
  order,
  registered,
  settingOverride,
  unchecked,
} from '../../../../../support/given.ts';
import {
  type Consumer,
  consume,
  type Frame,
  isChange,
  isEvent,
  type RunningStream,
  runStream,
} from '../../../../../support/running-stream.ts';
import { until } from '../../../../../support/until.ts';

const start = Date.UTC(2026, 10, 21, 3, 12);
const configuration = oneDomain([a, b], { answers: 'all' }, unchecked);

const positions = (frames: readonly Frame[]) => frames.filter(isEvent).map(({ position }) => position);
const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => from + index);
const reached = (position: number) => (frames: readonly Frame[]) => positions(frames).at(-1) === position;

async function observed(
  { engine, log }: RunningStream,
  ...facts: readonly Parameters<RunningStream['engine']['observe']>[0][]
): Promise<void> {
  const expected = log.end.position + facts.length;
  for (const fact of facts) engine.observe(fact);
  await until(() => log.end.position >= expected, { pause: 0 });
  await log.sync();
}

/** Takes a checkpoint and deletes all events before it; returns the position at which the log starts now. */
async function droppedUpToNow({ engine, log }: RunningStream): Promise<number> {
  await engine.execute(order({ kind: 'takeCheckpoint' }));
  await log.deleteBefore(log.end.position);
  return log.oldest.position;
}

describe('events', () => {
  test('start with the next event when no position is given, exactly as stored in the log', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const first = running.log.synced.position + 1;
    const consumer = await running.open();
    await consumer.until(() => true);
    await running.engine.execute(order(settingOverride(a, 'down')));
    await running.engine.execute(order(clearingOverride(a)));
    const frames = await consumer.until(reached(first + 1));
    const stored = [];
    for await (const batch of running.log.read({ from: first })) stored.push(...batch.events);
    assert.deepEqual(frames, JSON.parse(JSON.stringify(stored)));
    await consumer.end();
  });

  test('continue from past to live events without a gap, for consumers at every position', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const base = running.log.synced.position;
    const consumers: [number, Consumer][] = [];
    for (let turn = 0; turn < 12; turn += 1) {
      await observed(running, ...range(1, 100).map(() => checked(a, 'ok')));
      const from = turn % 3 === 0 ? 1 : base + turn * 50;
      consumers.push([from, await running.open(`from=${from}`)]);
    }
    const last = running.log.synced.position;
    assert.equal(last, base + 1_200);
    for (const [from, consumer] of consumers) {
      const frames = await consumer.until(reached(last));
      assert.deepEqual(positions(frames), range(from, last), `from ${from}`);
      assert.equal(frames.length, last - from + 1, 'no other frames');
      await consumer.end();
    }
  });

  test('match the filter, and bookmarks report the progress of the stream', async (t) => {
    const clock = virtualClock(start);
    const running = await runStream(t, { clock, configuration });
    const byType = await running.open('from=1&type=override.set');
    const byService = await running.open('from=1&service=OTHER.example.com.');
    const unfiltered = await running.open('from=1');
    await running.engine.execute(order(settingOverride(a, 'down')));
    await observed(running, checked(a, 'ok'));
    const last = running.log.synced.position;
    await unfiltered.until(reached(last));
    assert.deepEqual(positions(await byType.until((frames) => frames.length > 0)), [last - 1]);
    // The first bookmarks may be sent before the stream has read the last event.
    const isLast = (frames: readonly Frame[]) => JSON.stringify(frames.at(-1)) === JSON.stringify({ bookmark: last });
    for (const filtered of [byType, byService])
      for (let ticks = 0; ticks < 20 && !isLast(filtered.frames); ticks += 1) {
        const seen = filtered.frames.length;
        await clock.moveTo(clock.now() + 5_000);
        await filtered.until((frames) => frames.length > seen);
      }
    assert.ok(isLast(byType.frames) && isLast(byService.frames), 'the last bookmark is the last position');
    assert.deepEqual(positions(byType.frames), [last - 1]);
    assert.deepEqual(positions(byService.frames), []);
    assert.equal(unfiltered.frames.length, last, 'an unfiltered stream needs no bookmarks');
    for (const consumer of [byType, byService, unfiltered]) await consumer.end();
  });
});

test('`touched` has one message for the changes of many names', async (t) => {
  const clock = virtualClock(start);
  const running = await runStream(t, { clock, configuration: manyDomains(300) });
  const consumer = await running.open('touched=true&type=configuration.applied');
  await running.engine.execute(order(drainingRegion('eu')));
  const { events } = (await running.engine.execute(order(settingOverride(b, 'up')))) as { events: readonly Event[] };
  await clock.moveTo(start + apiLimits.streamTouchedMs);
  await consumer.until((frames) => frames.length > 0);
  assert.deepEqual(consumer.frames, [{ touched: events[0]?.position }]);
  await consumer.end();
});

describe('changes', () => {
  test('of many names wait for DNS, and equal those of a replay although the state has changed again', async (t) => {
    let isPublished = true;
    const running = await runStream(t, { clock: virtualClock(start), configuration: manyDomains(300), isPublished: () => isPublished });
    const { engine, log } = running;
    const first = log.end.position + 1;
    const live = await running.open('changes=true');
    await engine.execute(order(settingOverride(b, 'up')));
    await live.until((frames) => frames.some(isEvent));
    isPublished = false;
    await engine.execute(order(drainingRegion('eu')));
    const drained = log.end.position;
    const late = await running.open('changes=true');
    await engine.execute(order(settingOverride(a, 'down', { force: true })));
    await engine.execute(order({ kind: 'undrainRegion', region: 'eu', services: null, overMs: 0, force: true, reason: null }));
    await engine.execute(order(clearingOverride(b)));
    await live.until(reached(drained));
    assert.deepEqual(live.frames.filter(isChange), []);
    isPublished = true;
    const replay = await running.open(`changes=true&from=${first - 1}`);
    for (const consumer of [live, late, replay]) await consumer.until(reached(log.end.position));
    const after = (position: number) => replay.frames.filter((frame) => 'position' in frame && frame.position > position);
    assert(live.frames.filter(isChange).length >= 4 * 299);
    assert.deepEqual(live.frames, after(first - 1));
    assert.deepEqual(late.frames, after(drained));
  });

  /** One server goes down by an override that expires, and one is drained. */
  async function incident(running: RunningStream, clock: ReturnType<typeof virtualClock>): Promise<void> {
    await running.engine.execute(order(settingOverride(a, 'down', { expiresInMs: 60_000 })));
    await clock.moveTo(start + 61_000);
    await running.engine.execute(order(settingOverride(b, 'drain')));
  }
  const isDone = (frames: readonly Frame[]) => frames.filter(isChange).length === 6;

  test('follow their event; changes by a deadline follow when it fires', async (t) => {
    const clock = virtualClock(start);
    const running = await runStream(t, { clock, configuration });
    const consumer = await running.open('changes=true');
    const first = running.log.synced.position + 1;
    await running.engine.execute(order(settingOverride(a, 'down', { expiresInMs: 60_000 })));
    await consumer.until((frames) => frames.length === 3);
    await clock.moveTo(start + 61_000);
    await consumer.until((frames) => frames.length === 5);
    const received = consumer.frames.map((frame) => (isChange(frame) ? { ...frame, change: { ...frame.change } } : positions([frame])[0]));
    const both = { A: { tier: 'healthy', addresses: [a, b].map((address) => ({ address, share: 1 })) } };
    const onlyB = { A: { tier: 'healthy', addresses: [{ address: b, share: 1 }] } };
    const server = { kind: 'server', service: app, address: a, port: 80 };
    const at = { position: first, at: start };
    const later = { position: first, at: start + 60_000 };
    assert.deepEqual(received, [
      first,
      { change: { ...server, from: 'healthy', to: 'unhealthy', reason: 'because' }, ...at },
      { change: { kind: 'answer', service: app, from: both, to: onlyB }, ...at },
      { change: { ...server, from: 'unhealthy', to: 'healthy', reason: 'registered, health checks are disabled' }, ...later },
      { change: { kind: 'answer', service: app, from: onlyB, to: both }, ...later },
    ]);
    await consumer.end();
  });

  test('of a late consumer are derived from the nearest snapshot, without the events before it', async (t) => {
    const clock = virtualClock(start);
    let snapshot: Uint8Array = new Uint8Array();
    const restore = async () => decodeState(snapshot);
    const running = await runStream(t, { clock, configuration, goneBefore: 2, restore });
    await running.engine.execute(order(settingOverride(b, 'up')));
    snapshot = encodeState(running.engine.state);
    await running.engine.execute(order(clearingOverride(b)));
    const first = running.log.synced.position + 1;
    await incident(running, clock);
    const late = await running.open(`changes=true&from=${first}`);
    await late.until(isDone);
    const statuses = late.frames.filter(isChange).flatMap(({ change }) => (change.kind === 'server' ? [[change.from, change.to]] : []));
    assert.equal(statuses.join(' '), 'healthy,unhealthy unhealthy,healthy healthy,draining');
  });

  test('are identical for later consumers, from the cache and from the log', async (t) => {
    const clock = virtualClock(start);
    const running = await runStream(t, { clock, configuration });
    const first = running.log.synced.position + 1;
    const live = await running.open('changes=true');
    await incident(running, clock);
    await live.until(isDone);
    const kept = await running.open(`from=${first}&changes=true`);
    assert.deepEqual(await kept.until(isDone), live.frames);
    const resumed = await running.open(`from=${first + 1}&changes=true`);
    const rest = await resumed.until((frames) => frames.length === 5);
    assert.deepEqual(rest, live.frames.slice(3), 'changes by a deadline after the last received event come first');
    await resumed.end();
    const folded = await running.open('from=1&changes=true');
    const seen = await folded.until((frames) => isDeepStrictEqual(frames.at(-1), live.frames.at(-1)));
    assert.deepEqual(seen.slice(-live.frames.length), live.frames, 'the end of the complete replay');
    for (const consumer of [live, kept, folded]) await consumer.end();
  });

  test('after a checkpoint exclude the state that it restates', async (t) => {
    const clock = virtualClock(start);
    const running = await runStream(t, { clock, configuration, changesBytesMax: 1 });
    const begin = await droppedUpToNow(running);
    await incident(running, clock);
    const consumer = await running.open(`from=${begin}&changes=true`);
    const frames = await consumer.until(isDone);
    assert.deepEqual(positions(frames), range(begin, begin + 2));
    assert.ok(frames.findIndex(isChange) > 1, 'no change is caused by the checkpoint');
    await consumer.end();
  });

  test('beyond the cache are replayed from the log, then continue from the cache and live', async (t) => {
    const changesBytesMax = 20_000;
    const running = await runStream(t, { clock: virtualClock(start), configuration, changesBytesMax });
    const first = running.log.synced.position + 1;
    const many = range(1, 40);
    for (const number of many) await observed(running, registered(`10.0.0.${number}`));
    const late = await running.open(`from=${first}&changes=true`);
    await late.until(reached(first + many.length - 1));
    await running.engine.execute(order(settingOverride(b, 'down')));
    const frames = await late.until((seen) => seen.length === 3 * (many.length + 1));
    const received = frames.map((frame) => ('position' in frame ? [frame.position, isChange(frame) ? frame.change.kind : 'event'] : []));
    const each = range(first, first + many.length).flatMap((position) => ['event', 'server', 'answer'].map((kind) => [position, kind]));
    assert.deepEqual(received, each);
    const changedBytes = frames.filter(isChange).reduce((sum, frame) => sum + JSON.stringify(frame).length, 0);
    assert(changedBytes > 3 * changesBytesMax, 'more than the cache holds');
    await late.end();
  });

  test('that a slow consumer misses close its stream with the position to continue from', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration, changesBytesMax: 2_000 });
    const live = await running.open('changes=true');
    await observed(running, ...range(1, 40).map((number) => registered(`10.0.0.${number}`)));
    const { code, reason } = await live.closed;
    assert.equal(code, 1013);
    const rest = await running.open(`from=${reason}&changes=true`);
    await rest.until(reached(running.log.synced.position));
    assert.deepEqual(
      [...positions(live.frames), ...positions(rest.frames)],
      range(3, 42).map((position) => position + 1),
    );
    await rest.end();
  });

  test('of other services are omitted from a stream of one service', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const consumer = await running.open('changes=true&service=other.example.com');
    await running.engine.execute(order(settingOverride(a, 'down')));
    await observed(running, registered(c, { service: 'other.example.com' }));
    const frames = await consumer.until((seen) => seen.length === 2);
    assert.deepEqual(frames.map((frame) => (isChange(frame) ? frame.change.service : frame)).slice(1), ['other.example.com']);
    await consumer.end();
  });
});

describe('a stream is rejected or closed with a reason for', () => {
  const rejections: readonly (readonly [query: string, code: number, reason: RegExp])[] = [
    ['type=override.gone', 4400, /^query\.type: expected the type of an event$/],
    ['from=0', 4400, /^query\.from: expected a position from 1 on, or a negative/],
    ['cursor=4', 4400, /^query\.cursor/],
    ['max_bytes=1023', 4400, /^query\.max_bytes/],
    ['from=1e3', 4400, /^query\.from/],
    ['service=not%20a%20name', 4400, /^query\.service: expected a DNS name/],
    ['changes=yes', 4400, /^query\.changes: expected true or false$/],
    ['form=1', 4400, /form/],
    // The reason of a close frame has at most 123 bytes (RFC 6455 section 5.5).
    [`${'x'.repeat(150)}=1`, 4400, /^query: .{116}$/],
    ['type=a&type=b', 4400, /^query\.type/],
    [`service=${'x'.repeat(5_000)}`, 4400, /^query\.service/],
    ['from=999', 4400, /^query\.from: the log ends at \d+$/],
    ['from=1', 4410, /^4$/],
    ['from=3&changes=true', 4410, /^4$/],
  ];
  test('an invalid filter, an unknown position, and a deleted position', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    assert.equal(await droppedUpToNow(running), 4);
    for (const [query, code, reason] of rejections) {
      const consumer = await running.open(query);
      const closed = await consumer.closed;
      assert.equal(closed.code, code, query);
      assert.match(closed.reason, reason, query);
    }
    const whole = await running.open('from=4');
    await whole.until(reached(4));
    await whole.end();
  });

  test('events deleted during a read', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration, goneBefore: 1_000 });
    await observed(running, ...range(1, 996).map(() => checked(a, 'ok')));
    await observed(running, checked(b, 'ok'));
    const consumer = await running.open('from=500');
    assert.deepEqual(await consumer.closed, { code: 4410, reason: '1000' });
    assert.equal(consumer.frames.length, 0);
  });

  test('events deleted before they are read', async (t) => {
    let drop: Promise<number> | undefined;
    const beforeRead = () => (drop ??= droppedUpToNow(running));
    const running: RunningStream = await runStream(t, { clock: virtualClock(start), configuration, beforeRead });
    await observed(running, ...range(1, 300).map(() => checked(a, 'ok')));
    const consumer = await running.open('from=1');
    assert.deepEqual(await consumer.closed, { code: 4410, reason: String(await drop) });
  });

  test('a forbidden address, a page of another site, and a missing token, as on every route', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const refused = (headers: Record<string, string>) =>
      assert.rejects(running.open('', { headers }), /refused with 403/, JSON.stringify(headers));
    await refused({ origin: 'http://evil.example' });
    await refused({ host: 'rebound.example' });
    await refused({ origin: 'null' });
    await (await running.open('', { headers: { origin: `http://127.0.0.1:${running.port}` } })).end();

    const tokens = [{ name: 'grafana', role: 'viewer' as const, kind: 'tool' as const, token: 'a-token-of-some-length-0123456789' }];
    const guarded = await runStream(t, { clock: virtualClock(start), configuration, tokens });
    await assert.rejects(guarded.open(), /refused with 401/);
    await (await guarded.open('', { headers: { authorization: `Bearer ${tokens[0]?.token}` } })).end();
  });

  test('too many streams from one address, until one is closed', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const open = await Promise.all(range(1, apiLimits.streamsPerClientMax).map(() => running.open()));
    await assert.rejects(running.open(), /refused with 429/);
    await (await running.open('', { from: '127.0.0.9' })).end();
    await open[0]?.end();
    let again: Consumer | undefined;
    while (again === undefined) again = await running.open().catch(() => undefined);
    for (const consumer of [...open.slice(1), again]) await consumer.end();
  });

  test('a browser sends its token as a subprotocol, which is not repeated', async (t) => {
    const tokens = [{ name: 'kim', role: 'viewer' as const, kind: 'human' as const, token: 'ein-Schlüssel-0123456789' }];
    const guarded = await runStream(t, { clock: virtualClock(start), configuration, tokens });
    const protocolsWith = (token: string) => ['opengslb.events', `opengslb.token.${Buffer.from(token).toString('base64url')}`];
    const consumer = await guarded.open('', { protocols: protocolsWith('ein-Schlüssel-0123456789') });
    assert.equal(consumer.socket.protocol, 'opengslb.events');
    await consumer.end();
    await assert.rejects(guarded.open('', { protocols: protocolsWith('another-0123456789') }), /refused with 401/);
    // A response must not contain the token, so without the other protocol none is selected, and the client closes the connection.
    await assert.rejects(guarded.open('', { protocols: protocolsWith('ein-Schlüssel-0123456789').slice(1) }), /subprotocol/);
  });

  test('tokens that a reload replaced: 1001', async (t) => {
    const clock = virtualClock(start);
    const running = await runStream(t, { clock, configuration });
    const consumer = await running.open();
    running.replaceTokens([{ name: 'ada', role: 'admin', kind: 'human', token: 'a-token-of-some-length-0123456789' }]);
    await clock.moveTo(start + apiLimits.streamTickMs);
    assert.deepEqual(await consumer.closed, { code: 1001, reason: 'access to the API was reconfigured, connect again' });
  });

  test('a node that stops: 1001, also for a peer that does not respond', async (t) => {
    const clock = virtualClock(start);
    const running = await runStream(t, { clock, configuration });
    const polite = await running.open();
    const stuck = await running.open();
    stuck.socket.pause();
    const closing = running.close();
    assert.deepEqual(await polite.closed, { code: 1001, reason: 'the node is stopping' });
    await clock.moveTo(start + apiLimits.closeMs);
    await closing;
    stuck.socket.resume();
    await stuck.closed;
  });

  test('a peer that does not answer pings; one that does stays connected', async (t) => {
    const clock = virtualClock(start);
    const running = await runStream(t, { clock, configuration });
    const [alive, silent] = [await running.open(), await running.open()];
    silent.socket.pause();
    let pings = 0;
    alive.socket.on('ping', () => (pings += 1));
    for (let passed = apiLimits.streamTickMs; passed <= 2 * apiLimits.streamSilentMsMax; passed += apiLimits.streamTickMs) {
      const before = pings;
      await clock.moveTo(start + passed);
      await until(() => !(pings === before && alive.socket.readyState === alive.socket.OPEN), { pause: 1 });
    }
    silent.socket.resume();
    assert.equal((await silent.closed).code, 1006, 'closed without a close frame');
    assert.equal(alive.socket.readyState, alive.socket.OPEN);
    await alive.end();
  });

  test('messages of a client that are too long; short ones are ignored', async (t) => {
    const running = await runStream(t, { clock: virtualClock(start), configuration });
    const consumer = await running.open();
    consumer.socket.send('hello');
    await running.engine.execute(order(settingOverride(a, 'down')));
    await consumer.until((frames) => frames.length === 1);
    consumer.socket.send('x'.repeat(apiLimits.streamMessageBytesMax + 1));
    assert.equal((await consumer.closed).code, 1009);
  });
});

describe('other upgrade requests', () => {
  const upgrade = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAMAAABkAAQAAP__' };
  const body = JSON.stringify({ action: 'drain', reason: 'test' });
  function ask(port: number, method: string, path: string, headers: Record<string, string>): Promise<{ status: number; body: string }> {
    return new Promise((resolve, reject) => {
      const asked = request({ host: '127.0.0.1', port, method, path, headers, agent: false }, (response) => {
        let received = '';
        response.setEncoding('utf8').on('data', (text: string) => (received += text));
        response.on('end', () => resolve({ status: response.statusCode ?? 0, body: received }));
      });
      asked.on('error', reject).end(method === 'PUT' ? body : undefined);
    });
  }

  test('are answered as plain HTTP, and plain HTTP on the stream route returns an explanation', async (t) => {
    const { port } = await runStream(t, { clock: virtualClock(start), configuration });
    assert.equal((await ask(port, 'GET', '/api/v1/overrides', upgrade)).status, 200);
    assert.equal((await ask(port, 'GET', '/api/v1/nothing', upgrade)).status, 404);
    for (const length of [{ 'content-length': String(body.length) }, { 'transfer-encoding': 'chunked' }]) {
      const headers = { ...upgrade, ...length, 'content-type': 'application/json' };
      assert.equal((await ask(port, 'PUT', `/api/v1/overrides/${app}/${a}`, headers)).status, 200);
    }
    const plain = await ask(port, 'GET', '/api/v1/events/stream', {});
    assert.deepEqual([plain.status, (JSON.parse(plain.body) as { reason: string }).reason], [426, 'upgrade-required']);
    assert.equal((await ask(port, 'GET', '/api/v1/events/stream', upgrade)).status, 426);
  });

  test('for a WebSocket on other routes are answered as plain HTTP', async (t) => {
    const { port } = await runStream(t, { clock: virtualClock(start), configuration });
    const elsewhere = consume(`ws://127.0.0.1:${port}/api/v1/overrides`);
    await assert.rejects(elsewhere.opened, /refused with 200/);
  });
});
