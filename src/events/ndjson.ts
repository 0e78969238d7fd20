/**
 * Events as NDJSON, for exports, fixtures and the event stream: one event a line, with keys in the order of the
 * envelope. A complete export also has a line with the hash of each batch, and a bundle a first and a last line (`bundle.ts`).
 * Parsing never throws, because a line may have any origin: it returns the content of the line or an error message.
 */
import { z } from 'zod';
import { sha256, timestamp } from '../base/values/scalars.ts';
import { type BundleEnd, type BundleHeader, bundleEnd, bundleHeader } from './bundle.ts';
import { actor, catalogue, type Envelope, type Event, idempotencyKey } from './event.ts';
import { type EventVersion, earlierLayoutOf, openCatalogue, type Versions } from './versions.ts';

/** Maximum number of characters in one line: the configuration or state of a node with some hundred thousand names. */
export const lineCharactersMax = 256 * 1024 * 1024;
const problemCharactersMax = 300;
/** Events have fewer than twenty levels. Parsing millions of them would take gigabytes. */
const nestingMax = 1_000;

/** The events and the hash of one batch. */
export interface BatchMark {
  readonly first: number;
  readonly last: number;
  readonly hash: Uint8Array;
  /** The hash of the previous batch. Only in the first batch of an export, if older events were deleted from the log. */
  readonly previous?: Uint8Array;
}

type Problem = { readonly problem: string };
/** Lines that are not events. */
type OtherLine = { readonly batch: BatchMark } | { readonly header: BundleHeader } | { readonly end: BundleEnd } | Problem;
export type Line = { readonly event: Event } | OtherLine;
/** A line with its event at the version at which it was written. */
export type StoredLine = { readonly event: Envelope } | OtherLine;

export interface LineReader {
  /** The event at its newest version. */
  readLine(text: string): Line;
  /** The event as it was written: for recomputing the hash of its batch. */
  readStoredLine(text: string): StoredLine;
  /** Converts a valid event to its newest version. */
  upcast(event: Envelope): Event;
}

/** Without a line end. */
export function eventToLine({ position, at, node, type, v, actor, request, cause, data }: Envelope): string {
  return JSON.stringify({ position, at, node, type, v, actor, request, cause, data });
}

/** Without a line end. Written after the events of its batch. */
export function batchLine({ first, last, hash, previous }: BatchMark): string {
  const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
  return JSON.stringify({ batch: { first, last, hash: hex(hash), ...(previous !== undefined && { previous: hex(previous) }) } });
}

const position = z.int().positive();
const batchMark = z.strictObject({ batch: z.strictObject({ first: position, last: position, hash: sha256, previous: sha256.optional() }) });

export function createLineReader(versions: Versions): LineReader {
  /** A schema is built with the first line of its version, because compiling a large one takes a tenth of a second. */
  const schemas = new Map<EventVersion, z.ZodType>();

  function read(text: string): StoredLine {
    if (text.length > lineCharactersMax) return { problem: `the line has ${text.length} characters, the maximum is ${lineCharactersMax}` };
    if (isNestedTooDeeply(text)) return { problem: `the line has more than ${nestingMax} levels of brackets` };
    let line: unknown;
    try {
      line = JSON.parse(text);
    } catch (error) {
      return problem(`the line is not JSON: ${(error as Error).message}`);
    }
    if (typeof line !== 'object' || line === null || Array.isArray(line)) return { problem: 'the line is not a JSON object' };
    if ('batch' in line) return readMark(line);
    if ('bundle' in line) return readHeader(line);
    if ('end' in line) {
      const checked = check(bundleEnd, line);
      return 'problem' in checked ? checked : checked.value;
    }
    const { type, v } = line as { readonly type?: unknown; readonly v?: unknown };
    const lineage = typeof type === 'string' ? versions.byType(type) : undefined;
    if (lineage === undefined) return problem(`type: unknown event type ${shown(type)}; a newer version may support it`);
    const version = typeof v === 'number' ? lineage[v - 1] : undefined;
    if (version === undefined) return problem(`v: unknown version ${shown(v)} of ${type}; a newer version may support it`);
    // The program's own string: it is compared with every event type that a projection supports.
    (line as { type: string }).type = version.type;
    const schema = schemas.getOrInsertComputed(version, () => lineSchema(version));
    const checked = check(schema, line, (written) => inCurrentLayout(written, version));
    // The event as it was written: fields that were added later have defaults, which are not part of the hashed
    // bytes.
    return 'problem' in checked ? checked : { event: line as Envelope };
  }

  function upcast(event: Envelope): Event {
    const version = versions.byType(event.type)?.[event.v - 1] as EventVersion;
    const layout = earlierLayoutOf(version, event.data) ?? version;
    const isNewest = layout === version && version.v === version.newest;
    return (isNewest ? event : { ...event, v: version.newest, data: layout.upcast(event.data) }) as Event;
  }

  return {
    readStoredLine: read,
    readLine(text) {
      const line = read(text);
      if (!('event' in line)) return line;
      const event = upcast(line.event);
      return event === line.event ? (line as { readonly event: Event }) : { event };
    },
    upcast,
  };
}

