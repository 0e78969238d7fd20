/** The measured latencies of client networks, in the format of the original. */
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { responses, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { trusted } from '../../../projections/agents/trust.ts';

/** Networks in one response. */
const networksMax = 1_000;

const count = z.int().nonnegative();
const latencySchema = z.strictObject({
  entries: z.array(
    z.strictObject({
      subnet: z.string(),
      backend: z.string().describe('Agent that measured it. The latency applies to all servers of its host.'),
      region: z.string(),
      ewma_ms: z.number(),
      sample_count: count,
      last_updated: isoTime,
      source: z.literal('agent'),
    }),
  ),
  count: count.describe('Number of entries in this response: the networks with the latest reports.'),
  subnet_count: count.describe('Number of all client networks.'),
  generated_at: isoTime,
});

export function compatLatencyRoutes(api: Api, { engine: { state }, generatedAt }: RouteContext): void {
  const latencyRoute = {
    summary: 'List measured latencies of client networks (route of the original)',
    response: responses(latencySchema),
  };
  api.get('/overwatch/latency', { config: viewerAccess, schema: latencyRoute }, () => {
    const latest = [...state.latencies].slice(-networksMax).reverse();
    const entries = latest.flatMap(([subnet, { agents }]) =>
      agents.map(({ agent, rttUs, samples, at }) => {
        const region = trusted(state.trust, agent)?.region ?? '';
        const measured = { ewma_ms: rttUs / 1_000, sample_count: samples, last_updated: formatTime(at), source: 'agent' as const };
        return { subnet, backend: agent, region, ...measured };
      }),
    );
    return { entries, count: entries.length, subnet_count: state.latencies.size, generated_at: generatedAt() };
  });
}
