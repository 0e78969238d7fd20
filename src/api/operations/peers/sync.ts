/** For `opengslb sync`: the intent of this node. */

import { z } from 'zod';
import { exact } from '../../../base/values/response-marks.ts';
import { exchangeLimits } from '../../../cluster/peers/intent-protocol.ts';
import { changeSchema } from '../../../events/intent/intent.ts';
import type { Section } from '../../../projections/intent/intent.ts';
import { operation, readOperation } from '../operation.ts';

/** Members and secrets are for peers only. */
export const sections: readonly string[] = [
  'override',
  'cordon',
  'drain',
  'address-drain',
  'shift',
  'shift-abort',
  'revocation',
  'network',
  'server',
  'domain',
  'region',
  'record',
] satisfies Section[];

const change = changeSchema(z.int().describe('Milliseconds from now.'));
const changes = z.array(change.extend({ entries: z.array(change.shape.entries.element.extend({ section: z.enum(sections) })) }));

export const getIntent = readOperation({
  path: '/intent',
  summary: 'Get all changes that overwatches share',
  takesTurns: true,
  responses: {
    200: z.strictObject({
      changes: exact(z.array(change).describe('With the entries that won.')),
      unshared: exact(z.array(change).describe('Stored changes of this node that have no entry.')),
      suspended: z.record(z.string(), z.string()).describe('By section and name, why an entry does not apply here.'),
    }),
  },
});

export const mergeIntent = operation({
  method: 'POST',
  path: '/intent',
  summary: 'Merge changes of other overwatches',
  access: 'admin',
  body: z.strictObject({ changes }),
  bodyBytesMax: exchangeLimits.transferBytesMax,
  responses: { 200: z.strictObject({ events: z.int().describe('Number of events that resulted. 0: nothing changed.') }) },
});
