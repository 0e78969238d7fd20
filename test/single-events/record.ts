/** Reads and writes the two recorded files. */
import { tableText } from '../bench/lost-requests/text.ts';

/** All figures are seconds. */
export interface Figures {
  /** What a client loses, as the mean of all clients. */
  readonly lost: number;
  /** What a client loses with plain failover. */
  readonly plain: number;
  /** The delay of the first message. null: the webhook receives none. */
  readonly message: number | null;
}

/** The figures by the name of their cell. */
export type Table = ReadonlyMap<string, Figures>;

export const recordCommand = 'npm run test:events -- --record';

export const wordsOf = ({ lost, plain, message }: Figures): readonly string[] => [
  lost.toFixed(1),
  plain.toFixed(1),
  `${message ?? 'none'}`,
];

/** The words of each line, without comments. */
const wordsIn = (text: string): string[][] =>
  text
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim())
    .flatMap((line) => (line === '' ? [] : [line.split(/\s+/)]));

export function recordText(table: Table): string {
  const rows = Array.from(table, ([name, figures]) => [...name.split(' '), ...wordsOf(figures)]);
  const head = `# The seconds that a client loses, and the seconds until the first message. "${recordCommand}" writes this file.`;
  return `${head}\n${tableText([['# event', 'set-up', 'lost', 'plain', 'message'], ...rows])}`;
}

export function parseRecord(text: string): Table {
  return new Map(
    wordsIn(text).map(([event, setUp, lost, plain, message]) => [
      `${event} ${setUp}`,
      { lost: Number(lost), plain: Number(plain), message: message === 'none' ? null : Number(message) },
    ]),
  );
}

export function listText(names: readonly string[]): string {
  const head = `# The cells that are still bad. This list may only shrink: "${recordCommand}" adds none.`;
  return [head, ...names, ''].join('\n');
}

export const parseList = (text: string): readonly string[] => wordsIn(text).map((words) => words.join(' '));
