/** Changed answers as routing decisions, in the format of the original. */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { momentText, readPeriod } from '../../../api/moment-parameter.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import type { PastTimeline } from '../../../history/past-timeline.ts';
import { pageLimit } from '../events/routes.ts';

const hourMs = 3_600_000;

const decisionSchema = z.strictObject({
  id: z.string(),
  timestamp: isoTime,
  domain: z.string(),
  selected_server: z.string().describe('First address of the new answer; empty: none.'),
  outcome: z.enum(['success', 'failover', 'fallback']).describe('`failover`: other servers than before. `fallback`: no server is healthy.'),
  reason: z.string(),
});

export function routingDecisionRoutes(api: Api, context: OverwatchContext): void {
  const { history, generatedAt } = context;

  const query = z.strictObject({
    start_time: momentText.optional().describe('Default: an hour before the end, or the beginning of the log.'),
    end_time: momentText.optional().describe('Default: now.'),
    domain: serviceName.optional(),
    limit: pageLimit,
  });
  const decisions = z.strictObject({
    decisions: z.array(decisionSchema),
    total: z.int().describe('Decisions in this period.'),
    generated_at: isoTime,
  });
  const schema = routeSchema('List changed answers (route of the original)', query, decisions);
  api.get('/routing/decisions', { config: { ...viewerAccess, takesTurns: true }, schema }, async (request) => {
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
  const outcome = family?.tier !== 'healthy' ? 'fallback' : before === null ? 'success' : 'failover';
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
