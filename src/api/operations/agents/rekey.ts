/** New tokens and a new gossip key for the agents, after a theft. No response contains a secret. */
import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { rekeyStages } from '../../../base/values/vocabulary.ts';
import { reasonText } from '../command-fields.ts';
import { operation } from '../operation.ts';

const progress = z.strictObject({
  stage: z.enum(rekeyStages).describe('Of the new gossip key. `alone`: all other keys are removed.'),
  confirmed: z.int().describe('Agents that have reached this stage.'),
  waiting: z.array(
    z.strictObject({
      agent: z.string(),
      reason: z.enum(['pending', 'absent', 'earlier-release', 'enrolled-later']).describe('`pending`: it is about to confirm.'),
      enrolled_at: isoTime,
    }),
  ),
  configured_tokens: z.array(z.string()).describe('Names whose token is in `overwatch.agent_tokens`, and was not replaced.'),
});

export const startRekey = operation({
  method: 'POST',
  path: '/overwatch/rekey',
  summary: 'Send new tokens and a new gossip key to the agents',
  access: 'admin',
  body: z.strictObject({ reason: reasonText, enrolled_before: isoTime.describe('Agents that enrolled later receive nothing.') }),
  responses: { 200: progress },
});

export const continueRekey = operation({
  method: 'POST',
  path: '/overwatch/rekey/continue',
  summary: 'Begin the next stage of the rekey, if no agent is waiting',
  access: 'admin',
  body: z.strictObject({ reason: reasonText, force: z.boolean().default(false).describe('Locks the waiting agents out.') }),
  responses: { 200: progress },
});
