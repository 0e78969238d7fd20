/**
 * Splits a zone file into entries and words (RFC 1035 section 5.1). The text has one character for each byte. Escapes stay as they are,
 * because an escaped dot of a name differs from a plain one.
 */
import { ZoneFileError } from './zone-source.ts';

export interface Word {
  /** Without its quotes. */
  readonly text: string;
  readonly isQuoted: boolean;
  /** Whether it follows the previous word without a space, as the value in `alpn="h2"` does. */
  readonly isAttached: boolean;
}

/** A record or a directive. Parentheses continue it on further lines. */
export interface Entry {
  readonly line: number;
  /** Whether it begins with white space, and so has the name of the previous record. */
  readonly isIndented: boolean;
  readonly words: readonly Word[];
  readonly comment: string;
}

/** The position of the first of these characters that is not escaped, or the end of the line. */
function endOfWord(text: string, start: number, stops: string): number {
  let at = start;
  while (at < text.length && text[at] !== '\n' && !stops.includes(text.charAt(at)))
    at += text[at] === '\\' && text[at + 1] !== '\n' ? 2 : 1;
  return Math.min(at, text.length);
}

/** Lines end with `\n`. Throws a `ZoneFileError` for a quote or parenthesis without its partner. */
export function* entriesOfText(text: string, firstLine = 1): Generator<Entry> {
  let line = firstLine;
  for (let at = 0; at < text.length; at += 1, line += 1) {
    const start = { line, isIndented: text[at] === ' ' || text[at] === '\t' };
    const words: Word[] = [];
    let [comment, depth, lastEnd] = ['', 0, -1];
    while (at < text.length && (text[at] !== '\n' || depth > 0)) {
      const character = text.charAt(at);
      if (character === ';') {
        const end = text.indexOf('\n', at);
        comment += text.slice(at, end === -1 ? text.length : end);
        at = end === -1 ? text.length : end;
      } else if (' \t\n()'.includes(character)) {
        if (character === '\n') line += 1;
        if (character === '(') depth += 1;
        if (character === ')') depth -= 1;
        if (depth < 0) throw new ZoneFileError('a parenthesis is closed, but none is open', 'remove it, or put it in quotes', line);
        at += 1;
      } else {
        const isQuoted = character === '"';
        const end = isQuoted ? endOfWord(text, at + 1, '"') : endOfWord(text, at, ' \t;()"');
        if (isQuoted && text[end] !== '"')
          throw new ZoneFileError('a quote is not closed', 'close it on this line, and check that the file is complete', line);
        words.push({ text: text.slice(isQuoted ? at + 1 : at, end), isQuoted, isAttached: at === lastEnd });
        at = isQuoted ? end + 1 : end;
        lastEnd = at;
      }
    }
    if (depth > 0) throw new ZoneFileError('a parenthesis is not closed', 'close it, and check that the file is complete', start.line);
    if (words.length > 0) yield { ...start, words, comment };
  }
}
