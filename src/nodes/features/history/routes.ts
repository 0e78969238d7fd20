/** The node at any moment: its whole state, what differs between two moments, and what happened between them. */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import { apiLimits } from '../../../api/http/limits.ts';
import type { Api } from '../../../api/http/server.ts';
import { flag, noQuery, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { momentText, readMoment, readPeriod } from '../../../api/moment-parameter.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { readMetadata } from '../../../cluster/identity/member-metadata.ts';
import { differencesSchema } from '../../../history/differences.ts';
import { featuresOf, featuresSchema } from '../../../history/features.ts';
import { overviewOf, overviewSchema, serviceStatuses } from '../../../history/overview.ts';
import { timelineSchema } from '../../../history/past-timeline.ts';
import { regionSummariesOf, regionSummariesSchema } from '../../../history/region-summaries.ts';
import { SettingError } from '../../../history/what-if/policy-settings.ts';
import { whatIfSchema } from '../../../history/what-if/what-if-result.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { pageLimit, wholeNumber } from '../events/routes.ts';

const hourMs = 3_600_000;
const offsetExpected = 'expected a number from 0 on';

const stateQuery = z.strictObject({
  at: momentText.optional().describe('Moment: a time, `-10m` or a position. Default: now.'),
  service: serviceName.optional().describe('Only this service.'),
  limit: pageLimit.describe('Maximum number of services, and of causes; `totals` counts all.'),
  search: z.string().max(253).optional().describe('Lists only services whose name contains this text.'),
  status: z.enum(serviceStatuses).optional().describe('Lists only services with this worst problem. `problem`: critical or warning.'),
  region: z.string().max(253).optional().describe('Lists only services that use this region.'),
  offset: wholeNumber(offsetExpected)
    .refine((offset) => offset >= 0, offsetExpected)
    .optional()
    .describe('Number of listed services that are skipped. Default: 0.'),
});
const regionsQuery = z.strictObject({ at: stateQuery.shape.at, hosts: flag.describe('Lists the hosts of each region.') });
const rangeQuery = {
  from: momentText.describe('First moment.'),
  to: momentText.optional().describe('Last moment. Default: now.'),
};
const diffQuery = z.strictObject({ ...rangeQuery, limit: pageLimit.describe('Maximum length of each list.') });
const timelineQuery = z.strictObject({
  ...rangeQuery,
  from: momentText.optional().describe('First moment. Default: an hour before the last, or the beginning of the log.'),
  service: serviceName.optional().describe('Only this service.'),
  limit: pageLimit.describe('Maximum number of entries; the newest are returned.'),
});

const whatIfBody = z.strictObject({
  from: momentText.optional().describe('First moment. Default: an hour before the last, or the beginning of the log.'),
  to: momentText.optional().describe('Last moment. Default: now.'),
  set: z
    .record(z.string().max(300), z.json())
    .refine((settings) => Object.keys(settings).length <= 20, 'expected at most 20 settings')
    .describe('Settings by their path, such as `{"failure_threshold": 2}`.'),
  limit: z
    .int()
    .min(1)
    .max(apiLimits.eventsMax)
    .default(apiLimits.eventsDefault)
    .describe('Maximum number of entries of each timeline; the first are returned.'),
});

const withTime = { generated_at: isoTime };

export function historyRoutes(api: Api, context: OverwatchContext): void {
  const { engine, history, generatedAt } = context;

  const stateSchema = routeSchema(
    'Get the whole state at any moment, with the worst problems first',
    stateQuery,
    overviewSchema.extend(withTime),
  );
  api.get('/state', { config: { ...viewerAccess, takesTurns: true }, schema: stateSchema }, async (request) => {
    const { at, limit, ...filter } = request.query;
    const options = { ...filter, servicesMax: limit };
    const { rankings } = context;
    if (at === undefined && filter.service === undefined) await runInSlices(rankings.complete());
    const overview =
      at === undefined
        ? overviewOf(engine.state, { ...options, rankings, causes: await context.causes() })
        : await history(identityOf(request), request.socket, (past) => past.overview(readMoment(at, context), options));
    return { ...overview, generated_at: generatedAt() };
  });

  const regionsRoute = routeSchema('Get the status of all regions at any moment', regionsQuery, regionSummariesSchema.extend(withTime));
  api.get('/state/regions', { config: { ...viewerAccess, takesTurns: true }, schema: regionsRoute }, async (request) => {
    const { at, hosts } = request.query;
    const summaries =
      at === undefined
        ? await runInSlices(regionSummariesOf(engine.state, await context.causes(), hosts))
        : await history(identityOf(request), request.socket, (past) => past.regions(readMoment(at, context), hosts));
    return { ...summaries, generated_at: generatedAt() };
  });

  const featuresRoute = routeSchema('Get which optional features are in use', noQuery, featuresSchema);
  api.get('/features', { config: viewerAccess, schema: featuresRoute }, () => {
    const overwatches = context.gossip?.members().filter(({ meta }) => readMetadata(meta)?.role === 'overwatch') ?? [];
    return featuresOf(engine.state, overwatches.length > 1);
  });

  const diffSchema = routeSchema('Get what differs between two moments', diffQuery, differencesSchema.extend(withTime));
  api.get('/diff', { config: { ...viewerAccess, takesTurns: true }, schema: diffSchema }, async (request) => {
    const { from, to = 'now', limit } = request.query;
    const [first, last] = [readMoment(from, context), readMoment(to, context, 'end')];
    const differences = await history(identityOf(request), request.socket, (past) => past.differences(first, last, limit));
    return { ...differences, generated_at: generatedAt() };
  });

  const timelineRoute = routeSchema(
    'Get changed answers with their causes, and requests of people and tools',
    timelineQuery,
    timelineSchema.extend(withTime),
  );
  api.get('/timeline', { config: { ...viewerAccess, takesTurns: true }, schema: timelineRoute }, async (request) => {
    const { from, to, service, limit } = request.query;
    const [first, last] = await readPeriod({ from, to, length: hourMs }, context);
    const timeline = await history(identityOf(request), request.socket, (past) =>
      past.timeline(first, last, { service, entriesMax: limit }),
    );
    return { ...timeline, generated_at: generatedAt() };
  });

  const whatIfRoute = {
    summary: 'Compare past answers with those under other settings',
    body: whatIfBody,
    querystring: noQuery,
    response: responses(whatIfSchema.extend(withTime)),
  };
  api.post('/what-if', { config: { ...viewerAccess, takesTurns: true }, schema: whatIfRoute }, async (request) => {
    const { from, to, set, limit } = request.body;
    const [first, last] = await readPeriod({ from, to, length: hourMs }, context);
    try {
      const result = await history(identityOf(request), request.socket, (past) => past.whatIf(first, last, set, limit));
      return { ...result, generated_at: generatedAt() };
    } catch (error) {
      if (error instanceof SettingError) throw new ApiError('request-invalid', error.message, error.remedy);
      throw error;
    }
  });
}
