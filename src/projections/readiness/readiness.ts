/**
 * Judges whether the loss of any one region would be survived.
 *
 *     after the loss                                                                  result
 *     a name or a client has no working address, or a region exceeds its capacity     not_ready
 *     otherwise, if demand, capacity or health is not known well enough (`unknowns`)  unknown
 *     otherwise                                                                       ready
 *
 * The state may change between steps: each service is judged as it is at its step.
 */

import { sumOf } from '../../base/lists.ts';
import { mapInSteps, type Steps } from '../../base/steps.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { providerZoneOf } from '../configuration/provider-zone.ts';
import { membersOf } from '../intent/peers.ts';
import { isOnlyTemplate } from '../kubernetes/cluster-terms.ts';
import { firstThree } from '../problems/words.ts';
import type { State } from '../state.ts';
import { decayOf } from '../traffic-moves/drain-decay.ts';
import { queriesIn, queriesMin, type WeighedDemand, weighDemand } from './client-demand.ts';
import type { Demand } from './demand.ts';
import { type Failure, failures } from './flows.ts';
import { type LossLoads, type RegionLoad, regionLoads } from './region-loads.ts';
import {
  failureText,
  overloadsNamedMax,
  overloadText,
  percentText,
  presentOverloadText,
  type StrandedClients,
  strandedText,
} from './sentences.ts';
import type { LossesOf, ServiceLosses } from './service-losses.ts';

export type Result = 'ready' | 'not_ready' | 'unknown';

export interface Unknown {
  readonly text: string;
  readonly remedy: string;
}

export interface MoveTime {
  readonly service: string;
  readonly detection: number;
  readonly clients: number;
  readonly total: number;
  readonly measured: boolean;
}

/** Lists begin with the busiest name. */
interface Findings {
  readonly withoutAddress: { readonly service: string; readonly failure: Failure; readonly hasOneRegion: boolean }[];
  readonly stranded: StrandedClients[];
  readonly ignored: string[];
  moveSeconds: MoveTime | undefined;
}

export interface RegionLoss extends LossLoads, Readonly<Findings> {
  readonly region: string;
  readonly result: Result;
  readonly summary: string;
  /** The number of remaining regions that would be above their capacity. */
  readonly overloadedCount: number;
}

export interface Readiness {
  readonly result: Result;
  readonly summary: string;
  readonly source: WeighedDemand['source'];
  readonly queries: number;
  readonly assumptions: readonly string[];
  readonly unknowns: readonly Unknown[];
  /** All regions with servers, without any loss. */
  readonly regions: readonly RegionLoad[];
  readonly losses: readonly RegionLoss[];
}

export interface ReadinessOptions {
  /** Only the loss of this region. */
  readonly region?: string | undefined;
  /** Names that may lose their addresses. Their load still counts. */
  readonly ignore?: ReadonlySet<string>;
  readonly ignoreSingleRegion?: boolean;
}

