/**
 * Colours and columns for terminal output. Colours are used only if the output is a terminal and NO_COLOR is not set.
 */
import Table from 'cli-table3';
import picocolors from 'picocolors';
import { printable, printableLines } from '../../inputs/configuration/problem.ts';

function paints(stream: NodeJS.WriteStream) {
  const colours = picocolors.createColors(stream.isTTY === true && !process.env.NO_COLOR);
  return { good: colours.green, bad: colours.red, odd: colours.yellow, strong: colours.bold, dim: colours.dim } as const;
}

/** For standard output. */
export const style = paints(process.stdout);
/** For standard error, which may have another destination. */
export const stderrStyle = paints(process.stderr);

const frame = {
  top: '',
  'top-mid': '',
  'top-left': '',
  'top-right': '',
  bottom: '',
  'bottom-mid': '',
  'bottom-left': '',
  'bottom-right': '',
  left: '',
  'left-mid': '',
  mid: '',
  'mid-mid': '',
  right: '',
  'right-mid': '',
  middle: '  ',
};

/** Rows in aligned columns with headers, without borders. */
export function columns(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const table = new Table({
    head: heads.map((head) => style.dim(head)),
    chars: frame,
    style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
  });
  table.push(...rows.map((row) => [...row]));
  return table
    .toString()
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n');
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
