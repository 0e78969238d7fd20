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
import { parseInSteps } from '../../base/parse-in-steps.ts';
import { hasManyValues } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import type { EventDefinition } from '../../events/define-event.ts';
import { createDecoder, createEncoder, elementsMax, listTooLong, TooLargeError } from '../../events/encoded-value.ts';
import { actor, catalogue, type Envelope, type Event, idempotencyKey, type NewEvent } from '../../events/event.ts';
import { createLineReader, type LineReader } from '../../events/ndjson.ts';
import { type EventVersion, earlierLayoutOf, openCatalogue, type Versions } from '../../events/versions.ts';
import { eventHead, isWhole, readExtras, readFields, rowOf, versionOfRow } from './encoding/event-rows.ts';
import { containerHead, decodeInSteps, encodeInSteps } from './encoding/large-values.ts';
import { batchFormat, hashOf } from './hash-chain.ts';
import { type Batch, broken, groupEvents, noHash, type StoredBatch, tooNew } from './log.ts';

/** Larger than any realistic configuration; a batch is completely held in memory. */
const batchBytesMax = 64 * 1024 * 1024;

/** Buffer size that is kept between two batches. */
const encoderBytesKept = 1024 * 1024;

/** Number of fields before the events of a batch. */
const batchHead = 3;

interface Contents<E> {
  readonly previousHash: Uint8Array;
  readonly at: number;
  readonly events: readonly E[];
}

type ValidEvent = Omit<Envelope, 'position' | 'at' | 'node' | 'v'>;

export interface EncodedBatch {
  readonly bytes: Uint8Array;
  readonly batch: Batch;
}

export interface BatchCodec {
  /** Encodes each event in the newest version of its type. An event that does not match its schema is a broken invariant. */
  encodeBatch(contents: Contents<NewEvent>): Uint8Array;
  /** Encodes events at their original versions: for recomputing the hash of a batch from an export. */
  encodeStored(contents: Contents<Envelope>): Uint8Array;
  /** Decodes events to their newest versions. `first`: position of the first event. `hash`: hash of the batch, if known. */
  decodeBatch(bytes: Uint8Array, first: number, node: string, hash?: Uint8Array): Batch;
  /**
   * Encodes and decodes events that are appended. A value that was encoded before (`encoded-value.ts`) is not decoded
   * again. Throws a `TooLargeError`.
   */
  encodeNew(contents: Contents<NewEvent>, first: number, node: string): EncodedBatch;
  /** Like `encodeNew`, in small steps. A batch with a value that was encoded before takes one step. */
  encodeLarge(contents: Contents<NewEvent>, first: number, node: string): Steps<EncodedBatch>;
  /** Decodes events at their original versions. */
  decodeStored(bytes: Uint8Array, first: number, node: string, hash?: Uint8Array): StoredBatch;
  /** Like `decodeStored`, in steps of a few milliseconds. With `upcast`, the events have their newest versions. */
  decodeLarge(bytes: Uint8Array, first: number, node: string, hash: Uint8Array, upcast: boolean): Steps<StoredBatch>;
}

