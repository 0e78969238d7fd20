import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, test } from 'node:test';
import { decode, encode } from '@msgpack/msgpack';
import { runSteps } from '../../../../../src/base/steps.ts';
import { codec, createCodec } from '../../../../../src/engine/log/batch-codec.ts';
import { LogError, type LogErrorCode, noHash } from '../../../../../src/engine/log/log.ts';
import { encodeValue } from '../../../../../src/events/encoded-value.ts';
import type { NewEvent } from '../../../../../src/events/event.ts';
import { configuration } from '../../../../../src/events/settings/configuration.ts';
import { madeUpFact, newerCatalogue, olderCatalogue } from '../../../../support/catalogues.ts';

const at = 1_700_000_000_000;
const stopped: NewEvent = { type: 'node.stopped', data: { reason: 'asked to' } };
const checked: NewEvent = {
  type: 'validation.recorded',
  cause: 3,
  data: {
    service: 'app.example.com',
    address: '192.0.2.7',
    port: 80,
    ok: true,
    status: 200,
    error: null,
    dnsUs: null,
    connectUs: 10,
    tlsUs: null,
    firstByteUs: 300,
    totalUs: 310,
  },
};
const asked: NewEvent = {
  type: 'server.registered',
  actor: { kind: 'human', name: 'ada' },
  request: { key: 'k1', digest: 'd1' },
  data: {
    service: 'app.example.com',
    address: '2001:db8::7',
    port: 443,
    source: 'api',
    region: 'eu',
    weight: 100,
    health_check: { type: 'tcp' },
  },
};

describe('appended events', () => {
  const whole = configuration.parse({ domains: [{ name: 'app.example.com', regions: ['eu'] }] });
  const applied = (value: typeof whole): NewEvent => ({
    type: 'configuration.applied',
    actor: { kind: 'system', name: 'node' },
    data: { digest: 'a'.repeat(64), configuration: value },
  });

  for (const others of [1, 20, 70_000]) {
    test(`have the same bytes and events if one of ${others + 1} has an encoded value`, () => {
      const encoded = encodeValue(configuration, whole);
      const after = Array.from({ length: others }, () => checked);
      const contents = {
        previousHash: noHash,
        at,
        events: [{ ...applied(encoded.value), encoded: { configuration: encoded.bytes } }, ...after],
      };
      const { bytes, batch } = codec.encodeNew(contents, 5, 'ow-1');
      const expected = codec.encodeBatch({ ...contents, events: [applied(whole), ...after] });
      assert.ok(Buffer.from(expected).equals(bytes));
      assert.deepEqual(batch, codec.decodeBatch(expected, 5, 'ow-1'));
      const [first] = batch.events;
      assert.ok(first?.type === 'configuration.applied' && first.data.configuration === encoded.value, 'it is not read again');
    });
  }

  const manyChanged = (ttl: unknown) => {
    const changed = Array.from({ length: 600 }, (_, index) => ({ name: `N${index}.example.com`, settings: { regions: ['eu'], ttl } }));
    const data = { domains: { changed, reset: [] }, regions: { changed: [], reset: [] } };
    return { previousHash: noHash, at, events: [asked, { type: 'configuration.changed', data } as NewEvent, checked] };
  };

  test('have the same bytes and events if they are validated and encoded in steps', () => {
    assert.deepEqual(runSteps(codec.encodeLarge(manyChanged(5), 5, 'ow-1')), codec.encodeNew(manyChanged(5), 5, 'ow-1'));
    assert([...codec.encodeLarge(manyChanged(5), 5, 'ow-1')].length >= 2 * 600);
    assert.throws(() => runSteps(codec.encodeLarge(manyChanged('soon'), 5, 'ow-1')), /does not match its schema/);
  });

  test('are validated before they are encoded', () => {
    assert.throws(() => encodeValue(configuration, { ...whole, domains: 'none' }));
  });
});

