/**
 * Shortens the changed answers of `events changes`. A drain or the failure of a host changes many names at once:
 *
 *     within a minute, and for the same kind of cause   row
 *     names with the same change                        one for all of them
 *     the first ten different changes                   one each
 *     all further ones                                  one that counts them
 */
import { groupKeyOf, groupOf } from '../../../history/change-groups.ts';
import type { ShownAnswer } from '../../../projections/explain/timeline.ts';
import { counted, firstOf } from '../../../projections/problems/words.ts';
import { movedAddressesText } from '../../terminal/answer-text.ts';
import { style } from '../../terminal/colours.ts';
import { plain } from '../../terminal/table.ts';

export interface ChangedAnswer {
  readonly at: string;
  readonly service: string;
  readonly before: ShownAnswer | null;
  readonly after: ShownAnswer | null;
  readonly ttl?: { readonly before: number; readonly after: number } | undefined;
  readonly behind?: string | undefined;
  readonly cause: Parameters<typeof groupOf>[0]['cause'];
}

/** Adds the names of hosts to a text with addresses. */
type Label = (addresses: string, at: string) => string;

interface Row {
  readonly index: number;
  /** Undefined: the row counts the further changes. */
  readonly change: string | undefined;
  readonly answers: ChangedAnswer[];
}

const waveMs = 60_000;
const waveRowsMax = 10;
const listedAddressesMax = 8;

/** The text of each row, by its first answer. The answers are in chronological order. */
export function answerRows(answers: readonly ChangedAnswer[], label: Label): ReadonlyMap<ChangedAnswer, string> {
  const rows: Row[] = [];
  const waves = new Map<string, { readonly at: number; readonly rows: Map<string | undefined, Row> }>();
  const lastRows = new Map<string, Row>();
  const isOneName = answers.every(({ service }) => service === answers[0]?.service);
  for (const answer of answers) {
    const [key, at, text] = [groupKeyOf(answer), Date.parse(answer.at), changeText(answer, label)];
    if (isOneName || at - (waves.get(key)?.at ?? at) > waveMs) waves.delete(key);
    const wave = waves.getOrInsertComputed(key, () => ({ at, rows: new Map() })).rows;
    const change = wave.has(text) || wave.size < waveRowsMax ? text : undefined;
    let row = wave.get(change);
    // An earlier row would show the changes of this name in the wrong order.
    if (row === undefined || row.index < (lastRows.get(answer.service)?.index ?? 0)) {
      row = { index: rows.length, change, answers: [] };
      rows.push(row);
      wave.set(change, row);
    }
    row.answers.push(answer);
    lastRows.set(answer.service, row);
  }
  return new Map(rows.map((row) => [row.answers[0] as ChangedAnswer, rowText(row)]));
}

function rowText({ change, answers }: Row): string {
  const names = firstOf([...new Set(answers.map(({ service }) => plain(service)))]);
  const [cause = '', ...others] = new Set(answers.map((answer) => answer.cause.text));
  const causes = style.dim(plain(others.length === 0 ? cause : `${cause}; ${counted(others.length, 'similar cause')}`));
  if (change !== undefined) return `${names}: ${change}  ${causes}`;
  const outages = answers.reduce((sum, answer) => sum + groupOf(answer).outages, 0);
  const lost = outages === 0 ? '' : `, ${style.bad(`${outages} without a healthy server`)}`;
  return `${names}: ${counted(answers.length, 'further change')}${lost}; --name shows those of one name  ${causes}`;
}

function changeText({ at, before, after, ttl, behind }: ChangedAnswer, label: Label): string {
  const change = {
    from: before,
    to: after,
    ...(behind !== undefined && { behind }),
    ...(ttl && { ttl: { from: ttl.before, to: ttl.after } }),
  };
  return movedAddressesText(change, listedAddressesMax, (text) => label(text, at));
}
