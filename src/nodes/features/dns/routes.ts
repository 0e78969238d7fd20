/** The DNS queries of the last minutes, by service and answer. */
import type { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { type answerSchema, getRecentTraffic, namesMax } from '../../../api/operations/recent-traffic.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { familyOf } from '../../../projections/answers/address-family.ts';
import type { AnsweredQueries, QueryMix } from '../../../projections/clients/query-mix.ts';

export function trafficRoutes(api: Api, { generatedAt }: RouteContext, recentQueries: () => QueryMix): void {
  serve(api, getRecentTraffic, () => {
    const { seconds, queries, names } = recentQueries();
    const services = Array.from(names, ([name, answers]) => ({ name, queries: totalOf(answers), answers }));
    services.sort((a, b) => b.queries - a.queries || (a.name < b.name ? -1 : 1));
    return {
      seconds,
      queries,
      services: services.slice(0, namesMax).map((service) => ({ ...service, answers: encodeAnswers(service.answers) })),
      generated_at: generatedAt(),
    };
  });
}

function totalOf(answers: readonly AnsweredQueries[]): number {
  return answers.reduce((sum, { queries }) => sum + queries, 0);
}

function encodeAnswers(answers: readonly AnsweredQueries[]): z.output<typeof answerSchema>[] {
  const totals = {
    A: totalOf(answers.filter(({ address }) => familyOf(address) === 'A')),
    AAAA: totalOf(answers.filter(({ address }) => familyOf(address) === 'AAAA')),
  };
  return [...answers]
    .sort((a, b) => b.queries - a.queries)
    .map(({ address, region, queries }) => ({
      address,
      ...(region !== undefined && { region }),
      queries,
      share: queries / totals[familyOf(address)],
    }));
}
