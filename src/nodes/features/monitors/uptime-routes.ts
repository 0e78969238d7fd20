/** The history of monitors in a period: uptime, response times and incidents. */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, shortened } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { inOrder, momentText, readTime } from '../../../api/moment-parameter.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { incidentsSchema, stripsSchema, type Uptime, uptimeSchema } from '../../../history/uptime/monitor-uptime.ts';
import { dayMs, type Period } from '../../../history/uptime/timeline.ts';

const daysMax = 367;
const stepsMax = 400;

const periodQuery = z.strictObject({
  from: momentText.optional().describe('Default: a day before `to`.'),
  to: momentText.optional().describe('Default: now.'),
});
const stepsQuery = periodQuery.extend({
  steps: z
    .string()
    .refine((text) => /^[1-9]\d*$/.test(text) && Number(text) <= stepsMax, `expected a number from 1 to ${stepsMax}`)
    .transform(Number)
    .optional()
    .describe('Number of equal parts of the period. Default: 1.'),
});
const params = z.strictObject({ id: z.string().min(1) });

export function uptimeRoutes(api: Api, { engine, clock, scans }: RouteContext, uptime: Uptime): void {
  const config = { ...viewerAccess, takesTurns: true };

  function periodOf(query: z.output<typeof periodQuery>): Period {
    const now = clock.now();
    const fixed = { clock: { ...clock, now: () => now } };
    const to = query.to === undefined ? now : readTime(query.to, fixed, 'end');
    const from = query.from === undefined ? Math.max(0, to - dayMs) : readTime(query.from, fixed);
    inOrder({ at: from }, { at: to });
    if (to - from <= daysMax * dayMs) return [from, to];
    throw new ApiError('request-invalid', 'the period is longer than a year', 'request each year on its own');
  }

  function known(id: string): string {
    if (engine.state.monitors.has(id)) return id;
    throw new ApiError('unknown-monitor', `there is no monitor ${shortened(id)}`, 'GET /api/v1/monitors lists the monitors');
  }

  const all = routeSchema('List the uptime of all monitors', stepsQuery, stripsSchema);
  api.get('/uptime', { config, schema: all }, (request) => {
    const [ids, period] = [[...engine.state.monitors.keys()], periodOf(request.query)];
    return scans.run(identityOf(request), request.socket, (pause) => uptime.strips(ids, period, request.query.steps ?? 1, pause));
  });

  const one = { summary: 'Get uptime and response times of a monitor', params, querystring: stepsQuery, response: responses(uptimeSchema) };
  api.get('/monitors/:id/uptime', { config, schema: one }, (request) => {
    const [id, period] = [known(request.params.id), periodOf(request.query)];
    return scans.run(identityOf(request), request.socket, (pause) => uptime.of(id, period, request.query.steps ?? 1, pause));
  });

  const incidents = { summary: 'List incidents of a monitor', params, querystring: periodQuery, response: responses(incidentsSchema) };
  api.get('/monitors/:id/incidents', { config, schema: incidents }, (request) => {
    const [id, period] = [known(request.params.id), periodOf(request.query)];
    return scans.run(identityOf(request), request.socket, (pause) => uptime.incidents(id, period, pause));
  });
}
