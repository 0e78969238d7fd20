/** Reading bundles and exports without a file system, as a browser does. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { openMemoryLog } from '../../../src/engine/log/memory-log.ts';
import type { Event } from '../../../src/events/event.ts';
import { eventToLine } from '../../../src/events/ndjson.ts';
import { openBundle } from '../../../src/history/bundle.ts';
import { newestMoment } from '../../../src/history/moments/moment.ts';
import { stateAt } from '../../../src/history/past-state.ts';
import { digest } from '../../../src/projections/digest.ts';
import { a, b, checked, configured, oneDomain, overridden, restated } from '../../support/given.ts';

const log = openMemoryLog({ node: 'test' });
await log.append(configured(oneDomain([a, b])), 1_000, { sync: true });
const before = await stateAt(log, newestMoment);
const { position } = before;
await log.append([restated(before)], 1_000, { sync: true });
await log.append([checked(a, 'ok'), overridden(b, 'down')], 2_000, { sync: true });
const events: Event[] = [];
for await (const batch of log.read({ from: position + 1 })) events.push(...batch.events);
/** The checkpoint takes the place of the event before it. */
const shifted = events.map((event) => ({ ...event, position: event.position - 1 }));

const header = { bundle: 1, node: 'test', version: '0.1.0', from: 2_000, state: position, redacted: false, geoDatabase: null };
const end = { end: { events: 2, position: position + 2, at: 2_000, digest: 'ab'.repeat(32) } };
const lines = [JSON.stringify(header), ...shifted.map(eventToLine), JSON.stringify(end)];
const textOf = (of: readonly string[]) => `${of.join('\n')}\n`;

for (const [form, content] of [
  ['compressed', gzipSync(textOf(lines))],
  ['uncompressed', textOf(lines)],
] as const) {
  test(`opens a ${form} bundle, and computes the state at its moments`, async () => {
    const bundle = await openBundle(new Blob([content]), 'incident.bundle');
    assert.deepEqual([bundle.header, bundle.oldest, bundle.node], [header, { position, at: 1_000 }, 'test']);
    assert.equal(digest(await stateAt(bundle, { position })), digest(before));
    const newest = await stateAt(bundle, { at: 2_000 });
    assert.equal(newest.position, position + 2);
    assert.deepEqual(bundle.bundle?.end, end.end);
    await assert.rejects(stateAt(bundle, { at: 999 }), /it begins at position/);
  });
}

test('opens an export', async () => {
  const bundle = await openBundle(new Blob([textOf(lines.slice(1, -1))]), 'node.ndjson');
  assert.deepEqual([bundle.header, bundle.oldest.position], [undefined, position]);
});

test('rejects files that are empty, damaged, incomplete or no events', async () => {
  const compressed = gzipSync(textOf(lines));
  const rows: readonly [content: string | Uint8Array, error: RegExp][] = [
    ['', /^incident contains no events$/],
    ['hello', /^incident:1: the line is not JSON/],
    [textOf(lines).replace('"bundle":1', '"bundle":2'), /^incident:1: bundle: this version supports bundles of format 1 only/],
    [textOf(lines.slice(0, -1)), /^incident:4: the bundle is incomplete: it breaks off after position/],
    [textOf(lines.toSpliced(3, 1)), /^incident:4: the bundle is incomplete: it ends with position/],
    [compressed.subarray(0, compressed.length / 2), /^incident is incomplete or damaged/],
    [Buffer.from(compressed).fill(7, compressed.length - 8, compressed.length - 4), /^incident is incomplete or damaged/],
    // Damaged data can expand to text, which is read before the checksum at the end.
    [Buffer.from(compressed).fill(7, 500, 600), /^incident( is incomplete or damaged|:\d: the line is not JSON)/],
  ];
  for (const [content, message] of rows) {
    const reading = async () => stateAt(await openBundle(new Blob([content]), 'incident'), { at: 9_000 });
    await assert.rejects(reading, { message });
  }
});
