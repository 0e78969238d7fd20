/**
 * Finds the lines of a recorded interface that are gone, although the newest section of the changelog does not name them.
 *
 * A line has a subject, such as a command or a route, and details, such as a flag, a field or a value. One sentence must have the words
 * "removed" or "no longer", and must name a part of the line that is gone, as code:
 *
 * | what is gone                                   | the sentence names     | example                                  |
 * |------------------------------------------------|------------------------|------------------------------------------|
 * | the subject                                    | the subject            | `GET /commands` is removed               |
 * | a detail whose name the interface has nowhere  | the detail             | The problem `webhook-limited` is removed |
 * | a detail that many subjects share              | its path               | `peers[].cause` is removed               |
 * | any other detail                               | the subject and detail | `GET /hosts` no longer has `name`        |
 */
import { type Interface, type Part, parts } from './recorded-releases.ts';

const subjectPatterns: Readonly<Record<Part, RegExp>> = {
  commands: /^opengslb(?: ([a-z].*?))?(?= [-$]|$)/,
  settings: /^(\S+)/,
  exports: /^((?:bin )?\S+(?: \w+)?)/,
  routes: /^\w+ ([A-Z]+ \S+|error)/,
  metrics: /^\w+ (\w+)/,
  outputs: /^(?:opengslb (.*?)(?= exits | [.[]|$)|event (\S+)|\w+ ([A-Z]+ [^\s?]+)\S*)/,
};

/** A value, a type, a flag, an argument, a field, a parameter, a label, and a status or exit code. */
const detailPattern = / = (.*)|: (\w+)$| (-[\w-]+|\$\d)|[.?{]([\w-]+)| (\d+)/g;

interface Step {
  readonly name: string;
  /** The line up to this step. */
  readonly key: string;
}

function parse(part: Part, line: string): { readonly subject: Step; readonly details: readonly Step[] } {
  const nameIn = ([, ...groups]: RegExpMatchArray) => groups.find((group) => group !== undefined) ?? 'opengslb';
  const subject = subjectPatterns[part].exec(line);
  if (subject === null) throw new Error(`unknown form of a line of ${part}.txt: ${line}`);
  const start = subject[0].length;
  const stepOf = (match: RegExpMatchArray, end: number): Step => ({ name: nameIn(match), key: `${part} ${line.slice(0, end)}` });
  const details = Array.from(line.slice(start).matchAll(detailPattern), (match) => stepOf(match, start + match.index + match[0].length));
  return { subject: stepOf(subject, start), details };
}

/** The code of each sentence that announces a removal. */
function announcementsIn(changelog: string): readonly (readonly string[])[] {
  const sentences = (changelog.split(/^## /m)[1] ?? '').split(/(?<=\.)\s|\n(?! )/);
  return sentences
    .filter((sentence) => /\b(?:removed|no longer)\b/.test(sentence))
    .map((sentence) => Array.from(sentence.matchAll(/`([^`]+)`/g), ([, code = '']) => code.replace(/^opengslb /, '')));
}

/** Real outputs are recorded with the arguments of their command, and with names in the path of their route. */
function isNameOfSubject(code: string, part: Part, subject: string): boolean {
  if (part === 'outputs' && subject.startsWith(`${code} `)) return true;
  const [written, recorded] = [code.split('/'), subject.split('/')];
  return written.length === recorded.length && written.every((segment, index) => segment === recorded[index] || /^\{\w+\}$/.test(segment));
}

/** Returns each line behind the name of its file. Additions are allowed. */
export function unnamedRemovals(recorded: Interface, present: Interface, changelog: string): readonly string[] {
  const presentSteps = parts.flatMap((part) =>
    (present[part] ?? []).flatMap((line) => {
      const { subject, details } = parse(part, line);
      return [subject, ...details];
    }),
  );
  const presentKeys = new Set(presentSteps.map(({ key }) => key));
  const presentNames = new Set(presentSteps.map(({ name }) => name));
  const announcements = announcementsIn(changelog);

  function isNamed(part: Part, line: string): boolean {
    const { subject, details } = parse(part, line);
    const removed = details.filter(({ key }) => !presentKeys.has(key));
    return announcements.some((codes) => {
      const hasSubject = codes.some((code) => isNameOfSubject(code, part, subject.name));
      if (hasSubject && !presentKeys.has(subject.key)) return true;
      const paths = codes.filter((code) => /[.=]/.test(code));
      if (removed.some(({ key }) => paths.some((path) => key.endsWith(`.${path}`)))) return true;
      return removed.some(({ name }) => codes.includes(name) && (hasSubject || !presentNames.has(name)));
    });
  }

  return parts.flatMap((part) => {
    const presentLines = new Set(present[part]);
    const removed = (recorded[part] ?? []).filter((line) => !presentLines.has(line));
    return removed.filter((line) => !isNamed(part, line)).map((line) => `${part}.txt: ${line}`);
  });
}
