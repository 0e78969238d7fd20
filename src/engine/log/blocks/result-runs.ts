/** Gives the check results of a block as runs, which a reader can pass without decoding them, and its other events as they are. */
import type { Event, EventOf } from '../../../events/event.ts';
import type { Codec } from '../batch-codec.ts';
import type { StoredRecord } from '../hash-chain.ts';
import { broken, noHash, type ResultColumns, type ResultKind, type ResultRun } from '../log.ts';
import { durationCount, totalIndex } from './block-layout.ts';
import { batchStartBytesMax, nil, writeBatchStart } from './message-pack.ts';
import { type BlockColumns, columnsIn, type Kinds, noResult } from './read-block.ts';

type Result = EventOf<'validation.recorded'>;

/** For the blocks of one read, in order. Begins with the batch that contains position `from`. */
export type RunDecoder = (block: StoredRecord) => (Event | ResultRun)[];

export function createRunDecoder(codec: Codec, node: string, from: number): RunDecoder {
  let lastKinds: Kinds | undefined;
  let known: DecodedKinds | undefined;

  /** `parts`: the bytes of `count` events. */
  function decode(parts: readonly Uint8Array[], count: number, first: number, at: number): readonly Event[] {
    const start = new Uint8Array(batchStartBytesMax);
    const bytes = Buffer.concat([start.subarray(0, writeBatchStart(start, 0, count, noHash, at)), ...parts]);
    return codec.decodeBatch(bytes, first, node, noHash).events;
  }

  function kindsOf(stored: Kinds, first: number): DecodedKinds {
    if (stored !== known?.stored) known = decodeKinds(stored, known, (parts, count) => decode(parts, count, first, 0));
    return known;
  }

  return (block) => {
    const stored = columnsIn(block, lastKinds);
    lastKinds = stored.kinds;
    let own: DecodedKinds | undefined;
    const columns = resultColumnsOf(stored, () => (own ??= kindsOf(stored.kinds, block.first)), block.first, node);
    const { order, others } = stored;
    const items: (Event | ResultRun)[] = [];
    let [index, nextOther] = [0, 0];
    for (const { count, at } of stored.batches) {
      const end = index + count;
      while (index < end) {
        const [position, isOther] = [block.first + index, order[index] === noResult];
        const length = others.length === 0 ? count : lengthOfRun(order, index, end);
        if (isOther) nextOther += length;
        index += length;
        if (block.first + end <= from) continue;
        if (!isOther) items.push({ type: 'results', position, at, count: length, columns });
        else for (const event of decode(others.slice(nextOther - length, nextOther), length, position, at)) items.push(event);
      }
    }
    return items;
  };
}

/** The number of results from `begin` on, or of other events. */
function lengthOfRun(order: Int32Array, begin: number, end: number): number {
  const isOther = order[begin] === noResult;
  let index = begin + 1;
  while (index < end && (order[index] === noResult) === isOther) index += 1;
  return index - begin;
}

interface DecodedKinds {
  readonly stored: Kinds;
  readonly kinds: readonly ResultKind[];
  /** By their bytes, with one character for each. */
  readonly byText: ReadonlyMap<string, ResultKind>;
}

/** 0 in place of each duration that is not nil. */
function zerosFor(present: number): Uint8Array {
  return Uint8Array.from({ length: durationCount }, (_, field) => ((present & (1 << field)) === 0 ? nil : 0));
}

/** A kind of the previous block stays the same object. */
function decodeKinds(
  stored: Kinds,
  before: DecodedKinds | undefined,
  decode: (parts: readonly Uint8Array[], count: number) => readonly Event[],
): DecodedKinds {
  const { starts, present } = stored;
  // In the column, the byte of the durations follows each start.
  const texts = starts.map((start) => Buffer.from(start.buffer, start.byteOffset, start.length + 1).toString('latin1'));
  const added = [...texts.keys()].filter((index) => before?.byText.has(texts[index] as string) !== true);
  const parts = added.flatMap((index) => [starts[index] as Uint8Array, zerosFor(present[index] as number)]);
  const decoded = (added.length === 0 ? [] : decode(parts, added.length)).values();
  const kinds = texts.map((text) => before?.byText.get(text) ?? kindOf(decoded.next().value as Event));
  return { stored, kinds, byText: new Map(texts.map((text, index) => [text, kinds[index] as ResultKind])) };
}

function kindOf(event: Event): ResultKind {
  if (event.type !== 'validation.recorded') throw broken(`position ${event.position}`, 'a block has a kind that is no check result');
  return event;
}

function resultColumnsOf(
  { order, durations, kinds: stored }: BlockColumns,
  decoded: () => DecodedKinds,
  first: number,
  node: string,
): ResultColumns {
  function phase(index: number, field: number): number | null {
    const isPresent = ((stored.present[order[index] as number] as number) & (1 << field)) !== 0;
    return isPresent ? (durations()[index * durationCount + field] as number) : null;
  }

  function resultAt(position: number, at: number): Result {
    const index = position - first;
    const { v, data: kind } = decoded().kinds[order[index] as number] as ResultKind;
    const { service, address, port, ok, status, error } = kind;
    const [dnsUs, connectUs, tlsUs, firstByteUs] = [phase(index, 0), phase(index, 1), phase(index, 2), phase(index, 3)];
    const data = {
      service,
      address,
      port,
      ok,
      status,
      error,
      dnsUs,
      connectUs,
      tlsUs,
      firstByteUs,
      totalUs: phase(index, totalIndex) ?? 0,
    };
    return { position, at, node, type: 'validation.recorded', v, data };
  }

  return { first, kinds: () => decoded().kinds, order, resultAt };
}
