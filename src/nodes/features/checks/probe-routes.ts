/**
 * Health checks for other overwatches, of which this node is a vantage point. They may reach only addresses that could be servers here, so
 * a stolen token does not open the networks of this node.
 */
import { setMaxListeners } from 'node:events';
import type { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { rejectLimited } from '../../../api/http/token-limits.ts';
import { runProbes } from '../../../api/operations/probes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { healthCheckTypes } from '../../../base/values/check-types.ts';
import { serverNetworkProblem } from '../../../commands/servers/server-networks.ts';
import { subscribeToCheckConnections } from '../../../inputs/health/connection/check-connections.ts';
import { createProbeRunner, type probeConnection, probeLimits, probeTarget } from '../../../inputs/health/probe.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';

export function probeRoutes(api: Api, { engine: { state }, check }: RouteContext): void {
  const run = createProbeRunner(check);
  serve(api, runProbes, async (request, reply) => {
    rejectLimited(identityOf(request), 'start health checks');
    const { probes } = request.body;
    const active = state.configuration as ActiveConfiguration;
    const problems = probes.map(({ address }) => serverNetworkProblem(active, address)?.error);
    const allowed = probes.filter((_, index) => problems[index] === undefined).map((one) => probeTarget(active, one));
    const abort = new AbortController();
    // Each check has one.
    setMaxListeners(probeLimits.probesMax, abort.signal);
    reply.raw.once('close', () => abort.abort());
    const running = run(allowed, abort.signal);
    if (running === undefined) throw new ApiError('too-many-requests', `${probeLimits.runningMax} probes run already`, 'retry later');
    const connections: z.output<typeof probeConnection>[] = [];
    const unsubscribe = subscribeToCheckConnections(({ address, port, sourcePort }) => {
      const isProbed = allowed.some((target) => target.address === address && target.port === port);
      if (isProbed && connections.length < 2 * probeLimits.probesMax) connections.push({ address, port, source_port: sourcePort });
    });
    const found = [...(await running.finally(unsubscribe))];
    const results = problems.map((error) => (error === undefined ? (found.shift() ?? unknown) : { ok: null, error }));
    return { connections, results, types: [...healthCheckTypes] };
  });
}

const unknown = { ok: null, error: null };
