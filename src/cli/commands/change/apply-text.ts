/** The differences of an applied file, and their effects, for a terminal. */

import type { applyConfiguration } from '../../../api/operations/configuration/apply.ts';
import { originText } from '../../../history/change-text.ts';
import { subjectKey } from '../../../projections/intent/intent.ts';
import { subjectLabel } from '../../../projections/intent/subject-label.ts';
import { answerLine } from '../../client/answer-text.ts';
import type { Answer } from '../../client/client.ts';
import { movedQueriesText, readinessLines, trialLines } from '../../terminal/change.ts';
import { style } from '../../terminal/colours.ts';
import { differenceRows } from '../../terminal/effects/differences.ts';
import { plain } from '../../terminal/table.ts';

export type Plan = Answer<typeof applyConfiguration>;
type Difference = Plan['differences'][number];

function replacedText({ id, at, reason, ...origin }: NonNullable<Difference['replaces']>): string {
  const who = `${originText(origin)} at ${at.replace(/\.\d+Z$/, 'Z')}`;
  return `change ${id} ${who}${reason === undefined ? '' : `: ${reason}`}`;
}

function differenceLines({ differences, reverts }: Plan): readonly string[] {
  const hasManyLeft = differences.filter(({ action }) => action === 'left').length > leftShownMax;
  const shown = differences.filter(({ action }) => action !== 'left' || !hasManyLeft);
  const reverted = new Set(reverts.map(subjectKey));
  const listed = new Set(differences.filter(({ replaces }) => replaces).map(subjectKey));
  const authorLine = (key: string, change: NonNullable<Difference['replaces']>) =>
    reverted.has(key) ? style.bad(plain(`    reverts ${replacedText(change)}`)) : style.dim(plain(`    replaces ${replacedText(change)}`));
  return [
    ...shown.flatMap((each) => [...linesOf(each), ...(each.replaces === undefined ? [] : [authorLine(subjectKey(each), each.replaces)])]),
    ...reverts
      .filter((each) => !listed.has(subjectKey(each)))
      .flatMap((each) => [
        style.bad(plain(`! ${subjectLabel(each)}: loses its ${each.section === 'shift' ? 'target' : 'name or region'}`)),
        authorLine(subjectKey(each), each.change),
      ]),
  ];
}

export function planText(plan: Plan): string {
  const { differences, notes, changes, shift, trial } = plan;
  const count = (wanted: string) => differences.filter(({ action }) => action === wanted).length;
  const counts = ['added', 'changed', 'removed'].filter(count).map((action) => `${count(action)} ${action}`);
  const shared = count('shared') === 0 ? [] : [`${count('shared')} as on this node, and new as shared settings of all overwatches`];
  const answers = changes.flatMap(({ service, before, after }) => {
    const [old, now] = [answerLine(before), answerLine(after)];
    return old === now ? [] : [`  ${plain(service)}: ${old} -> ${now}`];
  });
  return [
    ...differenceLines(plan),
    ...notes.map((note) => style.dim(plain(note))),
    ...(answers.length === 0 ? [] : ['changed addresses in answers:', ...answers]),
    ...(shift === undefined || shift.moved === 0 ? [] : [movedQueriesText(shift)]),
    ...trialLines({ trial }),
    ...readinessLines(plan),
    [...counts, ...shared].join(', ') || 'nothing to change',
    ...(count('left') === 0
      ? []
      : [`${count('left')} not in the file; --prune removes them${count('left') > leftShownMax ? ', --json lists them' : ''}`]),
  ].join('\n');
}

/** More would bury the changes. */
const leftShownMax = 20;

function linesOf(difference: Difference): readonly string[] {
  if (difference.action === 'left') return [style.dim(plain(`  ${subjectLabel(difference)}: not in the file, and left as it is`))];
  return difference.action === 'shared' ? [] : differenceRows([difference], { isBrief: true });
}
