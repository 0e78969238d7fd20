/**
 * Ties an `apply` to its dry run. A plan has a digest of the request, and one of each subject that the file defines, removes or reverts, as
 * it was then. Digests are of values, which all overwatches share. That of a subject that the plan changes also covers its last change, so
 * that a repeated job cannot undo a rollback.
 */
import { authorText, digestOfValue, type Statement } from '../../projections/intent/assertions.ts';
import { entriesOf, type Subject, subjectKey, subjectOfKey, wholeEntry } from '../../projections/intent/intent.ts';
import type { Rejection } from '../command.ts';
import { activeSettings, type Configured } from '../intent/intent-values.ts';
import { type Difference, isDrift, type ReviewedPlan } from './applied-file.ts';
import { firstNamed, lastChangeOf, revertedBy } from './reverted-changes.ts';

function valueOn(state: Configured, subject: Subject): unknown {
  if (subject.section !== 'webhook' && subject.section !== 'shift') return activeSettings(state, subject);
  return wholeEntry(entriesOf(state.intent, subject))?.value;
}

/** `statement`: without the digests of secrets, which differ in each run. */
export function planToReview(statement: Statement, differences: readonly Difference[], state: Configured): ReviewedPlan {
  const changed = new Map(differences.filter(isDrift).map((difference) => [subjectKey(difference), difference]));
  const keys = new Set([...Object.keys(statement.subjects), ...changed.keys(), ...revertedBy(differences, state).map(subjectKey)]);
  const digestOf = (key: string) =>
    digestOfValue([
      valueOn(state, subjectOfKey(key)),
      changed.get(key)?.action,
      changed.get(key)?.before?.preference,
      changed.has(key) && lastChangeOf(state, subjectOfKey(key))?.id,
    ]);
  return { request: statement.digest, subjects: Object.fromEntries(Array.from(keys, (key) => [key, digestOf(key)])) };
}

export function outdatedPlan(reviewed: ReviewedPlan, now: ReviewedPlan, state: Configured): Rejection | undefined {
  const remedy = 'make a new plan with --dry-run --save-plan, and review it';
  if (reviewed.request !== now.request && reviewed.services !== undefined && now.services === undefined)
    return {
      rejected: 'plan-outdated',
      error: `the plan was made with a token for ${firstNamed(reviewed.services, String)}, and this token is not limited to names`,
      remedy:
        'apply the plan with that token. With this token, the same file would reset its regions, and --prune would remove all other names',
    };
  if (reviewed.request !== now.request)
    return { rejected: 'plan-outdated', error: 'the plan was made for another file, or with another prune', remedy };
  const changed = Object.keys({ ...now.subjects, ...reviewed.subjects }).filter((key) => reviewed.subjects[key] !== now.subjects[key]);
  if (changed.length === 0) return undefined;
  const named = firstNamed(changed, (key) => {
    const change = lastChangeOf(state, subjectOfKey(key));
    return change === undefined ? `${key}, by a configuration file or an agent` : `${key}, last changed ${authorText(change)}`;
  });
  return { rejected: 'plan-outdated', error: `changed since the plan was made: ${named}`, remedy };
}
