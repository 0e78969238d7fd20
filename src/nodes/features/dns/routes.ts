/** The DNS queries of the last minutes, by service and answer. */
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { familyOf } from '../../../projections/answers/address-family.ts';
import type { AnsweredQueries, QueryMix } from '../../../projections/clients/query-mix.ts';

/** Those with the most queries; `queries` counts all. */
const namesMax = 1_000;

const count = z.int().nonnegative();
const answerSchema = z.strictObject({
  address: z.string().describe('First address of the answer, to which clients usually connect.'),
  region: z
    .string()
    .nullable()
    .optional()
    .describe('Client region of the answer; null: the default answer. Omitted: all clients get the same.'),
  queries: count,
  share: z.number().min(0).max(1).describe('Share of the queries for the same name and address family.'),
});
const answer = z.strictObject({
  seconds: count.describe('Period in which the queries arrived: at most five minutes.'),
  queries: count.describe('Queries that this node answered with addresses of services.'),
  services: z
    .array(z.strictObject({ name: z.string().describe('Service or alias.'), queries: count, answers: z.array(answerSchema) }))
    .describe(`The ${namesMax} names with the most queries.`),
  generated_at: isoTime,
});

export function trafficRoutes(api: Api, { generatedAt }: RouteContext, recentQueries: () => QueryMix): void {
  const trafficRoute = routeSchema('Show recent DNS queries by service and answer', noQuery, answer);
  api.get('/traffic', { config: viewerAccess, schema: trafficRoute }, () => {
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
