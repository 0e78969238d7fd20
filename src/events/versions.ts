/**
 * Index of the catalogue: every version of every event type, with the order of its fields, the meaning of absent
 * fields, and the upcast to the newest version. An ambiguous catalogue is rejected.
 */
import assert from 'node:assert/strict';
import { z } from 'zod';
import type { DataSchema, EarlierLayout, EventDefinition } from './define-event.ts';

/** The meaning of nil for a field: the field is absent, it is null, or nil is an error. */
export type NilMeaning = 'absent' | 'null' | 'error';

/** The fields of an event, or of an element of a list in it, as stored in the log. */
export interface Layout {
  /** In the order of the log. */
  readonly fields: readonly string[];
  /** One entry per field. */
  readonly nil: readonly NilMeaning[];
}

export interface EventVersion extends Layout {
  readonly type: string;
  readonly code: number;
  readonly v: number;
  /** The version that `upcast` leads to. */
  readonly newest: number;
  readonly data: DataSchema;
  /**
   * One entry for each field: how its list elements are stored by position; undefined: the value is stored unchanged.
   */
  readonly rows: readonly (Layout | undefined)[];
  /** Converts data of this layout to the newest version. */
  readonly upcast: (data: unknown) => unknown;
  /** Another layout with the same number. */
  readonly earlier?: EarlierVersion;
}

/** `data` is the schema of the result of `toCurrent`. */
interface EarlierVersion extends EventVersion {
  readonly matches: EarlierLayout['matches'];
  /** Converts to the current layout of the same version. May throw for invalid data. */
  readonly toCurrent: (data: unknown) => unknown;
}

/** The earlier layout of a version, if the data has it. */
export function earlierLayoutOf({ earlier }: EventVersion, data: unknown): EarlierVersion | undefined {
  return typeof data === 'object' && data !== null && earlier?.matches(data as Record<string, unknown>) ? earlier : undefined;
}

/** All versions of one type, oldest first: index 0 is version 1. */
type Lineage = readonly EventVersion[];

export interface Versions {
  byCode(code: number): Lineage | undefined;
  byType(type: string): Lineage | undefined;
}

/** The versions of a type are indexed at its first use: for all types, that would cost each thread several MiB. */
export function openCatalogue(definitions: readonly EventDefinition[]): Versions {
  const byCode = new Map<number, { readonly definition: EventDefinition; lineage?: Lineage }>();
  const codes = new Map<string, number>();
  for (const definition of definitions) {
    const { code, type } = definition;
    assert(Number.isInteger(code) && code > 0, `${type}: a code is a whole number from 1 on, not ${code}`);
    assert(!byCode.has(code), `code ${code} is used by both ${byCode.get(code)?.definition.type} and ${type}`);
    assert(!codes.has(type), `${type} is defined twice`);
    byCode.set(code, { definition });
    codes.set(type, code);
  }
  function lineageAt(code = 0): Lineage | undefined {
    const entry = byCode.get(code);
    return entry && (entry.lineage ??= lineageOf(entry.definition));
  }
  return { byCode: lineageAt, byType: (type) => lineageAt(codes.get(type)) };
}

function lineageOf(definition: EventDefinition): Lineage {
  const { type, code, older, earlier, rows, v: newest } = definition;
  const schemas = [...older.map((version) => version.data), definition.data];
  return schemas.map((data, index) => {
    const steps = older.slice(index).map((version) => version.upcast as (data: unknown) => unknown);
    const name = `${type} v${index + 1}`;
    const layout = layoutOf(name, data);
    const version: EventVersion = {
      type,
      code,
      v: index + 1,
      newest,
      data,
      ...layout,
      rows: layout.fields.map((field) => rows[field] && layoutOf(`${name} ${field}`, rows[field])),
      upcast: (old) => steps.reduce((older, step) => step(older), old),
    };
    return earlier?.v === version.v ? { ...version, earlier: earlierVersionOf(version, earlier) } : version;
  });
}

function earlierVersionOf(current: EventVersion, { names = {}, matches, upcast }: EarlierLayout): EarlierVersion {
  const existed = (_: unknown, index: number) => names[current.fields[index] as string] !== null;
  const currentNames = new Map(current.fields.filter(existed).map((field) => [names[field] ?? field, field]));
  const toCurrent = (data: unknown) => {
    const renamed = Object.entries(data as object).map(([field, value]) => {
      assert(currentNames.has(field), `unknown field ${field}`);
      return [currentNames.get(field), value];
    });
    return upcast(Object.fromEntries(renamed) as never);
  };
  return {
    ...current,
    fields: [...currentNames.keys()],
    nil: current.nil.filter(existed),
    rows: current.rows.filter(existed),
    matches,
    toCurrent,
    upcast: (data) => current.upcast(toCurrent(data)),
  };
}

function layoutOf(where: string, schema: DataSchema): Layout {
  const fields = Object.keys(schema.shape);
  return { fields, nil: fields.map((field) => nilMeaning(where, field, schema)) };
}

function nilMeaning(where: string, field: string, schema: DataSchema): NilMeaning {
  const takes = (value: unknown) => z.safeParse(schema.shape[field] as z.ZodType, value).success;
  const optional = takes(undefined);
  const nullable = takes(null);
  assert(!(optional && nullable), `${where}: field ${field} is optional and nullable, but the log has one nil for both`);
  if (optional) return 'absent';
  return nullable ? 'null' : 'error';
}
