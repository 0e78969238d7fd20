/** Revokes, removes and cordons an agent. */

import { z } from 'zod';
import { changeFields, commandOperation, dryRun, reasonText, requireReasonWithForce } from '../command-fields.ts';
import { flag } from '../fields.ts';
import { agentPath } from './agents.ts';

const force = flag.describe('Skips the protection of the last healthy server.');
const changeQuery = z.strictObject({ force, dry_run: dryRun });
const changeBody = z.strictObject({ reason: reasonText });
const done = z.strictObject({ success: z.literal(true), message: z.string(), ...changeFields });

const agentChange = {
  method: 'POST',
  params: agentPath,
  query: changeQuery,
  body: changeBody,
  responses: { 200: done },
} as const;

export const revokeAgent = commandOperation({
  ...agentChange,
  path: '/overwatch/agents/:id/revoke',
  summary: 'Revoke an agent and its certificate',
  access: 'admin',
});

export const forgetAgent = commandOperation({
  ...agentChange,
  path: '/overwatch/agents/:id/forget',
  summary: 'Remove an agent that is gone, with its servers',
  access: 'admin',
});

export const cordonAgent = commandOperation({
  ...agentChange,
  path: '/overwatch/agents/:id/cordon',
  summary: 'Drain all backends of an agent',
  access: 'operator',
});

export const uncordonAgent = commandOperation({
  ...agentChange,
  path: '/overwatch/agents/:id/uncordon',
  summary: 'End the cordon of an agent',
  access: 'operator',
});

export const deleteAgent = commandOperation({
  method: 'DELETE',
  path: '/overwatch/agents/:id',
  summary: 'Revoke an agent',
  access: 'admin',
  params: agentPath,
  query: requireReasonWithForce(
    z.strictObject({ force, dry_run: dryRun, reason: reasonText.optional().describe('Required with `force`.') }),
  ),
  responses: { 204: z.undefined().describe('The agent is revoked.') },
});
