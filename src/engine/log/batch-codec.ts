/**
 * Encodes a batch as MessagePack: `[format, previous hash, at, ...events]`, with the fields of every event by position:
 *
 *     [code, v, extras | nil, ...data in the order of its schema]      extras: [actor | nil, request | nil, cause | nil]
 *
 * Elements of long lists (`rows` of a definition) are also encoded by position, without trailing nils.
 *
 * The encoding is deterministic: fields have a fixed order, and the keys of nested maps are sorted. Events are validated
 * when they are encoded. Decoded batches are authenticated by the hash chain, so only their structure is checked: it
 * matches a version of the catalogue, or is rejected with a `LogError`.
 */
import assert from 'node:assert/strict';
import type { Decoder } from '@msgpack/msgpack';
import { z } from 'zod';
import type { Steps } from '../../base/steps.ts';
import type { EventDefinition } from '../../events/define-event.ts';
import { createDecoder, createEncoder, elementsMax, listTooLong, TooLargeError } from '../../events/encoded-value.ts';
import {
  type Actor,
  actor,
  catalogue,
  type Envelope,
  type Event,
  type IdempotencyKey,
  idempotencyKey,
  type NewEvent,
} from '../../events/event.ts';
import { createLineReader, type LineReader } from '../../events/ndjson.ts';
import { type QuickCheck, quickCheck } from '../../events/quick-check.ts';
import { type EventVersion, earlierLayoutOf, type Layout, openCatalogue, type Versions } from '../../events/versions.ts';
import { batchFormat, hashOf } from './hash-chain.ts';
import { decodeInSteps } from './large-values.ts';
import { type Batch, broken, noHash, type StoredBatch, tooNew, unknownLayout } from './log.ts';
import { groupEvents } from './packed-records.ts';

/** Larger than any realistic configuration; a batch is completely held in memory. */
const batchBytesMax = 64 * 1024 * 1024;

/** Buffer size that is kept between two batches. */
const encoderBytesKept = 1024 * 1024;

/** Number of fields before the events of a batch, and before the data of an event. */
const batchHead = 3;
const eventHead = 3;

interface Contents<E> {
  readonly previousHash: Uint8Array;
  readonly at: number;
  readonly events: readonly E[];
}

export interface BatchCodec {
  /**
   * Encodes events at the newest versions. An event that does not match its schema is a broken invariant: it asserts.
   */
  encodeBatch(contents: Contents<NewEvent>): Uint8Array;
  /** Encodes events at their original versions: for recomputing the hash of a batch from an export. */
  encodeStored(contents: Contents<Envelope>): Uint8Array;
  /** Decodes the batch from `begin` to `end` of the bytes to events of the newest versions. `first`: position of the first event. */
  decodeEvents(bytes: Uint8Array, first: number, node: string, begin: number, end: number): Contents<Event>;
  /** Decodes events to their newest versions. `first`: position of the first event. `hash`: hash of the batch, if known. */
  decodeBatch(bytes: Uint8Array, first: number, node: string, hash?: Uint8Array): Batch;
  /**
   * Encodes and decodes events that are appended. A value that was encoded before (`encoded-value.ts`) is not decoded
   * again. Throws a `TooLargeError`.
   */
  encodeNew(contents: Contents<NewEvent>, first: number, node: string): { readonly bytes: Uint8Array; readonly batch: Batch };
  /** Decodes events at their original versions. */
  decodeStored(bytes: Uint8Array, first: number, node: string, hash?: Uint8Array): StoredBatch;
  /** Like `decodeStored`, in steps of a few milliseconds. With `upcast`, the events have their newest versions. */
  decodeLarge(bytes: Uint8Array, first: number, node: string, hash: Uint8Array, upcast: boolean): Steps<StoredBatch>;
}

