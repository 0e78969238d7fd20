/**
 * Marks in the schema of a response, for clients that talk to nodes of other releases. A node ignores them: it must send what the schema
 * says. `cli/client/read-response.ts` follows them.
 */
import type { z } from 'zod';

/** As the definition of a marked schema has them. */
export interface Marks {
  readonly later?: { readonly fallback: unknown };
  readonly isExact?: true;
}

/** A field that an earlier release lacks. For a client it is optional, or has the fallback. Mark the whole field, with `.nullable()`. */
export function later<S extends z.ZodType>(field: S): S & { readonly mayBeMissing: true };
export function later<S extends z.ZodType>(field: S, fallback: z.output<S>): S & { readonly hasFallback: true };
export function later(field: z.ZodType, fallback?: unknown): z.ZodType {
  return marked(field, { later: { fallback } });
}

/** A value that a client must understand completely: it rejects what the schema rejects, such as an unknown value of an enumeration. */
export function exact<S extends z.ZodType>(schema: S): S & { readonly isExact: true };
export function exact(schema: z.ZodType): z.ZodType {
  return marked(schema, { isExact: true });
}

function marked(schema: z.ZodType, marks: Marks): z.ZodType {
  const copy = schema.clone({ ...schema.def, ...marks });
  return schema.description === undefined ? copy : copy.describe(schema.description);
}
