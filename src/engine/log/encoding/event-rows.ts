/** Converts between an event and its row in a batch, which has the fields by position. `batch-codec.ts` describes the layout. */
import { type Actor, actor, type Envelope, type IdempotencyKey, idempotencyKey } from '../../../events/event.ts';
import type { EventVersion, Layout, Versions } from '../../../events/versions.ts';
import { broken, tooNew, unknownLayout } from '../log.ts';

/** Number of fields before the data of an event. */
export const eventHead = 3;

export function rowOf(event: Pick<Envelope, 'actor' | 'request' | 'cause' | 'data'>, version: EventVersion): unknown[] {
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

export function versionOfRow(row: readonly unknown[], versions: Versions, position: number): EventVersion {
  const [code, v] = row;
  if (!isWhole(code) || !isWhole(v) || v === 0) throw broken(`position ${position}`, 'an event has no type and version');
  const lineage = versions.byCode(code);
  if (lineage === undefined) throw tooNew(`position ${position}`, `an event of type number ${code}`);
  const version = lineage[v - 1];
  if (version === undefined) throw tooNew(`position ${position}`, `${lineage[0]?.type} at version ${v}`);
  const count = row.length - eventHead;
  return count !== version.fields.length && count === version.earlier?.fields.length ? version.earlier : version;
}

/**
 * Builds the data with fields always added in the same order, so that all events of a version share one hidden class.
 */
export function readFields(row: readonly unknown[], version: EventVersion, position: number): Record<string, unknown> {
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

export function readExtras(extras: unknown, position: number): Pick<Envelope, 'actor' | 'request' | 'cause'> {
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

export function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