function createBatchCodec(versions: Versions): BatchCodec {
  let encoder = createEncoder();
  const decoder = createDecoder();
  /** A schema is built with the first event of its type. */
  const schemas = new Map<EventVersion, z.ZodType<ValidEvent>>();

  function encode(contents: Contents<unknown>, rows: readonly (readonly unknown[])[]): Uint8Array {
    const batch = batchOf(contents, rows);
    const bytes = rows.some(hasEncoded) ? Buffer.concat(partsOf(batch)) : encoder.encode(batch);
    // The encoder would keep a buffer of twice that size for the next batch.
    if (bytes.length > encoderBytesKept) encoder = createEncoder();
    return withinLimit(bytes);
  }

  /** Encodes a list as its header and its elements. */
  function partsOf(list: readonly unknown[]): Uint8Array[] {
    const inner = (value: unknown) => {
      if (value instanceof EncodedField) return value.bytes;
      return Array.isArray(value) && hasEncoded(value) ? partsOf(value) : encoder.encode(value);
    };
    return [containerHead('list', list.length), ...list.flatMap(inner)];
  }

  function schemaOf(version: EventVersion): z.ZodType<ValidEvent> {
    return schemas.getOrInsertComputed(version, () => eventSchema(version));
  }

  function newEventRow(event: NewEvent): unknown[] {
    const version = versions.byType(event.type)?.at(-1);
    assert(version !== undefined, `${event.type} is not in the catalogue`);
    if (event.encoded !== undefined) return withEncoded(rowOf(event, version), version, event.encoded);
    return rowOf(validated(event, version), version);
  }

  function validated(event: NewEvent, version: EventVersion): ValidEvent {
    const checked = schemaOf(version).safeParse(event);
    assert(checked.success, `event ${event.type} does not match its schema: ${checked.error?.message}`);
    return checked.data;
  }

  /** An invalid event is left to `newEventRow`, which reports the error. */
  function* newEventRowInSteps(event: NewEvent): Steps<unknown[]> {
    yield;
    const version = versions.byType(event.type)?.at(-1);
    if (version === undefined || !hasManyValues(event)) return newEventRow(event);
    const checked = yield* parseInSteps(schemaOf(version), event);
    return 'value' in checked ? rowOf(checked.value, version) : newEventRow(event);
  }

  function eventRow(event: Envelope): unknown[] {
    const version = versions.byType(event.type)?.[event.v - 1];
    assert(version !== undefined, `${event.type} version ${event.v} is not in the catalogue`);
    return rowOf(event, earlierLayoutOf(version, event.data) ?? version);
  }

  function eventOf(row: unknown, position: number, at: number, node: string, upcast: boolean): Envelope {
    if (!Array.isArray(row) || row.length < eventHead) throw broken(`position ${position}`, 'an event is not a list');
    const version = versionOfRow(row, versions, position);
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

  const decodeBatch: BatchCodec['decodeBatch'] = (bytes, first, node, hash = hashOf(bytes)) => {
    // After the upcast to the newest version, every event has a type that the program supports.
    const { at, events } = decode(bytes, first, node, true) as Contents<Event>;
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
    *encodeLarge(contents, first, node) {
      if (contents.events.some(({ encoded }) => encoded !== undefined)) return this.encodeNew(contents, first, node);
      const rows: unknown[] = [];
      for (const event of contents.events) rows.push(yield* newEventRowInSteps(event));
      const bytes = withinLimit(yield* encodeInSteps(createEncoder(), batchOf(contents, rows)));
      yield;
      const { previousHash: _given, ...batch } = yield* this.decodeLarge(bytes, first, node, hashOf(bytes), true);
      return { bytes, batch: batch as Batch };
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

function batchOf({ previousHash, at }: Contents<unknown>, rows: readonly unknown[]): readonly unknown[] {
  const count = rows.length;
  const wrongCount = () => `a batch has 1 to ${elementsMax - batchHead} events, not ${count}`;
  if (count === 0) assert.fail(wrongCount());
  if (count > elementsMax - batchHead) throw new TooLargeError(wrongCount());
  assert(previousHash.length === noHash.length, `a hash has ${noHash.length} bytes, not ${previousHash.length}`);
  assert(isWhole(at), `a timestamp is a whole number of milliseconds, not ${at}`);
  return [batchFormat, previousHash, at, ...rows];
}

function withinLimit(bytes: Uint8Array): Uint8Array {
  if (bytes.length > batchBytesMax) throw new TooLargeError(`a batch has at most ${batchBytesMax} bytes, not ${bytes.length}`);
  return bytes;
}

/**
 * Schema of an event that may be appended, at the newest version. Parsed values are canonical, so an event has one
 * encoding.
 */
function eventSchema(version: EventVersion): z.ZodType<ValidEvent> {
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

export type Codec = BatchCodec & LineReader;

/** A codec for this catalogue: tests create events of older versions with their own. */
export function createCodec(definitions: readonly EventDefinition[]): Codec {
  const versions = openCatalogue(definitions);
  return { ...createBatchCodec(versions), ...createLineReader(versions) };
}

export const codec: Codec = createCodec(catalogue);
