/** Decides which servers of silent agents must not be removed, because the fallback (`fallback.ts`) may need them. */

import { createMemo } from '../../base/memoize.ts';
import { isUnconfirmed } from '../agents/container-servers.ts';
import { clientViewsOf } from '../clients/client-views.ts';
import { type ActiveConfiguration, fallbackPolicyOf } from '../configuration/configuration.ts';
import { earliestDeadline } from '../deadlines.ts';
import { summaryOf } from '../decision/condition.ts';
import { isFailureConfirmed } from '../freezes/freezes.ts';
import { healthOf } from '../health/health.ts';
import { hasMissedChecks, lastSuccessOf } from '../health/last-success.ts';
import { readFlags } from '../servers/read-sources.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { isManualPrimary } from '../servers/replaced-servers.ts';
import type { State } from '../state.ts';
import { familyOf } from './address-family.ts';
import { hasLeft, isSafeToStop } from './fallback.ts';

/**
 * Whether the fallback needs a server whose agent has been silent for `removeAfterMs`. Silence is evidence against the server only if
 * each client that may receive it has another address that has worked meanwhile. One that has just recovered does not count, because the
 * others may be about to return. A primary with `failback: manual` is needed under every policy, because its removal is a failover.
 */
export function isNeededAsFallback(state: State, server: Server, removeAfterMs: number): boolean {
  const domain = state.configuration?.domains.get(server.service);
  if (domain === undefined || !domain.regions.includes(server.region)) return false;
  if (
    !['last_healthy', 'all'].includes(fallbackPolicyOf((state.configuration as ActiveConfiguration).configuration, domain)) &&
    !isManualPrimary(state, server)
  )
    return false;
  if (isUnconfirmed(state, server) || hasLeft(state, server)) return false;
  if (isSafeToStop(state, server, readFlags(state, server)) && !isListedAsLastHealthy(state, server)) return false;
  // Unless the failure is confirmed, this overwatch may have lost the address family. Then only servers of the same family are witnesses.
  const family = isFailureConfirmed(state, server) ? undefined : familyOf(server.address);
  const isWitness = (other: Server): boolean => {
    const health = healthOf(state.health, other.service, other.address, other.port);
    if (health !== undefined && (health.status !== 'healthy' || (health.lastFailedAt !== null && state.at - health.since < removeAfterMs)))
      return false;
    if (other.address === server.address || (family ?? familyOf(other.address)) !== familyOf(other.address)) return false;
    const until = summaryOf(readFlags(state, other)) === 'working' ? lastSuccessOf(state, other) : null;
    return until !== null && hasMissedChecks(state, server, { from: 0, until });
  };
  const servers = isAnyServerHealthy(state, server.service) ? [...serversOf(state.registry, server.service)] : [];
  const inUse = servers.filter(({ region }) => domain.regions.includes(region));
  return clientViewsOf(state.configuration as ActiveConfiguration, domain).some(
    ({ allowed = domain.regions }) =>
      allowed.includes(server.region) && !inUse.some((other) => allowed.includes(other.region) && isWitness(other)),
  );
}

/** A condition changes only with an event or a deadline, so these services have no healthy server until the next one. */
const knownOutages = createMemo<State, { readonly position: number; readonly until: number; readonly services: Set<string> }>();

/** Thousands of silent agents of one service ask in turn, and each would read all of its servers. */
function isAnyServerHealthy(state: State, service: string): boolean {
  const kept = knownOutages.get(state);
  const known = kept?.position === state.position && state.at < kept.until ? kept : undefined;
  if (known?.services.has(service)) return false;
  for (const server of serversOf(state.registry, service)) if (summaryOf(readFlags(state, server)) === 'working') return true;
  const until = earliestDeadline(state.deadlines)?.at ?? Number.POSITIVE_INFINITY;
  (known ?? knownOutages.keep(state, { position: state.position, until, services: new Set() })).services.add(service);
  return false;
}

function isListedAsLastHealthy({ failoverStates }: State, { service, address }: Server): boolean {
  const known = failoverStates.get(service);
  return [known, ...(known?.views ?? [])].some((memory) => memory?.lastHealthy[familyOf(address)].includes(address));
}
