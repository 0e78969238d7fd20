/** Replaces the agent tokens that overwatches created for a service. No response contains a token. */

import { z } from 'zod';
import { serviceName } from '../../../base/values/scalars.ts';
import { changeFields, commandOperation, reasonText } from '../command-fields.ts';
import { flag } from '../fields.ts';

export const replaceAgentToken = commandOperation({
  method: 'POST',
  path: '/overwatch/agent-tokens/:service/replace',
  summary: 'Replace the shared agent token of a name',
  access: 'admin',
  params: z.strictObject({ service: serviceName }),
  query: z.strictObject({ dry_run: flag.describe('Returns the effect without applying it.') }),
  body: z.strictObject({ reason: reasonText }),
  responses: {
    200: z.strictObject({
      agents: z.array(z.string()).describe('Enrolled here with an earlier token. They keep working, also with a new overwatch.'),
      ...changeFields,
    }),
  },
});
