/** Marks in the schema of a response, for the command line. A node ignores them; `cli/client/read-response.ts` follows them. */
import type { z } from 'zod';

/** As the definition of a marked schema has them. */
export interface Marks {
  readonly isExact?: true;
  readonly isEmptyIfOmitted?: true;
}

/** A value that a client must understand completely: it rejects what the schema rejects, such as an unknown value of an enumeration. */
export function exact<S extends z.ZodType>(schema: S): S & { readonly isExact: true };
export function exact(schema: z.ZodType): z.ZodType {
  return marked(schema, { isExact: true });
}

/** An optional list that a node omits to save bytes. `--json` has it as an empty list, so that a script can always iterate over it. */
export function emptyIfOmitted<S extends z.ZodOptional<z.ZodArray>>(list: S): S {
  return marked(list, { isEmptyIfOmitted: true }) as S;
}

function marked(schema: z.ZodType, marks: Marks): z.ZodType {
  const copy = schema.clone({ ...schema.def, ...marks });
  return schema.description === undefined ? copy : copy.describe(schema.description);
}
