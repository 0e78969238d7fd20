/** Domains and regions, in the configuration file and changed at run time. Both have the same operations. */

import { z } from 'zod';
import { emptyIfOmitted } from '../../../base/values/response-marks.ts';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { changeFields, commandOperation } from '../command-fields.ts';
import { flag, momentText, regionName } from '../fields.ts';
import { readOperation } from '../operation.ts';

const common = {
  name: z.string(),
  source: z
    .string()
    .describe(
      '`file`: from the configuration file. `api`: added or changed at run time. `agent`: a name that an agent added below a wildcard.',
    ),
  changed_at: isoTime.optional().describe('Time of the last change at run time.'),
};

export const domainSchema = z.looseObject({ ...common, regions: z.array(z.string()), routing_algorithm: z.string() });
export const regionSchema = z.looseObject(common);

/** Named as in the configuration file. The routes narrow it to the settings that exist. */
const anySettings = z.looseObject({});

const listFields = {
  removed: z.array(z.string()).describe('Names in the configuration file that were removed at run time.'),
  suspended: z
    .array(z.strictObject({ name: z.string(), reason: z.string() }))
    .describe('Changes at run time that do not apply, because they do not fit the configuration file.'),
  total: z.int(),
  generated_at: isoTime,
};

const changedFields = {
  repeated: z.boolean().describe('Whether the request was executed before.'),
  warnings: emptyIfOmitted(z.array(z.string()).optional().describe('Places of the region that match no client. Omitted: none.')),
  ...changeFields,
};

export const domainPath = z.strictObject({ name: serviceName });
export const changedDomain = z.strictObject({ domain: domainSchema, ...changedFields });
const domainChange = {
  access: 'operator',
  responses: { 200: changedDomain, 201: changedDomain, 204: z.undefined().describe('The name does not exist any more.') },
} as const;
const oneDomain = { path: '/domains/:name', params: domainPath } as const;

export const listDomains = readOperation({
  path: '/domains',
  summary: 'List names with their settings and source',
  responses: { 200: z.strictObject({ domains: z.array(domainSchema), ...listFields }) },
});

export const getDomain = readOperation({
  ...oneDomain,
  summary: 'Get a name',
  responses: { 200: z.strictObject({ domain: domainSchema }) },
});

export const addDomain = commandOperation({
  method: 'POST',
  path: '/domains',
  summary: 'Add a name',
  ...domainChange,
  body: anySettings.extend(domainPath.shape),
});

export const replaceDomain = commandOperation({
  method: 'PUT',
  ...oneDomain,
  summary: 'Add or replace a name',
  ...domainChange,
  body: anySettings,
});

export const updateDomain = commandOperation({
  method: 'PATCH',
  ...oneDomain,
  summary: 'Change settings of a name',
  ...domainChange,
  body: anySettings,
});

export const removeDomain = commandOperation({ method: 'DELETE', ...oneDomain, summary: 'Remove a name', ...domainChange });

export const resetDomain = commandOperation({
  method: 'POST',
  path: '/domains/:name/reset',
  params: domainPath,
  summary: 'Reset a name to the configuration file',
  ...domainChange,
});

export const regionPath = z.strictObject({ name: regionName });
export const changedRegion = z.strictObject({ region: regionSchema, ...changedFields });
const regionChange = {
  access: 'operator',
  responses: { 200: changedRegion, 201: changedRegion, 204: z.undefined().describe('The region does not exist any more.') },
} as const;
const oneRegion = { path: '/regions/:name', params: regionPath } as const;

export const listRegions = readOperation({
  path: '/regions',
  summary: 'List regions with their settings and source',
  responses: { 200: z.strictObject({ regions: z.array(regionSchema), ...listFields }) },
});

export const getRegion = readOperation({
  ...oneRegion,
  summary: 'Get a region',
  responses: { 200: z.strictObject({ region: regionSchema }) },
});

export const addRegion = commandOperation({
  method: 'POST',
  path: '/regions',
  summary: 'Add a region',
  ...regionChange,
  body: anySettings.extend(regionPath.shape),
});

export const replaceRegion = commandOperation({
  method: 'PUT',
  ...oneRegion,
  summary: 'Add or replace a region',
  ...regionChange,
  body: anySettings,
});

export const updateRegion = commandOperation({
  method: 'PATCH',
  ...oneRegion,
  summary: 'Change settings of a region',
  ...regionChange,
  body: anySettings,
});

export const removeRegion = commandOperation({ method: 'DELETE', ...oneRegion, summary: 'Remove a region', ...regionChange });

export const resetRegion = commandOperation({
  method: 'POST',
  path: '/regions/:name/reset',
  params: regionPath,
  summary: 'Reset a region to the configuration file',
  ...regionChange,
});

const inFile = z.array(z.looseObject({}));

export const exportConfiguration = readOperation({
  path: '/config/export',
  summary: 'Get the active names and regions as in a configuration file',
  takesTurns: true,
  query: z.strictObject({
    changed: flag.describe('Only what the configuration file does not contain.'),
    at: momentText.optional().describe('Moment: a time, `-10m` or a position. Default: now.'),
  }),
  responses: {
    200: z.strictObject({
      regions: inFile,
      domains: inFile,
      dns: z.strictObject({ zones: inFile }).optional().describe('Omitted: no record was changed at run time, and `at` is not given.'),
      omitted: z.array(z.string()).describe('Settings with secrets.'),
    }),
  },
});
