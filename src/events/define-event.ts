/**
 * Defines one event type of the catalogue: its name, its meaning in one sentence, and the schema of its data in every
 * version. The program uses and writes the newest version. Events of older versions are upcast when they are read; their stored bytes
 * do not change.
 */
import type { z } from 'zod';

export type DataSchema = z.ZodObject;

/** The schema of an older version, and its conversion to the next version. */
export interface OlderVersion {
  readonly data: DataSchema;
  /** Pure and total: data of this version in, data of the next version out. */
  readonly upcast: (data: never) => unknown;
}

/** A second layout that was stored with the number of a version: `first-release.ts`. A new layout is always a new version instead. */
export interface EarlierLayout {
  readonly v: number;
  /** The earlier names of fields of that version; null: the field did not exist. */
  readonly names?: Readonly<Record<string, string | null>>;
  /** Whether data, which may be invalid, has this layout. */
  readonly matches: (data: Readonly<Record<string, unknown>>) => boolean;
  /** Converts data whose fields are already renamed to the schema of that version. */
  readonly upcast: (data: never) => unknown;
}

export interface EventDefinition<T extends string = string, S extends DataSchema = DataSchema> {
  /** `subject.participle`. */
  readonly type: T;
  /** The number of the type in the log. Never reused, never changed. */
  readonly code: number;
  /** When this event is recorded, in one sentence. */
  readonly meaning: string;
  /** The schema of `data` at the newest version. The order of its fields is the order in the log. */
  readonly data: S;
  /** Older shapes, oldest first: index 0 is version 1. */
  readonly older: readonly OlderVersion[];
  readonly earlier?: EarlierLayout;
  /** The newest version: one more than there are older ones. */
  readonly v: number;
  /**
   * Fields that are long lists of one shape: the log stores their elements by position, like the event itself. The
   * same in every version.
   */
  readonly rows: Readonly<Record<string, DataSchema>>;
}

export function defineEvent<const T extends string, S extends DataSchema>(entry: {
  readonly type: T;
  readonly code: number;
  readonly meaning: string;
  readonly data: S;
  readonly older?: readonly OlderVersion[];
  readonly earlier?: EarlierLayout;
  readonly rows?: Readonly<Record<string, DataSchema>>;
}): EventDefinition<T, S> {
  const older = entry.older ?? [];
  return { ...entry, older, rows: entry.rows ?? {}, v: older.length + 1 };
}
