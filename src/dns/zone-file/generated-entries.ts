/** Expands BIND's directive `$GENERATE START-STOP[/STEP] NAME [TTL] [CLASS] TYPE DATA`. Reversed nibbles are left to BIND. */
import { type Entry, entriesOfText } from './entries.ts';
import { compileRemedy, ZoneFileError } from './zone-source.ts';

const radixes: Readonly<Record<string, number>> = { d: 10, o: 8, x: 16, X: 16 };

const unsupported = (line: number): ZoneFileError => new ZoneFileError('this form of $GENERATE is not supported', compileRemedy, line);

/** `$` is the number, `${OFFSET,WIDTH,BASE}` formats it, and `$$` and `\$` are a dollar sign. */
function substituted(text: string, number: number, line: number): string {
  return text.replace(/\\.|\$\$|\$(\{[^}]{0,20}\}?)?/gs, (written, modifiers: string = '{0}') => {
    if (written.startsWith('\\')) return written;
    if (written === '$$') return '\\$';
    const [match, offset, width = '0', base = 'd'] = /^\{([+-]?\d{1,9})(?:,(\d{1,2})(?:,([doxX]))?)?\}$/.exec(modifiers) ?? [];
    if (match === undefined || number + Number(offset) < 0) throw unsupported(line);
    const digits = (number + Number(offset)).toString(radixes[base]).padStart(Number(width), '0');
    return base === 'X' ? digits.toUpperCase() : digits;
  });
}

export function* generatedEntries({ line, words, comment }: Entry): Generator<Entry> {
  const [, range, name, ...middle] = words;
  const data = middle.pop();
  const [match, start, stop, step = '1'] = /^(\d{1,9})-(\d{1,9})(?:\/([1-9]\d{0,8}))?$/.exec(range?.text ?? '') ?? [];
  if (match === undefined || name === undefined || data === undefined || Number(start) > Number(stop)) throw unsupported(line);
  // Data of several words is in quotes, so its own quotes are escaped.
  const template = data.isQuoted ? data.text.replace(/\\./gs, (pair) => (pair === '\\"' ? '"' : pair)) : data.text;
  for (let number = Number(start); number <= Number(stop); number += Number(step)) {
    const [value] = entriesOfText(substituted(template, number, line), line);
    const owner = { ...name, text: substituted(name.text, number, line) };
    yield { line, isIndented: false, words: [owner, ...middle, ...(value?.words ?? [])], comment };
  }
}