describe('bytes of a batch', () => {
  test('match the documented layout, and their hash never changes', () => {
    const events = [stopped, checked, asked].map((event) => ({ ...event, v: event === asked ? 3 : 1 }));
    const bytes = codec.encodeStored({ previousHash: noHash, at, events });
    assert.deepEqual(decode(bytes), [
      1,
      noHash,
      at,
      [2, 1, null, 'asked to'],
      [20, 1, [null, null, 3], 'app.example.com', '192.0.2.7', 80, true, 200, null, null, 10, null, 300, 310],
      [
        10,
        3,
        [['human', 'ada', null], ['k1', 'd1'], null],
        'app.example.com',
        '2001:db8::7',
        443,
        'api',
        'eu',
        100,
        null,
        { type: 'tcp' },
        null,
        null,
      ],
    ]);
    // Existing logs depend on these bytes: it changes only with the version of an event type.
    assert.equal(createHash('sha256').update(bytes).digest('hex'), 'b5fdcdbb409ca539b47c191b89fbaad2b74e85e81860b9aec997e586e029accc');
  });

  test('are the same for new events, each in its newest version', () => {
    const events = [stopped, checked, asked];
    const stored = codec.encodeStored({
      previousHash: noHash,
      at,
      events: events.map((event) => ({ ...event, v: event === asked ? 3 : 1 })),
    });
    assert.deepEqual(codec.encodeBatch({ previousHash: noHash, at, events }), stored);
  });

  test('contain heartbeats by position, without missing fields', () => {
    const heartbeat = { agent: 'web-1', boot: 3, sequence: 70_000, intervalMs: 10_000 };
    const signals = { cpu: 12.5, memory: null, errorRate: 0 };
    const newEvent: NewEvent = { type: 'heartbeat.received', data: { heartbeats: [heartbeat, { ...heartbeat, signals }] } };
    const bytes = codec.encodeBatch({ previousHash: noHash, at, events: [newEvent] });
    const [, , , row] = decode(bytes) as unknown[];
    assert.deepEqual(row, [
      45,
      1,
      null,
      [
        ['web-1', 3, 70_000, 10_000],
        ['web-1', 3, 70_000, 10_000, signals],
      ],
    ]);
    assert.deepEqual(codec.decodeBatch(bytes, 1, 'ow-1').events[0]?.data, newEvent.data);
  });

  test('are few for a heartbeat without changes', () => {
    const heartbeats = Array.from({ length: 1_000 }, (_, index) => ({
      agent: `web-${1_000 + index}`,
      boot: 3,
      sequence: 70_000 + index,
      intervalMs: 10_000,
    }));
    const bytes = codec.encodeBatch({
      previousHash: noHash,
      at,
      events: [{ type: 'heartbeat.received', data: { heartbeats } }],
    });
    assert.ok(bytes.length / heartbeats.length < 20, `${bytes.length / heartbeats.length} bytes a heartbeat`);
  });

  test('are rejected if a heartbeat has a wrong number of fields', () => {
    const bytesOf = (...heartbeats: unknown[]) => encode([1, noHash, at, [45, 1, null, heartbeats]]);
    assert.equal(codec.decodeBatch(bytesOf(['web-1', 1, 2, 3]), 1, 'ow-1').events.length, 1);
    for (const wrong of [['web-1', 1, 2], ['web-1', 1, 2, 3, null, null, null], 'web-1', [null, 1, 2, 3]]) {
      assert.throws(() => codec.decodeBatch(bytesOf(wrong), 1, 'ow-1'), { code: 'log-too-new' }, JSON.stringify(wrong));
    }
  });

  test('are decoded if an earlier version wrote them', () => {
    const fields = ['app.example.com', '192.0.2.7', 80, 'api', 'eu', 100, null, null];
    const data = { service: 'app.example.com', address: '192.0.2.7', port: 80, source: 'api', region: 'eu', weight: 100 };
    const registered = { at, node: 'ow-1', type: 'server.registered', v: 3 } as const;
    const bytes = encode([1, noHash, at, [10, 1, null, ...fields], [10, 2, null, ...fields, 'web-1']]);
    assert.deepEqual(codec.decodeBatch(bytes, 1, 'ow-1').events, [
      { position: 1, ...registered, data },
      { position: 2, ...registered, data: { ...data, agent: 'web-1' } },
    ]);
  });

  test('contain the keys of nested maps in order, and omit undefined values', () => {
    const withHeaders = (headers: Record<string, string>, type?: 'tcp') =>
      codec.encodeBatch({
        previousHash: noHash,
        at,
        events: [{ ...asked, data: { ...asked.data, health_check: { headers, type } } } as NewEvent],
      });
    assert.deepEqual(withHeaders({ a: '1', b: '2' }), withHeaders({ b: '2', a: '1' }));
    assert.deepEqual(Object.keys((decode(withHeaders({ b: '2', a: '1' })) as [unknown, unknown, unknown, unknown[]])[3][10] as object), [
      'headers',
    ]);
  });

  test('contain the canonical form of values', () => {
    const newEvent = { ...checked, data: { ...checked.data, service: 'App.Example.COM.', address: '2001:DB8:0::7' } } as NewEvent;
    const [event] = codec.decodeBatch(codec.encodeBatch({ previousHash: noHash, at, events: [newEvent] }), 1, 'ow-1').events;
    assert(event?.type === 'validation.recorded');
    assert.deepEqual([event.data.service, event.data.address], ['app.example.com', '2001:db8::7']);
  });

  test('distinguish absent and null values', () => {
    const { events } = codec.decodeBatch(codec.encodeBatch({ previousHash: noHash, at, events: [checked, asked] }), 1, 'ow-1');
    assert(events[0]?.type === 'validation.recorded' && events[0].data.error === null);
    assert.equal(Object.hasOwn(events[1]?.data ?? {}, 'host'), false);
    assert.deepEqual(Object.keys(events[0] ?? {}), ['position', 'at', 'node', 'type', 'v', 'cause', 'data']);
    assert.deepEqual(Object.keys(events[1] ?? {}), ['position', 'at', 'node', 'type', 'v', 'actor', 'request', 'data']);
  });

  test('are not referenced by a decoded batch', () => {
    const bytes = codec.encodeBatch({ previousHash: new Uint8Array(32).fill(7), at, events: [stopped] });
    const batch = codec.decodeStored(bytes, 1, 'ow-1');
    bytes.fill(0);
    assert.deepEqual(batch.previousHash, new Uint8Array(32).fill(7));
  });
});