function createBatchCodec(versions: Versions): BatchCodec {
  let encoder = createEncoder();
  const decoder = createDecoder();
  /** Built with the first event of a type. Check results are frequent and already canonical, so `isCanonical` saves their validation by zod. */
  const validators = new Map<
    EventVersion,
    { readonly schema: ReturnType<typeof eventSchema>; readonly isCanonical: QuickCheck | undefined }
  >();

  function encode({ previousHash, at }: Omit<Contents<unknown>, 'events'>, rows: readonly (readonly unknown[])[]): Uint8Array {
    const count = rows.length;
    const wrongCount = () => `a batch has 1 to ${elementsMax - batchHead} events, not ${count}`;
    if (count === 0) assert.fail(wrongCount());
    if (count > elementsMax - batchHead) throw new TooLargeError(wrongCount());
    assert(previousHash.length === noHash.length, `a hash has ${noHash.length} bytes, not ${previousHash.length}`);
    assert(isWhole(at), `a timestamp is a whole number of milliseconds, not ${at}`);
    const batch = [batchFormat, previousHash, at, ...rows];
    const bytes = rows.some(hasEncoded) ? Buffer.concat(partsOf(batch)) : encoder.encode(batch);
    // The encoder would keep a buffer of twice that size for the next batch.
    if (bytes.length > encoderBytesKept) encoder = createEncoder();
    if (bytes.length > batchBytesMax) throw new TooLargeError(`a batch has at most ${batchBytesMax} bytes, not ${bytes.length}`);
    return bytes;
  }

  /** Encodes a list as its header and its elements. */
  function partsOf(list: readonly unknown[]): Uint8Array[] {
    const inner = (value: unknown) => {
      if (value instanceof EncodedField) return value.bytes;
      return Array.isArray(value) && hasEncoded(value) ? partsOf(value) : encoder.encode(value);
    };
    return [listHead(list.length), ...list.flatMap(inner)];
  }

  function addValidator(version: EventVersion) {
    const schema = eventSchema(version);
    const validator = { schema, isCanonical: quickCheck(schema) };
    validators.set(version, validator);
    return validator;
  }

  function newEventRow(event: NewEvent): unknown[] {
    const version = versions.byType.get(event.type)?.at(-1);
    assert(version !== undefined, `${event.type} is not in the catalogue`);
    const { schema, isCanonical } = validators.get(version) ?? addValidator(version);
    if (event.encoded !== undefined) return withEncoded(rowOf(event, version), version, event.encoded);
    if (isCanonical?.(event)) return rowOf(event, version);
    const checked = schema.safeParse(event);
    assert(checked.success, `event ${event.type} does not match its schema: ${checked.error?.message}`);
    return rowOf(checked.data, version);
  }

  function eventRow(event: Envelope): unknown[] {
    const version = versions.byType.get(event.type)?.[event.v - 1];
    assert(version !== undefined, `${event.type} version ${event.v} is not in the catalogue`);
    return rowOf(event, earlierLayoutOf(version, event.data) ?? version);
  }

  function eventOf(row: unknown, position: number, at: number, node: string, upcast: boolean): Envelope {
    if (!Array.isArray(row) || row.length < eventHead) throw broken(`position ${position}`, 'an event is not a list');
    const version = versionOf(row, versions, position);
    const stored = readFields(row, version, position);
    const data = upcast ? (earlierLayoutOf(version, stored) ?? version).upcast(stored) : stored;
    const v = upcast ? version.newest : version.v;
    return row[2] === null
      ? { position, at, node, type: version.type, v, data }
      : { position, at, node, type: version.type, v, ...readExtras(row[2], position), data };
  }

  function decode(bytes: Uint8Array, first: number, node: string, upcast: boolean): Contents<Envelope> {
    const batch = readBatch(decoder, bytes, first);
    const at = batch[2] as number;
    const events = new Array<Envelope>(batch.length - batchHead);
    for (let index = 0; index < events.length; index++) events[index] = eventOf(batch[index + batchHead], first + index, at, node, upcast);
    return { previousHash: batch[1] as Uint8Array, at, events };
  }

  // After the upcast to the newest version, every event has a type that the program supports.
  const decodeEvents: BatchCodec['decodeEvents'] = (bytes, first, node, begin, end) =>
    decode(bytes.subarray(begin, end), first, node, true) as Contents<Event>;

  const decodeBatch: BatchCodec['decodeBatch'] = (bytes, first, node, hash = hashOf(bytes)) => {
    const { at, events } = decodeEvents(bytes, first, node, 0, bytes.length);
    return { first, last: first + events.length - 1, at, hash, events };
  };

  const decodeNew: BatchCodec['decodeBatch'] = (...parameters) => {
    try {
      return decodeBatch(...parameters);
    } catch (error) {
      throw listTooLong((error as Error).cause) ?? error;
    }
  };

  return {
    encodeBatch: (contents) => encode(contents, contents.events.map(newEventRow)),
    encodeStored: (contents) => encode(contents, contents.events.map(eventRow)),
    decodeEvents,
    decodeBatch,
    encodeNew(contents, first, node) {
      const rows = contents.events.map(newEventRow);
      const bytes = encode(contents, rows);
      if (!rows.some(hasEncoded)) return { bytes, batch: decodeNew(bytes, first, node) };
      // Values that are already encoded are replaced by a placeholder, so that they are not decoded again.
      const placeholders = rows.map((row) => row.map((value) => (value instanceof EncodedField ? true : value)));
      const batch = decodeNew(encode(contents, placeholders), first, node, hashOf(bytes));
      for (const [index, { data }] of batch.events.entries()) {
        const { data: given, encoded = {} } = contents.events[index] as NewEvent;
        for (const field of Object.keys(encoded)) Reflect.set(data, field, Reflect.get(given, field));
      }
      return { bytes, batch };
    },
    decodeStored(bytes, first, node, hash = hashOf(bytes)) {
      const { previousHash, at, events } = decode(bytes, first, node, false);
      // The decoder's binaries are views of its input, which would stay in memory with them.
      return { first, last: first + events.length - 1, at, previousHash: new Uint8Array(previousHash), hash, events };
    },
    *decodeLarge(bytes, first, node, hash, upcast) {
      const batch = yield* readLargeBatch(decoder, bytes, first);
      const at = batch[2] as number;
      const events: Envelope[] = [];
      for (const row of batch.slice(batchHead))
        if (events.push(eventOf(row, first + events.length, at, node, upcast)) % groupEvents === 0) yield;
      return { first, last: first + events.length - 1, at, previousHash: new Uint8Array(batch[1] as Uint8Array), hash, events };
    },
  };
}

