/** The latencies of client networks, in the format of the original. */
import { executeChange, requestEnvelope } from '../../../api/execute-command.ts';
import type { Api } from '../../../api/http/server.ts';
import { addLatency, listLatencies, removeLatencies } from '../../../api/operations/original-api/latency.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve, withStatus } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { EnterLatency } from '../../../commands/clients/client-commands.ts';
import { trusted } from '../../../projections/agents/trust.ts';
import type { EnteredLatency, Latencies } from '../../../projections/clients/latencies.ts';

/** Networks in one response. */
const networksMax = 1_000;

export function originalLatencyRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt } = context;
  const { state } = engine;

  serve(api, listLatencies, () => {
    // A network with only early samples has no entry, and must not displace those that have one.
    const listed = [...state.latencies].filter(([, { agents, entered }]) => agents.length > 0 || entered !== undefined);
    const latest = listed.slice(-networksMax).reverse();
    const entries = latest.flatMap(([subnet, { agents, entered = [] }]) => [
      ...agents.map(({ agent, ...value }) => {
        const region = trusted(state.trust, agent)?.region ?? '';
        return { subnet, backend: agent, ...encodeLatency({ region, ...value }), source: 'agent' as const };
      }),
      ...entered.map((value) => ({ subnet, backend: '', ...encodeLatency(value), source: 'api' as const })),
    ]);
    return { entries, count: entries.length, subnet_count: listed.length, generated_at: generatedAt() };
  });

  serve(api, addLatency, async (request, reply) => {
    const { subnet: network, backend: usedBy, region, latency_ms: latencyMs, samples } = request.body;
    const command = { kind: 'enterLatency', network, usedBy, region, rttUs: Math.round(1_000 * latencyMs), samples } as const;
    const envelope = requestEnvelope(request, command);
    const { change } = await executeChange(context, request, envelope);
    return withStatus(reply, 201, { success: true as const, message: effectOf(state.latencies, command), change });
  });

  serve(api, removeLatencies, async (request, reply) => {
    const command = { kind: 'clearLatencies', network: request.params.subnet } as const;
    await executeChange(context, request, requestEnvelope(request, command));
    return withStatus(reply, 204, undefined);
  });
}

function encodeLatency({ region, rttUs, samples, at }: EnteredLatency) {
  return { region, ewma_ms: rttUs / 1_000, sample_count: samples, last_updated: formatTime(at) };
}

function effectOf(latencies: Latencies, { network, region, rttUs }: EnterLatency): string {
  const regions = latencies.get(network)?.regions ?? [];
  const [nearest] = regions;
  if (nearest === undefined) return `no effect until ${network} has the latency of a second region`;
  const isMeasured = regions.some((each) => each.region === region && each.rttUs !== rttUs);
  return `${isMeasured ? `the measurement of agents in ${region} counts instead; ` : ''}the nearest region of ${network} is ${nearest.region}`;
}