describe('invalid events', () => {
  const wrong: readonly [string, unknown, RegExp][] = [
    ['an unknown type', madeUpFact('node.dreamt', {}), /node\.dreamt is not in the catalogue/],
    ['a field of another type', { ...stopped, data: { reason: 7 } }, /node\.stopped does not match its schema/],
    ['an unknown field', { ...stopped, data: { reason: 'x', mood: 'sad' } }, /node\.stopped does not match its schema/],
    ['an unknown kind of actor', { ...stopped, actor: { kind: 'ghost', name: 'x' } }, /node\.stopped does not match its schema/],
  ];
  for (const [what, fact, message] of wrong) {
    test(`assert: ${what}`, () => {
      assert.throws(() => codec.encodeBatch({ previousHash: noHash, at, events: [fact as NewEvent] }), { name: 'AssertionError', message });
    });
  }
  test('assert: an empty batch, or an invalid time', () => {
    assert.throws(() => codec.encodeBatch({ previousHash: noHash, at, events: [] }), /a batch has 1 to/);
    assert.throws(() => codec.encodeBatch({ previousHash: noHash, at: 0.5, events: [stopped] }), /whole number of milliseconds/);
    assert.throws(() => codec.encodeBatch({ previousHash: new Uint8Array(31), at, events: [stopped] }), /32 bytes/);
  });
});

