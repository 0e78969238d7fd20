/** Services with their active tiers, and the explanation of the answers of one. */

import type { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import type { Rows } from '../../../api/http/long-lists.ts';
import type { Api } from '../../../api/http/server.ts';
import { readMoment } from '../../../api/moment-parameter.ts';
import { getAnswers } from '../../../api/operations/answers.ts';
import { clientNetwork } from '../../../api/operations/client-network.ts';
import { listServices, type serviceSchema } from '../../../api/operations/services.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { serviceName } from '../../../base/values/scalars.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import { waitingRejection } from '../../../commands/kubernetes/waiting-names.ts';
import { encodeFamilies } from '../../../history/encode-answers.ts';
import { encodeServed } from '../../../history/encode-served.ts';
import { describeService, explainService } from '../../../history/explanation.ts';
import { momentName } from '../../../history/moments/moment.ts';
import { answerOf, type ServiceAnswer } from '../../../projections/answers/answers.ts';
import { activeFallbackOf, shownFamilies } from '../../../projections/answers/client-answers.ts';
import { dnsAnswerOf } from '../../../projections/answers/dns-answer.ts';
import { servicesOf } from '../../../projections/configuration/configuration.ts';
import { wildcardsAbove } from '../../../projections/configuration/wildcards.ts';

const shortListMax = 100;

const clientQuery = clientNetwork.optional().describe('Client address or network whose answer is explained.');
const getAnswersForNetwork = { ...getAnswers, query: getAnswers.query.safeExtend({ client: clientQuery }) };

export function serviceRoutes(api: Api, context: OverwatchContext): void {
  const { engine, geography, dnsNames, history, log, generatedAt, servedZone } = context;
  serve(api, listServices, ({ query }) => {
    const { state } = engine;
    const all = [...servicesOf(state.configuration)];
    const wanted = query.names && new Set(query.names.map((name) => serviceName.safeParse(name).data));
    const listed = all.filter((name) => wanted?.has(name) ?? true).slice(0, query.limit);
    const served = servedZone?.current();
    function* services(): Rows<z.output<typeof serviceSchema>> {
      for (const name of listed) {
        // Undefined: it was removed meanwhile.
        const answer = answerOf(state, name);
        yield answer && {
          ...encodeService(context, answer),
          ...encodeServed(served, name),
          ...(query.answers && { families: encodeFamilies(dnsAnswerOf(state, answer)) }),
        };
      }
    }
    // Long lists wait for each other, and a short one must not.
    const rows = listed.length > shortListMax ? services() : [...services()].filter((row) => row !== undefined);
    return { services: rows, ...((query.names ?? query.limit) !== undefined && { total: all.length }), generated_at: generatedAt() };
  });

  serve(api, getAnswersForNetwork, async (request) => {
    const { service } = request.params;
    const { at, client, selection: value } = request.query;
    const explainedClient =
      client === undefined ? undefined : { network: client, selection: value === undefined ? undefined : Number(value) };
    const { state } = engine;
    const explained = { state, geography, dnsNameProblems: dnsNames.problems };
    const explainPast = (name: string, moment: string) =>
      history(identityOf(request), request.socket, (past) => past.explain(readMoment(moment, context), name, explainedClient));
    const explanation = at === undefined ? explainService(explained, service, explainedClient) : await explainPast(service, at);
    if (explanation === undefined && at !== undefined) {
      // Each question replays the log, so only a wildcard that still exists is looked up.
      const wildcard = wildcardsAbove(service).find((name) => name !== service && state.configuration?.domains.has(name));
      const hadWildcard = wildcard !== undefined && (await explainPast(wildcard, at)) !== undefined;
      const detail = hadWildcard ? `, but the wildcard ${wildcard}` : `; the log begins at ${formatTime(log.oldest.at)}`;
      throw new ApiError(
        'unknown-service',
        `there was no name ${service} at ${momentName(readMoment(at, context))}${detail}`,
        'GET /api/v1/state?at= lists the names of a moment',
      );
    }
    if (explanation === undefined) throw rejectionError(waitingRejection(state, service) ?? unknownService(state, service));
    const served = at === undefined ? servedZone?.current() : undefined;
    return {
      ...explanation,
      ...encodeServed(served, served?.recordsOf(service) ? service : explanation.name),
      generated_at: generatedAt(),
    };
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
  const [kept = 0, ejected = 0] = ['kept', 'outlier'].map(
    (wanted) => answer.candidates.filter((each) => each.tier === 'healthy' && each.servers.some(({ rule }) => rule === wanted)).length,
  );
  return {
    ...describeService({ state: context.engine.state, dnsNameProblems: context.dnsNames.problems }, answer),
    tiers: Object.fromEntries(tiers),
    ...(isNodata && { nodata: true }),
    ...(cname !== undefined && { active_fallback_cname: cname }),
    candidates,
    ...(kept > 0 && { kept }),
    ...(ejected > 0 && { ejected }),
    servers,
  };
}
