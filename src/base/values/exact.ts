/** A mark in the schema of a response, for clients that talk to newer nodes. A node ignores it; `cli/client/read-response.ts` follows it. */
import type { z } from 'zod';

/** As the definition of a marked schema has it. */
export interface Marks {
  readonly isExact?: true;
}

/** A value that a client must understand completely: it rejects what the schema rejects, such as an unknown value of an enumeration. */
export function exact<S extends z.ZodType>(schema: S): S & { readonly isExact: true };
export function exact(schema: z.ZodType): z.ZodType {
  const marks: Marks = { isExact: true };
  const copy = schema.clone({ ...schema.def, ...marks });
  return schema.description === undefined ? copy : copy.describe(schema.description);
}