describe('rejects invalid bytes with the reason', () => {
  const ok = [2, 1, null, 'asked to'];
  const rows: readonly [what: string, batch: unknown, code: LogErrorCode, message: RegExp][] = [
    ['a map', { a: 1 }, 'log-broken', /position 5.*does not begin with its format/],
    ['no format', ['x', noHash, at, ok], 'log-broken', /does not begin with its format/],
    ['a newer format', [2, noHash, at, ok], 'log-too-new', /format 2 at position 5/],
    ['an unknown format', [0, noHash, at, ok], 'log-broken', /unknown format 0/],
    ['a short hash', [1, new Uint8Array(31), at, ok], 'log-broken', /previous hash is missing/],
    ['a hash in text', [1, 'x'.repeat(32), at, ok], 'log-broken', /previous hash is missing/],
    ['a time in text', [1, noHash, 'noon', ok], 'log-broken', /no timestamp/],
    ['a time before 1970', [1, noHash, -1, ok], 'log-broken', /no timestamp/],
    ['no events', [1, noHash, at], 'log-broken', /empty/],
    ['an event that is a number', [1, noHash, at, ok, 7], 'log-broken', /position 6.*not a list/],
    ['an event too short', [1, noHash, at, [2, 1]], 'log-broken', /not a list/],
    ['a type in text', [1, noHash, at, ['node.stopped', 1, null, 'x']], 'log-broken', /type and version/],
    ['version 0', [1, noHash, at, [2, 0, null, 'x']], 'log-broken', /type and version/],
    ['an unknown type', [1, noHash, at, ok, [999, 1, null]], 'log-too-new', /type number 999 at position 6/],
    ['a newer version', [1, noHash, at, [2, 2, null, 'x']], 'log-too-new', /node\.stopped at version 2 at position 5/],
    ['a missing field', [1, noHash, at, [2, 1, null]], 'log-too-new', /node\.stopped version 1 has 1 fields, not 0/],
    ['an additional field', [1, noHash, at, [2, 1, null, 'x', 'y']], 'log-too-new', /1 fields, not 2/],
    ['nil for a required field', [1, noHash, at, [2, 1, null, null]], 'log-too-new', /has no reason/],
    ['envelope data that is a number', [1, noHash, at, [2, 1, 7, 'x']], 'log-too-new', /envelope/],
    ['incomplete envelope data', [1, noHash, at, [2, 1, [null, null], 'x']], 'log-too-new', /envelope/],
    ['an unknown kind of actor', [1, noHash, at, [2, 1, [['ghost', 'x', null], null, null], 'x']], 'log-too-new', /actor/],
    ['an incomplete actor', [1, noHash, at, [2, 1, [['human', 'x'], null, null], 'x']], 'log-too-new', /actor/],
    ['an incomplete request', [1, noHash, at, [2, 1, [null, ['k'], null], 'x']], 'log-too-new', /request/],
    ['a request with an additional value', [1, noHash, at, [2, 1, [null, ['k', 'd', 'e'], null], 'x']], 'log-too-new', /request/],
    ['a cause in text', [1, noHash, at, [2, 1, [null, null, '3'], 'x']], 'log-too-new', /cause/],
  ];
  for (const [what, batch, code, message] of rows) {
    test(what, () => {
      assert.throws(
        () => codec.decodeBatch(encode(batch), 5, 'ow-1'),
        (error) => error instanceof LogError && error.code === code && message.test(error.message) && error.remedy.length > 0,
      );
    });
  }
  test('bytes after the batch', () => {
    const bytes = new Uint8Array([...encode([1, noHash, at, ok]), 0]);
    assert.throws(() => codec.decodeBatch(bytes, 5, 'ow-1'), { code: 'log-broken' });
  });
});

describe('batches of an older version', () => {
  const bytes = createCodec(olderCatalogue).encodeBatch({
    previousHash: noHash,
    at,
    events: [
      madeUpFact('lamp.switched', { lamp: 'hall', on: true, note: 'dusk' }),
      madeUpFact('lamp.switched', { lamp: 'hall', on: false }),
    ],
  });
  const newer = createCodec(newerCatalogue);

  test('are decoded at the newest version', () => {
    const { events } = newer.decodeBatch(bytes, 1, 'ow-1');
    assert.deepEqual(
      events.map(({ v, data }): unknown => ({ v, data })),
      [
        { v: 3, data: { room: null, lamp: 'hall', percent: 100 } },
        { v: 3, data: { room: null, lamp: 'hall', percent: 0 } },
      ],
    );
  });

  test('are decoded at their own version for exports', () => {
    const { events } = newer.decodeStored(bytes, 1, 'ow-1');
    assert.deepEqual(
      events.map(({ v, data }) => ({ v, data })),
      [
        { v: 1, data: { lamp: 'hall', on: true, note: 'dusk' } },
        { v: 1, data: { lamp: 'hall', on: false } },
      ],
    );
    assert.deepEqual(newer.encodeStored({ previousHash: noHash, at, events }), bytes);
  });

  test('are too old to decode events of a newer version', () => {
    const encodeNewer = (fact: NewEvent) => newer.encodeBatch({ previousHash: noHash, at, events: [fact] });
    const older = createCodec(olderCatalogue);
    const switched = encodeNewer(madeUpFact('lamp.switched', { room: null, lamp: 'hall', percent: 5 }));
    assert.throws(() => older.decodeBatch(switched, 1, 'ow-1'), { code: 'log-too-new', message: /lamp\.switched at version 3/ });
    const brokenLamp = encodeNewer(madeUpFact('lamp.broken', { lamp: 'hall' }));
    assert.throws(() => older.decodeBatch(brokenLamp, 1, 'ow-1'), { code: 'log-too-new', message: /type number 901/ });
  });

  test('cannot be encoded at an unknown version', () => {
    const event = { position: 1, at, node: 'ow-1', type: 'lamp.switched', v: 4, data: {} };
    assert.throws(() => newer.encodeStored({ previousHash: noHash, at, events: [event] }), /version 4 is not in the catalogue/);
  });
});
