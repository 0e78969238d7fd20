/** The results of a change on several nodes, for a terminal. */

import { shellCommand } from '../../../base/shell-command.ts';
import type { ChangedValues } from '../../client/changes.ts';
import type { NodeOutcome } from '../../client/many-nodes.ts';
import { style } from '../colours.ts';
import { columns, plain, plainLines } from '../table.ts';
import { valueRows } from './differences.ts';

/** The values that a change replaces or removes stay, because the user may not expect them. */
export function briefLines(
  outcomes: readonly NodeOutcome<string>[],
  shared: readonly string[],
  values?: ChangedValues,
  id?: string,
): string[] {
  const results = style.good(plain([...new Set(outcomes.flatMap((outcome) => (outcome.ok ? outcome.value : [])))].join(', ')));
  const differences = values?.differences?.filter(({ action }) => action === 'changed' || action === 'removed') ?? [];
  return [[results, ...shared.slice(0, 1)].join(', '), ...shared.slice(1), ...valueRows({ ...values, differences }, id)];
}

/** A node without a response may have executed the command, so only a repetition with the same key is sure to have no second effect. */
export function keyLines(key: string, outcomes: readonly NodeOutcome<unknown>[]): readonly string[] {
  const isUncertain = outcomes.some((outcome) => !outcome.ok && outcome.error.kind !== 'rejected');
  return isUncertain ? [style.dim(`to repeat the command without a second effect, add ${shellCommand`--key ${key}`}`)] : [];
}

export function resultText(outcomes: readonly NodeOutcome<string>[]): string {
  const [first, ...others] = new Set(outcomes.map((outcome) => (outcome.ok ? outcome.value : undefined)));
  if (first !== undefined && others.length === 0) return style.good(plain(first));
  const rows = outcomes.map((outcome) =>
    outcome.ok
      ? [outcome.endpoint, style.good(plain(outcome.value)), '']
      : [outcome.endpoint, style.bad(outcome.error.kind), plainLines(outcome.error.message)],
  );
  return columns(['node', 'result', outcomes.every(({ ok }) => ok) ? '' : 'error'], rows);
}
