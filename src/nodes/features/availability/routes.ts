/** Outages, and when services were available, as this overwatch saw them. */
import type { FastifyRequest } from 'fastify';
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { inOrder, momentText, readPeriod } from '../../../api/moment-parameter.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { availabilityIn, outagesIn } from '../../../history/availability/availability.ts';
import { availabilitySchema, outagesSchema } from '../../../history/availability/availability-shapes.ts';
import { timeOf } from '../../../history/moments/find-position.ts';
import { wholeNumber } from '../events/routes.ts';

const hourMs = 3_600_000;
const servicesMax = 100;
const stepsMax = 500;
const stepsExpected = `expected a number from 1 to ${stepsMax}`;

const periodQuery = z.strictObject({
  from: momentText.optional().describe('First moment. Default: an hour before the last, or the beginning of the log.'),
  to: momentText.optional().describe('Last moment. Default: now.'),
});
const availabilityQuery = periodQuery.extend({
  services: z
    .string()
    .transform((names) => names.split(','))
    .pipe(z.array(serviceName).max(servicesMax, `expected at most ${servicesMax} services`))
    .describe(`Up to ${servicesMax} names, separated by commas. One that did not exist has no data.`),
  steps: wholeNumber(stepsExpected)
    .refine((steps) => steps >= 1 && steps <= stepsMax, stepsExpected)
    .default(60)
    .describe('Number of letters of each strip.'),
});
const withTime = { generated_at: isoTime };

export function availabilityRoutes(api: Api, context: OverwatchContext): void {
  const { availability, history, log, clock, generatedAt } = context;
  const config = { ...viewerAccess, takesTurns: true };

  async function read(request: FastifyRequest, query: z.output<typeof periodQuery>) {
    const moments = await readPeriod({ ...query, length: hourMs }, context);
    const [from, to] = (await Promise.all(moments.map(async (each) => Math.min(await timeOf(log, each), clock.now())))) as [number, number];
    inOrder({ at: from }, { at: to });
    const records = await availability.recordsSince(from, (first, last) =>
      history(identityOf(request), request.socket, (past) => past.availability(first, last)),
    );
    return { records, range: { from, to } };
  }

  const outagesRoute = routeSchema('Get outages, one for each cause', periodQuery, outagesSchema.extend(withTime));
  api.get('/outages', { config, schema: outagesRoute }, async (request) => {
    const { records, range } = await read(request, request.query);
    return { ...outagesIn(records, range), generated_at: generatedAt() };
  });

  const availabilityRoute = routeSchema('Get when services had healthy servers', availabilityQuery, availabilitySchema.extend(withTime));
  api.get('/availability', { config, schema: availabilityRoute }, async (request) => {
    const { services, steps } = request.query;
    const { records, range } = await read(request, request.query);
    return { ...availabilityIn(records, services, range, steps), generated_at: generatedAt() };
  });
}