/**
 * Schema of an event that may be appended, at the newest version. Parsed values are canonical, so an event has one
 * encoding.
 */
function eventSchema(version: EventVersion): z.ZodType<Omit<Envelope, 'position' | 'at' | 'node' | 'v'>> {
  return z.strictObject({
    type: z.literal(version.type),
    actor: actor.optional(),
    request: idempotencyKey.optional(),
    cause: z.int().positive().optional(),
    data: version.data,
  }) as never;
}

/** Stands in a row for a value whose bytes are known. */
class EncodedField {
  readonly bytes: Uint8Array;
  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

function withEncoded(row: unknown[], { fields }: EventVersion, encoded: NonNullable<NewEvent['encoded']>): unknown[] {
  for (const [field, bytes] of Object.entries(encoded)) {
    assert(fields.includes(field), `${field} is no field of the event`);
    row[eventHead + fields.indexOf(field)] = new EncodedField(bytes);
  }
  return row;
}

function hasEncoded(row: readonly unknown[]): boolean {
  return row.some((value) => value instanceof EncodedField);
}

/** The MessagePack header of an array. */
function listHead(length: number): Uint8Array {
  if (length < 16) return Uint8Array.of(0x90 | length);
  const head = Buffer.alloc(5);
  head.writeUInt32BE(length, 1);
  if (length > 0xffff) return head.fill(0xdd, 0, 1);
  return head.fill(0xdc, 2, 3).subarray(2);
}

function rowOf(event: Pick<Envelope, 'actor' | 'request' | 'cause' | 'data'>, version: EventVersion): unknown[] {
  const data = event.data as Readonly<Record<string, unknown>>;
  return [version.code, version.v, extrasOf(event), ...version.fields.map((field, index) => stored(data[field], version.rows[index]))];
}

function stored(value: unknown, row: Layout | undefined): unknown {
  if (row === undefined || !Array.isArray(value)) return value ?? null;
  return value.map((element: Readonly<Record<string, unknown>>) => {
    const values = row.fields.map((field) => element[field] ?? null);
    while (values.at(-1) === null) values.pop();
    return values;
  });
}

function extrasOf({ actor: by, request: of, cause }: Pick<Envelope, 'actor' | 'request' | 'cause'>): unknown[] | null {
  if (by === undefined && of === undefined && cause === undefined) return null;
  return [by === undefined ? null : [by.kind, by.name, by.address ?? null], of === undefined ? null : [of.key, of.digest], cause ?? null];
}

/** Decodes a batch as an array, after checking the values before its events. */
function readBatch(decoder: Decoder, bytes: Uint8Array, first: number): readonly unknown[] {
  checkSize(bytes, first);
  let batch: unknown;
  try {
    batch = decoder.decode(bytes);
  } catch (cause) {
    throw notMessagePack(first, cause);
  }
  return checkedBatch(batch, first);
}

function* readLargeBatch(decoder: Decoder, bytes: Uint8Array, first: number): Steps<readonly unknown[]> {
  checkSize(bytes, first);
  let batch: unknown;
  try {
    batch = yield* decodeInSteps(decoder, bytes);
  } catch (cause) {
    throw notMessagePack(first, cause);
  }
  return checkedBatch(batch, first);
}

const notMessagePack = (first: number, cause: unknown): Error => broken(`position ${first}`, 'the batch is not MessagePack', cause);

function checkSize({ length }: Uint8Array, first: number): void {
  if (length > batchBytesMax) throw broken(`position ${first}`, `the batch has ${length} bytes, more than the maximum of ${batchBytesMax}`);
}

function checkedBatch(batch: unknown, first: number): readonly unknown[] {
  const location = `position ${first}`;
  if (!Array.isArray(batch) || !isWhole(batch[0])) throw broken(location, 'the batch does not begin with its format');
  if (batch[0] > batchFormat) throw tooNew(location, `format ${batch[0]}`);
  if (batch[0] !== batchFormat) throw broken(location, `unknown format ${batch[0]}`);
  if (!(batch[1] instanceof Uint8Array) || batch[1].length !== noHash.length) throw broken(location, 'the previous hash is missing');
  if (!isWhole(batch[2])) throw broken(location, 'the batch has no timestamp');
  if (batch.length === batchHead) throw broken(location, 'the batch is empty');
  return batch;
}

function versionOf(row: readonly unknown[], versions: Versions, position: number): EventVersion {
  const [code, v] = row;
  if (!isWhole(code) || !isWhole(v) || v === 0) throw broken(`position ${position}`, 'an event has no type and version');
  const lineage = versions.byCode.get(code);
  if (lineage === undefined) throw tooNew(`position ${position}`, `an event of type number ${code}`);
  const version = lineage[v - 1];
  if (version === undefined) throw tooNew(`position ${position}`, `${lineage[0]?.type} at version ${v}`);
  const count = row.length - eventHead;
  return count !== version.fields.length && count === version.earlier?.fields.length ? version.earlier : version;
}

/**
 * Builds the data with fields always added in the same order, so that all events of a version share one hidden class.
 */
function readFields(row: readonly unknown[], version: EventVersion, position: number): Record<string, unknown> {
  const { type, v, fields, rows } = version;
  if (row.length !== eventHead + fields.length) {
    const found = row.length - eventHead;
    throw unknownLayout(position, `${type} version ${v} has ${fields.length} fields, not ${found}`);
  }
  const data = readLayout(row, eventHead, version, `${type} version ${v}`, position);
  for (let index = 0; index < fields.length; index++) {
    const layout = rows[index];
    const field = fields[index] as string;
    if (layout !== undefined && data[field] !== undefined) data[field] = readRows(data[field], layout, `${type} version ${v}`, position);
  }
  return data;
}

function readRows(list: unknown, layout: Layout, name: string, position: number): unknown[] {
  if (!Array.isArray(list)) throw unknownLayout(position, `a field of ${name} is not a list`);
  return list.map((row) => {
    if (!Array.isArray(row) || row.length > layout.fields.length) throw unknownLayout(position, `an element of ${name} is invalid`);
    return readLayout(row, 0, layout, name, position);
  });
}

/** Values by position; those that are missing at the end are nil. */
function readLayout(
  row: readonly unknown[],
  head: number,
  { fields, nil }: Layout,
  name: string,
  position: number,
): Record<string, unknown> {
  const data: Record<string, unknown> = {};
  for (let index = 0; index < fields.length; index++) {
    const value = row[index + head] ?? null;
    const field = fields[index] as string;
    if (value === null) {
      if (nil[index] === 'absent') continue;
      if (nil[index] === 'error') throw unknownLayout(position, `${name} has no ${field}`);
    }
    data[field] = value;
  }
  return data;
}

function readExtras(extras: unknown, position: number): Pick<Envelope, 'actor' | 'request' | 'cause'> {
  const wrong = (what: string) => unknownLayout(position, `the ${what} is invalid`);
  if (!Array.isArray(extras) || extras.length !== 3) throw wrong('envelope');
  const [by, of, cause] = extras;
  if (cause !== null && !isWhole(cause)) throw wrong('cause');
  return {
    ...(by === null ? {} : { actor: readActor(by) ?? raise(wrong('actor')) }),
    ...(of === null ? {} : { request: readRequest(of) ?? raise(wrong('request')) }),
    ...(cause === null ? {} : { cause }),
  };
}

function readActor(parts: unknown): Actor | undefined {
  if (!Array.isArray(parts) || parts.length !== 3) return undefined;
  const [kind, name, address] = parts;
  return actor.safeParse({ kind, name, ...(address === null ? {} : { address }) }).data;
}

function readRequest(parts: unknown): IdempotencyKey | undefined {
  if (!Array.isArray(parts) || parts.length !== 2) return undefined;
  return idempotencyKey.safeParse({ key: parts[0], digest: parts[1] }).data;
}

function raise(error: Error): never {
  throw error;
}

function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

export type Codec = BatchCodec & LineReader;

/** A codec for this catalogue: tests create events of older versions with their own. */
export function createCodec(definitions: readonly EventDefinition[]): Codec {
  const versions = openCatalogue(definitions);
  return { ...createBatchCodec(versions), ...createLineReader(versions) };
}

export const codec: Codec = createCodec(catalogue);
