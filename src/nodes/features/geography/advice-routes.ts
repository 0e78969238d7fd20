/** The advice about providers and countries, and their move. The rows of a name are computed once for each survey, however many pages ask for them. */
import { executeOrDryRun } from '../../../api/execute-command.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { getClientAdvice } from '../../../api/operations/client-advice.ts';
import { movePlace } from '../../../api/operations/geography.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { hasAsns } from '../../../dns/geography/databases.ts';
import type { Geography } from '../../../dns/geography/geography.ts';
import { type AdviceRows, adviceRows } from '../../../history/advice/advice-rows.ts';
import type { GroupLearner, Survey } from '../../../inputs/latency/group-learner.ts';
import { locatedServicesOf } from '../../../inputs/latency/network-reader.ts';
import type { Time } from '../../../platform/host/time.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { answerOf as answerInState, type ServiceAnswer } from '../../../projections/answers/answers.ts';
import { inactiveRegionsOf } from '../../../projections/answers/client-answers.ts';
import { databaseSettingsOf } from '../../../projections/clients/geo-mappings.ts';
import { learnedServicesOf } from '../../../projections/clients/latencies.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';
import { type LatencyRule, latencyRules } from '../../../projections/routing/learned-latency.ts';

export interface AdviceSources {
  readonly time: Time;
  readonly geography: Geography;
  readonly learner: GroupLearner;
  readonly answerOf: (service: string) => ServiceAnswer | undefined;
  /** The answers that a rule has decided since the start. */
  readonly decidedBy: (rule: LatencyRule) => number;
}

const servicesMax = 1_000;
/** Names whose rows are kept. */
const keptMax = 4;

export function adviceRoute(api: Api, { engine, generatedAt }: RouteContext, sources: AdviceSources): void {
  const { time, geography, learner, answerOf, decidedBy } = sources;
  let kept: { readonly survey: Survey; readonly service: string; readonly rows: Promise<AdviceRows> }[] = [];

  function rowsOf(survey: Survey | undefined, active: ActiveConfiguration, service = ''): AdviceRows | Promise<AdviceRows> {
    const domain = active.domains.get(service);
    if (survey === undefined || domain === undefined) return { providers: [], countries: [] };
    kept = kept.filter((each) => each.survey === survey).slice(-keptMax);
    const known = kept.find((each) => each.service === service);
    if (known !== undefined) return known.rows;
    const rows = runInSlices(time, adviceRows(survey, { active, domain, answer: answerOf(service) }), 1);
    kept.push({ survey, service, rows });
    return rows;
  }

  serve(api, getClientAdvice, async ({ query }) => {
    const survey = await learner.currentSurvey();
    const active = engine.state.configuration as ActiveConfiguration;
    const services = locatedServicesOf(active);
    const { service = services[0] } = query;
    if (service !== undefined && !services.includes(service)) throw withoutAdvice(active, service);
    const domain = active.domains.get(service ?? '');
    const { providers, countries } = await rowsOf(survey, active, service);
    // The answers of the table lack their servers.
    const answer = answerInState(engine.state, service ?? '');
    return {
      service: service ?? null,
      algorithm: domain?.routing_algorithm ?? null,
      services: services.slice(0, servicesMax),
      regions: (domain?.regions ?? []).map((name) => ({ name, coordinates: active.regions.get(name)?.coordinates ?? null })),
      inactive_regions: answer === undefined ? [] : [...inactiveRegionsOf(answer)],
      networks: survey?.networks.length ?? 0,
      ...figuresOf(survey, decidedBy),
      missing: missingOf(active, geography, survey),
      providers: providers.slice(0, query.limit),
      provider_count: providers.length,
      countries: [...countries],
      generated_at: generatedAt(),
    };
  });
}

/** The advice and this route know the countries of a provider from the same survey, so the node accepts each command that it advises. */
export function movePlaceRoute(api: Api, context: RouteContext, learner: GroupLearner): void {
  serve(api, movePlace, (request) => {
    const { params, query, body } = request;
    const place = params.place.toUpperCase();
    const asn = Number(place.slice(2));
    const moved = asn === 0 ? { place } : { place: asn, countries: learner.lastSurvey()?.providers.countriesOf(asn) };
    const command = { kind: 'movePlace', ...moved, region: body.region, force: query.force } as const;
    return executeOrDryRun(context, request, command, () => ({ place, region: body.region }));
  });
}

function withoutAdvice({ domains }: ActiveConfiguration, service: string): ApiError {
  const algorithm = domains.get(service)?.routing_algorithm;
  const remedy = 'use a name with geolocation or learned_latency';
  if (algorithm === undefined) return new ApiError('unknown-service', `there is no name ${service}`, remedy);
  return new ApiError('latency-unused', `${service} has the algorithm ${algorithm}, which does not select regions by the client`, remedy);
}

/** Answers are counted by rule and not by network, so each rule gets the mean saving of the networks that it applies to. */
function figuresOf(
  survey: Survey | undefined,
  decidedBy: AdviceSources['decidedBy'],
): { measured_share: number | null; saved_ms: number | null } {
  const all = latencyRules.reduce((sum, rule) => sum + decidedBy(rule), 0);
  const [byNetwork, byGroup] = [decidedBy('network'), decidedBy('prefix') + decidedBy('provider')];
  const measured = byNetwork + byGroup;
  const savedUs = survey && byNetwork * survey.savings.networks.savedUs + byGroup * survey.savings.groups.savedUs;
  return {
    measured_share: all === 0 ? null : Math.min(1, measured / all),
    saved_ms: savedUs === undefined || measured === 0 ? null : Math.round(savedUs / measured / 100) / 10,
  };
}

function missingOf(active: ActiveConfiguration, { databases = {} }: Geography, survey: Survey | undefined): string[] {
  if (locatedServicesOf(active).length === 0)
    return ['No name selects regions by the client. Set routing_algorithm: learned_latency or geolocation.'];
  const files = databaseSettingsOf(active.configuration);
  if (files.some((setting) => databases[setting] === undefined)) return ['A location database is not loaded. Run opengslb status.'];
  const learns = learnedServicesOf(active).length > 0;
  const sentences: readonly (readonly [boolean, string])[] = [
    [
      !survey?.networks.length,
      'No client network has a measurement that counts. Run agents with latency_learning.enabled: true in each region.',
    ],
    [!files.includes('database_path'), 'Countries are unknown. Set overwatch.geolocation.database_path.'],
    [!hasAsns(databases, files), 'Providers are unknown. Set overwatch.geolocation.asn_database_path.'],
    [
      !learns,
      'Clients are measured only in the region that they get. Set routing_algorithm: learned_latency for one name, which explores.',
    ],
  ];
  return sentences.flatMap(([applies, sentence]) => (applies ? sentence : []));
}
