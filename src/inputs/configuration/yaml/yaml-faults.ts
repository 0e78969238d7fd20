/**
 * Selects the syntax errors to report. A parser reports many consequences of one missing colon, so only the first
 * error of each top-level section is reported. Sections are parsed separately: an error in one hides none in the next.
 */
export interface YamlFault {
  readonly code: string;
  readonly message: string;
  /** Position in the text. */
  readonly offset: number;
}

/** Such as `regions:`, or `regions` without its colon. */
const sectionStart = /^["']?\w[\w.-]*["']?(?=[\s:]|$)/gm;

/** `all`: the faults of the whole text. `parse`: returns the faults of a part, in any order. */
export function independentFaults(text: string, all: readonly YamlFault[], parse: (part: string) => readonly YamlFault[]): YamlFault[] {
  const starts = [...text.matchAll(sectionStart)].map(({ index }) => index);
  const found = starts.flatMap((start, section) => {
    const part = text.slice(start, starts[section + 1]);
    const first = firstOf(parse(part)) ?? (hasColon(part) ? undefined : missingColon(part, 0));
    return first === undefined ? [] : [{ ...(missingColonBefore(part, first) ?? first), start }];
  });
  if (found.length === 0) return all.length === 0 ? [] : [firstOf(all) as YamlFault];
  return found.map(({ start, ...fault }) => ({ ...fault, offset: start + fault.offset }));
}

function firstOf(faults: readonly YamlFault[]): YamlFault | undefined {
  return faults.reduce<YamlFault | undefined>(
    (first, fault) => (first !== undefined && first.offset <= fault.offset ? first : fault),
    undefined,
  );
}

/** These codes follow from a key without its colon, often a few lines further down. */
const afterMissingColon = ['BAD_INDENT', 'BLOCK_AS_IMPLICIT_KEY', 'MULTILINE_IMPLICIT_KEY', 'MISSING_CHAR'];
const linesBack = 3;

function missingColonBefore(part: string, { code, offset }: YamlFault): YamlFault | undefined {
  if (!afterMissingColon.includes(code)) return undefined;
  let end = part.indexOf('\n', offset);
  if (end === -1) end = part.length;
  for (let back = 0; back <= linesBack && end >= 0; back += 1) {
    const start = part.lastIndexOf('\n', end - 1) + 1;
    if (!hasColon(part.slice(start, end)) && keyOf(part.slice(start, end)) !== null) return missingColon(part, start);
    end = start - 1;
  }
  return undefined;
}

function hasColon(line: string): boolean {
  return /:(?=\s|$)/m.test(line.replace(/(?:^|\s)#.*/gm, ''));
}

/** The first word of a line that should be `key: value`; undefined: it cannot be one. */
function keyOf(line: string): RegExpExecArray | null {
  return /^(\s*(?:- +)?)([A-Za-z_][\w.-]*)(?=\s|$)/.exec(line);
}

function missingColon(part: string, start: number): YamlFault | undefined {
  const [, before = '', key] = keyOf(part.slice(start)) ?? [];
  return key === undefined ? undefined : { code: 'MISSING_COLON', message: key, offset: start + before.length };
}
