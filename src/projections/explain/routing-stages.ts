/** Explains each stage of routing (`routing/route.ts`) in one line, for the clients of one region. */

import type { routingStages } from '../../base/values/vocabulary.ts';
import type { Family } from '../answers/address-family.ts';
import { groupsWithin } from '../answers/answers.ts';
import { type FamilyGroup, movesOf } from '../answers/family-groups.ts';
import { clientViewFor } from '../clients/client-views.ts';
import { type AvailableRegions, availableRegions } from '../routing/available-regions.ts';
import { withMoves } from '../routing/moved-shares.ts';
import { isWeak } from '../routing/region-health.ts';
import type { Pool } from '../routing/routed-service.ts';
import { overflows, selectRegions } from '../routing/select-regions.ts';
import type { State } from '../state.ts';
import { shiftOf } from '../traffic-moves/traffic-moves.ts';

export interface ExplainedStage {
  readonly stage: (typeof routingStages)[number];
  /** Set if the families are routed independently. */
  readonly family?: Family;
  readonly explanation: string;
}

/**
 * Stages without an effect are omitted, and a name with one region and no shift has none. `located`: the region of the client; `client`:
 * the region whose answer it receives. Undefined: the default one.
 */
export function explainStages(state: State, service: string, located?: string, client?: string): ExplainedStage[] {
  const domain = state.configuration?.domains.get(service);
  if (state.configuration === undefined || domain === undefined) return [];
  if (domain.regions.length === 1 && shiftOf(state, service) === undefined) return [];
  const { allowed } = clientViewFor(state.configuration, domain, located);
  const groups = groupsWithin(state, service, allowed);
  const stages = groups.flatMap((group) => {
    const family = group.candidates[0]?.family;
    const own = stagesOf(state, service, group, client, allowed ?? domain.regions);
    return groups.length === 1 ? own : own.flatMap((stage) => (family === undefined ? [] : [{ ...stage, family }]));
  });
  return allowed === undefined
    ? stages
    : [{ stage: 'allowed', explanation: `${allowed.join(', ') || 'none'} (allowed_regions)` }, ...stages];
}

function stagesOf(
  state: State,
  service: string,
  group: FamilyGroup,
  client: string | undefined,
  regions: readonly string[],
): ExplainedStage[] {
  const available = availableRegions(group);
  const stages: ExplainedStage[] = [{ stage: 'available', explanation: availableText(group, available, regions) }];
  if (available.size === 0) return stages;
  const moves = movesOf(state, service, group);
  const selection = selectRegions(group, available);
  const pools = withMoves(group, moves, selection)(client);
  const algorithm = `${group.domain.routing_algorithm}${overflows(group, available) ? ' with overflow' : ''}`;
  stages.push({ stage: 'selected', explanation: `${poolsText(selection(client))} (${algorithm})` });
  const reasons = Array.from(moves.kept, ([region, share]) => `${region} keeps ${percent(share)} of its clients`);
  if (moves.shift?.share === 0) reasons.push('the target of the aborted shift is avoided');
  else if (moves.shift?.target.length === 0) reasons.push('the target of the shift has no healthy server for these clients');
  else if (moves.shift !== undefined) reasons.push(`${percent(moves.shift.share)} are shifted`);
  if (reasons.length > 0) stages.push({ stage: 'moved', explanation: `${poolsText(pools)} (${reasons.join('; ')})` });
  const lacking = [...new Set(group.candidates.map(({ family }) => family))].flatMap((family) => {
    const names = new Set(pools.filter(({ candidates }) => candidates.every((each) => each.family !== family)).map(poolName));
    return names.size === 0 ? [] : [`${family} is NODATA for the clients of ${[...names].join(', ')}`];
  });
  if (lacking.length > 0) stages.push({ stage: 'families', explanation: lacking.join('; ') });
  return stages;
}

function availableText(group: FamilyGroup, available: AvailableRegions, regions: readonly string[]): string {
  const texts = Array.from(available.keys(), (region) => {
    const { share = 1, capacity = 0, weight = 0 } = group.health.get(region) ?? {};
    if (overflows(group, available)) return `${region} (healthy capacity ${Math.round(capacity)}, weight ${weight})`;
    return share === 1 ? region : `${region} (${percent(share)} healthy${isWeak(group, region) ? ', below min_healthy_share' : ''})`;
  });
  const others = regions.filter((region) => !available.has(region));
  return `${texts.join(', ') || 'none'}${others.length === 0 ? '' : `; not ${others.join(', ')}`}`;
}

function poolName({ candidates, isTarget }: Pool): string {
  return isTarget ? 'the target of the shift' : [...new Set(candidates.flatMap(({ regions }) => regions))].join(' + ');
}

function poolsText(pools: readonly Pool[]): string {
  const shares = new Map<string, number>();
  for (const pool of pools) shares.set(poolName(pool), (shares.get(poolName(pool)) ?? 0) + pool.share);
  return Array.from(shares, ([name, share]) => (shares.size === 1 ? name : `${name} ${percent(share)}`)).join(', ');
}

function percent(share: number): string {
  return `${Number((100 * share).toPrecision(3))} %`;
}
