/** Server routes of a service: list, add, change and remove. The engine decides whether a command is accepted. */

import type { FastifyRequest } from 'fastify';
import { z } from 'zod';
import {
  changeFields,
  commandEnvelope,
  type commandHeaders,
  type commandQuery,
  dryRunSchema,
  executeChange,
  executeDryRun,
  guardedCommand,
} from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { endpoint, noQuery, operatorAccess, responses, textLine, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { address } from '../../../base/values/addresses.ts';
import { isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import type { Command } from '../../../commands/command.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import type { ConditionSettings } from '../../../events/settings/conditions.ts';
import { withoutFileOnlySettings } from '../../../events/settings/connection.ts';
import { healthCheck } from '../../../events/settings/health-check.ts';
import { encodeStatus, statusSchema } from '../../../history/answer-shapes.ts';
import { hasPathSecret } from '../../../inputs/configuration/secrets.ts';
import { conditionProblems } from '../../../platform/compile-condition.ts';
import { allPartsOf } from '../../../projections/health/check-parts.ts';
import { effectiveStatusOf } from '../../../projections/servers/effective-status.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { type Server, serverOf, serversOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

const parts = z.array(z.looseObject({})).optional();

const serverSchema = z.strictObject({
  service: z.string(),
  address: z.string(),
  port: z.int(),
  region: z.string(),
  weight: z.int().describe('Share of the answers with `weighted`; 0 drains the server.'),
  host: z.string().optional().describe('Host header and TLS server name of its checks.'),
  health_check: healthCheck
    // Encoded as it is: responses cannot apply the transformation of the input.
    .extend({ address: z.string().optional(), server_name: z.string().optional(), all: parts, any: parts, of: parts })
    .optional()
    .describe('Health check settings of the server; the others come from its region. Header values are digests.'),
  source: z.enum(['static', 'agent', 'api']).describe('`static`: from the configuration.'),
  dns_name: z.string().optional().describe('DNS name in the configuration that has this address.'),
  registered_at: isoTime,
  updated_at: isoTime,
  position: z.int().describe('Position of the event that registered it.'),
  health: statusSchema,
});

function encodeServer(state: State, server: Server): z.output<typeof serverSchema> {
  const { service, address, port, region, weight, host, healthCheck: check, dnsName, source, position } = server;
  return {
    service,
    address,
    port,
    region,
    weight,
    ...(host !== undefined && { host }),
    ...(check !== undefined && { health_check: check }),
    ...(dnsName !== undefined && { dns_name: dnsName }),
    source,
    registered_at: formatTime(server.registeredAt),
    updated_at: formatTime(server.updatedAt),
    position,
    health: encodeStatus(effectiveStatusOf(state, server)),
  };
}

export const regionName = textLine(100);
export const weight = z.int().min(0).max(1_000_000);
const host = z.string().regex(/^[\x21-\x7e]{1,253}$/, 'expected a host name, with a port or without');

const headersRejected = 'headers are not accepted here, because the log would contain them: configure them in the region';
const pathRejected = 'this path seems to contain a secret, which the log would store: configure it in the health_check of the region';
const fileRejected = 'files of the node are not accepted here: configure them in the health_check of the region';
const noFile = z.never(fileRejected).optional().describe('Not accepted here.');
const proxyRejected = 'a proxy is not accepted here: configure it in the health_check of the region';
const noProxy = z.never(proxyRejected).optional().describe('Not accepted here.');
const notAccepted = {
  headers: z.never(headersRejected).optional().describe('Not accepted here.'),
  ca_path: noFile,
  client_cert_path: noFile,
  client_key_path: noFile,
  system_ca: noFile,
  proxy: noProxy,
  no_proxy: noProxy,
};
const partsWithoutSecrets = healthCheck.shape.all.refine(
  (all) => !allPartsOf({ all }).some(({ own: { path } }) => path !== undefined && hasPathSecret(path)),
  pathRejected,
);
export const checkWithoutSecrets = healthCheck.extend({
  ...notAccepted,
  path: healthCheck.shape.path.refine((path) => path === undefined || !hasPathSecret(path), pathRejected),
  all: partsWithoutSecrets,
  any: partsWithoutSecrets,
  of: partsWithoutSecrets,
});

/** Rejects patterns and JSON paths that do not compile. */
export function validConditions(check: ConditionSettings, context: z.RefinementCtx): void {
  for (const { path, message, remedy } of conditionProblems(check))
    context.addIssue({ code: 'custom', path: [...path], message: `${message}; ${remedy}` });
}

const registerBody = z.strictObject({
  address,
  port,
  region: regionName.optional().describe('Region of the service. Optional if the service has only one.'),
  weight: weight.default(100),
  host: host.optional(),
  health_check: checkWithoutSecrets.superRefine(validConditions).optional(),
});

const updateBody = z
  .strictObject({
    region: regionName.optional(),
    weight: weight.optional(),
    host: host.nullable().optional().describe('null: removes it.'),
    health_check: checkWithoutSecrets
      .superRefine(validConditions)
      .nullable()
      .optional()
      .describe('Replaces all health check settings of the server. null: removes them.'),
  })
  .refine((body) => Object.keys(body).length > 0, 'expected region, weight, host or health_check');

const commandResponse = serverSchema.extend({
  repeated: z.boolean().describe('Whether the request was executed before.'),
  ...changeFields,
});

export function serverRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt, logger } = context;
  const ofService = z.strictObject({ service: serviceName });
  const oneServer = z.strictObject({ service: serviceName, server: endpoint });

  const listAnswer = z.strictObject({ servers: z.array(serverSchema), generated_at: isoTime });
  const listSchema = { summary: 'List the servers of a service', params: ofService, querystring: noQuery, response: responses(listAnswer) };
  api.get('/services/:service/servers', { config: viewerAccess, schema: listSchema }, ({ params: { service } }) => {
    const servers = [...serversOf(engine.state.registry, service)];
    const { configuration } = engine.state;
    if (servers.length === 0 && !configuration?.domains.has(service)) throw rejectionError(unknownService(engine.state, service));
    return { servers: servers.map((server) => encodeServer(engine.state, server)), generated_at: generatedAt() };
  });

  const oneSchema = { summary: 'Get a server', params: oneServer, querystring: noQuery, response: responses(serverSchema) };
  api.get('/services/:service/servers/:server', { config: viewerAccess, schema: oneSchema }, ({ params: { service, server } }) => {
    return encodeServer(engine.state, findServer(engine.state, service, server.address, server.port));
  });

  /** Executes a command, or only its dry run. */
  async function executeOrDryRun(request: CommandRequest, command: Command) {
    const { headers, query } = request;
    const identity = identityOf(request);
    const envelope = commandEnvelope(identity, headers['idempotency-key'], command);
    if (query.dry_run) return executeDryRun(engine, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    if (query.force) logger.warn({ actor: identity.actor, command, reason: query.reason }, 'command executed with force');
    return { repeated, change };
  }

  const registerSchema = {
    summary: 'Register a server',
    params: ofService,
    ...guardedCommand,
    body: registerBody,
    response: { ...responses(dryRunSchema), 201: commandResponse },
  };
  api.post('/services/:service/servers', { config: operatorAccess, schema: registerSchema }, async (request, reply) => {
    const { body, query, params } = request;
    const { health_check: own, host: newHost, region = null, ...attributes } = body;
    const done = await executeOrDryRun(request, {
      kind: 'registerServer',
      service: params.service,
      ...attributes,
      region,
      force: query.force,
      ...(newHost !== undefined && { host: newHost }),
      ...(own !== undefined && { healthCheck: withoutFileOnlySettings(own) }),
    });
    if ('events' in done) return done;
    const server = findServer(engine.state, params.service, body.address, body.port);
    return reply.code(201).send({ ...encodeServer(engine.state, server), ...done });
  });

  const updateSchema = {
    summary: 'Update a server',
    params: oneServer,
    ...guardedCommand,
    body: updateBody,
    response: responses(z.union([commandResponse, dryRunSchema])),
  };
  api.patch('/services/:service/servers/:server', { config: operatorAccess, schema: updateSchema }, async (request) => {
    const { query, params } = request;
    const { health_check: own, region, weight: share, host: newHost } = request.body;
    const done = await executeOrDryRun(request, {
      kind: 'updateServer',
      service: params.service,
      ...params.server,
      force: query.force,
      ...(region !== undefined && { region }),
      ...(share !== undefined && { weight: share }),
      ...(newHost !== undefined && { host: newHost }),
      ...(own !== undefined && { healthCheck: own && withoutFileOnlySettings(own) }),
    });
    if ('events' in done) return done;
    return { ...encodeServer(engine.state, findServer(engine.state, params.service, params.server.address, params.server.port)), ...done };
  });

  const deregisterSchema = {
    summary: 'Deregister a server that is not in the configuration',
    params: oneServer,
    ...guardedCommand,
    response: { ...responses(dryRunSchema), 204: z.undefined().describe('The server is deregistered.') },
  };
  api.delete('/services/:service/servers/:server', { config: operatorAccess, schema: deregisterSchema }, async (request, reply) => {
    const { query, params } = request;
    const command = { kind: 'deregisterServer', service: params.service, ...params.server, force: query.force } as const;
    const done = await executeOrDryRun(request, command);
    return 'events' in done ? done : reply.code(204).send();
  });
}

/** Options shared by the three commands. */
type CommandRequest = FastifyRequest & { readonly headers: z.output<typeof commandHeaders>; readonly query: z.output<typeof commandQuery> };

export function findServer(state: State, service: string, address: string, port: number): Server {
  const server = serverOf(state.registry, service, address, port);
  if (server !== undefined) return server;
  if (state.configuration?.aliases.has(service)) throw rejectionError(unknownService(state, service));
  const remedy = `GET /api/v1/services/${service}/servers lists its servers`;
  throw new ApiError('unknown-server', `${service} has no server ${endpointText(address, port)}`, remedy);
}
