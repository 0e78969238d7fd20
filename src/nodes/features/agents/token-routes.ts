/** Replaces the agent tokens that overwatches created for a service. No response contains a token. */
import { z } from 'zod';
import {
  changeFields,
  commandEnvelope,
  commandHeaders,
  dryRunSchema,
  executeChange,
  executeDryRun,
  reasonText,
} from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { adminAccess, flag, responses } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serviceName } from '../../../base/values/scalars.ts';

const replaced = z.strictObject({
  agents: z.array(z.string()).describe('Enrolled here with an earlier token. They keep working, but cannot enroll at a new overwatch.'),
  ...changeFields,
});

export function agentTokenRoutes(api: Api, context: RouteContext): void {
  const { engine } = context;
  const schema = {
    summary: 'Replace the shared agent token of a service',
    params: z.strictObject({ service: serviceName }),
    querystring: z.strictObject({ dry_run: flag.describe('Returns the effect without applying it.') }),
    headers: commandHeaders,
    body: z.strictObject({ reason: reasonText }),
    response: responses(z.union([replaced, dryRunSchema])),
  };
  api.post('/overwatch/agent-tokens/:service/replace', { config: adminAccess, schema }, async (request) => {
    const { service } = request.params;
    const envelope = commandEnvelope(identityOf(request), request.headers['idempotency-key'], { kind: 'replaceAgentToken', service });
    if (request.query.dry_run) return executeDryRun(engine, envelope);
    const { change } = await executeChange(context, request, envelope);
    const pins = [...engine.state.trust.values()].filter(({ revokedAt, services }) => revokedAt === null && services.includes(service));
    return { agents: pins.map(({ agent }) => agent), change };
  });
}
