/** Columns, times and safe text for terminal output. */
import stringWidth from 'fast-string-width';
import { printable, printableLines } from '../../inputs/configuration/problem.ts';
import { style } from './colours.ts';

/** Rows in aligned columns with headers, without borders. A cell may have several lines. */
export function columns(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [heads.map((head) => style.dim(head)), ...rows].flatMap(linesOf);
  const widths: number[] = [];
  for (const cells of lines) {
    for (const [column, cell] of cells.entries()) widths[column] = Math.max(widths[column] ?? 1, stringWidth(cell));
  }
  const padded = (cell: string, column: number) => cell + ' '.repeat((widths[column] ?? 0) - stringWidth(cell));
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
