/** Replaces the agent tokens that overwatches created for a service. No response contains a token. */
import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import type { Api } from '../../../api/http/server.ts';
import { replaceAgentToken } from '../../../api/operations/agents/tokens.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';

export function agentTokenRoutes(api: Api, context: RouteContext): void {
  const { engine } = context;
  serve(api, replaceAgentToken, async (request) => {
    const { service } = request.params;
    const envelope = requestEnvelope(request, { kind: 'replaceAgentToken', service });
    if (request.query.dry_run) return executeDryRun(context, envelope);
    const { change } = await executeChange(context, request, envelope);
    const pins = [...engine.state.trust.values()].filter(({ revokedAt, services }) => revokedAt === null && services.includes(service));
    return { agents: pins.map(({ agent }) => agent), change };
  });
}
