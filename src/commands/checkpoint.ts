/**
 * Creates a checkpoint: one event that restates the state. If that is too large for one batch of the log, its long lists are shortened, and
 * events after it have their other elements. `engine/log/joined-checkpoints.ts` is the inverse.
 */
import type { Steps } from '../base/steps.ts';
import { groupsBySize, jsonBytes } from '../base/values/json-bytes.ts';
import type { DataOf, NewEvent } from '../events/event.ts';
import { checkpointOf } from '../projections/checkpoint.ts';
import { withoutExpiredRecords } from '../projections/outliers/server-records.ts';
import type { State } from '../projections/state.ts';

const mebibyte = 1024 * 1024;

/** Sizes as JSON. */
export interface CheckpointLimits {
  /** Of a checkpoint that is one event. A batch has at most 64 MiB. */
  readonly wholeBytesMax: number;
  /** The same without its intent, which has fewer values to validate. Writing it blocks the event loop for some tenths of a second. */
  readonly observedBytesMax: number;
  readonly partBytesMax: number;
}

const checkpointLimits: CheckpointLimits = { wholeBytesMax: 60 * mebibyte, observedBytesMax: 16 * mebibyte, partBytesMax: mebibyte };

type Part = Pick<DataOf<'log.checkpoint_part'>, 'path' | 'elements'>;

export function* takeCheckpoint(state: State, limits = checkpointLimits): Steps<readonly NewEvent[]> {
  // Expired records have no effect, so the checkpoint does not store them.
  const whole = checkpointOf({ ...state, serverRecords: withoutExpiredRecords(state) });
  if (yield* fitsOneEvent(whole, limits)) return [{ type: 'log.checkpoint', data: whole }];
  const parts: Part[] = [];
  const data = (yield* shortened(whole, [], parts, limits.partBytesMax)) as typeof whole;
  return [
    { type: 'log.checkpoint', data: parts.length === 0 ? data : { ...data, parts: parts.length } },
    ...parts.map((part, index): NewEvent => ({ type: 'log.checkpoint_part', data: { part: index + 1, parts: parts.length, ...part } })),
  ];
}

function* fitsOneEvent({ intent, ...observed }: DataOf<'log.checkpoint'>, limits: CheckpointLimits): Steps<boolean> {
  let bytes = 0;
  for (const section of Object.values(observed)) {
    yield;
    bytes += jsonBytes(section);
    if (bytes > limits.observedBytesMax) return false;
  }
  return bytes + jsonBytes(intent ?? []) <= limits.wholeBytesMax;
}

/** Returns the value with the beginning of each long list, and adds the other elements to `parts`. */
function* shortened(value: unknown, path: Part['path'], parts: Part[], bytesMax: number): Steps<unknown> {
  if (Array.isArray(value)) return yield* shortenedList(value, path, parts, bytesMax);
  if (typeof value !== 'object' || value === null) return value;
  const fields: [string, unknown][] = [];
  for (const [name, inner] of Object.entries(value)) fields.push([name, yield* shortened(inner, [...path, name], parts, bytesMax)]);
  return Object.fromEntries(fields);
}

/** The first elements stay, because some lists are invalid without any. A part precedes those that continue a list inside its elements. */
function* shortenedList(list: readonly unknown[], path: Part['path'], parts: Part[], bytesMax: number): Steps<unknown[]> {
  // An entry of the intent is never divided, because its redaction depends on its section.
  const isOfEntries = path.at(-1) === 'entries';
  let kept: unknown[] = [];
  let index = 0;
  for (const { elements, bytes } of groupsBySize(list, bytesMax)) {
    yield;
    const isLarge = bytes > bytesMax;
    if (index === 0 && !(isLarge && isOfEntries)) kept = elements;
    else parts.push({ path, elements });
    if (isLarge && !isOfEntries) elements[0] = yield* shortened(elements[0], [...path, index], parts, bytesMax);
    index += elements.length;
  }
  return kept;
}
