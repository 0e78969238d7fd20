/** Figures of this node, now and at earlier moments, in the format of the original. */

import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { readPeriod } from '../../../api/moment-parameter.ts';
import { getMetricsHistory, getMetricsOverview } from '../../../api/operations/original-api/node-metrics.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { collectServerRows } from '../../../api/server-rows.ts';
import { hourMs } from '../../../base/values/duration.ts';
import { figuresOf } from '../../../history/counts-over-time.ts';
import { timeOf } from '../../../history/moments/find-position.ts';
import { effectiveStatusOf } from '../../../projections/servers/effective-status.ts';
import { nodeFigures } from './node-routes.ts';

export function nodeMetricsRoutes(api: Api, context: OverwatchContext): void {
  const { engine, history, log, generatedAt } = context;
  const figures = nodeFigures(context);

  serve(api, getMetricsOverview, async () => {
    const { state } = engine;
    const statuses = await collectServerRows(context, (server) => effectiveStatusOf(state, server).status);
    return {
      overview: {
        timestamp: generatedAt(),
        ...figures(),
        ...figuresOf(state, statuses),
        dnssec_enabled: state.configuration?.configuration.overwatch.dnssec.enabled ?? false,
        gossip_enabled: context.gossip !== undefined,
      },
    };
  });

  serve(api, getMetricsHistory, async (request) => {
    const { start_time: from, end_time: to, points: count } = request.query;
    const [first, last] = await readPeriod({ from, to, length: hourMs }, context);
    const range = { from: await timeOf(log, first), to: await timeOf(log, last), count };
    const found = await history(identityOf(request), request.socket, (past) => past.figures(range));
    return { history: [...found], generated_at: generatedAt() };
  });
}
