/** What differs between this overwatch and its peers, and the digests and items by which a client compares any overwatches. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { bucketCount, sectionNames } from '../../../base/values/vocabulary.ts';
import { flag } from '../fields.ts';
import { readOperation } from '../operation.ts';

export const listedMax = 100;
export const itemsMax = 20_000;

const section = z.enum([...sectionNames, 'answer']);
const value = z.union([z.string(), z.record(z.string(), z.string())]).nullable();

const driftAnswer = z.strictObject({
  peers: z.array(
    z.strictObject({
      name: z.string(),
      connection: z.enum(['connected', 'unreachable', 'outdated']),
      error: z.string().nullable(),
      removed_this_node: z.boolean().describe('Whether this node was removed, as reported by any peer.'),
      wrong_clock_ms: z.int().nullable().describe('Its clock minus that of this node; null: at most a minute, or unknown.'),
      differing: z.array(z.enum(sectionNames)).nullable().describe('null: not compared.'),
      differing_since: z.record(z.string(), isoTime).describe('By section, when this node found the difference, after its start.'),
    }),
  ),
  suspended: z
    .array(z.strictObject({ section: z.string(), name: z.string(), reason: z.string() }))
    .describe(`The first ${listedMax} subjects whose shared changes cannot apply on this node.`),
  suspended_count: z.int(),
  identity_problem: z.string().nullable().describe('With its remedy, if a copy of this node is running.'),
  emptied: z
    .array(z.strictObject({ service: z.string(), changes: z.array(z.strictObject({ id: z.string(), node: z.string() })) }))
    .describe(`The first ${listedMax} names without a healthy server after changes on several overwatches, with the newest of these.`),
  generated_at: isoTime,
});

export const sectionsAnswer = z.strictObject({
  sections: z.array(
    z.strictObject({
      section,
      digest: z.int().describe('Equal on overwatches with equal items.'),
      count: z.int(),
      buckets: z.array(z.int()).describe(`The digests of its ${bucketCount} parts.`),
    }),
  ),
  generated_at: isoTime,
});

export const getDrift = readOperation({
  path: '/drift',
  summary: 'Compare this overwatch with its peers',
  takesTurns: true,
  responses: { 200: driftAnswer },
});

export const listSections = readOperation({
  path: '/drift/sections',
  summary: 'Get digests of everything that decides answers',
  takesTurns: true,
  query: z.strictObject({ answers: flag.describe('Adds the section `answer`: the addresses that clients receive.') }),
  responses: { 200: sectionsAnswer },
});

export const listSectionItems = readOperation({
  path: '/drift/sections/:section',
  summary: 'List the items of a section',
  takesTurns: true,
  params: z.strictObject({ section }),
  query: z.strictObject({
    buckets: z
      .string()
      .regex(/^\d{1,3}(?:,\d{1,3})*$/, 'expected numbers such as 0,17')
      .transform((text) => text.split(',').map(Number))
      .refine((numbers) => numbers.every((number) => number < bucketCount), `expected numbers below ${bucketCount}`)
      .optional()
      .describe('Numbers of parts, such as 0,17. Default: all.'),
  }),
  responses: {
    200: z.strictObject({
      items: z.array(
        z.strictObject({
          name: z.string(),
          value: value.describe('A text, or texts by setting; null: removed at run time.'),
          file: value.describe('The value without changes at run time; null: none.'),
        }),
      ),
      omitted: z.int().describe(`Items after the first ${itemsMax}: request fewer parts.`),
      generated_at: isoTime,
    }),
  },
});
