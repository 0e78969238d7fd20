/** Changed answers as routing decisions, in the format of the original. */

import type { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { readPeriod } from '../../../api/moment-parameter.ts';
import { type decisionSchema, listRoutingDecisions } from '../../../api/operations/original-api/routing-decisions.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { hourMs } from '../../../base/values/duration.ts';
import type { PastTimeline } from '../../../history/past-timeline.ts';

export function routingDecisionRoutes(api: Api, context: OverwatchContext): void {
  const { history, generatedAt } = context;

  serve(api, listRoutingDecisions, async (request) => {
    const { start_time: from, end_time: to, domain, limit } = request.query;
    const [first, last] = await readPeriod({ from, to, length: hourMs }, context);
    const timeline = await history(identityOf(request), request.socket, (past) =>
      past.timeline(first, last, { service: domain, answersOnly: true, entriesMax: limit }),
    );
    const found = timeline.entries.flatMap((entry) => (entry.kind === 'answer' ? [encodeDecision(entry)] : []));
    return { decisions: found.reverse(), total: found.length + timeline.omitted, generated_at: generatedAt() };
  });
}

type AnswerEntry = Extract<PastTimeline['entries'][number], { readonly kind: 'answer' }>;

function encodeDecision({ at, service, before, after, cause }: AnswerEntry): z.output<typeof decisionSchema> {
  const shown = Object.values(after ?? {});
  const family = shown.find((each) => !each?.nodata) ?? shown[0];
  const whenHealthy = before === null ? 'success' : 'failover';
  const outcome = family?.tier === 'healthy' ? whenHealthy : 'fallback';
  // All changes of a service at one moment are one entry.
  return {
    id: `${Date.parse(at)}-${service}`,
    timestamp: at,
    domain: service,
    selected_server: family?.addresses[0]?.address ?? '',
    outcome,
    reason: cause.text,
  };
}
