/** Starts, ends and lists mutes, during which webhooks receive no new messages about a host, a name or anything. */

import { z } from 'zod';
import { durationText } from '../../../base/values/duration.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { muteMsMax } from '../../../base/values/vocabulary.ts';
import { commandOperation, dryRunQuery, executed, reasonText } from '../command-fields.ts';
import { durationUpTo } from '../fields.ts';
import { readOperation } from '../operation.ts';
import { originFields } from '../traffic-moves.ts';

const mutes = z.array(
  z.strictObject({
    target: z.string().nullable().describe('A host or a name; null: everything.'),
    addresses: z.array(z.string()).optional().describe('Of a host.'),
    ...originFields,
    expires_at: isoTime.describe('Expiry by the system clock.'),
  }),
);
const target = z.string().min(1).max(300).optional();
const result = z.strictObject({
  target: z.string().nullable().describe('The host or name that the request means.'),
  mutes: mutes.describe('All that apply now.'),
  ...executed,
});
const change = { path: '/mutes', access: 'operator', responses: { 200: result } } as const;

export const listMutes = readOperation({
  path: '/mutes',
  summary: 'List mutes',
  responses: { 200: z.strictObject({ mutes, generated_at: isoTime }) },
});

export const startMute = commandOperation({
  ...change,
  method: 'POST',
  summary: 'Hold back messages for some time',
  query: dryRunQuery,
  body: z.strictObject({
    target: target.describe('A host, one of its addresses, or a name. Default: everything.'),
    expires_in: durationUpTo(muteMsMax, `expected at most ${durationText(muteMsMax)}: repeat a mute to extend it`)
      .prefault('1h')
      .describe(`Duration of at most ${durationText(muteMsMax)}. Default: 1h.`),
    reason: reasonText.optional(),
  }),
});

export const endMute = commandOperation({
  ...change,
  method: 'DELETE',
  summary: 'End mutes',
  rejectsBody: true,
  query: dryRunQuery.extend({ target: target.describe('Default: every mute.'), reason: reasonText.optional() }),
});
