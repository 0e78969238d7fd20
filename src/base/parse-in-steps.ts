/**
 * Validates a large value in steps, with the same result as zod has at once. Large lists and objects are divided, and zod validates
 * their parts. A schema with a refinement or a limit is not divided, because such a check reads the whole value.
 */
import { z } from 'zod';
import { hasManyValues, isPlainObject } from './plain-data.ts';
import type { Steps } from './steps.ts';

/** Returns undefined for an invalid value. The errors of a part lack its place, so the caller gets the errors from the schema. */
export function* parseInSteps<T>(schema: z.ZodType<T>, value: unknown): Steps<{ readonly value: T } | undefined> {
  try {
    return { value: (yield* parsePart(schema, value)) as T };
  } catch (error) {
    if (error instanceof z.ZodError) return undefined;
    throw error;
  }
}

function* parsePart(schema: z.core.$ZodType, value: unknown): Steps<unknown> {
  if (schema._zod.def.checks?.length || !hasManyValues(value)) return z.parse(schema, value);
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault) return yield* parsePart(schema.unwrap(), value);
  if (schema instanceof z.ZodObject && isPlainObject(value)) return yield* parseObject(schema, value);
  if (!(schema instanceof z.ZodArray && Array.isArray(value))) return z.parse(schema, value);
  const elements: unknown[] = [];
  for (const element of value) {
    elements.push(yield* parsePart(schema.element, element));
    yield;
  }
  return elements;
}

function* parseObject(schema: z.ZodObject, value: Readonly<Record<string, unknown>>): Steps<unknown> {
  const large = Object.keys(schema.shape).filter((key) => hasManyValues(value[key]));
  const fields = { ...value };
  for (const key of large) fields[key] = yield* parsePart(schema.shape[key], value[key]);
  return schema.extend(Object.fromEntries(large.map((key) => [key, z.unknown()]))).parse(fields);
}
