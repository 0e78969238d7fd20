/**
 * What became of changes on this node:
 *
 *     its entries and parts that still count   their subjects     status
 *     none                                     -                  replaced
 *     some                                     one is suspended   suspended
 *     a primary                                is not that now    replaced; applied, with a reason, while it waits for its server
 *     some                                     all apply          applied; with a reason, if a new health check fails
 */

import { runSteps, type Steps } from '../../base/steps.ts';
import { isRejection } from '../../commands/command.ts';
import { effectsOf } from '../../commands/intent/intent-effects.ts';
import type { Configured } from '../../commands/intent/intent-values.ts';
import type { Engine } from '../../engine/engine.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import { delaysFailback } from '../../projections/answers/primaries.ts';
import { primaryStatusOf } from '../../projections/answers/primary-status.ts';
import { failingChanges, failingChangeText } from '../../projections/health/failing-changes.ts';
import {
  type Entry,
  entriesOf,
  isRequested,
  isVoid,
  rivalOf,
  subjectKey,
  timeOfVersion,
  wholeEntry,
  wins,
} from '../../projections/intent/intent.ts';
import { hasPartOf, isJoined } from '../../projections/intent/part-versions.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import type { State } from '../../projections/state.ts';
import { type ChangeStatus, exchangeLimits } from './intent-protocol.ts';

/** The node must have merged the changes. */
export function statusesOf(state: State, changes: readonly IntentChange[]): ChangeStatus[] {
  return runSteps(statusesInSteps(state, changes));
}

/** The same without a stall. It takes as long as the merge of the changes, so the engine uses slices from the same size on. */
export async function examineStatuses(
  engine: Pick<Engine, 'state' | 'examine'>,
  changes: readonly IntentChange[],
): Promise<ChangeStatus[]> {
  const statuses = await engine.examine({ kind: 'mergeIntent', from: '', changes }, statusesInSteps(engine.state, changes));
  return isRejection(statuses) ? statusesOf(engine.state, changes) : statuses;
}

function* statusesInSteps(state: State, changes: readonly IntentChange[]): Steps<ChangeStatus[]> {
  const requested = changes.map(({ entries }) => entries.filter(isRequested));
  const { suspended } = yield* effectsOf(state as Configured, [], requested.flat());
  const failing = failingChanges(state);
  return changes.map(({ id, version }, index): ChangeStatus => {
    const winners = (requested[index] ?? []).flatMap((entry): readonly Entry[] => {
      const entries = entriesOf(state.intent, entry);
      const rival = rivalOf(entries, entry);
      const shared =
        entry.section === 'local-override' ? wholeEntry(entriesOf(state.intent, { ...entry, section: 'override' })) : undefined;
      if (shared !== undefined && wins(shared, rival)) return [shared];
      const winner = rival !== undefined && isVoid(entries, rival) ? wholeEntry(entries) : rival;
      return winner === undefined ? [] : [winner];
    });
    const counting = winners.filter((entry) => (entry.change.id === id || hasPartOf(entry, version)) && entry.superseded === undefined);
    const later = winners.find(({ change }) => change.id !== id);
    if (counting.length === 0 && winners.length > 0)
      return { status: 'replaced', reason: later === undefined ? 'by the configuration file' : replacedText(version, later, state.at) };
    const waiting = counting.find((entry) => suspended.has(subjectKey(entry)));
    if (waiting !== undefined) return { status: 'suspended', reason: `${subjectLabel(waiting)}: ${suspended.get(subjectKey(waiting))}` };
    const primary = counting.find(({ section, name }) => section === 'primary' && !isTemplate(state, name));
    if (primary !== undefined) return statusOfChoice(state, primary);
    const pending = failing.find(({ change }) => change?.id === id);
    return {
      status: 'applied',
      ...(pending !== undefined && { reason: `the old check still counts, because ${failingChangeText(pending)}` }),
    };
  });
}

/** A change that was made with a clock that was ahead also wins against later ones, so its victory proves no order. */
function replacedText(version: string, { change: winner, conflict }: Entry, now: number): string {
  if (isJoined(winner))
    return `by a concurrent change on ${winner.node}${conflict === undefined ? '' : `, because with both, ${conflict}`}`;
  const isAhead = (each: string): boolean => timeOfVersion(each) > now + exchangeLimits.clockOffsetMsMax;
  const doubt =
    isAhead(winner.version) && !isAhead(version) ? ', which is dated in the future: repeat this change if it was the later one' : '';
  return `by change ${winner.id} on ${winner.node}${doubt}`;
}

/** The entry of a wildcard without servers only names the region for later names. */
const isTemplate = ({ registry }: State, name: string): boolean => name.startsWith('*.') && !registry.has(name);

/** A choice applies once, so it is judged by the present primary. */
function statusOfChoice(state: State, { name: service, change }: Entry): ChangeStatus {
  const domain = state.configuration?.domains.get(service);
  if (domain === undefined || !delaysFailback(domain))
    return { status: 'suspended', reason: `${service} is no failover name with failback: manual or delay on this overwatch` };
  const { address = 'unknown', chosen, awaited } = primaryStatusOf(state, service) ?? {};
  if (awaited !== undefined) return { status: 'applied', reason: `it takes effect when ${awaited} is healthy there` };
  return chosen?.change.id === change.id ? { status: 'applied' } : { status: 'replaced', reason: `the primary is ${address} now` };
}
