/** JSON for PostgreSQL, which rejects the character U+0000 and single halves of surrogate pairs. */
import type { ExportedEvent } from './export-target.ts';

/** Escapes of both. `JSON.stringify` writes valid pairs as they are. An even number of backslashes before it belongs to other text. */
const invalidEscape = /(?<!\\)((?:\\\\)*)\\u(?:0000|d[89a-f][0-9a-f]{2})/g;

/** Replaces these characters by U+FFFD. `json`: the output of `JSON.stringify`. */
export function storableJson(json: string): string {
  return json.includes('\\u') ? json.replace(invalidEscape, '$1\ufffd') : json;
}

/** The texts of the events as one array, which the server reads as a table. */
export const jsonArray = (items: readonly ExportedEvent[]) => `[${items.map(({ text }) => text).join(',')}]`;
