/**
 * Events about intent: what operators requested, as entries that all overwatches share. The events beside them in the log, such as
 * `override.set`, are their effects on this node. Values are plain JSON here and are validated when they apply, so a node also stores and
 * forwards the sections of a later release.
 */
import { z } from 'zod';
import { timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { actor, idempotencyKey } from '../envelope-parts.ts';

const shortDigest = z.string().max(64);

export type Json = z.core.util.JSONType;

/** The log can store neither a deeper value nor the key `__proto__` (I9). */
const depthMax = 32;

function isJson(value: unknown, depth: number): boolean {
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value);
  if (value === null) return true;
  const isPlain = Array.isArray(value) || (Object.getPrototypeOf(value) === Object.prototype && !Object.hasOwn(value, '__proto__'));
  return isPlain && depth < depthMax && Object.values(value).every((inner) => isJson(inner, depth + 1));
}

/** `z.json()` is recursive, and zod then records every object of the enclosing event to find cycles, which slows a large merge. */
const json = z.unknown().refine((value) => isJson(value, 0), `expected JSON with at most ${depthMax} levels`) as z.ZodType<Json, Json>;

/** `time`: timestamps in the log, and milliseconds from now between peers, because their clocks differ. */
export function changeSchema(time: z.ZodType<number, number>) {
  /** A null value is a tombstone. `until`: when the value expires. */
  const valued = { value: json, until: time.optional() };
  const entry = z.strictObject({
    /** The kind of subject, such as `override`, and its name among those. */
    section: z.string().regex(/^[a-z-]{1,40}$/),
    name: z.string().min(1).max(400),
    /** One setting of the subject. Omitted: the whole subject, which replaces all older entries of its settings. */
    setting: z.string().min(1).max(100).optional(),
    ...valued,
    /** What an undo restores. Omitted: it cannot be undone. */
    previous: z.strictObject(valued).optional(),
    /** Digest of the subject in the configuration file that the entry changes. Omitted: it applies to any file. */
    file: shortDigest.optional(),
    /** Of an entry for any file: the digest in the file of its origin. A node that gets that file later keeps the entry. */
    seen: shortDigest.optional(),
    /** Digest of the subject in a later file, which ended the entry on this node. */
    superseded: shortDigest.optional(),
  });
  return z.strictObject({
    /** The same for a command that several overwatches executed with one idempotency key. */
    id: z.string().regex(/^[0-9a-f]{12}$/),
    /** A hybrid logical clock, and the id of the process that made the change. The greater text is the later version. */
    version: z.string().regex(/^\d{15}-[0-9a-f]{12}$/),
    /** The overwatch that accepted the change, and when. */
    node: z.string().min(1).max(255),
    at: time,
    actor: actor.optional(),
    reason: z.string().max(1_000).optional(),
    request: idempotencyKey.optional(),
    /** The id of the change that this one undoes. */
    undoes: z.string().max(12).optional(),
    entries: z.array(entry),
  });
}

export const intentChange = changeSchema(timestamp);
export type IntentChange = z.output<typeof intentChange>;
export type IntentEntry = IntentChange['entries'][number];

export const intentChanged = defineEvent({
  type: 'intent.changed',
  code: 100,
  meaning: 'This overwatch accepted a change for all overwatches. The events before it are its effects here.',
  data: z.strictObject({ change: intentChange }),
});

export const intentMerged = defineEvent({
  type: 'intent.merged',
  code: 101,
  meaning: 'Changes of other overwatches were received from this peer. The events before it are their effects here.',
  data: z.strictObject({ from: z.string().max(300), changes: z.array(intentChange) }),
});

export const intentCompacted = defineEvent({
  type: 'intent.compacted',
  code: 102,
  meaning: 'This overwatch dropped the values that these changes replaced, so it cannot undo them any more.',
  data: z.strictObject({ changes: z.array(intentChange.shape.id) }),
});
