/**
 * Client regions: networks mapped to regions by the configuration or the API, and the lookup of an address. A mapping
 * set by the API is recorded as an event, survives restarts and takes precedence over the configuration.
 */
import type { z } from 'zod';
import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import type { Api } from '../../../api/http/server.ts';
import {
  listGeoMappings,
  type mappingSchema,
  postGeoMapping,
  removeGeoMapping,
  setGeoMapping,
  testClientLocation,
} from '../../../api/operations/geography.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve, withStatus } from '../../../api/serve.ts';
import type { Geography } from '../../../dns/geography/geography.ts';
import { clientLocationOf } from '../../../history/client-location.ts';
import { activeMappings, type Mapping } from '../../../projections/clients/geo-mappings.ts';

function encodeMapping({ cidr, region, comment, source }: Mapping): z.output<typeof mappingSchema> {
  return { cidr, region, ...(comment !== null && { comment }), source };
}

export function geoRoutes(api: Api, context: RouteContext, geography: Geography): void {
  const { engine, generatedAt } = context;
  serve(api, listGeoMappings, () => ({
    mappings: activeMappings(engine.state).map(encodeMapping),
    generated_at: generatedAt(),
  }));

  serve(api, testClientLocation, ({ query: { ip } }) => clientLocationOf(engine.state, geography, ip));

  setRoutes(api, context);

  serve(api, removeGeoMapping, async (request, reply) => {
    const { params, query } = request;
    const command = { kind: 'removeGeoMapping', cidr: params.cidr } as const;
    const envelope = requestEnvelope(request, command);
    if (query.dry_run) return executeDryRun(context, envelope);
    await executeChange(context, request, envelope);
    return withStatus(reply, 204, undefined);
  });
}

function setRoutes(api: Api, context: RouteContext): void {
  for (const operation of [postGeoMapping, setGeoMapping]) {
    serve(api, operation, async (request, reply) => {
      const { query, body } = request;
      const mapping = { cidr: body.cidr, region: body.region, comment: body.comment ?? null };
      const envelope = requestEnvelope(request, { kind: 'setGeoMapping', ...mapping });
      if (query.dry_run) return executeDryRun(context, envelope);
      const { repeated, change } = await executeChange(context, request, envelope);
      return withStatus(reply, 201, { ...encodeMapping({ ...mapping, source: 'api' }), repeated, change });
    });
  }
}
