/**
 * Compares, for one name, the region that each provider and each country gets with the region that its networks agree on. The rules are
 * those by which groups steer (`group-order.ts`), so the advice is never bolder than the node itself.
 */

import { groupInSteps, mapInSteps, type Steps } from '../../base/steps.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Survey } from '../../inputs/latency/group-learner.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import { answerForRegion } from '../../projections/answers/client-answers.ts';
import { clientViewFor } from '../../projections/clients/client-views.ts';
import { groupOrderOf, medianTo } from '../../projections/clients/group-order.ts';
import {
  hasPublicResolvers,
  type MeasuredNetwork,
  type Provider,
  type SurveyedGroup,
  samplesOf,
  savingOf,
} from '../../projections/clients/group-survey.ts';
import type { RegionLatency } from '../../projections/clients/latencies.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import type { AdviceRow } from '../shapes/client-advice.ts';
import { withCommands } from './advice-commands.ts';
import { findingOf, regionsMeasuredBy } from './advice-finding.ts';

export type AdviceRows = Readonly<Record<'providers' | 'countries', readonly AdviceRow[]>>;

export interface AdvisedName {
  readonly active: ActiveConfiguration;
  readonly domain: Domain;
  readonly answer: ServiceAnswer | undefined;
}

/** Its `place` is the region of this name that it gets, and its `latencies` are those to the regions that it may get. */
interface Client extends MeasuredNetwork {
  readonly group: SurveyedGroup | undefined;
  readonly order: readonly string[];
}

type AdvisedSurvey = Pick<Survey, 'networks' | 'providers' | 'groups' | 'samples'>;

export function* adviceRows(survey: AdvisedSurvey, name: AdvisedName): Steps<AdviceRows> {
  const clients = yield* clientsOf(survey, name);
  const providers = yield* groupInSteps(clients, ({ provider }) => (provider?.asn ? provider : undefined));
  const countries = yield* groupInSteps(clients, ({ provider }) => provider?.country ?? undefined);
  const ofCountries = Array.from(countries, ([country, all]) => [{ asn: null, country }, all] as const);
  function* rowsOf(groups: Iterable<readonly [Provider, readonly Client[]]>): Steps<readonly AdviceRow[]> {
    const judged = [];
    for (const [provider, all] of groups) {
      const movable = all.filter(provider.asn === null ? standsForCountry : ({ assignedBy }) => assignedBy !== 'mapping');
      judged.push({ row: yield* rowOf(provider, all, movable.length > 0 ? movable : all, survey.samples), movable });
      yield;
    }
    const rows = yield* withCommands(judged, name.active, survey.providers);
    return rows.sort((a, b) => b.demand_share * b.gain_ms - a.demand_share * a.gain_ms || b.demand_share - a.demand_share);
  }
  return { providers: yield* rowsOf(providers), countries: yield* rowsOf(ofCountries) };
}

/** Moving a country moves no network that a setting of higher precedence assigns, and VPNs do not show where its people connect from. */
const standsForCountry = ({ assignedBy, provider }: Client): boolean =>
  assignedBy === undefined && !(provider && hasPublicResolvers(provider));

function* clientsOf({ networks, groups }: AdvisedSurvey, { active, domain, answer }: AdvisedName): Steps<readonly Client[]> {
  const groupOf = new Map<MeasuredNetwork, SurveyedGroup>();
  for (const group of domain.routing_algorithm === 'learned_latency' ? groups : []) {
    for (const network of group.members) groupOf.set(network, group);
    yield;
  }
  const family = answer?.families.A ?? answer?.families.AAAA;
  const views = new Map<string | undefined, { readonly allowed: readonly string[]; readonly place: string | undefined }>();
  function viewOf(clientRegion: string | undefined) {
    const { allowed = domain.regions } = clientViewFor(active, domain, clientRegion);
    const byDefault = active.configuration.overwatch.geolocation.default_region;
    const candidates = [clientRegion, family && answerForRegion(family, clientRegion).region, byDefault];
    return { allowed, place: candidates.find((region) => region !== undefined && allowed.includes(region)) };
  }
  return yield* mapInSteps(networks, (network) => {
    const { allowed, place } = views.getOrInsertComputed(network.clientRegion, () => viewOf(network.clientRegion));
    const group = groupOf.get(network);
    const order = group?.regions.filter((region) => allowed.includes(region)) ?? [];
    const { number, provider, clientRegion, assignedBy, counted, samples } = network;
    const isAllowed = ({ region }: RegionLatency) => allowed.includes(region);
    const latencies = counted.every(isAllowed) ? counted : counted.filter(isAllowed);
    // A spread that adds fields would give each client its own hidden class in V8, and every later pass would take many times as long.
    return { number, provider, clientRegion, assignedBy, place: order[0] ?? place, latencies, counted, samples, group, order };
  });
}

const msOf = (us: number | undefined): number | null => (us === undefined ? null : Math.round(us / 100) / 10);

function* rowOf({ asn, country }: Provider, all: readonly Client[], judged: readonly Client[], samples: number): Steps<AdviceRow> {
  const served = yield* withMostDemand(judged, ({ place }) => place);
  const [{ place: region }] = served;
  const [{ group, order }] = yield* withMostDemand(served, (client) => client.order.join());
  const [{ clientRegion }] = yield* withMostDemand(served, (client) => client.clientRegion);
  const agreed = yield* groupOrderOf(judged);
  const best = agreed?.regions[0];
  const isBetter = best !== undefined && best !== region;
  const latencies = yield* mapInSteps(yield* regionsMeasuredBy(judged), ([to, networks]) => ({
    region: to,
    latency_ms: msOf(medianTo(judged, to)) ?? 0,
    networks,
  }));
  const latencyOf = (to: string | undefined) => latencies.find((each) => each.region === to)?.latency_ms ?? null;
  // A country may have half of all networks, so each pass over them is a step of its own.
  const servedUs = medianTo(served, region);
  yield;
  const savedUs = isBetter ? savingOf(judged, () => best).savedUs : 0;
  yield;
  const learned = judged.every((client) => client.group === group) ? order : [];
  const { finding, evidence } = yield* findingOf(judged, region, agreed, learned);
  return {
    asn,
    country,
    demand_share: samplesOf(all) / samples,
    region: region ?? null,
    configured_region: clientRegion ?? null,
    learned_order: [...order],
    latency_ms: msOf(servedUs),
    best_region: best ?? null,
    best_latency_ms: latencyOf(best),
    gain_ms: msOf(Math.max(0, savedUs)) ?? 0,
    finding,
    evidence,
    networks: all.length,
    latencies: latencies.sort((a, b) => a.latency_ms - b.latency_ms),
    command: null,
    obstacle: null,
  };
}

/** The clients with the key that has the most demand. They have the same key, so the first one stands for all. */
function* withMostDemand(clients: readonly Client[], keyOf: (client: Client) => string | undefined): Steps<readonly [Client, ...Client[]]> {
  const parts = yield* groupInSteps(clients, (client) => keyOf(client) ?? '');
  const sized = yield* mapInSteps(parts.values(), (part) => ({ part, samples: samplesOf(part) }));
  return sized.reduce((a, b) => (b.samples > a.samples ? b : a)).part as [Client];
}