export function* readinessOf(
  state: State,
  lossesOf: LossesOf,
  demand: Demand | undefined,
  options: ReadinessOptions = {},
): Steps<Readiness> {
  const active = state.configuration as ActiveConfiguration;
  const all = new Map<string, ServiceLosses>();
  for (const service of active.domains.keys()) {
    const losses = isOnlyTemplate(state, service) ? undefined : yield* lossesOf(service);
    yield void (losses && all.set(service, losses));
  }
  const weighed = yield* weighDemand(all, active, demand);
  const loads = yield* regionLoads(all, active, weighed);
  const { findings, unjudged } = yield* findingsOf(state, all, weighed, options);
  const common = [...(providerZoneOf(active.configuration) ? providerUnknowns(weighed) : demandUnknowns(weighed, demand)), ...unjudged];
  const judged = [...loads].filter(([region]) => region === (options.region ?? region));
  const alone =
    membersOf(state).length === 0 ? judged.find(([region]) => region === active.configuration.overwatch.identity.region) : undefined;
  const unlimitedIn = ({ changed }: LossLoads) =>
    changed.flatMap(({ region, capacity, share, shareBefore }) => (capacity === null && share > shareBefore + 1e-9 ? [region] : []));
  const regions = Array.from(loads.values(), ({ present }) => present);
  const overloadedNow = new Set(regions.filter(({ overloaded }) => overloaded).map(({ region }) => region));

  const losses = yield* mapInSteps(judged, ([region, own]): RegionLoss => {
    const found = findings.get(region) ?? noFindings();
    const overloads = overloadsAfter(own, loads, overloadedNow);
    const problems = [...problemsOf(found), ...overloads.texts];
    const isKnown = common.length === 0 && unlimitedIn(own).length === 0 && region !== alone?.[0];
    const summary = `Without ${region}, ${problems.join('; ') || movesText(own)}.`;
    return { region, result: resultOf(problems, isKnown), summary, overloadedCount: overloads.count, ...own, ...found };
  });

  const unknowns = [...common];
  const unlimited = [...new Set(losses.flatMap(unlimitedIn))];
  if (unlimited.length > 0)
    unknowns.push({
      text: `${firstThree(unlimited)} would get more clients, but no capacity is configured.`,
      remedy: 'set `capacity` of each region: in the unit of its `weight`, or relative to it, such as 150%',
    });
  if (alone !== undefined)
    unknowns.push({
      text: `This overwatch is in ${alone[0]} and has no peers, so DNS itself may be lost with that region.`,
      remedy: 'add an overwatch in another region with `opengslb invite` and `opengslb join`',
    });
  if (losses.length === 0)
    unknowns.push({ text: `${options.region ?? 'The configuration'} has no servers.`, remedy: 'add servers, or start their agents' });
  const failed = losses.flatMap(({ region, result }) => (result === 'not_ready' ? [region] : []));
  const result = resultOf(failed, unknowns.length === 0);
  const summaries: Readonly<Record<Result, string>> = {
    ready: `Ready for the loss of ${options.region ?? 'any one region'}.`,
    not_ready: `Not ready for the loss of ${firstThree(failed).replace(/ and (?!\d+ more$)/, ' or ')}.`,
    unknown: 'No problem was found, but not everything could be judged.',
  };
  const [{ source }, queries] = [weighed, yield* queriesIn(demand)];
  return { result, summary: summaries[result], source, queries, assumptions: assumptionsOf(active, source), unknowns, regions, losses };
}

const noFindings = (): Findings => ({ withoutAddress: [], stranded: [], ignored: [], moveSeconds: undefined });

function* findingsOf(
  state: State,
  all: ReadonlyMap<string, ServiceLosses>,
  demand: WeighedDemand,
  { ignore, ignoreSingleRegion = false }: ReadinessOptions,
): Steps<{ readonly findings: ReadonlyMap<string, Findings>; readonly unjudged: readonly Unknown[] }> {
  const ranked: { readonly service: string; readonly own: ServiceLosses; readonly amount: number }[] = [];
  for (const [service, own] of all) {
    const clients = demand.source === 'weights' ? [] : (demand.services.get(service) ?? []);
    yield void ranked.push({ service, own, amount: sumOf(clients.map(([, amount]) => amount)) });
  }
  const findings = new Map<string, Findings>();
  const byCondition: Record<ServiceLosses['condition'], string[]> = { known: [], unchecked: [], down: [] };
  for (const { service, own } of ranked.sort((one, other) => other.amount - one.amount)) {
    const { hasOneRegion } = own;
    const isIgnored = ignore?.has(service) || (ignoreSingleRegion && hasOneRegion);
    if (!isIgnored) byCondition[own.condition].push(service);
    for (const { region, failure, stranded, detectionMs } of own.losses) {
      const found = findings.getOrInsertComputed(region, noFindings);
      if (isIgnored) {
        if (failure !== undefined || stranded.length > 0) found.ignored.push(service);
        continue;
      }
      if (failure !== undefined) found.withoutAddress.push({ service, failure, hasOneRegion });
      for (const client of stranded) found.stranded.push({ service, client });
      const move = detectionMs === undefined ? undefined : moveTimeOf(state, service, own.ttlSeconds, detectionMs);
      if (move !== undefined && move.total > (found.moveSeconds?.total ?? -1)) found.moveSeconds = move;
    }
    yield;
  }
  const { down, unchecked } = byCondition;
  const unjudged: Unknown[] = [];
  if (down.length > 0)
    unjudged.push({ text: `No server works for ${firstThree(down)} even now.`, remedy: 'see `opengslb status`, or pass --ignore NAME' });
  if (unchecked.length > 0)
    unjudged.push({
      text: `The health of some servers of ${firstThree(unchecked)} is not known.`,
      remedy: 'wait for their first checks, or see `opengslb status`',
    });
  return { findings, unjudged };
}

function moveTimeOf(state: State, service: string, ttlSeconds: number, detectionMs: number): MoveTime {
  const decay = decayOf(state, service);
  const measured = decay?.p95Seconds ?? undefined;
  const clients = measured ?? Math.max(ttlSeconds, decay?.notReachedInSeconds ?? 0);
  const detection = Math.ceil(detectionMs / 1_000);
  return { service, detection, clients, total: detection + clients, measured: measured !== undefined };
}

