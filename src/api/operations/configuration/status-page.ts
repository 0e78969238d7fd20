/** Shows and switches the public status page of all overwatches. */

import { z } from 'zod';
import { commandOperation, dryRunQuery, dryRunSchema, executedSchema } from '../command-fields.ts';
import { textLine } from '../fields.ts';
import { readOperation } from '../operation.ts';

export const servedPage = z.object({
  node: z.string(),
  urls: z.array(z.string()).describe('Empty: it serves no page.'),
  note: z.string().nullable().describe('Why it does not follow the shared settings.'),
});

const shown = {
  enabled: z.boolean(),
  port: z.int(),
  title: z.string(),
  names: z.array(z.string()).describe('Those with `public: true`.'),
  exposure: z.string().describe('What a visitor reads, in words.'),
  overwatches: z.array(z.strictObject(servedPage.shape)),
};

export const getStatusPage = readOperation({
  path: '/status-page',
  summary: 'Show where the public status page is served, and what it shows',
  takesTurns: true,
  responses: { 200: z.strictObject(shown) },
});

const portText = 'expected a port from 1024 to 65535: lower ones are left to web servers';

export const setStatusPage = commandOperation({
  method: 'PUT',
  path: '/status-page',
  summary: 'Switch the public status page on or off',
  access: 'admin',
  query: dryRunQuery,
  body: z.strictObject({
    enabled: z.boolean(),
    port: z.int(portText).min(1024, portText).max(65_535, portText).optional().describe('Default: the present one, at first 8082.'),
    title: textLine(100).optional().describe('Default: the present one, at first `Status`.'),
  }),
  responses: { 200: executedSchema },
  preview: dryRunSchema.extend({ exposure: shown.exposure }),
});
