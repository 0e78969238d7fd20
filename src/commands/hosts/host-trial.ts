/**
 * A new address of a host is tried more strictly than by the guard: static records and the nameserver follow it, and no check protects
 * those.
 *
 *     the new server                                     must pass
 *     replaces a healthy one, or adds a family           yes
 *     replaces one that fails, as on a lost machine      only the first of its family, if no other one must
 */
import type { Steps } from '../../base/steps.ts';
import type { NewEvent } from '../../events/event.ts';
import { familyOf } from '../../projections/answers/address-family.ts';
import { candidatesWithin } from '../../projections/answers/answers.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { healthOf } from '../../projections/health/health.ts';
import type { Backend } from '../../projections/intent/intent-subjects.ts';
import { stateAfterInSteps } from '../../projections/preview.ts';
import { type State, stateWith } from '../../projections/state.ts';
import { viewOf } from '../names/name-trial.ts';
import { newCheckFinder } from '../trial/new-checks.ts';
import type { PlannedName, TrialPlan } from '../trial/trial.ts';

/** A trial runs only a sample, and a server that was not tried cannot pass. */
const requiredMax = 200;

/** `ofGuard`: the plan of the guard, whose rules hold too. */
export function* hostTrial(events: readonly NewEvent[], state: State, ofGuard: TrialPlan | undefined): Steps<TrialPlan | undefined> {
  const { after } = yield* stateAfterInSteps(state, events);
  // A drained server never counts as healthy, and hosts are often drained for such work.
  const inUse = stateWith(after, { replacedServers: new Map(), addressDrains: new Map(), regionDrains: new Map(), overrides: new Map() });
  const newChecksOf = newCheckFinder(state, after);
  const names: PlannedName[] = [];
  for (const [service, servers] of Map.groupBy(requiredServers(events, state), (server) => server.service)) {
    yield;
    const candidates = candidatesWithin(inUse, service, undefined);
    const required = candidates.filter(({ address, tier }) => tier !== 'draining' && servers.some((server) => server.address === address));
    const view = viewOf(required, required.length, ` at ${required.map(({ address }) => address).join(' and ')}`);
    const checks = newChecksOf(candidates);
    if (checks.length > 0) names.push({ service, checks, views: [view], isEndangered: true });
  }
  if (names.length === 0) return ofGuard;
  const guarded = new Map(ofGuard?.names.map((name) => [name.service, name]));
  const own = names.map((name) => ({ ...name, views: [...name.views, ...(guarded.get(name.service)?.views ?? [])] }));
  for (const { service } of own) guarded.delete(service);
  return { configuration: after.configuration as ActiveConfiguration, names: [...own, ...guarded.values()] };
}

/** Implements the table above. */
function requiredServers(events: readonly NewEvent[], { health }: State): readonly Backend[] {
  const placeOf = ({ service, address, port }: Backend): string => `${service} ${familyOf(address)} ${port}`;
  const removed = events.flatMap(({ type, data }) => (type === 'server.deregistered' ? [data] : []));
  const failing = new Set(removed.filter((old) => healthOf(health, old.service, old.address, old.port)?.status !== 'healthy').map(placeOf));
  const added = events.flatMap(({ type, data }) => (type === 'server.registered' ? [data] : []));
  return [...Map.groupBy(added, ({ address }) => address).values()].flatMap((servers) => {
    const working = servers.filter((server) => !failing.has(placeOf(server)));
    return working.length > 0 ? working.slice(0, requiredMax) : servers.slice(0, 1);
  });
}
