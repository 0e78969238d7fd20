/** The history of monitors in a period: uptime, response times and incidents. */
import type { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, shortened } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { inOrder, readTime } from '../../../api/moment-parameter.ts';
import { getUptime, listIncidents, listUptime, type periodQuery } from '../../../api/operations/monitors/uptime.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { dayMs } from '../../../base/values/duration.ts';
import type { Uptime } from '../../../history/uptime/monitor-uptime.ts';
import type { Period } from '../../../history/uptime/timeline.ts';

const daysMax = 367;

export function uptimeRoutes(api: Api, { engine, clock, scans }: RouteContext, uptime: Uptime): void {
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

  serve(api, listUptime, (request) => {
    const [ids, period] = [[...engine.state.monitors.keys()], periodOf(request.query)];
    return scans.run(identityOf(request), request.socket, (pause) => uptime.strips(ids, period, request.query.steps ?? 1, pause));
  });

  serve(api, getUptime, (request) => {
    const [id, period] = [known(request.params.id), periodOf(request.query)];
    return scans.run(identityOf(request), request.socket, (pause) => uptime.of(id, period, request.query.steps ?? 1, pause));
  });

  serve(api, listIncidents, (request) => {
    const [id, period] = [known(request.params.id), periodOf(request.query)];
    return scans.run(identityOf(request), request.socket, (pause) => uptime.incidents(id, period, pause));
  });
}
