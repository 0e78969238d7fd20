/**
 * While all servers of a name fail, its fallback must not keep a dead server instead of one that still responds (`health/responses.ts`).
 * Behind a bot protection, every check fails, and the primary may lose power later. The first row that applies to a family decides:
 *
 *     of the servers that respond                 these step in    the other failing addresses of the fallback
 *     there is none, as in blindness              none             stay
 *     a person has chosen some by a failover      those            leave
 *     the fallback has only such servers          none             -
 *     some are in the fallback                    those            leave, unless the check of a peer passes there
 *     none is in the fallback                     all              the same
 *
 * A name with `failback: manual` keeps its primary, and a freeze keeps the fallback as it is.
 */
import type { Domain } from '../../events/settings/domains.ts';
import { type ActiveConfiguration, hasFallbackAddresses } from '../configuration/configuration.ts';
import { summaryOf } from '../decision/condition.ts';
import { passesForPeer } from '../health/reports.ts';
import type { AssessedServer } from '../servers/condition.ts';
import type { Server } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { completeShiftOf, hasOnePrimary, isStandbyChoice, isTarget } from '../traffic-moves/traffic-moves.ts';
import { familyOf } from './address-family.ts';
import type { Fallbacks } from './fallback.ts';

/** Whether the fallback may send clients to this server although it fails: it responds, and nothing else speaks against it. */
export function mayStepIn(state: State, { server, condition }: Pick<AssessedServer, 'server' | 'condition'>): boolean {
  const { reports, weight, isLeaving, identity } = condition;
  if (!reports.rejectsChecks || summaryOf(condition) !== 'failing' || reports.failure !== undefined) return false;
  const { configuration, domains } = state.configuration as ActiveConfiguration;
  if (!hasFallbackAddresses(configuration, domains.get(server.service) as Domain) || state.frozenServices.has(server.service)) return false;
  return weight > 0 && !isLeaving && identity === 'proven';
}

/** Implements the table above. `usual`: the fallback without it. */
export function withRespondingServers(state: State, domain: Domain, servers: readonly AssessedServer[], usual: Fallbacks): Fallbacks {
  if (hasOnePrimary(domain) || !servers.some(({ condition }) => condition.reports.rejectsChecks)) return usual;
  const steppingIn = new Set<Server>();
  const leaving = new Set<Server>();
  const reached = new Set<Server>();
  const shift = completeShiftOf(state, domain.name);
  const isInFallback = ({ server, condition }: AssessedServer): boolean => {
    const { wasHealthyLast, returnsFailed } = usual(server, condition);
    return summaryOf(condition) === 'failing' && (wasHealthyLast || returnsFailed);
  };
  for (const ofFamily of Map.groupBy(servers, ({ server }) => familyOf(server.address)).values()) {
    const addresses = [...Map.groupBy(ofFamily, ({ server }) => server.address).values()];
    const respond = (ports: readonly AssessedServer[]): boolean =>
      ports.some((each) => mayStepIn(state, each)) &&
      ports.every((each) => mayStepIn(state, each) || summaryOf(each.condition) === 'working');
    const responding = addresses.filter(respond).flat();
    const chosen = shift && isStandbyChoice(state, shift) ? responding.filter(({ server }) => isTarget(shift.to, server)) : [];
    const listed = ofFamily.filter(isInFallback);
    const listedResponding = responding.filter(isInFallback);
    if (responding.length === 0 || (chosen.length === 0 && listedResponding.length === listed.length)) continue;
    for (const { server } of [chosen, listedResponding, responding].find(({ length }) => length > 0) ?? []) steppingIn.add(server);
    for (const { server } of listed) (chosen.length === 0 && passesForPeer(state, server) ? reached : leaving).add(server);
  }
  return (server, condition) => {
    const fallback = usual(server, condition);
    if (steppingIn.has(server)) return { ...fallback, stepsIn: true };
    if (reached.has(server)) return { ...fallback, wasHealthyLast: true };
    return leaving.has(server) ? { ...fallback, wasHealthyLast: false, returnsFailed: false } : fallback;
  };
}
