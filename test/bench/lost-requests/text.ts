/** Figures as text. */

export const percentOf = (part: number, whole: number): string => (whole < 1e-6 ? '-' : ((100 * part) / whole).toFixed(1));

/** The first column is aligned to the left, and the others to the right. */
export function tableText(rows: readonly (readonly (string | number)[])[]): string {
  const widths = rows[0]!.map((_, column) => Math.max(...rows.map((row) => `${row[column]}`.length)));
  const cellText = (cell: string | number, column: number) => `${cell}`[column === 0 ? 'padEnd' : 'padStart'](widths[column]!);
  return `${rows.map((row) => row.map(cellText).join('  ')).join('\n')}\n`;
}

/** What a mode prints, with and without `--json`. */
export interface Report {
  readonly json: object;
  readonly text: string;
}
