/**
 * Reads a response by the schema of its operation, with the tolerance that newer nodes need.
 *
 *     in the schema                     accepted
 *     object                            also with unknown fields, which are kept
 *     enumeration                       any text
 *     union with a discriminator        also an unknown variant, which is not checked
 *     text, number, literal             any value of that JSON type
 *     marked `exact`                    only what the schema accepts
 *     marked `emptyIfOmitted`           also nothing, which is read as an empty list
 */

import type { z } from 'zod';
import { ProgramError } from '../../base/program-error.ts';
import type { Marks } from '../../base/values/response-marks.ts';

type Part<D, Name extends string> = D extends Record<Name, infer P> ? P : never;
type IsOptional<S> = S extends z.core.$ZodOptional ? true : false;
type Fields<Shape> = {
  [K in keyof Shape as IsOptional<Shape[K]> extends true ? never : K]: Exclude<Received<Shape[K]>, undefined>;
} & { [K in keyof Shape as IsOptional<Shape[K]> extends true ? K : never]?: Exclude<Received<Shape[K]>, undefined> };

interface ReceivedByType<S, D = Part<S, 'def'>> {
  object: Fields<Part<D, 'shape'>> & (string extends keyof z.output<S> ? Record<string, unknown> : unknown);
  array: Received<Part<D, 'element'>>[];
  record: Record<string, Received<Part<D, 'valueType'>>>;
  union: S extends z.ZodJSONSchema ? unknown : Received<Part<D, 'options'>[number & keyof Part<D, 'options'>]>;
  optional: Received<Part<D, 'innerType'>> | undefined;
  nullable: Received<Part<D, 'innerType'>> | null;
  enum: string;
}

/** The type of what is read. */
export type Received<S> = S extends { def: { type: infer T extends keyof ReceivedByType<S> }; type: string; isExact?: never }
  ? ReceivedByType<S>[T]
  : z.output<S>;

export class Mismatch extends ProgramError<undefined> {
  /** From the response to the field. */
  readonly path: PropertyKey[];
  constructor(message: string, path: readonly PropertyKey[] = []) {
    super(message, undefined);
    this.path = [...path];
  }
}

/** Returns the value itself, which may be large. Throws a `Mismatch`. */
export function readResponse<S extends z.ZodType>(schema: S, value: unknown): Received<S> {
  return read(schema, value) as Received<S>;
}

function read(schema: z.core.$ZodType, value: unknown): unknown {
  const definition = (schema as z.core.$ZodTypes)._zod.def;
  if ((definition as Marks).isExact) return readExactly(schema as z.ZodType, value);
  switch (definition.type) {
    case 'optional':
      if (value !== undefined) return read(definition.innerType, value);
      return (definition as Marks).isEmptyIfOmitted ? [] : undefined;
    case 'nullable':
      return value === null ? value : read(definition.innerType, value);
    case 'object':
      return readFields(definition.shape, ofType('object', value) as Parts);
    case 'array':
      return readEach(definition.element, ofType('array', value) as Parts);
    case 'record':
      return readEach(definition.valueType, ofType('object', value) as Parts);
    case 'union':
      return readVariant(definition, value);
    case 'enum':
      return ofType('string', value);
    case 'literal':
      return ofType(typeOf(definition.values[0]), value);
    case 'string':
    case 'number':
    case 'boolean':
    case 'null':
    case 'undefined':
      return ofType(definition.type, value);
    default:
      return value;
  }
}

/** An object or an array. */
type Parts = Record<string, unknown>;

function typeOf(value: unknown): string {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : typeof value;
}

function ofType(expected: string, value: unknown): unknown {
  if (typeOf(value) === expected) return value;
  throw new Mismatch(`Invalid input: expected ${expected}, received ${typeOf(value)}`);
}

function readExactly(schema: z.ZodType, value: unknown): unknown {
  const { data, error } = schema.safeParse(value);
  const [issue] = error?.issues ?? [];
  if (issue !== undefined) throw new Mismatch(issue.message, issue.path);
  return data;
}

function readFields(shape: z.core.$ZodShape, object: Parts): Parts {
  for (const name in shape) readPart(shape[name] as z.core.$ZodType, object, name);
  return object;
}

function readEach(schema: z.core.$ZodType, parts: Parts): Parts {
  for (const key of Object.keys(parts)) readPart(schema, parts, key);
  return parts;
}

function readPart(schema: z.core.$ZodType, parts: Parts, key: string): void {
  try {
    const part = read(schema, parts[key]);
    if (part !== parts[key]) parts[key] = part;
  } catch (error) {
    if (error instanceof Mismatch) error.path.unshift(key);
    throw error;
  }
}

function readVariant({ options, discriminator }: z.core.$ZodUnionDef & { discriminator?: string }, value: unknown): unknown {
  if (discriminator !== undefined) {
    const kind = (ofType('object', value) as Parts)[discriminator] as string;
    const variant = options.find((option) => option._zod.propValues?.[discriminator]?.has(kind));
    return variant === undefined ? value : read(variant, value);
  }
  let first: unknown;
  for (const option of options) {
    try {
      return read(option, value);
    } catch (error) {
      first ??= error;
    }
  }
  throw first;
}
