/** Static records, in the configuration file and set at run time. All records of one name and type change together. */

import { z } from 'zod';
import { isoTime, recordName } from '../../../base/values/scalars.ts';
import { recordType } from '../../../events/configuration/runtime-changes.ts';
import { commandOperation, executedSchema } from '../command-fields.ts';
import { readOperation } from '../operation.ts';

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
  total: z.int().describe('Number of the sets that match, on all pages.'),
  removed: z.array(z.strictObject(key)).describe('In the configuration file, but removed at run time.'),
  suspended: z.array(z.strictObject({ ...key, reason: z.string() })).describe('Changes that do not fit the configuration file.'),
  generated_at: isoTime,
});
export const params = z.strictObject({ name: recordName, type: recordType });

export const listRecords = readOperation({
  path: '/records',
  summary: 'List static records with their source',
  query: z.strictObject({
    name: z.string().max(254).optional().describe('Only the sets of this name.'),
    search: z.string().max(1_000).optional().describe('Words that must all occur in the name, the type or the values.'),
    offset: z.coerce.number().int().min(0).default(0),
    limit: z.coerce.number().int().min(1).optional().describe('Default: all.'),
  }),
  responses: { 200: list },
});

export const setRecordSet = commandOperation({
  method: 'PUT',
  path: '/records/:name/:type',
  summary: 'Set the static records of a name and type',
  access: 'operator',
  params,
  body: z.strictObject({
    records,
    read: records.optional().describe('The records as the client has read them. Only the difference applies, so other changes stay.'),
  }),
  responses: { 200: executedSchema },
});

export const removeRecordSet = commandOperation({
  method: 'DELETE',
  path: '/records/:name/:type',
  summary: 'Remove the static records of a name and type',
  access: 'operator',
  rejectsBody: true,
  params,
  responses: { 200: executedSchema },
});

/** These change single values, and leave the others of the set. */
const ofValues = {
  method: 'POST',
  access: 'operator',
  params,
  body: z.strictObject({ records }),
  responses: {
    200: executedSchema.extend({ unconfirmed: z.array(z.string()).describe('Peers that may have values which this node has not seen.') }),
  },
} as const;

export const addRecords = commandOperation({
  ...ofValues,
  path: '/records/:name/:type/add',
  summary: 'Add values to the static records of a name and type',
});

export const removeRecords = commandOperation({
  ...ofValues,
  path: '/records/:name/:type/remove',
  summary: 'Remove values from the static records of a name and type',
});
