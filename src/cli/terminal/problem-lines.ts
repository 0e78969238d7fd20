/** Problems as lines of `status` and `status --all`. */

import { manualCommandOf } from '../../base/manual-page.ts';
import type { SeenProblem } from '../client/problems/problems.ts';
import { style } from './colours.ts';
import { plain } from './table.ts';

/** Longer lists are for `--json`: the status fits on a screen. */
export const problemsShown = 10;

export const severityStyles = { critical: style.bad, warning: style.odd, notice: style.dim } as const;

export function runbookLines(runbook: string | undefined): readonly string[] {
  return runbook === undefined ? [] : [`runbook: ${manualCommandOf(runbook)}`];
}

/** `all`: the number of nodes that responded. The text of a cause names its subject. */
export function problemLines({ severity, subject, text, command, runbook, cause, nodes }: SeenProblem, all: number): readonly string[] {
  const where = nodes.length === all || nodes[0] === subject ? '' : ` (reported only by ${nodes.join(', ')})`;
  return [
    `${severityStyles[severity](severity.padEnd(8))}  ${plain(`${cause === undefined ? `${subject}: ` : ''}${text}${where}`)}`,
    ...(command === undefined ? [] : [`          ${style.dim(plain(command))}`]),
    ...runbookLines(runbook).map((line) => `          ${style.dim(plain(line))}`),
  ];
}
