/** Static records, in the configuration file and set at run time. All records of one name and type change together. */

import { domainToUnicode } from 'node:url';
import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import type { commandQuery } from '../../../api/operations/command-fields.ts';
import {
  addRecords,
  listRecords,
  type params,
  removeRecordSet,
  removeRecords,
  setRecordSet,
} from '../../../api/operations/configuration/records.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { memoize } from '../../../base/memoize.ts';
import { valueAt } from '../../../base/plain-data.ts';
import { mistakenForm } from '../../../base/values/mistaken-text.ts';
import { recordForm, recordValue } from '../../../base/values/record-text.ts';
import { inRequest } from '../../../base/values/schema-message.ts';
import type { CommandEnvelope, SetRecords } from '../../../commands/command.ts';
import { recordSettings } from '../../../events/configuration/runtime-changes.ts';
import { closestZoneName, ownerOfSet, recordSetsIn } from '../../../projections/configuration/record-sets.ts';

const keyOf = (set: string) => ({ name: ownerOfSet(set), type: set.slice(set.indexOf(' ') + 1) });

/** A search sends a request for each key that the user presses. */
const searchableSets = memoize((zones: Parameters<typeof recordSetsIn>[0]) =>
  Array.from(recordSetsIn(zones), ([name, settings]) => {
    const values = settings.records.map((record) => recordValue(record.type, record));
    const owner = `${ownerOfSet(name)}.`;
    return { name, settings, text: [name, owner, domainToUnicode(owner), ...values].join(' ').toLowerCase() };
  }),
);

export function recordRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt } = context;
  serve(api, listRecords, ({ query: { name: owner, search = '', offset, limit = Infinity } }) => {
    const { configuration: active, runtimeChanges } = engine.state;
    const all = runtimeChanges.records ?? [];
    const changes = new Map(all.flatMap((change) => (change.suspended === undefined ? [[change.name, change]] : [])));
    const words = search.toLowerCase().split(/\s+/);
    const found = searchableSets(active?.configuration.dns.zones ?? []).filter(
      ({ name, text }) => (owner === undefined || ownerOfSet(name) === owner) && words.every((word) => text.includes(word)),
    );
    return {
      total: found.length,
      record_sets: found.slice(offset, offset + limit).map(({ name, settings }) => {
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

  async function send(request: FastifyRequest & RecordRequest, envelope: CommandEnvelope) {
    if (request.query.dry_run) return executeDryRun(context, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    return { repeated, change };
  }

  /** A peer may just have added or removed one of the values, so this node first fetches its changes. */
  async function sendValues(request: FastifyRequest & RecordRequest & WithRecords, only: 'add' | 'remove') {
    const envelope = envelopeOf(request, { records: recordsIn(request, request.body.records), only });
    const unconfirmed = [...((await context.sharing?.unconfirmedPeers?.()) ?? [])];
    const response = await send(request, envelope);
    return 'repeated' in response ? { ...response, unconfirmed } : response;
  }

  serve(api, addRecords, (request) => sendValues(request, 'add'));
  serve(api, removeRecords, (request) => sendValues(request, 'remove'));
  serve(api, setRecordSet, (request) => {
    const { records, read } = request.body;
    return send(request, envelopeOf(request, { records: recordsIn(request, records), ...(read && { read: recordsIn(request, read) }) }));
  });
  serve(api, removeRecordSet, (request) => send(request, envelopeOf(request, { records: null })));
}

function envelopeOf(request: FastifyRequest & RecordRequest, values: Pick<SetRecords, 'records' | 'only' | 'read'>): CommandEnvelope {
  const { params, query } = request;
  return requestEnvelope(request, { kind: 'setRecords', owner: params.name, type: params.type, ...values, force: query.force });
}

function recordsIn({ params: { name, type } }: RecordRequest, records: WithRecords['body']['records']): NonNullable<SetRecords['records']> {
  const parsed = recordSettings.safeParse({ records: records.map((fields) => ({ name: `${name}.`, type, ...fields })) }, inRequest);
  const remedy = `a record of type ${type} has the fields ${recordForm(type).toLowerCase().replaceAll(' ', ', ')} and ttl`;
  if (!parsed.success) throw new ApiError('configuration-inconsistent', issueText(parsed.error.issues, type, { records }), remedy);
  if (records.some((fields) => 'name' in fields || 'type' in fields))
    throw new ApiError('configuration-inconsistent', 'records: name and type are those of the path', remedy);
  return parsed.data.records;
}

interface WithRecords {
  readonly body: z.output<typeof setRecordSet.body>;
}

interface RecordRequest {
  readonly params: z.output<typeof params>;
  readonly query: z.output<typeof commandQuery>;
}

/** The first issue, of the form of records that the type has: with fields, or generic. */
function issueText([issue]: readonly z.core.$ZodIssue[], type: string, body: object): string {
  const inner = issue?.code === 'invalid_union' ? issue.errors[type.startsWith('TYPE') ? 1 : 0]?.[0] : undefined;
  const path = [...(issue?.path ?? []), ...(inner?.path ?? [])];
  const { message = '' } = inner ?? issue ?? {};
  const form = mistakenForm(valueAt(body, path), message);
  return `${path.join('.')}: ${message}${form === undefined ? '' : `; it ${form}`}`;
}
