/** Reloads the configuration file without a restart. */
import { z } from 'zod';
import { commandHeaders, reasonText, requireReasonWithForce, senderOf } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { adminAccess, flag, responses } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';

const reloadQuery = requireReasonWithForce(
  z.strictObject({
    force: flag.describe('Skips the protection of the last healthy server.'),
    reason: reasonText.optional().describe('Required with `force`; written to the log output of the node.'),
  }),
);

const reloadAnswer = z.strictObject({
  applied: z.literal(true),
  position: z.int().nullable().describe('Position of the last resulting event; null: no change.'),
  replaced_changes: z
    .array(z.string())
    .describe('Changes of domains and regions at run time that the file replaced or suspended, with the reasons.'),
  restart_required: z.array(z.string()).describe('Changed settings that require a restart.'),
  environment_variables: z
    .array(z.string())
    .describe('Environment variables in the configuration. They keep their values until a restart.'),
});

export function configurationRoutes(api: Api, { reload, logger }: RouteContext): void {
  const schema = {
    summary: 'Reload the configuration file',
    querystring: reloadQuery,
    headers: commandHeaders,
    response: responses(reloadAnswer),
  };
  api.post('/config/reload', { config: adminAccess, schema }, async (request) => {
    const sender = senderOf(identityOf(request), request.headers['idempotency-key']);
    const { force, reason } = request.query;
    const outcome = await reload({ ...sender, force });
    if (!outcome.applied) throw new ApiError('configuration-inconsistent', outcome.error, outcome.remedy);
    if (force) logger.warn({ actor: sender.actor, reason }, 'configuration applied with force');
    const { position, replaced, needRestart, variables } = outcome;
    return {
      applied: true as const,
      position,
      replaced_changes: [...replaced],
      restart_required: [...needRestart],
      environment_variables: [...variables],
    };
  });
}
