/** The servers of a domain with the paths and field names of the original OpenGSLB. They are those of `servers/routes.ts`. */
import type { z } from 'zod';
import { executeChange, requestEnvelope } from '../../../api/execute-command.ts';
import { rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { addDomainBackend, type backendSchema, listDomainBackends } from '../../../api/operations/original-api/domain-backends.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve, withStatus } from '../../../api/serve.ts';
import { effectiveStatusText } from '../../../api/shown-values.ts';
import { formatTime } from '../../../base/format-time.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import { healthOf } from '../../../projections/health/health.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { type Server, serversOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import { findServer } from '../servers/routes.ts';

function encodeBackend(state: State, server: Server): z.output<typeof backendSchema> {
  const { service, address, port, weight, region } = server;
  const health = healthOf(state.health, service, address, port);
  return {
    id: endpointText(address, port),
    address,
    port,
    weight,
    region,
    priority: null,
    healthy: effectiveStatusText(state, server) === 'healthy',
    enabled: weight > 0,
    ...(health !== undefined && { last_check: formatTime(health.lastAt) }),
  };
}

export function originalDomainRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt } = context;
  serve(api, listDomainBackends, ({ params: { name } }) => {
    const { configuration, registry } = engine.state;
    if (configuration?.domains.has(name) !== true) throw rejectionError(unknownService(engine.state, name));
    const backends = Array.from(serversOf(registry, name), (server) => encodeBackend(engine.state, server));
    return { backends, total: backends.length, generated_at: generatedAt() };
  });

  serve(api, addDomainBackend, async (request, reply) => {
    const { name: service } = request.params;
    const { address, port, weight, region = null } = request.body;
    const command = { kind: 'registerServer', service, address, port, region, weight, force: false } as const;
    await executeChange(context, request, requestEnvelope(request, command));
    return withStatus(reply, 201, { backend: encodeBackend(engine.state, findServer(engine.state, service, address, port)) });
  });
}
