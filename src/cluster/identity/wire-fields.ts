/**
 * Values in messages between agents and overwatches, encoded as MessagePack. The structure is validated before the bytes are
 * decoded, then each field. Records are encoded by position, so the order of fields is the wire order; a new field is appended
 * in a new protocol version. Decoding never throws.
 */

import { endOfValue, startsArray } from '../../base/msgpack-bounds.ts';
import { canonicalAddress, canonicalNetwork } from '../../base/values/addresses.ts';
import { isServiceName } from '../../base/values/dns-name.ts';

/** Result of decoding an invalid value. */
export const invalid = Symbol('invalid');

export interface Field<T> {
  write(value: T): unknown;
  read(raw: unknown): T | typeof invalid;
}

export type ValueOf<F> = F extends Field<infer T> ? T : never;

/** A value that is encoded as it is. */
function plain<T>(isValid: (raw: unknown) => raw is T): Field<T> {
  return { write: (value) => value, read: (raw) => (isValid(raw) ? raw : invalid) };
}

/** An integer from `min` to `max`. */
export function integer(min: number, max: number): Field<number> {
  return plain((raw): raw is number => typeof raw === 'number' && Number.isSafeInteger(raw) && raw >= min && raw <= max);
}

/** A number from 0 to `max`. */
export function decimal(max: number): Field<number> {
  return plain((raw): raw is number => typeof raw === 'number' && raw >= 0 && raw <= max);
}

export const boolean: Field<boolean> = plain((raw): raw is boolean => typeof raw === 'boolean');

/** Text without control characters, with its length in bytes of UTF-8. */
export function text(bytesMin: number, bytesMax: number): Field<string> {
  return plain((raw): raw is string => {
    if (typeof raw !== 'string' || raw.length > bytesMax || /[\p{Cc}\p{Cs}]/u.test(raw)) return false;
    const length = Buffer.byteLength(raw);
    return length >= bytesMin && length <= bytesMax;
  });
}

/** A service name in canonical form. */
export const service: Field<string> = plain((raw): raw is string => typeof raw === 'string' && isServiceName(raw));

/** An IP address in canonical form. */
export const address: Field<string> = plain(
  (raw): raw is string => typeof raw === 'string' && raw.length <= 45 && canonicalAddress(raw) === raw,
);

/** A network in canonical form. */
export const network: Field<string> = plain(
  (raw): raw is string => typeof raw === 'string' && raw.length <= 49 && canonicalNetwork(raw) === raw,
);

/** Bytes; decoding returns a copy. */
export function bytes(min: number, max: number = min): Field<Uint8Array> {
  return {
    write: (value) => value,
    read: (raw) => (raw instanceof Uint8Array && raw.length >= min && raw.length <= max ? new Uint8Array(raw) : invalid),
  };
}

export function oneOf<T extends string>(values: readonly T[]): Field<T> {
  return plain((raw): raw is T => (values as readonly unknown[]).includes(raw));
}

export function nullable<T>(field: Field<T>): Field<T | null> {
  return {
    write: (value) => (value === null ? null : field.write(value)),
    read: (raw) => (raw === null ? null : field.read(raw)),
  };
}

/** A field that a record may lack. */
export function optional<T>(field: Field<T>): Field<T | undefined> {
  return {
    write: (value) => (value === undefined ? null : field.write(value)),
    read: (raw) => (raw === null ? undefined : field.read(raw)),
  };
}

export function listOf<T>(field: Field<T>, lengthMax: number): Field<readonly T[]> {
  return {
    write: (values) => values.map((value) => field.write(value)),
    read: (raw) => {
      if (!Array.isArray(raw) || raw.length > lengthMax) return invalid;
      const values: T[] = [];
      for (const entry of raw as readonly unknown[]) {
        const value = field.read(entry);
        if (value === invalid) return invalid;
        values.push(value);
      }
      return values;
    },
  };
}

type Fields = Readonly<Record<string, Field<unknown>>>;
type OptionalKey<F> = { [K in keyof F]: undefined extends ValueOf<F[K]> ? K : never }[keyof F];
export type RecordOf<F> = { readonly [K in Exclude<keyof F, OptionalKey<F>>]: ValueOf<F[K]> } & {
  readonly [K in OptionalKey<F>]?: ValueOf<F[K]>;
};

/**
 * Fields by position. `added`: nullable or optional fields at the end, which are omitted while they are null.
 */
export function wireRecord<F extends Fields, A extends Fields = Record<never, never>>(fields: F, added?: A): Field<RecordOf<F & A>> {
  const required = Object.keys(fields).length;
  const entries: readonly (readonly [string, Field<unknown>])[] = Object.entries({ ...fields, ...added });
  return {
    write(value) {
      const written = entries.map(([key, field]) => field.write((value as Readonly<Record<string, unknown>>)[key]));
      while (written.length > required && written.at(-1) === null) written.pop();
      return written;
    },
    read: (raw) => {
      if (!Array.isArray(raw) || raw.length < required || raw.length > entries.length) return invalid;
      const values: Record<string, unknown> = {};
      for (const [index, [key, field]] of entries.entries()) {
        const value = field.read(raw[index] ?? null);
        if (value === invalid) return invalid;
        if (value !== undefined) values[key] = value;
      }
      return values as RecordOf<F & A>;
    },
  };
}

/** Whether the bytes are exactly one array with limited depth, without maps, and no length beyond the data. */
export function isWellFormed(bytes: Uint8Array, nestingMax: number): boolean {
  return startsArray(bytes[0] ?? 0) && endOfValue(bytes, 0, { nestingMax }) === bytes.length;
}
