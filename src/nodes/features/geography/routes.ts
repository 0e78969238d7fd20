/**
 * Client regions: networks mapped to regions by the configuration or the API, and the lookup of an address. A mapping
 * set by the API is recorded as an event, survives restarts and takes precedence over the configuration.
 */
import { z } from 'zod';
import {
  changeFields,
  commandEnvelope,
  commandHeaders,
  dryRunSchema,
  executeChange,
  executeDryRun,
  reasonText,
} from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { errorResponses, flag, noQuery, operatorAccess, responses, routeSchema, textLine, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { address, network } from '../../../base/values/addresses.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import type { Geography } from '../../../dns/geography/geography.ts';
import { clientLocationSchema, locateClient } from '../../../history/client-location.ts';
import { activeMappings, type Mapping } from '../../../projections/clients/geo-mappings.ts';

const mappingSchema = z.strictObject({
  cidr: z.string().describe('Network in canonical form.'),
  region: z.string(),
  comment: z.string().optional(),
  source: z
    .enum(['config', 'api'])
    .describe('Source of the mapping. A mapping by API takes precedence over the configuration for the same network.'),
});

function encodeMapping({ cidr, region, comment, source }: Mapping): z.output<typeof mappingSchema> {
  return { cidr, region, ...(comment !== null && { comment }), source };
}

const listAnswer = z.strictObject({ mappings: z.array(mappingSchema), generated_at: isoTime });
const setBody = z.strictObject({
  cidr: network,
  region: textLine(100).describe('Region in the configuration.'),
  comment: textLine(1000).optional(),
});
const setAnswer = mappingSchema.extend({ repeated: z.boolean().describe('Whether the request was executed before.'), ...changeFields });
const changeQuery = z.strictObject({
  reason: reasonText.optional().describe('Listed with the change.'),
  dry_run: flag.describe('Returns the effect without applying it.'),
});
const testQuery = z.strictObject({ ip: address });
export function geoRoutes(api: Api, context: RouteContext, geography: Geography): void {
  const { engine, generatedAt } = context;
  const mappingsRoute = routeSchema('List mappings of client networks to regions', noQuery, listAnswer);
  api.get('/geo/mappings', { config: viewerAccess, schema: mappingsRoute }, () => ({
    mappings: activeMappings(engine.state).map(encodeMapping),
    generated_at: generatedAt(),
  }));

  const testSchema = routeSchema('Get the region of a client address', testQuery, clientLocationSchema);
  api.get('/geo/test', { config: viewerAccess, schema: testSchema }, ({ query: { ip } }) => locateClient(engine.state, geography, ip));

  setRoutes(api, context);

  const removeSchema = {
    summary: 'Remove a mapping that was set by API',
    params: z.strictObject({ cidr: network }),
    querystring: changeQuery,
    headers: commandHeaders,
    response: { ...responses(dryRunSchema), 204: z.undefined().describe('The mapping is removed.') },
  };
  api.delete('/geo/mappings/:cidr', { config: operatorAccess, schema: removeSchema }, async (request, reply) => {
    const { params, query, headers } = request;
    const command = { kind: 'removeGeoMapping', cidr: params.cidr } as const;
    const envelope = commandEnvelope(identityOf(request), headers['idempotency-key'], command);
    if (query.dry_run) return executeDryRun(engine, envelope);
    await executeChange(context, request, envelope);
    return reply.code(204).send();
  });
}

/** The original treats both methods the same. */
function setRoutes(api: Api, context: RouteContext): void {
  const { engine } = context;
  const schema = {
    querystring: changeQuery,
    headers: commandHeaders,
    summary: 'Map a client network to a region',
    body: setBody,
    response: { 200: dryRunSchema, 201: setAnswer, ...errorResponses },
  };
  for (const method of ['post', 'put'] as const) {
    api[method]('/geo/mappings', { config: operatorAccess, schema }, async (request, reply) => {
      const { query, headers, body } = request;
      const mapping = { cidr: body.cidr, region: body.region, comment: body.comment ?? null };
      const envelope = commandEnvelope(identityOf(request), headers['idempotency-key'], { kind: 'setGeoMapping', ...mapping });
      if (query.dry_run) return reply.code(200).send(await executeDryRun(engine, envelope));
      const { repeated, change } = await executeChange(context, request, envelope);
      return reply.code(201).send({ ...encodeMapping({ ...mapping, source: 'api' }), repeated, change });
    });
  }
}
