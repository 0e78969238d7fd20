/** ACME challenges for clients without dynamic updates. The values of each token are separate, as those of each key are. */

import { z } from 'zod';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { commandHeaders, executedSchema } from '../command-fields.ts';
import { operation, readOperation } from '../operation.ts';

const value = z.string().max(1_000).describe('Text of the TXT record: 1 to 100 printable ASCII characters.');
const holder = z.string().describe('`key NAME`, `token NAME`, or `api` for requests without a token.');

export const listChallenges = readOperation({
  path: '/acme/challenges',
  summary: 'List ACME challenges',
  responses: {
    200: z.strictObject({
      challenges: z.array(z.strictObject({ name: z.string(), holder, value, expires_at: isoTime })),
      generated_at: isoTime,
    }),
  },
});

export const addChallenge = operation({
  method: 'POST',
  path: '/acme/challenges/:name',
  summary: 'Add a value of an ACME challenge',
  access: 'operator',
  params: z.strictObject({ name: serviceName }),
  headers: commandHeaders,
  body: z.strictObject({ value }),
  responses: { 200: executedSchema },
});

export const removeChallenges = operation({
  method: 'DELETE',
  path: '/acme/challenges/:name',
  summary: 'Remove values of an ACME challenge',
  access: 'operator',
  rejectsBody: true,
  params: z.strictObject({ name: serviceName }),
  query: z.strictObject({ value: value.optional().describe('Default: all values of this token.') }),
  headers: commandHeaders,
  responses: { 200: executedSchema },
});
