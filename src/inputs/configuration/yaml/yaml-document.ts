/**
 * Parses the text of a file to its one YAML document, and explains syntax errors. Empty documents before and after it are ignored. The
 * limit for nesting applies while the text is parsed, because the parser is recursive.
 */
import { Composer, type CST, Document, isScalar, Lexer, LineCounter, Parser } from 'yaml';
import { configurationLimits } from '../limits.ts';
import { invisibleCharacterIn } from '../misreadings.ts';
import { type Explanation, type Location, printable, type Report } from '../problem.ts';
import { independentFaults, type YamlFault } from './yaml-faults.ts';

export interface YamlDocument {
  readonly document: Document;
  readonly locationOf: (offset: number) => Location;
}

/** Undefined if the text is not YAML. Problems are reported. */
export function yamlDocument(written: string, file: string, report: Report): YamlDocument | undefined {
  // CR alone is a line end in YAML 1.2, but not for the parser.
  const text = written.replace(/\r(?!\n)/g, '\n');
  const lines = new LineCounter();
  const locationOf = (offset: number): Location => {
    const { line, col } = lines.linePos(offset);
    return { file, line: Math.max(line, 1), column: Math.max(col, 1) };
  };
  const { document, faults } = parse(text, lines);
  if (faults.length === 0) return { document, locationOf };
  const isOfFile = faults.every(({ code }) => code === 'TOO_DEEP' || code === 'MULTIPLE_DOCS');
  const fence = /^```/m.exec(text);
  if (fence !== null)
    return void report({ ...locationOf(fence.index), path: '', ...invalid('``` belongs to Markdown', 'remove these lines') });
  const shown = isOfFile ? faults : independentFaults(text, faults, (part) => parse(part).faults);
  for (const fault of shown) report({ ...locationOf(fault.offset), path: '', ...explain(fault, lineOf(text, fault.offset)) });
  return undefined;
}

// Duplicate keys are detected in the tree; the parser would take quadratic time. No setting has the type of a tag such as `!!binary`.
const options = { uniqueKeys: false, schema: 'core', resolveKnownTags: false, logLevel: 'error' } as const;

function parse(text: string, lines = new LineCounter()): { readonly document: Document; readonly faults: readonly YamlFault[] } {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  // Beside the lists and maps, the stack has the document and the current value.
  const isTooDeep = () => parser.stack.length > configurationLimits.nestingMax + 3;
  let errors = 0;
  function* tokens(): Iterable<CST.Token> {
    for (const lexeme of new Lexer().lex(text)) {
      for (const token of parser.next(lexeme)) {
        if (token.type === 'error') errors += 1;
        yield token;
      }
      if (isTooDeep() || errors > configurationLimits.problemsMax) return;
    }
    yield* parser.end();
  }
  // Each error is an object with a stack trace, and a file can have one for each byte.
  const composer = new Composer(options);
  const onError = Reflect.get(composer, 'onError') as (...fault: readonly unknown[]) => void;
  Reflect.set(composer, 'onError', (...fault: readonly unknown[]) => {
    errors += 1;
    if (errors <= configurationLimits.problemsMax) onError(...fault);
  });
  let document: Document | undefined;
  const faults: YamlFault[] = [];
  for (const next of composer.compose(tokens(), true, text.length)) {
    for (const { code, message, pos } of [...next.errors, ...next.warnings]) faults.push({ code, message, offset: pos[0] });
    if (document === undefined || isEmptyDocument(document)) document = next;
    else if (!isEmptyDocument(next))
      return { document, faults: [...faults, { code: 'MULTIPLE_DOCS', message: '', offset: next.range[0] }] };
  }
  return {
    document: document ?? new Document(),
    faults: isTooDeep() ? [{ code: 'TOO_DEEP', message: '', offset: parser.offset }] : faults,
  };
}

export function isEmptyDocument({ contents }: Document): boolean {
  return contents === null || (isScalar(contents) && contents.value === null);
}

export const tooDeep: Explanation = { message: `nests deeper than ${configurationLimits.nestingMax} levels`, remedy: 'flatten it' };

const invalid = (cause: string, remedy: string): Explanation => ({ message: `is not valid YAML: ${cause}`, remedy });
const quoteIt = 'put the text in quotes';

/** By the code of the parser. Its own messages use the terms of the specification, and may contain a part of a secret. */
const explanations: Readonly<Record<string, Explanation>> = {
  TOO_DEEP: tooDeep,
  MULTIPLE_DOCS: { message: 'contains more than one YAML document', remedy: 'keep one document a file, without a --- in the middle' },
  TAG_RESOLVE_FAILED: { message: 'has an unknown tag', remedy: 'leave the tag (!name) out, or quote the text if it should begin with !' },
  TAB_AS_INDENT: invalid('a tab is used as indentation', 'indent with spaces'),
  BAD_INDENT: invalid('the indentation is wrong', 'indent it like the other keys of the same map'),
  BAD_ALIAS: invalid('* or & is not followed by a name', 'quote a text that begins with * or &'),
  BAD_DQ_ESCAPE: invalid('a backslash between double quotes begins an escape sequence', 'use single quotes, or double the backslash'),
  BAD_DIRECTIVE: invalid('a line begins with %', 'remove the line'),
  BAD_SCALAR_START: invalid('a text begins with a reserved character, such as @, % or a comma', quoteIt),
  BLOCK_AS_IMPLICIT_KEY: invalid(
    'a key follows a value',
    'check the indentation of this line; quote a text that contains a colon and a space',
  ),
  BLOCK_IN_FLOW: invalid('a key or a dash follows a value between [ ] or { }', 'add the missing comma, or put the text in quotes'),
  MULTILINE_IMPLICIT_KEY: invalid('a key spans several lines', 'check the indentation of this line and the next'),
  MISSING_CHAR: invalid('a character is missing', 'check for a missing quote, bracket, comma, colon or space before this position'),
};

function explain({ code, message }: YamlFault, line: string): Explanation {
  if (code === 'TOO_DEEP' || code === 'MULTIPLE_DOCS') return explanations[code] as Explanation;
  const invisible = invisibleCharacterIn(line);
  if (invisible !== undefined) return invisible;
  if (code === 'MISSING_COLON') return { message: `has no colon after ${printable(message)}`, remedy: `write ${printable(message)}:` };
  if (/^\s*\/\/|^\s*\/\*/.test(line)) return invalid('// and /* do not begin a comment', 'begin comments with #');
  if (/[[{,].*(?<!")\$\{/.test(line)) return invalid('a variable has no quotes', `between [ ] or { }, put \${NAME} in quotes`);
  if (/[:,[-] *\*[^\w]/.test(line)) return invalid('a text that begins with * refers to an anchor', quoteIt);
  if (/[:,[-] *[“”„‘’]/.test(line)) return invalid('typographic quotes do not enclose a text', 'use straight quotes: "');
  if (/\[[\da-f:]+\]:\d/i.test(line) && !/["']/.test(line)) return invalid('[ begins a list', 'put the address in quotes');
  const [, unclosed] = /(?:end with a|Missing closing) ([\]}"'])/.exec(message) ?? [];
  if (unclosed !== undefined)
    return invalid(`a closing ${unclosed} is missing`, 'add it before this position, or indent this line further');
  return explanations[code] ?? invalid('unexpected text', 'check the indentation, brackets and quotes of this line');
}

function lineOf(text: string, offset: number): string {
  const end = text.indexOf('\n', offset);
  return text.slice(text.lastIndexOf('\n', offset - 1) + 1, end === -1 ? undefined : end).slice(0, 1000);
}
