/** Figures of this node, now and at earlier moments, in the format of the original. */
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { momentText, readPeriod } from '../../../api/moment-parameter.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { figuresOf, figuresSchema, pastFiguresSchema } from '../../../history/figures.ts';
import { timeOf } from '../../../history/moments/find-position.ts';
import { nodeFigures } from './node-routes.ts';

const hourMs = 3_600_000;

const overviewSchema = figuresSchema.extend({
  timestamp: isoTime,
  uptime_seconds: z.int(),
  queries_per_sec: z.number().describe('Mean of the last minutes.'),
  dnssec_enabled: z.boolean(),
  gossip_enabled: z.boolean(),
});

const pointsExpected = 'expected a number from 2 to 500';
const historyQuery = z.strictObject({
  start_time: momentText.optional().describe('Default: an hour before the end, or the beginning of the log.'),
  end_time: momentText.optional().describe('Default: now.'),
  points: z
    .string()
    .regex(/^\d{1,3}$/, pointsExpected)
    .transform(Number)
    .refine((points) => points >= 2 && points <= 500, pointsExpected)
    .default(60)
    .describe('Number of moments, evenly spaced.'),
});

export function nodeMetricsRoutes(api: Api, context: OverwatchContext): void {
  const { engine, history, log, generatedAt } = context;
  const figures = nodeFigures(context);

  const overview = z.strictObject({ overview: overviewSchema });
  const overviewRoute = routeSchema('Get figures of this node (route of the original)', noQuery, overview);
  api.get('/metrics/overview', { config: viewerAccess, schema: overviewRoute }, () => {
    const { state } = engine;
    return {
      overview: {
        timestamp: generatedAt(),
        ...figures(),
        ...figuresOf(state),
        dnssec_enabled: state.configuration?.configuration.overwatch.dnssec.enabled ?? false,
        gossip_enabled: context.gossip !== undefined,
      },
    };
  });

  const points = z.array(pastFiguresSchema).describe('Oldest first. Moments when the node was not running are left out.');
  const answer = z.strictObject({ history: points, generated_at: isoTime });
  const schema = routeSchema('Get figures of this node at earlier moments (route of the original)', historyQuery, answer);
  api.get('/metrics/history', { config: { ...viewerAccess, takesTurns: true }, schema }, async (request) => {
    const { start_time: from, end_time: to, points: count } = request.query;
    const [first, last] = await readPeriod({ from, to, length: hourMs }, context);
    const range = { from: await timeOf(log, first), to: await timeOf(log, last), count };
    const found = await history(identityOf(request), request.socket, (past) => past.figures(range));
    return { history: [...found], generated_at: generatedAt() };
  });
}
