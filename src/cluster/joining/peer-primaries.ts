/** An overwatch that joins or has lost data has missed failovers, so it takes the primaries of the peer that has run longest. */

import type { AdoptPrimaries } from '../../commands/primaries/primary-commands.ts';
import type { Engine } from '../../engine/engine.ts';
import { families } from '../../projections/answers/address-family.ts';
import { arePrimariesApart, delaysFailback, primariesOfService, type RecordedPrimary } from '../../projections/answers/primaries.ts';
import { viewKey } from '../../projections/clients/client-views.ts';
import type { State } from '../../projections/state.ts';
import { primariesOfPeers } from '../health/primary-comparison.ts';
import type { PeerView } from '../peers/peer-links.ts';

export async function adoptPrimariesOf(peers: readonly PeerView[], engine: Engine, cause: AdoptPrimaries['cause']): Promise<void> {
  const [oldest] = [...(await primariesOfPeers(peers, []))].sort((a, b) => b.runningMs - a.runningMs);
  const primaries = [...(oldest?.byService.values() ?? [])].filter((views) => views.some((view) => isMissing(engine.state, view))).flat();
  if (oldest === undefined || primaries.length === 0) return;
  await engine.execute(
    { actor: { kind: 'system', name: 'peer' }, command: { kind: 'adoptPrimaries', peer: oldest.node, cause, primaries } },
    { mayBuffer: true },
  );
}

/**
 * Whether this node has the view, and neither has these primaries nor waits for them. Each family counts, because a node that reaches only
 * IPv6 would otherwise select the IPv4 server that happens to pass a check first.
 */
function isMissing(state: State, theirs: RecordedPrimary): boolean {
  const { service, allowed } = theirs;
  const waiting = state.failoverStates.get(service)?.choice?.primaries ?? [];
  const views = [...waiting, ...primariesOfService(state, service)].filter((view) => viewKey(view.allowed) === viewKey(allowed));
  const [own] = views;
  const domain = state.configuration?.domains.get(service);
  if (own === undefined || domain === undefined || !delaysFailback(domain)) return false;
  const lacksFamily = families.some((family) => theirs[family] !== null && views.every((view) => view[family] === null));
  return lacksFamily || arePrimariesApart(state, service, own, theirs);
}
