/** Columns, times and safe text for terminal output. */
import { stripVTControlCharacters } from 'node:util';
import { printable, printableLines } from '../../inputs/configuration/problem.ts';
import { style } from './colours.ts';

const printableAscii = /^[ -~]*$/;
const emoji = /\p{Regional_Indicator}{2}|\p{Emoji_Modifier_Base}\p{Emoji_Modifier}?|\p{Emoji}\ufe0f|\p{Emoji_Presentation}/gu;
const invisible = /[\u0300-\u036f]|\p{Cc}/gu;
const wide =
  /[\u1100-\u115f\u2329\u232a\u2e80-\u303e\u3040-\u3247\u3250-\u4dbf\u4e00-\ua4c6\ua960-\ua97c\uac00-\ud7a3\uf900-\ufaff\ufe10-\ufe19\ufe30-\ufe6b\uff01-\uff60\uffe0-\uffe6\u{1b000}\u{1b001}\u{1f200}-\u{1f251}\u{20000}-\u{3fffd}]/gu;

/** Cells of a terminal: none for colours and accents, and two for emoji and East Asian wide characters (UAX #11). */
function textWidth(line: string): number {
  if (printableAscii.test(line)) return line.length;
  return [...stripVTControlCharacters(line).replace(emoji, '  ').replace(wide, '  ').replace(invisible, '')].length;
}

/** Rows in aligned columns with headers, without borders. A cell may have several lines. */
export function columns(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [heads.map((head) => style.dim(head)), ...rows].flatMap(linesOf);
  const widths: number[] = [];
  for (const cells of lines) {
    for (const [column, cell] of cells.entries()) widths[column] = Math.max(widths[column] ?? 1, textWidth(cell));
  }
  const padded = (cell: string, column: number) => cell + ' '.repeat((widths[column] ?? 0) - textWidth(cell));
  return lines.map((cells) => cells.map(padded).join('  ').trimEnd()).join('\n');
}

function linesOf(row: readonly string[]): readonly (readonly string[])[] {
  if (!row.some((cell) => cell.includes('\n'))) return [row];
  const cells = row.map((cell) => cell.split('\n'));
  const height = Math.max(...cells.map((lines) => lines.length));
  return Array.from({ length: height }, (_, line) => cells.map((lines) => lines[line] ?? ''));
}

/** The same without the columns that are empty in every row. */
export function filledColumns(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const isFilled = heads.map((_, column) => rows.some((row) => row[column] !== ''));
  const filled = (cells: readonly string[]) => cells.filter((_, column) => isFilled[column]);
  return columns(filled(heads), rows.map(filled));
}

/** 83 ms is `0.083 s`, 125,000 ms is `2m 5s`. */
export function seconds(ms: number): string {
  if (ms < 60_000) return `${(ms / 1000).toFixed(ms < 10_000 ? 3 : 1)} s`;
  const whole = Math.round(ms / 1000);
  return `${Math.floor(whole / 60)}m ${whole % 60}s`;
}

/** The age of a timestamp, rounded: `now`, `4 s ago`, `12 min ago`, `3 h ago`, `5 d ago`. */
export function ago(ms: number): string {
  const units = [
    ['d', 86_400_000],
    ['h', 3_600_000],
    ['min', 60_000],
    ['s', 1_000],
  ] as const;
  const fitting = units.find(([, unitMs]) => ms >= unitMs);
  return fitting === undefined ? 'now' : `${Math.floor(ms / fitting[1])} ${fitting[0]} ago`;
}

/** A timestamp in UTC: `2026-11-21 09:20:11.123Z`. */
export function moment(at: number): string {
  return new Date(at).toISOString().replace('T', ' ');
}

/** Makes external text safe to print on a terminal. */
export function plain(text: string): string {
  return printable(text);
}

/** The same for text of several lines. */
export const plainLines = printableLines;

/** The same for an RFC 3339 timestamp; invalid text is shown unchanged. */
export function momentOf(text: string): string {
  const at = Date.parse(text);
  return Number.isNaN(at) ? plain(text) : moment(at);
}

/** The same without seconds: `2026-11-21 09:20Z`. */
export function minuteOf(text: string): string {
  return momentOf(text).replace(/:\d\d\.\d{3}Z$/, 'Z');
}

/** A status in green if it is `good`, in red if it is `bad`, and else in yellow. */
export function styledStatus(status: string, good: string, bad: string): string {
  if (status === good) return style.good(status);
  return status === bad ? style.bad(status) : style.odd(plain(status));
}
