/** Properties of the compiled readers: they return the same events as the general ones, or leave the event to them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { catalogue, type Event, type NewEvent } from '../../../src/events/event.ts';
import { batchLine, eventToLine, readEvent, readLine, skipBatchLine } from '../../../src/events/ndjson.ts';
import { openCatalogue } from '../../../src/events/versions.ts';
import { codec } from '../../../src/log/batch-codec.ts';
import { createBatchReader } from '../../../src/log/batch-reader.ts';
import { noHash } from '../../../src/log/log.ts';
import { eventsArbitrary, factsArbitrary } from '../../support/arbitraries.ts';
import { tries } from '../../support/tries.ts';

const readBatch = createBatchReader(openCatalogue(catalogue));

function read(line: string): Event | undefined {
  const bytes = Buffer.from(`${line}\n`);
  const from = { bytes, at: 0 };
  const event = readEvent(from);
  return bytes[from.at] === '\n'.charCodeAt(0) ? event : undefined;
}

/** The same values, with the fields in the same order. */
function assertSame(found: unknown, expected: unknown): void {
  assert.deepEqual(found, expected);
  assert.equal(JSON.stringify(found), JSON.stringify(expected));
}

function assertSound(line: string): void {
  const event = read(line);
  if (event !== undefined) assertSame({ event }, readLine(line));
}

test('a line of any length is read or left', () => {
  const line = JSON.stringify({ position: 1, at: 0, node: 'eu', type: 'node.stopped', v: 1, data: { reason: 'asked to' } });
  for (let length = 0; length <= line.length; length += 1) assert.equal(read(line.slice(0, length)) !== undefined, length === line.length);
});

test('a number of a million digits is left', () => {
  const heartbeat = { agent: 'web-1', boot: 1, sequence: 2, intervalMs: 10_000, signals: { cpu: 7, errorRate: null, memory: null } };
  const event = { position: 1, at: 0, node: 'eu', type: 'heartbeat.received', v: 1, data: { heartbeats: [heartbeat] } } as const;
  assert.deepEqual(read(eventToLine(event)), event);
  assert.equal(read(eventToLine(event).replace('"cpu":7', `"cpu":${'7'.repeat(1_000_000)}`)), undefined);
});

test('a batch line is skipped only if it is valid', () => {
  const skips = (first: number, last: number) =>
    skipBatchLine({ bytes: Buffer.from(`${batchLine({ first, last, hash: noHash })}\n`), at: 0 });
  assert.deepEqual([skips(1, 1), skips(3, 5), skips(5, 3), skips(0, 3)], [true, true, false, false]);
});

/** Replaces some characters; many of the results are still valid. */
const change = fc.record({
  at: fc.nat(),
  removed: fc.nat(3),
  added: fc.constantFrom(
    '',
    '0',
    '1',
    '-',
    '.',
    '5e3',
    'E',
    '"',
    '\\',
    '\\u0041',
    ' ',
    ',',
    '{',
    '}',
    '[',
    ']',
    'null',
    'true',
    'é',
    '\u0000',
    '"a":1,',
    '9999999999',
  ),
});

test('a line is read as by JSON.parse and the schema, also after any change', () => {
  fc.assert(
    fc.property(eventsArbitrary, fc.array(change, { maxLength: 2 }), (events, changes) => {
      for (const event of events) {
        let line = eventToLine(event);
        assertSound(line);
        for (const { at, removed, added } of changes) {
          const start = at % line.length;
          line = line.slice(0, start) + added + line.slice(start + removed);
          assertSound(line);
        }
      }
    }),
    tries(1_000),
  );
});

test('a batch is read as by the general decoder, also after any change', () => {
  const changedByte = fc.tuple(fc.nat(), fc.nat(255));
  fc.assert(
    fc.property(factsArbitrary, fc.array(changedByte, { maxLength: 3 }), (facts, changes) => {
      const bytes = codec.encodeBatch({ previousHash: noHash, at: 1_000, events: facts });
      for (const [at, value] of [[0, bytes[0] as number], ...changes] as const) {
        bytes[at % bytes.length] = value;
        const found = readBatch(bytes, 7, 'ow-1');
        if (found !== undefined) assertSame(found, { at: found.at, events: codec.decodeStored(bytes, 7, 'ow-1').events });
      }
    }),
    tries(1_000),
  );
});

const phases = { dnsUs: null, connectUs: 250, tlsUs: null, firstByteUs: 900, totalUs: 1_150 };
const server = { service: 'app.example.com', address: '2001:db8::7', port: 443 };
const heartbeat = { agent: 'web-1', boot: 1, sequence: 70_000, intervalMs: 10_000 };
const signals = { cpu: 12.5, memory: 0.1, errorRate: null };
const frequent: readonly NewEvent[] = [
  { type: 'validation.recorded', data: { ...server, ok: true, status: 200, error: null, ...phases } },
  { type: 'validation.recorded', data: { ...server, ok: false, status: null, error: 'connection refused', ...phases } },
  { type: 'heartbeat.received', data: { heartbeats: [heartbeat, { ...heartbeat, signals }] } },
];

for (const newEvent of frequent) {
  const { type, data } = newEvent;
  test(`compiled readers read ${type} ${JSON.stringify(data).slice(0, 140)}`, () => {
    const bytes = codec.encodeBatch({ previousHash: noHash, at: 1_000, events: [newEvent] });
    const { events } = codec.decodeStored(bytes, 12, 'ow-1');
    assertSame(readBatch(bytes, 12, 'ow-1'), { at: 1_000, events });
    assertSame(read(eventToLine(events[0] as Event)), events[0]);
  });
}
