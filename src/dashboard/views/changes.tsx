/** A change of an operator or a tool in the timeline: who changed what, where and why, and whether it still applies. */

import { isOfOwnFile, originText } from '../../history/change-text.ts';
import { differencesOf } from '../../history/changed-values/change-differences.ts';
import { mergedChanges } from '../../history/changed-values/merged-changes.ts';
import { EditButton, undoChange } from '../edits/editor.tsx';
import type { Change } from '../parts/causes.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { type Loaded, useLoaded } from '../parts/loaded.ts';
import { Pill } from '../parts/page-elements.tsx';
import { useTick } from '../parts/tick.ts';
import { Differences } from './dialogs/differences.tsx';

/** As many as a node lists. */
const listedMax = 1_000;
export const changeTones = { applied: 'fine', suspended: 'warning', replaced: 'notice', undone: 'notice', expired: 'notice' } as const;

/** Those of all times, with their present status, the newest first. A recording has none. */
export function useChanges(): Loaded<readonly Change[]> {
  const { source, period } = useDashboard();
  async function load(): Promise<readonly Change[]> {
    const listed = await source.live?.call('GET /changes', { query: { limit: listedMax } });
    const changes = mergedChanges(listed?.changes ?? [], listed?.file_changes);
    const undone = new Set(changes.map(({ undoes }) => undoes));
    const statusOf = ({ id, status, entries }: Change): Change['status'] => {
      if (status === 'replaced') return undone.has(id) ? 'undone' : status;
      return entries.every(({ expires_at: end }) => end !== undefined && Date.parse(end) <= source.now()) ? 'expired' : status;
    };
    return changes.map((change) => ({ ...change, status: statusOf(change) }));
  }
  return useLoaded(load, 'changes', [useTick(3_000), period.to]);
}

export function OperatorChange({ change }: { readonly change: Change }) {
  const { source } = useDashboard();
  const { id, node, actor, reason, undoes, entries, status } = change;
  const isOfFile = isOfOwnFile(change);
  const canUndo = !isOfFile && (status === 'applied' || status === 'suspended') && entries.every(({ previous }) => previous !== undefined);
  const outcome = change.status_reason && `${status}${status === 'undone' || status === 'replaced' ? '' : ':'} ${change.status_reason}`;
  const why = [undoes && `Undo of ${undoes}`, reason, outcome ?? (change.conflict && `Conflict: ${change.conflict}`)];
  const author = `${actor?.name ?? 'unknown'} ${change.only_this_node ? 'only on' : 'on'} ${node}`;
  const origin = isOfFile || change.way === 'apply' ? originText(change) : author;
  return (
    <div class="operator-change">
      <div>
        <Differences of={differencesOf(entries)} omitted={change.entry_count - entries.length} at={Date.parse(change.at)} />
        <small>{[origin, ...why, id].filter(Boolean).join(' · ')}</small>
      </div>
      <Pill tone={changeTones[status]} text={status} />
      {canUndo && <EditButton edit={undoChange(change, source.now())} text="Undo" />}
    </div>
  );
}
