/**
 * Checks a response against the schema of its operation, with the tolerance that older and newer nodes need.
 *
 *     in the schema                     accepted
 *     object                            also with unknown fields, which are kept
 *     field marked `later`              also missing; it then gets its fallback, if it has one
 *     enumeration                       any text
 *     union with a discriminator        also an unknown variant, which is not checked
 *     text, number, literal             any value of that JSON type
 *     marked `exact`                    only what the schema accepts
 */
import type { z } from 'zod';
import type { Marks } from '../../base/compatibility/response-marks.ts';

type Part<D, Name extends string> = D extends Record<Name, infer P> ? P : never;
type IsOptional<S> = S extends { hasFallback: true } ? false : S extends { mayBeMissing: true } | z.core.$ZodOptional ? true : false;
type Fields<Shape> = {
  [K in keyof Shape as IsOptional<Shape[K]> extends true ? never : K]: Exclude<Received<Shape[K]>, undefined>;
} & { [K in keyof Shape as IsOptional<Shape[K]> extends true ? K : never]?: Received<Shape[K]> | undefined };

interface ReceivedByType<S, D = Part<S, 'def'>> {
  object: Fields<Part<D, 'shape'>> & (string extends keyof z.output<S> ? Record<string, unknown> : unknown);
  array: Received<Part<D, 'element'>>[];
  record: Record<string, Received<Part<D, 'valueType'>>>;
  union: Received<Part<D, 'options'>[number & keyof Part<D, 'options'>]>;
  optional: Received<Part<D, 'innerType'>> | undefined;
  nullable: Received<Part<D, 'innerType'>> | null;
  enum: string;
}

/** The type of what passes the check. */
export type Received<S> = S extends { def: { type: infer T extends keyof ReceivedByType<S> }; type: string; isExact?: never }
  ? ReceivedByType<S>[T]
  : z.output<S>;

export interface Mismatch {
  readonly path: readonly PropertyKey[];
  readonly message: string;
}

/** Returns the first mismatch, and adds fallbacks to the value. */
export function checkResponse(schema: z.core.$ZodType, value: unknown): Mismatch | undefined {
  const definition = (schema as z.core.$ZodTypes)._zod.def;
  if ((definition as Marks).isExact) return (schema as z.ZodType).safeParse(value).error?.issues[0];
  switch (definition.type) {
    case 'optional':
    case 'default':
      return value === undefined ? undefined : checkResponse(definition.innerType, value);
    case 'nullable':
      return value === null ? undefined : checkResponse(definition.innerType, value);
    case 'object':
      return checkType('object', value) ?? checkFields(definition.shape, value as Record<string, unknown>);
    case 'array':
      return checkType('array', value) ?? checkEach(definition.element, (value as unknown[]).entries());
    case 'record':
      return checkType('object', value) ?? checkEach(definition.valueType, Object.entries(value as object));
    case 'union':
      return checkUnion(definition, value);
    case 'enum':
      return checkType('string', value);
    case 'literal':
      return checkType(typeOf(definition.values[0]), value);
    case 'string':
    case 'number':
    case 'boolean':
    case 'null':
    case 'undefined':
      return checkType(definition.type, value);
    default:
      return undefined;
  }
}

function typeOf(value: unknown): string {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : typeof value;
}

function checkType(expected: string, value: unknown): Mismatch | undefined {
  return typeOf(value) === expected ? undefined : { path: [], message: `Invalid input: expected ${expected}, received ${typeOf(value)}` };
}

function checkFields(shape: z.core.$ZodShape, object: Record<string, unknown>): Mismatch | undefined {
  for (const name in shape) {
    const field = shape[name] as z.core.$ZodType;
    const { later } = field._zod.def as Marks;
    if (later !== undefined && object[name] === undefined) {
      if (later.fallback !== undefined) object[name] = structuredClone(later.fallback);
      continue;
    }
    const mismatch = checkResponse(field, object[name]);
    if (mismatch !== undefined) return within(name, mismatch);
  }
  return undefined;
}

function checkEach(schema: z.core.$ZodType, entries: Iterable<readonly [PropertyKey, unknown]>): Mismatch | undefined {
  for (const [key, value] of entries) {
    const mismatch = checkResponse(schema, value);
    if (mismatch !== undefined) return within(key, mismatch);
  }
  return undefined;
}

function checkUnion({ options, discriminator }: z.core.$ZodUnionDef & { discriminator?: string }, value: unknown): Mismatch | undefined {
  if (discriminator === undefined) {
    const mismatches = options.map((option) => checkResponse(option, value));
    return mismatches.includes(undefined) ? undefined : mismatches[0];
  }
  const variant = options.find((option) => option._zod.propValues?.[discriminator]?.has(Object(value)[discriminator]));
  return variant === undefined ? checkType('object', value) : checkResponse(variant, value);
}

function within(key: PropertyKey, { path, message }: Mismatch): Mismatch {
  return { path: [key, ...path], message };
}
