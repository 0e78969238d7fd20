/** The servers of a domain with the paths and field names of the original OpenGSLB. They are the same servers as in `servers.ts`. */
import { z } from 'zod';
import { commandEnvelope, commandHeaders, executeChange } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { effectiveStatusText, errorResponses, noQuery, operatorAccess, responses, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { address } from '../../../base/values/addresses.ts';
import { isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import { healthOf } from '../../../projections/health/health.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { type Server, serversOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import { findServer, regionName, weight } from '../servers/routes.ts';

const backendSchema = z.strictObject({
  id: z.string().describe('ADDRESS:PORT.'),
  address: z.string(),
  port: z.int(),
  weight: z.int(),
  region: z.string(),
  priority: z.null().describe('Always null.'),
  healthy: z.boolean(),
  enabled: z.boolean().describe('Whether its weight is more than 0.'),
  last_check: isoTime.optional(),
});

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

const body = z.strictObject({
  address,
  port,
  weight: weight.default(100),
  region: regionName.optional().describe('Optional if the domain has only one.'),
  priority: z.unknown().optional().describe('Ignored, as in the original.'),
  enabled: z.literal(true).optional(),
});

export function compatDomainRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt } = context;
  const params = z.strictObject({ name: serviceName });
  const list = z.strictObject({ backends: z.array(backendSchema), total: z.int(), generated_at: isoTime });
  const listSchema = {
    summary: 'List the servers of a domain (route of the original)',
    params,
    querystring: noQuery,
    response: responses(list),
  };
  api.get('/domains/:name/backends', { config: viewerAccess, schema: listSchema }, ({ params: { name } }) => {
    const { configuration, registry } = engine.state;
    if (configuration?.domains.has(name) !== true) throw rejectionError(unknownService(engine.state, name));
    const backends = Array.from(serversOf(registry, name), (server) => encodeBackend(engine.state, server));
    return { backends, total: backends.length, generated_at: generatedAt() };
  });

  const response = { ...errorResponses, 201: z.strictObject({ backend: backendSchema }) };
  const addSchema = {
    summary: 'Register a server (route of the original)',
    params,
    querystring: noQuery,
    headers: commandHeaders,
    body,
    response,
  };
  api.post('/domains/:name/backends', { config: operatorAccess, schema: addSchema }, async (request, reply) => {
    const { name: service } = request.params;
    const { address, port, weight, region = null } = request.body;
    const command = { kind: 'registerServer', service, address, port, region, weight, force: false } as const;
    await executeChange(context, request, commandEnvelope(identityOf(request), request.headers['idempotency-key'], command));
    return reply.code(201).send({ backend: encodeBackend(engine.state, findServer(engine.state, service, address, port)) });
  });
}
