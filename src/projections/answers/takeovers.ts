/**
 * Remembers the latest takeovers of each view of a name with `failback: manual`, so that peers can follow them (`decision/succession.ts`).
 * A choice of a person, or one that a drain implies, ends all earlier takeovers.
 */
import { type Takeover, takeoversMax, type ViewTakeovers } from '../../events/traffic-moves/primaries.ts';
import { viewKey } from '../clients/client-views.ts';
import { generationOf } from '../decision/succession.ts';
import { isConfirmedByPeers } from '../health/peer-votes.ts';
import { latestPrimaryEntry } from '../intent/primary-entries.ts';
import type { MutableState, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import type { View } from './candidate-tiers.ts';
import { arePrimariesApart, disputedAddresses } from './primaries.ts';

/** The id of that change, which is the same on all overwatches; empty: there was none. */
export function lastChoiceOf({ intent }: State, service: string): string {
  return latestPrimaryEntry(intent, service)?.change.id ?? '';
}

export function takeoversOf(state: State, service: string, allowed: View['allowed']): readonly Takeover[] {
  const known = state.takeovers.get(service)?.find((view) => viewKey(view.allowed) === viewKey(allowed));
  return known !== undefined && known.after === lastChoiceOf(state, service) ? known.takeovers : [];
}

export function storeTakeovers(state: MutableState, view: ViewTakeovers): void {
  const isKept = ({ allowed, after }: ViewTakeovers): boolean => viewKey(allowed) !== viewKey(view.allowed) && after === view.after;
  state.takeovers.set(view.service, [...(state.takeovers.get(view.service)?.filter(isKept) ?? []), view]);
}

/** Call it after each step of the primary's machine. */
export function noteTakeover(state: MutableState, { domain, candidates, allowed }: View, from: Takeover['from'], to: Takeover['to']): void {
  const service = domain.name;
  if (!hasOnePrimary(domain) || (from.A === to.A && from.AAAA === to.AAAA) || !arePrimariesApart(state, service, from, to)) return;
  const [left] = disputedAddresses(from, to);
  const ports = candidates.find(({ address }) => address === left)?.servers ?? [];
  const isConfirmed = ports.some(({ server }) => isConfirmedByPeers(state, server));
  const earlier = takeoversOf(state, service, allowed);
  const takeovers = [...earlier, { generation: generationOf(earlier) + 1, from, to, isConfirmed, at: state.at }].slice(-takeoversMax);
  storeTakeovers(state, { service, ...(allowed && { allowed: [...allowed] }), after: lastChoiceOf(state, service), takeovers });
}
