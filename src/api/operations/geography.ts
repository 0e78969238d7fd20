/** Networks of clients that are mapped to regions, and the lookup of an address. */

import { z } from 'zod';
import { address, network } from '../../base/values/addresses.ts';
import { isoTime } from '../../base/values/scalars.ts';
import { clientLocationSchema } from '../../history/shapes/client-location.ts';
import { commandOperation, dryRun, executed, reasonText } from './command-fields.ts';
import { textLine } from './fields.ts';
import { operation, readOperation } from './operation.ts';

export const mappingSchema = z.strictObject({
  cidr: z.string().describe('Network in canonical form.'),
  region: z.string(),
  comment: z.string().optional(),
  source: z
    .enum(['config', 'api'])
    .describe('Source of the mapping. A mapping by API takes precedence over the configuration for the same network.'),
});

const setBody = z.strictObject({
  cidr: network,
  region: textLine(100).describe('Region in the configuration.'),
  comment: textLine(1000).optional(),
});
const setAnswer = mappingSchema.extend(executed);
const changeQuery = z.strictObject({
  reason: reasonText.optional().describe('Listed with the change.'),
  dry_run: dryRun,
});

export const setGeoMapping = commandOperation({
  method: 'PUT',
  path: '/geo/mappings',
  summary: 'Map a client network to a region',
  access: 'operator',
  query: changeQuery,
  body: setBody,
  responses: { 201: setAnswer },
});

/** The original treats both methods the same. */
export const postGeoMapping = operation({ ...setGeoMapping, method: 'POST' });

export const listGeoMappings = readOperation({
  path: '/geo/mappings',
  summary: 'List mappings of client networks to regions',
  responses: { 200: z.strictObject({ mappings: z.array(mappingSchema), generated_at: isoTime }) },
});

export const testClientLocation = readOperation({
  path: '/geo/test',
  summary: 'Get the region of a client address',
  query: z.strictObject({ ip: address }),
  responses: { 200: clientLocationSchema },
});

export const removeGeoMapping = commandOperation({
  method: 'DELETE',
  path: '/geo/mappings/:cidr',
  summary: 'Remove a mapping that was set by API',
  access: 'operator',
  params: z.strictObject({ cidr: network }),
  query: changeQuery,
  responses: { 204: z.undefined().describe('The mapping is removed.') },
});

const isPlace = (text: string): boolean => /^(?:[a-z]{2}|as[1-9]\d*)$/i.test(text) && Number(text.slice(2)) < 2 ** 32;

export const placeName = z.string().refine(isPlace, 'expected a country such as DE, or an autonomous system such as AS64500');

export const movePlace = commandOperation({
  method: 'PUT',
  path: '/geo/places/:place',
  summary: 'List a country or an autonomous system in one region, and remove it from the others',
  access: 'operator',
  params: z.strictObject({ place: placeName }),
  body: setBody.pick({ region: true }),
  responses: { 200: setAnswer.omit({ cidr: true, comment: true, source: true }).extend({ place: z.string() }) },
});
