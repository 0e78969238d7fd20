/** The recorded DNS queries of all overwatches, in steps of time. */

import { ApiError, shortened } from '../../../api/http/errors.ts';
import { inSlices } from '../../../api/http/long-lists.ts';
import type { Api } from '../../../api/http/server.ts';
import { inOrder, readTime } from '../../../api/moment-parameter.ts';
import { getTrafficHistory, stepsDefault } from '../../../api/operations/history/traffic.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { hourMs } from '../../../base/values/duration.ts';
import type { RecordedTraffic } from '../../../history/traffic/all-overwatches.ts';
import { providerZoneOf } from '../../../projections/configuration/provider-zone.ts';

export function trafficHistoryRoutes(api: Api, { engine, clock }: RouteContext, traffic: Pick<RecordedTraffic, 'history'>): void {
  function serviceOf(text: string): string {
    const [active, name] = [engine.state.configuration, text.toLowerCase().replace(/\.$/, '')];
    const service = active?.aliases.get(name) ?? name;
    if (active?.domains.has(service)) return service;
    throw new ApiError('unknown-service', `there is no name ${shortened(text)}`, 'GET /api/v1/services lists the names');
  }

  serve(api, getTrafficHistory, async ({ query }) => {
    const now = clock.now();
    const fixed = { clock: { ...clock, now: () => now } };
    const to = Math.max(0, query.to === undefined ? now : readTime(query.to, fixed, 'end'));
    const from = Math.max(0, query.from === undefined ? to - hourMs : readTime(query.from, fixed));
    inOrder({ at: from }, { at: to });
    const service = query.service === undefined ? undefined : serviceOf(query.service);
    const history = await traffic.history({
      period: [from, to],
      steps: query.steps ?? stepsDefault,
      service,
      isOnlyThisNode: query.only_this_node,
    });
    const isAtProvider = providerZoneOf(engine.state.configuration?.configuration) !== undefined;
    return { ...history, steps: inSlices(history.steps), ...(isAtProvider && { zone_at_provider: true as const }) };
  });
}
