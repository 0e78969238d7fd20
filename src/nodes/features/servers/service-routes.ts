/** Services with their active tiers, and the explanation of the answers of one. */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { flag, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { momentText, readMoment } from '../../../api/moment-parameter.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import { encodeFamilies, familiesSchema, nodata, tier } from '../../../history/answer-shapes.ts';
import { networkOfClient } from '../../../history/client-location.ts';
import { describeService, explainService, explanationSchema, serviceDescription } from '../../../history/explanation.ts';
import { momentName } from '../../../history/moments/moment.ts';
import { answerOf, type ServiceAnswer } from '../../../projections/answers/answers.ts';
import { activeFallbackOf, shownFamilies } from '../../../projections/answers/client-answers.ts';
import { dnsAnswerOf } from '../../../projections/answers/dns-answer.ts';
import { servicesOf } from '../../../projections/configuration/configuration.ts';

/** An address or a network; the canonical text is always a network. */
export const clientNetwork = z.string().transform((text, context) => {
  const network = networkOfClient(text);
  if (network !== undefined) return network;
  const message = 'expected an address or a network of clients, such as 192.0.2.7 or 2001:db8::/56';
  context.issues.push({ code: 'custom', input: text, message });
  return z.NEVER;
});

const count = z.int().nonnegative();
const serviceSchema = z.strictObject({
  ...serviceDescription,
  tiers: z
    .strictObject({ A: tier.nullable().optional(), AAAA: tier.nullable().optional() })
    .describe(
      'Active tier of its servers. null: none, clients receive SERVFAIL, or NODATA with `nodata`, unless it is `behind` a wildcard. Omitted: no address of that family.',
    ),
  nodata: nodata.optional(),
  active_fallback_cname: z.string().optional().describe('No server is available, and clients receive a CNAME to this name.'),
  candidates: z
    .strictObject({ healthy: count, draining: count, unknown: count, unhealthy: count, excluded: count })
    .describe('Number of addresses by tier; `excluded` addresses are not returned.'),
  servers: count.describe('Number of servers. Several ports of one address are one candidate.'),
  families: familiesSchema.optional().describe('With `answers=true`: what clients receive.'),
});

const listQuery = z.strictObject({ answers: flag.describe('Adds `families` to each service.') });

const answersQuery = z
  .strictObject({
    at: momentText.optional().describe('Moment: a time, `-10m` or a position. Default: now.'),
    client: clientNetwork.optional().describe('Client address or network whose answer is explained.'),
    selection: z
      .string()
      .regex(/^\d{1,15}$/, 'expected a whole number')
      .optional()
      .describe('`selection` of an entry of `dns.query_log`: returns the answer that it selected.'),
  })
  .refine(({ client, selection: value }) => value === undefined || client !== undefined, 'selection requires client');

const answersAnswer = explanationSchema.extend({ generated_at: isoTime });

export function serviceRoutes(api: Api, context: OverwatchContext): void {
  const { engine, geography, dnsNames, history, log, generatedAt } = context;
  const listAnswer = z.strictObject({ services: z.array(serviceSchema), generated_at: isoTime });
  const servicesRoute = routeSchema('List services with their active tier and candidates', listQuery, listAnswer);
  api.get('/services', { config: viewerAccess, schema: servicesRoute }, ({ query }) => {
    const { state } = engine;
    const services = [...servicesOf(state.configuration)].map((name) => {
      const answer = answerOf(state, name) as ServiceAnswer;
      return { ...encodeService(context, answer), ...(query.answers && { families: encodeFamilies(dnsAnswerOf(state, answer)) }) };
    });
    return { services, generated_at: generatedAt() };
  });

  const schema = {
    summary: 'Get the DNS answers of a service with an explanation',
    params: z.strictObject({ service: serviceName }),
    querystring: answersQuery,
    response: responses(answersAnswer),
  };
  api.get('/services/:service/answers', { config: { ...viewerAccess, takesTurns: true }, schema }, async (request) => {
    const { service } = request.params;
    const { at, client, selection: value } = request.query;
    const explainedClient =
      client === undefined ? undefined : { network: client, selection: value === undefined ? undefined : Number(value) };
    const { state } = engine;
    const explained = { state, geography, dnsNameProblems: dnsNames.problems };
    const explanation =
      at === undefined
        ? explainService(explained, service, explainedClient)
        : await history(identityOf(request), request.socket, (past) => past.explain(readMoment(at, context), service, explainedClient));
    if (explanation === undefined && at !== undefined)
      throw new ApiError(
        'unknown-service',
        `there was no service ${service} at ${momentName(readMoment(at, context))}; the log begins at ${formatTime(log.oldest.at)}`,
        'GET /api/v1/state?at= lists the services of a moment',
      );
    if (explanation === undefined) throw rejectionError(unknownService(state, service));
    return { ...explanation, generated_at: generatedAt() };
  });
}

function encodeService(context: OverwatchContext, answer: ServiceAnswer): z.output<typeof serviceSchema> {
  const shown = shownFamilies(answer);
  const tiers = shown.map(([family, { tier = null }]) => [family, tier]);
  const cname = answer.behind === undefined ? activeFallbackOf(answer) : undefined;
  const isNodata = answer.behind === undefined && shown.some(([, { tier, answerSet }]) => tier === undefined && answerSet.isNodata);
  const candidates = { healthy: 0, draining: 0, unknown: 0, unhealthy: 0, excluded: 0 };
  for (const candidate of answer.candidates) candidates[candidate.tier ?? 'excluded'] += 1;
  const servers = answer.candidates.reduce((sum, candidate) => sum + candidate.servers.length, 0);
  return {
    ...describeService({ state: context.engine.state, dnsNameProblems: context.dnsNames.problems }, answer),
    tiers: Object.fromEntries(tiers),
    ...(isNodata && { nodata: true }),
    ...(cname !== undefined && { active_fallback_cname: cname }),
    candidates,
    servers,
  };
}
