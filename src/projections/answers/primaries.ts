/**
 * The primaries of failover services, as the log records them. A primary depends on the whole history and on the rules of the release, so
 * a later release could compute another one from the same events. The recorded one replaces it; with the same rules, it changes nothing.
 */
import type { DataOf } from '../../events/event.ts';
import { viewKey } from '../clients/client-views.ts';
import type { FailoverMemory, State } from '../state.ts';

export type RecordedPrimary = DataOf<'primaries.recorded'>['primaries'][number];

/** One entry for each service and view that has a primary. */
export function primariesOf({ failoverStates }: State): RecordedPrimary[] {
  const all = [...failoverStates].flatMap(([service, { primary, views = [] }]): RecordedPrimary[] => [
    { service, ...primary },
    ...views.map((view) => ({ service, allowed: [...view.allowed], ...view.primary })),
  ]);
  return all.filter(({ A, AAAA }) => A !== null || AAAA !== null);
}

/** Returns the services in which a primary was replaced. */
export function evolvePrimaries(
  { failoverStates }: Pick<State, 'failoverStates'>,
  primaries: readonly RecordedPrimary[],
): readonly string[] {
  const changed = new Set<string>();
  for (const { service, allowed, A, AAAA } of primaries) {
    const known = failoverStates.get(service);
    if (known === undefined) continue;
    const replaced = <M extends FailoverMemory>(memory: M): M => {
      if (memory.primary.A === A && memory.primary.AAAA === AAAA) return memory;
      changed.add(service);
      return { ...memory, primary: { A, AAAA }, takeoverSince: { A: null, AAAA: null } };
    };
    const views = known.views?.map((view) => (viewKey(view.allowed) === viewKey(allowed) ? replaced(view) : view));
    failoverStates.set(service, { ...(allowed === undefined ? replaced(known) : known), ...(views !== undefined && { views }) });
  }
  return [...changed];
}
