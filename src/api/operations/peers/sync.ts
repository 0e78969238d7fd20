/** For `opengslb sync`: the intent of this node, and the same as commands for the release 075815ea. */

import { z } from 'zod';
import { exact } from '../../../base/values/exact.ts';
import { exchangeLimits } from '../../../cluster/peers/intent-protocol.ts';
import { changeSchema } from '../../../events/intent/intent.ts';
import { operatorCommand } from '../../../events/intent/operator-events.ts';
import type { Section } from '../../../projections/intent/intent.ts';
import { operation } from '../operation.ts';

/** Without the schemas of each event, which normalize their input. */
const executedCommand = operatorCommand.extend({
  events: z.array(z.strictObject({ type: z.string(), data: z.record(z.string(), z.unknown()) })),
});

const repeatAnswer = z.strictObject({
  events: z.int().describe('Number of events that resulted. 0: nothing changed.'),
  repeated: z.boolean().describe('Whether the node had executed the command before.'),
});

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

export const listCommands = operation({
  method: 'GET',
  path: '/commands',
  summary: "List operators' commands of the last 24 hours",
  access: 'viewer',
  query: z.strictObject({
    after: z
      .string()
      .regex(/^\d{1,15}$/, 'expected a position')
      .transform(Number)
      .optional()
      .describe('Only commands after this position.'),
  }),
  responses: {
    200: z.strictObject({
      commands: z.array(executedCommand).describe('Oldest first.'),
      position: z.int().describe('`after` for the next request.'),
      complete: z.boolean().describe('Whether there are no later commands yet.'),
    }),
  },
});

export const repeatCommand = operation({
  method: 'POST',
  path: '/commands',
  summary: 'Repeat a command that this node missed',
  access: 'admin',
  body: operatorCommand,
  responses: { 200: repeatAnswer },
});

export const getIntent = operation({
  method: 'GET',
  path: '/intent',
  summary: 'Get all changes that overwatches share',
  access: 'viewer',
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
  responses: { 200: repeatAnswer.pick({ events: true }) },
});
