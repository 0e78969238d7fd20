/** Replaces the agent tokens that overwatches created for a service. No response contains a token. */

import { z } from 'zod';
import { serviceName } from '../../../base/values/scalars.ts';
import { changeFields, commandOperation, dryRunQuery, reasonText } from '../command-fields.ts';

export const replaceAgentToken = commandOperation({
  method: 'POST',
  path: '/overwatch/agent-tokens/:service/replace',
  summary: 'Replace the shared agent token of a name',
  access: 'admin',
  params: z.strictObject({ service: serviceName }),
  query: dryRunQuery,
  body: z.strictObject({ reason: reasonText }),
  responses: {
    200: z.strictObject({
      agents: z.array(z.string()).describe('Enrolled here with an earlier token. They keep working, also with a new overwatch.'),
      ...changeFields,
    }),
  },
});