/** No `Date` can be later. */
const latestDate = 8_640_000_000_000_000;

/**
 * The schema is compiled, because the replay of an export otherwise takes about one and a half times as long. `z.compile` ignores
 * `jitless`, which the dashboard sets for its content security policy.
 */
function lineSchema(version: EventVersion): z.ZodType {
  const line = z.strictObject({
    position,
    at: timestamp.max(latestDate),
    node: z.string().min(1).max(253),
    type: z.literal(version.type),
    v: z.literal(version.v),
    actor: actor.optional(),
    request: idempotencyKey.optional(),
    cause: position.optional(),
    data: version.data,
  });
  return z.config().jitless ? line : z.compile(line);
}

/** A line with an earlier layout is valid if its conversion is. */
function inCurrentLayout(line: { readonly data?: unknown }, version: EventVersion): object {
  const earlier = earlierLayoutOf(version, line.data);
  return earlier === undefined ? line : { ...line, data: earlier.toCurrent(line.data) };
}

function isNestedTooDeeply(text: string): boolean {
  if (text.length <= nestingMax) return false;
  let depth = 0;
  let isInText = false;
  for (let at = 0; at < text.length && depth <= nestingMax; at += 1) {
    const character = text[at];
    if (character === '"') isInText = !isInText;
    else if (isInText) at += character === '\\' ? 1 : 0;
    else if (character === '[' || character === '{') depth += 1;
    else if (character === ']' || character === '}') depth -= 1;
  }
  return depth > nestingMax;
}

function readMark(line: object): StoredLine {
  const checked = check(batchMark, line);
  if ('problem' in checked) return checked;
  const { first, last, hash, previous } = checked.value.batch;
  if (last < first) return { problem: `batch.last: ${last} is before the first position ${first}` };
  const before = previous === undefined ? {} : { previous: Buffer.from(previous, 'hex') };
  return { batch: { first, last, hash: Buffer.from(hash, 'hex'), ...before } };
}

function readHeader(line: object): StoredLine {
  const checked = check(bundleHeader, line);
  return 'problem' in checked ? checked : { header: checked.value };
}

function check<T>(schema: z.ZodType<T>, value: object, convert = (line: object) => line): { readonly value: T } | Problem {
  try {
    const checked = schema.safeParse(convert(value));
    if (checked.success) return { value: checked.data };
    const issue = checked.error.issues[0];
    return problem(`${issue?.path.join('.') || 'the line'}: ${issue?.message}`);
  } catch (error) {
    // A regular expression on megabytes of text can exceed the stack and throw.
    return problem(`cannot validate the line: ${(error as Error).message}`);
  }
}

function problem(sentence: string): Problem {
  return { problem: sentence.length > problemCharactersMax ? `${sentence.slice(0, problemCharactersMax)}...` : sentence };
}

function shown(value: unknown): string {
  if (value === undefined) return 'nothing';
  return typeof value === 'object' && value !== null ? 'an object' : JSON.stringify(value).slice(0, 100);
}

/** Lines of the program's own catalogue. */
export const { readLine, readStoredLine, upcast } = createLineReader(openCatalogue(catalogue));
