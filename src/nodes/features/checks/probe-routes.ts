/**
 * Health checks for other overwatches, of which this node is a vantage point. They may reach only addresses that could be servers here, so
 * a stolen token does not open the networks of this node.
 */
import { setMaxListeners } from 'node:events';
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, probeAccess, responses } from '../../../api/http/shapes.ts';
import { rejectLimited } from '../../../api/http/token-limits.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serverNetworkProblem } from '../../../commands/servers/server-networks.ts';
import { createChecks } from '../../../inputs/health/checks/check-kinds.ts';
import { subscribeToCheckConnections } from '../../../inputs/health/connection/check-connections.ts';
import { createProbeRunner, probe, probeConnection, probeLimits, probeResult, probeTarget } from '../../../inputs/health/probe.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';

const body = z.strictObject({ probes: z.array(probe).max(probeLimits.probesMax).describe('Empty: tests the connection and the token.') });
const results = z.strictObject({
  results: z.array(probeResult).describe('In the order of the request.'),
  connections: z.array(probeConnection).describe('Those of the probes, which agents do not count as clients.'),
});

export function probeRoutes(api: Api, { engine: { state } }: RouteContext): void {
  const run = createProbeRunner(createChecks());
  const schema = { summary: 'Run health checks for another overwatch', querystring: noQuery, body, response: responses(results) };
  const options = { config: probeAccess, bodyLimit: probeLimits.bytesMax, schema };
  api.post('/probes', options, async (request, reply) => {
    rejectLimited(identityOf(request));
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
    return { connections, results: problems.map((error) => (error === undefined ? (found.shift() ?? unknown) : { ok: null, error })) };
  });
}

const unknown = { ok: null, error: null };
