/** The recorded DNS queries of all overwatches, in steps of time. */
import { z } from 'zod';
import { ApiError, shortened } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { flag, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { inOrder, momentText, readTime } from '../../../api/moment-parameter.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { type RecordedTraffic, stepsMax } from '../../../history/traffic/all-overwatches.ts';
import { hourMs } from '../../../history/traffic/series.ts';
import { trafficHistorySchema } from '../../../history/traffic/shapes.ts';

const stepsDefault = 120;

const historyQuery = z.strictObject({
  from: momentText.optional().describe('Default: an hour before `to`.'),
  to: momentText.optional().describe('Default: now.'),
  steps: z
    .string()
    .refine((text) => /^[1-9]\d*$/.test(text) && Number(text) <= stepsMax, `expected a number from 1 to ${stepsMax}`)
    .transform(Number)
    .optional()
    .describe(`The period is divided into at most this many steps, and one more for its edges. Default: ${stepsDefault}.`),
  service: z.string().min(1).max(255).optional().describe('A service, or one of its aliases. Default: all queries.'),
  only_this_node: flag.describe('Whether the queries of peers are omitted.'),
});

export function trafficHistoryRoutes(api: Api, { engine, clock }: RouteContext, traffic: Pick<RecordedTraffic, 'history'>): void {
  function serviceOf(text: string): string {
    const [active, name] = [engine.state.configuration, text.toLowerCase().replace(/\.$/, '')];
    const service = active?.aliases.get(name) ?? name;
    if (active?.domains.has(service)) return service;
    throw new ApiError('unknown-service', `there is no service ${shortened(text)}`, 'GET /api/v1/services lists the services');
  }

  const schema = routeSchema('Show DNS queries over time, by region', historyQuery, trafficHistorySchema);
  api.get('/traffic/history', { config: viewerAccess, schema }, ({ query }) => {
    const now = clock.now();
    const fixed = { clock: { ...clock, now: () => now } };
    const to = Math.max(0, query.to === undefined ? now : readTime(query.to, fixed, 'end'));
    const from = Math.max(0, query.from === undefined ? to - hourMs : readTime(query.from, fixed));
    inOrder({ at: from }, { at: to });
    const service = query.service === undefined ? undefined : serviceOf(query.service);
    return traffic.history({ period: [from, to], steps: query.steps ?? stepsDefault, service, isOnlyThisNode: query.only_this_node });
  });
}
