/** The measured latencies of client networks, in the format of the original. */
import type { Api } from '../../../api/http/server.ts';
import { listLatencies } from '../../../api/operations/compat/latency.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { trusted } from '../../../projections/agents/trust.ts';

/** Networks in one response. */
const networksMax = 1_000;

export function compatLatencyRoutes(api: Api, { engine: { state }, generatedAt }: RouteContext): void {
  serve(api, listLatencies, () => {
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
