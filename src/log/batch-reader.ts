/**
 * Decodes the events of a batch, several times faster than a general MessagePack decoder. Leaves batches with unusual contents to
 * `batch-codec.ts`: events with an actor or cause, older versions, and everything that is not valid.
 */

import { type CreatedField, canCompile, createdObject } from '../events/created-object.ts';
import type { Event } from '../events/event.ts';
import { readAscii } from '../events/text-cache.ts';
import type { EventVersion, Layout, Versions } from '../events/versions.ts';
import { batchFormat } from './hash-chain.ts';

interface Cursor {
  readonly bytes: Uint8Array;
  at: number;
}

/** Reads a value and moves the cursor behind it. Undefined: `batch-codec.ts` must decode the batch. */
type Read = (from: Cursor) => unknown;
/** Reads the fields of an event, or of a list element, from this number of values. */
type ReadFields = (from: Cursor, count: number) => Record<string, unknown> | undefined;

export interface DecodedEvents {
  readonly at: number;
  readonly events: Event[];
}

/** Reads the batch from `begin` to `end`. Default: all bytes. */
export type BatchReader = (bytes: Uint8Array, first: number, node: string, begin?: number, end?: number) => DecodedEvents | undefined;

/** Array of fewer than 65,536 elements: format, previous hash of 32 bytes, time and events. */
const batchHead = 3;
/** Code, version, and nil for the actor, request and cause. */
const eventHead = 3;
const nil = 0xc0;
const binary = 0xc4;
const hashBytes = 32;

export function createBatchReader(versions: Versions): BatchReader {
  /** By the number of the type; null: the events cannot be read by this. */
  const readers = new Map<number, ReadFields | null>();

  function readerOf(code: number): ReadFields | null {
    let read = readers.get(code);
    if (read === undefined) {
      const version = versions.byCode.get(code)?.at(-1);
      read = (version && fieldsReader(version, version.rows)) ?? null;
      readers.set(code, read);
    }
    return read;
  }

  return (bytes, first, node, begin = 0, end = bytes.length) => {
    const from = { bytes, at: begin };
    const count = readCount(from) - batchHead;
    if (bytes[from.at++] !== batchFormat || bytes[from.at++] !== binary || bytes[from.at++] !== hashBytes) return undefined;
    from.at += hashBytes;
    const at = readValue(from);
    if (!(count > 0) || !Number.isSafeInteger(at)) return undefined;
    // The first `push` would allocate 17 elements, and most batches have one.
    const events = new Array<Event>(count);
    for (let index = 0; index < count; index += 1) {
      const fields = readCount(from) - eventHead;
      const code = readValue(from);
      const v = readValue(from);
      const lineage = versions.byCode.get(code as number);
      if (lineage === undefined || v !== lineage.length || bytes[from.at++] !== nil) return undefined;
      const {
        type,
        fields: { length },
      } = lineage[v - 1] as EventVersion;
      const data = fields === length ? readerOf(code as number)?.(from, fields) : undefined;
      if (data === undefined) return undefined;
      events[index] = { position: first + index, at, node, type, v, data } as unknown as Event;
    }
    return from.at === end ? { at: at as number, events } : undefined;
  };
}

/** Undefined if the fields cannot be read by compiled code. `rows`: see `EventVersion`. */
function fieldsReader({ fields, nil: meanings }: Layout, rows: readonly (Layout | undefined)[]): ReadFields | undefined {
  if (!canCompile()) return undefined;
  const created: CreatedField[] = [];
  const readers: Read[] = [];
  const statements = fields.map((name, index) => {
    const [value, meaning, row] = [`value${index}`, meanings[index], rows[index]];
    created.push({ name, value, isOptional: meaning === 'absent' });
    readers.push(row === undefined ? readValue : rowsReader(row));
    const ofNil = {
      null: '',
      absent: `if (${value} === null) ${value} = undefined; else`,
      error: `if (${value} === null) return undefined;`,
    };
    return `let ${value} = ${index} < count ? read${index}(from) : null;
      ${ofNil[meaning ?? 'error']} if (${value} === undefined) return undefined;`;
  });
  const object = createdObject('Fields', created);
  if (object === undefined) return undefined;
  const names = readers.map((_, index) => `read${index}`);
  const body = `${object.declaration} return (from, count) => { ${statements.join('\n')} return ${object.expression}; };`;
  return new Function(...names, body)(...readers) as ReadFields;
}

/** Reads a list whose elements are stored by position. */
function rowsReader(layout: Layout): Read {
  const readRow = fieldsReader(layout, []);
  return (from) => {
    if (from.bytes[from.at] === nil) return readValue(from);
    const count = readCount(from);
    if (readRow === undefined || !(count >= 0)) return undefined;
    const elements = new Array<unknown>(count);
    for (let index = 0; index < count; index += 1) {
      const fields = readCount(from);
      const element = fields <= layout.fields.length ? readRow(from, fields) : undefined;
      if (element === undefined) return undefined;
      elements[index] = element;
    }
    return elements;
  };
}

/** The number of elements of an array; NaN: another value. */
function readCount(from: Cursor): number {
  const head = from.bytes[from.at++] as number;
  if (head >> 4 === 0x9) return head & 0xf;
  return head === 0xdc ? readUint16(from) : Number.NaN;
}

const float = new DataView(new ArrayBuffer(8));

/** Also reads an object of simple values, such as the measurements in a heartbeat. */
function readValue(from: Cursor): unknown {
  const head = from.bytes[from.at] as number;
  if (head >> 4 !== 0x8) return readSimple(from);
  from.at += 1;
  const data: Record<string, unknown> = {};
  for (let rest = head & 0xf; rest > 0; rest -= 1) {
    const key = readSimple(from);
    const value = readSimple(from);
    if (typeof key !== 'string' || key === '__proto__' || value === undefined) return undefined;
    data[key] = value;
  }
  return data;
}

/** Numbers, ASCII text, booleans and nil. */
function readSimple(from: Cursor): unknown {
  const { bytes } = from;
  const head = bytes[from.at++] as number;
  if (head < 0x80) return head;
  if (head >= 0xa0 && head < 0xc0) return readText(from, head & 0x1f);
  switch (head) {
    case nil:
      return null;
    case 0xc2:
      return false;
    case 0xc3:
      return true;
    case 0xcb:
      for (let index = 0; index < 8; index += 1) float.setUint8(index, bytes[from.at++] as number);
      return float.getFloat64(0);
    case 0xcc:
      return bytes[from.at++];
    case 0xcd:
      return readUint16(from);
    case 0xce:
      return readUint32(from);
    case 0xcf:
      return readUint32(from) * 2 ** 32 + readUint32(from);
    case 0xd9:
      return readText(from, bytes[from.at++] as number);
    default:
      return undefined;
  }
}

function readUint16(from: Cursor): number {
  return ((from.bytes[from.at++] as number) << 8) | (from.bytes[from.at++] as number);
}

function readUint32(from: Cursor): number {
  return readUint16(from) * 2 ** 16 + readUint16(from);
}

function readText(from: Cursor, length: number): string | undefined {
  const start = from.at;
  from.at += length;
  return from.at <= from.bytes.length ? readAscii(from.bytes, start, from.at) : undefined;
}
