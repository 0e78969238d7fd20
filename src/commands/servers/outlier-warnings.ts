/** Servers that fail in part have the tier `healthy`, so the guard may count on them. A change that does so is accepted, and gets a warning. */

import { shellCommand } from '../../base/shell-command.ts';
import type { NewEvent } from '../../events/event.ts';
import { candidatesWithin } from '../../projections/answers/answers.ts';
import { type Candidate, isLeaving } from '../../projections/answers/candidate-tiers.ts';
import { isRequestedOut } from '../../projections/decision/condition.ts';
import { isKept, outlierOf } from '../../projections/outliers/comparisons.ts';
import { firstThree } from '../../projections/problems/words.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import { bareStatusOf } from '../../projections/servers/status.ts';
import type { State } from '../../projections/state.ts';
import { isTarget } from '../../projections/traffic-moves/traffic-moves.ts';
import type { ZoneWarning } from '../configuration/zone-warnings.ts';

export function outlierPrimaryWarnings(events: readonly NewEvent[], state: State): readonly ZoneWarning[] {
  const repaired = new Set(events.flatMap(({ type, data }) => (type === 'hold.ended' ? data.service : [])));
  return events.flatMap(({ type, data }) => {
    if (type === 'shift.started') {
      const worse = worseStandbysOf(state, data.service);
      const targets = [...serversOf(state.registry, data.service)].filter(
        (server) => worse.has(server.address) && isTarget(data.to, server),
      );
      return targets.length === 0 ? [] : illServerWarning(data.service, [...new Set(targets.map(({ address }) => address))]);
    }
    if (type !== 'primary.chosen' || repaired.has(data.service)) return [];
    const chosen = new Set(data.primaries.flatMap(({ A, AAAA }) => [A ?? [], AAAA ?? []].flat()));
    const ill = [...chosen].filter((address) => outlierOf(state, data.service, address) !== undefined);
    return ill.length === 0 ? [] : illServerWarning(data.service, ill);
  });
}

/** The addresses from which visitors have lately returned. They pass their checks, and are not held. */
function worseStandbysOf({ comparisons, at }: State, service: string): ReadonlySet<string> {
  return new Set(comparisons.get(service)?.moves?.flatMap(({ result, staysUntil }) => (staysUntil > at && result ? result.to : [])));
}

function illServerWarning(service: string, addresses: readonly string[]): ZoneWarning {
  const message = `${service} now relies on servers that fail in part: ${firstThree(addresses)}`;
  const remedy = `see "${shellCommand`opengslb explain ${service}`}", and postpone the work if clients would fail`;
  return { kind: 'ill-server', name: service, message, remedy, isGuarded: false, queries: null };
}

/** `position`: the last one before the change. `candidatesAfter`: needed if `state` does not contain the change. */
export function outlierWarnings(
  state: State,
  position: number,
  candidatesAfter = (service: string): readonly Candidate[] => candidatesWithin(state, service, undefined),
): readonly ZoneWarning[] {
  const minimum = Math.max(1, state.configuration?.configuration.guards.min_healthy_servers ?? 0);
  const isTakenOut = ({ servers }: Candidate) =>
    servers.some(
      ({ condition, sources }) =>
        (isRequestedOut(condition) || condition.isLeaving) && bareStatusOf(sources).causes.some((cause) => cause > position),
    );
  return [...state.comparisons.values()].flatMap(({ service, views }) => {
    const worse = worseStandbysOf(state, service);
    const candidates = views.length + worse.size === 0 ? [] : candidatesAfter(service);
    const left = candidates.filter((each) => each.tier === 'healthy' && !isLeaving(each)).map(({ address }) => address);
    const ill = left.filter(
      (address) => worse.has(address) || outlierOf(state, service, address) !== undefined || isKept(state, service, address),
    );
    if (ill.length === 0 || left.length - ill.length >= minimum || !candidates.some(isTakenOut)) return [];
    return illServerWarning(service, ill);
  });
}
