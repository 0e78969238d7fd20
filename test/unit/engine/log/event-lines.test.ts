import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { eventLines, type Lines, linesOf } from '../../../../src/engine/log/event-lines.ts';

test('rejects an endless line instead of skipping the rest of the file', async () => {
  const chunk = Buffer.alloc(1 << 20, 'x');
  async function* endless() {
    for (;;) yield chunk;
  }
  const events = eventLines(endless, { name: 'file', skipBad: true }).readEvents();
  await assert.rejects(events[Symbol.asyncIterator]().next(), /a line of more than \d+ bytes/);
});

test('counts an invalid line once, also if the file is read again', async () => {
  async function* invalid() {
    yield Buffer.from('one\ntwo\n');
  }
  const lines = eventLines(invalid, { name: 'file', skipBad: true });
  for (let read = 0; read < 2; read += 1) for await (const _ of lines.readEvents());
  assert.equal(lines.bad.count, 2);
});

async function linesByBytes(bytes: Buffer): Promise<Lines> {
  const all: Lines[] = [];
  for await (const lines of linesOf(Readable.from(Array.from(bytes, (byte) => Uint8Array.of(byte))), 'file')) all.push(lines);
  return all.flat();
}

test('reads UTF-16 that arrives byte by byte, and replaces no invalid character', async () => {
  const wide = Buffer.from('\ufeffa line of some length\r\nZürich 🏔', 'utf16le');
  for (const bytes of [wide, Buffer.from(wide).swap16()])
    assert.deepEqual(await linesByBytes(bytes), ['a line of some length', 'Zürich 🏔']);
  await assert.rejects(linesByBytes(wide.subarray(0, -2)), { message: 'file: is not UTF-16LE' });
});
