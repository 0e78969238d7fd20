/** The schema of a text that a function converts. */
import { z } from 'zod';

/** A text that `parse` reads. `expected` is the error if it does not. */
export function parsedText<T>(parse: (text: string) => T | undefined, expected: (text: string) => string): z.ZodType<T, string> {
  return z.string().transform((text, context) => {
    const parsed = parse(text);
    if (parsed !== undefined) return parsed;
    context.issues.push({ code: 'custom', input: text, message: expected(text) });
    return z.NEVER;
  });
}
