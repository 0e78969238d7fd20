/** Static records, in the configuration file and set at run time. All records of one name and type change together. */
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
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, operatorAccess, rejectBody, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import type { SetRecords } from '../../../commands/command.ts';
import { recordSettings, recordType } from '../../../events/configuration/runtime-changes.ts';
import { closestZoneName, ownerOfSet, recordSetsIn } from '../../../projections/configuration/record-sets.ts';

const records = z.array(z.looseObject({})).min(1).describe('As in `dns.zones[].records`, without `name` and `type`.');
const key = { name: z.string(), type: z.string() };
const list = z.strictObject({
  record_sets: z.array(
    z.strictObject({
      ...key,
      zone: z.string(),
      records,
      source: z.string().describe('`file`: as in the configuration file. `api`: set at run time.'),
      changed_at: isoTime.optional().describe('Time of the last change at run time.'),
    }),
  ),
  removed: z.array(z.strictObject(key)).describe('In the configuration file, but removed at run time.'),
  suspended: z.array(z.strictObject({ ...key, reason: z.string() })).describe('Changes that do not fit the configuration file.'),
  generated_at: isoTime,
});
const params = z.strictObject({ name: serviceName, type: recordType });
const changed = z.strictObject({ repeated: z.boolean().describe('Whether the request was executed before.'), ...changeFields });

const keyOf = (set: string) => ({ name: ownerOfSet(set), type: set.slice(set.indexOf(' ') + 1) });

export function recordRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt } = context;
  api.get('/records', { config: viewerAccess, schema: routeSchema('List static records with their source', noQuery, list) }, () => {
    const { configuration: active, runtimeChanges } = engine.state;
    const all = runtimeChanges.records ?? [];
    const changes = new Map(all.flatMap((change) => (change.suspended === undefined ? [[change.name, change]] : [])));
    return {
      record_sets: Array.from(recordSetsIn(active?.configuration.dns.zones ?? []), ([name, settings]) => {
        const change = changes.get(name);
        return {
          ...keyOf(name),
          zone: closestZoneName(active?.zones ?? new Set(), ownerOfSet(name)) ?? '',
          records: settings.records.map(({ name: _name, type: _type, ...fields }) => fields),
          ...(change === undefined ? { source: 'file' } : { source: 'api', changed_at: formatTime(change.at) }),
        };
      }),
      removed: [...changes.values()].flatMap(({ name, settings }) => (settings === null ? [keyOf(name)] : [])),
      suspended: all.flatMap(({ name, suspended: reason }) => (reason === undefined ? [] : [{ ...keyOf(name), reason }])),
      generated_at: generatedAt(),
    };
  });

  async function send(request: FastifyRequest & RecordRequest, records: SetRecords['records']) {
    const { params, query, headers } = request;
    const command = { kind: 'setRecords', owner: params.name, type: params.type, records, force: query.force } as const;
    const envelope = commandEnvelope(identityOf(request), headers['idempotency-key'], command);
    if (query.dry_run) return executeDryRun(engine, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    return { repeated, change };
  }

  const schema = { ...guardedCommand, params, response: responses(z.union([changed, dryRunSchema])) };
  const setRoute = { ...schema, summary: 'Set the static records of a name and type', body: z.strictObject({ records }) };
  api.put('/records/:name/:type', { config: operatorAccess, schema: setRoute }, (request) => {
    const { name, type } = request.params;
    const parsed = recordSettings.safeParse({ records: request.body.records.map((fields) => ({ name: `${name}.`, type, ...fields })) });
    const remedy = `write the fields of ${type} records as in dns.zones[].records, without name and type`;
    if (!parsed.success) throw new ApiError('configuration-inconsistent', issueText(parsed.error.issues, type), remedy);
    if (request.body.records.some((fields) => 'name' in fields || 'type' in fields))
      throw new ApiError('configuration-inconsistent', 'records: name and type are those of the path', remedy);
    return send(request, parsed.data.records);
  });
  const removeRoute = { ...schema, summary: 'Remove the static records of a name and type' };
  api.delete('/records/:name/:type', { config: operatorAccess, schema: removeRoute, preValidation: rejectBody }, (request) =>
    send(request, null),
  );
}

interface RecordRequest {
  readonly params: z.output<typeof params>;
  readonly query: z.output<typeof commandQuery>;
  readonly headers: z.output<typeof commandHeaders>;
}

/** The first issue, of the form of records that the type has: with fields, or generic. */
function issueText([issue]: readonly z.core.$ZodIssue[], type: string): string {
  const inner = issue?.code === 'invalid_union' ? issue.errors[type.startsWith('TYPE') ? 1 : 0]?.[0] : undefined;
  return `${[...(issue?.path ?? []), ...(inner?.path ?? [])].join('.')}: ${(inner ?? issue)?.message}`;
}
