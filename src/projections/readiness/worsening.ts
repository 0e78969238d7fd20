/** Describes what a change would make worse about the loss of a region. Only the services that it affects are routed again. */

import { mapInSteps, type Steps } from '../../base/steps.ts';
import type { NewEvent } from '../../events/event.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { stateAfter } from '../preview.ts';
import type { State } from '../state.ts';
import { completed } from '../traffic-moves/traffic-moves.ts';
import { weighDemand } from './client-demand.ts';
import type { Demand } from './demand.ts';
import { type Failure, failures, totalFailures } from './flows.ts';
import { type LossLoads, type RegionLoad, regionLoads } from './region-loads.ts';
import { failureText, overloadsNamedMax, overloadText, type StrandedClients, strandedText, usedText } from './sentences.ts';
import { type LossesOf, type ServiceLosses, serviceLossesOf } from './service-losses.ts';

type NewProblems = Record<Failure, string[]> & { readonly stranded: StrandedClients[]; readonly overloads: string[] };

/** One sentence for each region whose loss would be worse. */
export function* worsening(state: State, lossesOf: LossesOf, demand: Demand | undefined, events: readonly NewEvent[]): Steps<string[]> {
  const { services, after } = stateAfter(state, events.map(completed));
  const [active, changedActive] = [state.configuration, after.configuration];
  if (active === undefined || changedActive === undefined || services.length === 0) return [];
  const problems = new Map<string, NewProblems>();
  const problemsOf = (region: string) =>
    problems.getOrInsertComputed(region, () => ({ none: [], dead: [], drained: [], A: [], AAAA: [], stranded: [], overloads: [] }));
  const changed = new Map<string, ServiceLosses | undefined>();
  for (const service of services) {
    const [was, is] = [yield* lossesOf(service), yield* serviceLossesOf(after, service)];
    changed.set(service, is);
    // Anything is better than no working server.
    for (const { region, failure, stranded } of was?.condition === 'down' ? [] : (is?.losses ?? [])) {
      const earlier = was?.losses.find((loss) => loss.region === region);
      if (totalFailures.some((total) => total === earlier?.failure)) continue;
      const isWorse =
        failure !== undefined && (earlier?.failure === undefined || failures.indexOf(failure) < failures.indexOf(earlier.failure));
      if (isWorse) problemsOf(region)[failure].push(service);
      for (const client of stranded) if (!earlier?.stranded.includes(client)) problemsOf(region).stranded.push({ service, client });
    }
    yield;
  }
  if (changedActive.configuration.regions.some(({ capacity }) => capacity !== undefined))
    for (const [region, text] of yield* overloads([active, changedActive], lossesOf, changed, demand))
      problemsOf(region).overloads.push(text);
  return Array.from(problems, ([region, found]) => {
    const texts = [
      ...failures.flatMap((failure) => (found[failure].length === 0 ? [] : [failureText(failure, found[failure])])),
      ...(found.stranded.length === 0 ? [] : [strandedText(found.stranded)]),
      ...found.overloads,
    ];
    return `If ${region} were lost after this change, ${texts.join('; ')}.`;
  });
}

/** Pairs of a lost region and a text. */
function* overloads(
  [active, changedActive]: readonly [ActiveConfiguration, ActiveConfiguration],
  lossesOf: LossesOf,
  changed: ReadonlyMap<string, ServiceLosses | undefined>,
  demand: Demand | undefined,
): Steps<readonly (readonly [string, string])[]> {
  const [before, after, either] = [new Map<string, ServiceLosses>(), new Map<string, ServiceLosses>(), new Map<string, ServiceLosses>()];
  for (const names of [active.domains.keys(), changed.keys()]) {
    for (const service of names) {
      const was = yield* lossesOf(service);
      const is = changed.has(service) ? changed.get(service) : was;
      if (was !== undefined) before.set(service, was);
      if (is !== undefined) after.set(service, is);
      const known = was ?? is;
      yield void (known && either.set(service, known));
    }
  }
  const weighed = yield* weighDemand(either, active, demand);
  const [now, then] = [yield* regionLoads(before, active, weighed), yield* regionLoads(after, changedActive, weighed)];
  const useOf = (own: RegionLoad | undefined) =>
    own === undefined || own.capacity === null || own.load === 0 ? 0 : own.load / own.capacity;
  const isWorse = (own: RegionLoad, earlier: RegionLoad | undefined) =>
    own.overloaded && !(earlier?.overloaded && useOf(own) <= useOf(earlier) + 0.01);
  // A region that a loss leaves alone is worse off only if it is so without any loss. That holds for every loss, so a few are enough.
  const worseNow = [...then].flatMap(([region, { present }]) => (isWorse(present, now.get(region)?.present) ? [region] : []));
  const found = yield* mapInSteps(then, ([lost, loss]) => {
    const byRegion = (of: LossLoads | undefined) => new Map(of?.changed.map((own) => [own.region, own]));
    const [was, is] = [byRegion(now.get(lost)), byRegion(loss)];
    return [...new Set([...is.keys(), ...was.keys(), ...worseNow.slice(0, overloadsNamedMax)])].flatMap((region) => {
      const own = is.get(region) ?? then.get(region)?.present;
      const earlier = now.has(lost) ? (was.get(region) ?? now.get(region)?.present) : undefined;
      if (region === lost || own === undefined || !isWorse(own, earlier)) return [];
      return [[lost, `${overloadText(own)}${earlier?.capacity && own.capacity ? ` instead of ${usedText(useOf(earlier))}` : ''}`] as const];
    });
  });
  return found.flat();
}
