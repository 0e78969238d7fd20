/** Reads the values from which `decision/outliers.ts` and `decision/verdicts.ts` decide. */

import type { Domain } from '../../events/settings/domains.ts';
import type { Candidate, EvaluatedServer } from '../answers/candidate-tiers.ts';
import { hasLeft } from '../answers/fallback.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { hidesFailure, mayBeKept, summaryOf } from '../decision/condition.ts';
import { cleanEvidence, type Evidence, evidenceIn, lookMs, resultsMs } from '../decision/evidence.ts';
import type { Member } from '../decision/members.ts';
import type { Pool } from '../decision/verdicts.ts';
import { tenthsOf } from '../freezes/freezes.ts';
import { checkIntervalMsOf } from '../health/check-settings.ts';
import { healthOf } from '../health/health.ts';
import { totalWeight } from '../routing/available-regions.ts';
import { fullCapacityOf } from '../routing/region-health.ts';
import { isByLocation } from '../routing/select-regions.ts';
import type { State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { recordOf } from './server-records.ts';

/** Returns undefined for an address that cannot take over the clients of a sibling, such as a drained one or one with weight 0. */
export function memberOf(state: State, { address, fullWeight, servers }: Candidate, spanMs: number): Member | undefined {
  if (!fullWeight || !servers.every(isAvailable)) return undefined;
  const isLateForAgent = servers.some(({ condition }) => condition.isLateForAgent);
  const ofPorts = servers.map((each) => evidenceOf(state, each, spanMs));
  const worst = ofPorts.reduce((one, other) => (other.isDead || (!one.isDead && other.harm > one.harm) ? other : one));
  // The results of the agent are not known here. An agent fails a backend only after timeouts in a row, so all checks count as harmed.
  const checks = Math.max(worst.checks, lookMs / 1_000);
  return {
    address,
    region: servers[0].server.region,
    weight: fullWeight,
    isWorking: servers.every(({ condition }) => summaryOf(condition) === 'working'),
    mayBeKept: servers.every(({ server, condition }) => mayBeKept(condition) && !hasLeft(state, server)),
    isLateForAgent,
    isShedding: servers.some(({ server, condition }) => condition.administrative !== 'up' && tenthsOf(state, server) < 10),
    evidence: isLateForAgent ? { ...worst, checks, harm: checks, pattern: undefined } : worst,
    lastFailedAt: Math.max(...servers.map(({ server }) => healthOf(state.health, server.service, address, server.port)?.lastFailedAt ?? 0)),
  };
}

function isAvailable({ condition }: EvaluatedServer): boolean {
  const { administrative, isLateForAgent, isLeaving } = condition;
  if (isLeaving || hidesFailure(condition)) return false;
  return administrative === 'none' || administrative === 'up' || (administrative === 'self-drained' && isLateForAgent);
}

/** A server that is not under observation has passed its scheduled checks, in the time for which its siblings have results. */
function evidenceOf(state: State, { server }: EvaluatedServer, spanMs: number): Evidence {
  const record = recordOf(state, server);
  if (record !== undefined && (record.results.length > 0 || record.failedRun > 0)) return evidenceIn(record, state.at);
  return cleanEvidence(Math.floor(Math.min(spanMs, resultsMs) / checkIntervalMsOf(state, server)));
}

/** What the settings of a name mean for a pool with these members. */
export function poolSettingsOf(
  { regions }: ActiveConfiguration,
  domain: Domain,
  members: readonly Member[],
): Pick<Pool, 'hasManualPrimary' | 'isRegional' | 'groupOf' | 'hasCapacityWithout'> {
  const isFailover = domain.routing_algorithm === 'failover';
  const byRegion = Map.groupBy(members, ({ region }) => region);
  const used = domain.regions.filter((region) => byRegion.has(region));
  const isRegional = isFailover || isByLocation({ domain }) || used.some((region) => regions.get(region)?.weight !== undefined);
  const hasCapacities = used.some((region) => regions.get(region)?.capacity !== undefined);

  function hasCapacityWithout(leaving: readonly Member[]): boolean {
    const left = new Set(leaving);
    const sites = used.map((region, index) => {
      const own = byRegion.get(region) ?? [];
      const { weight = totalWeight(own), capacity = weight } = regions.get(region) ?? {};
      const share = totalWeight(own.filter((each) => each.isWorking && !left.has(each))) / totalWeight(own);
      const isLeft = own.some((each) => left.has(each));
      return { load: isFailover && index > 0 ? 0 : weight, capacity: share * fullCapacityOf(weight, capacity), isLeft };
    });
    const keepsClients = isRegional && domain.overflow !== 'proportional';
    if (keepsClients && sites.some(({ load, capacity, isLeft }) => isLeft && capacity > 0 && capacity < load - 1e-9)) return false;
    return sites.reduce((spare, { load, capacity }) => spare + capacity - load, 0) >= -1e-9;
  }

  const groupOf = ({ address, region }: Member): string => (domain.failover_between === 'regions' ? region : address);
  return {
    hasManualPrimary: hasOnePrimary(domain),
    isRegional,
    groupOf: isFailover ? groupOf : undefined,
    hasCapacityWithout: hasCapacities ? hasCapacityWithout : () => true,
  };
}