function providerUnknowns({ source }: WeighedDemand): readonly Unknown[] {
  const text = 'The DNS provider answers the queries, so the demand is not known.';
  return source === 'weights' ? [{ text, remedy: 'run agents on the servers, which count connections' }] : [];
}

function demandUnknowns({ source }: WeighedDemand, demand: Demand | undefined): readonly Unknown[] {
  const missing = (demand?.overwatches.missing ?? []).map(({ name, reason }) => ({
    text: `The queries of ${name} are missing: ${reason}.`,
    remedy: 'see `opengslb peers`, and repeat when that overwatch responds',
  }));
  if (source !== 'weights') return missing;
  const text = `No period with ${queriesMin} queries or more is recorded, so the demand is not known.`;
  return [{ text, remedy: 'repeat after clients have sent queries, or select a longer period with --from' }, ...missing];
}

function problemsOf({ withoutAddress, stranded }: Findings): readonly string[] {
  return [
    ...failures.flatMap((failure) => {
      const names = withoutAddress.filter((each) => each.failure === failure).map(({ service }) => service);
      return names.length === 0 ? [] : [failureText(failure, names)];
    }),
    ...(stranded.length === 0 ? [] : [strandedText(stranded)]),
  ];
}

function overloadsAfter(
  { present, changed }: LossLoads,
  loads: ReadonlyMap<string, LossLoads>,
  overloadedNow: ReadonlySet<string>,
): { readonly count: number; readonly texts: readonly string[] } {
  const touched = new Set([present, ...changed].map(({ region }) => region));
  const named = changed.filter(({ overloaded }) => overloaded);
  const count = named.length + overloadedNow.size - [...touched].filter((region) => overloadedNow.has(region)).length;
  for (const region of overloadedNow) {
    if (named.length >= overloadsNamedMax) break;
    if (!touched.has(region)) named.push((loads.get(region) as LossLoads).present);
  }
  const texts = named
    .slice(0, overloadsNamedMax)
    .map((own) => (Math.abs(own.share - own.shareBefore) < 1e-6 ? presentOverloadText(own) : overloadText(own)));
  return { count, texts: count > texts.length ? [...texts, `${count - texts.length} more would be overloaded`] : texts };
}

function movesText({ present: { shareBefore }, changed }: LossLoads): string {
  const gaining = changed.filter((each) => each.share > each.shareBefore + 1e-9);
  if (gaining.length === 0) return 'no other region would get more clients';
  const moved = Math.min(shareBefore, sumOf(gaining.map((each) => each.share - each.shareBefore)));
  return `${percentText(moved)} of the demand would move to ${firstThree(gaining.map(({ region }) => region))}`;
}

const demandAssumptions: Readonly<Record<WeighedDemand['source'], string>> = {
  weights: 'Without recorded demand, each region has the load of its weight, in equal parts for the names that it serves.',
  queries: 'Queries are not requests: each counts equally, although a resolver may serve many clients and a short TTL causes more queries.',
  connections: 'Demand is new connections as agents counted them, each with the same cost. Queries show where their clients are.',
  mixed: 'Demand is new connections where agents count them. Queries are not requests: those of other names count as the mean of these.',
};

function assumptionsOf({ configuration }: ActiveConfiguration, source: WeighedDemand['source']): readonly string[] {
  const { domains } = configuration;
  const overwatch = providerZoneOf(configuration) ? 'writes the change to the provider, which may add 20 s' : 'keeps answering';
  return [
    demandAssumptions[source],
    'The load at the busiest time is the sum of the weights of the regions, without standbys. Demand decides how it is divided.',
    'All servers of one region fail at once. Other failures, drains, overrides and shifts stay as they are now.',
    `An overwatch outside the lost region ${overwatch}, and clients use the first address of an answer.`,
    'Clients move after the slowest detection by health checks, plus the time in which 95 % left in past drains, or else one TTL.',
    ...(domains.some(({ fallback_cname: target }) => target !== undefined)
      ? ['The target of a `fallback_cname` works, and has no limit.']
      : []),
    ...(domains.some(({ routing_algorithm: algorithm }) => algorithm === 'learned_latency')
      ? ['Clients of `learned_latency` move as with `geolocation`, although their measured latencies may select another region.']
      : []),
  ];
}

function resultOf(failures: readonly string[], isKnown: boolean): Result {
  if (failures.length > 0) return 'not_ready';
  return isKnown ? 'ready' : 'unknown';
}
