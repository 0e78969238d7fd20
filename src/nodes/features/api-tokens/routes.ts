/** The API tokens that overwatches share, and those of this node's file. */
import { executeOrDryRun } from '../../../api/execute-command.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { hashOfSecret } from '../../../api/http/shared-tokens.ts';
import { reviewOf } from '../../../api/left-behind.ts';
import { createApiToken, listApiTokens, reviewActor, revokeApiToken } from '../../../api/operations/api-tokens.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatDeadline } from '../../../api/shown-values.ts';
import { durationMs } from '../../../base/values/duration.ts';
import { sharedTokensIn } from '../../../projections/intent/api-tokens.ts';
import { rulesAndBlocks } from './rule-routes.ts';

/** 100 years: the log stores no time after the year 9999. */
const ttlMsMax = 36_500 * 86_400_000;

export function apiTokenRoutes(api: Api, context: RouteContext): void {
  const { engine, clock, access } = context;

  serve(api, listApiTokens, () => ({
    tokens: [
      ...access().tokens.map(({ token: _secret, ...grant }) => ({ ...grant, source: 'file' as const, status: 'valid' as const })),
      ...sharedTokensIn(engine.state.intent, clock.now()).map(({ grant, status, until, change }) => ({
        ...grant,
        source: 'shared' as const,
        status,
        created_by: change.actor?.name,
        expires_at: until === undefined ? until : formatDeadline(clock, until),
      })),
    ],
    ...rulesAndBlocks(context),
  }));

  serve(api, createApiToken, async (request) => {
    const { secret, ttl, ...grant } = request.body;
    const expiresInMs = ttl === undefined ? null : durationMs(ttl);
    if (expiresInMs !== null && !(expiresInMs > 0 && expiresInMs <= ttlMsMax))
      throw new ApiError('request-invalid', 'body.ttl: expected more than 0, and at most 100 years', 'omit it for a token without expiry');
    return executeOrDryRun(context, request, { kind: 'createApiToken', hash: hashOfSecret(secret), grant, expiresInMs });
  });

  serve(api, revokeApiToken, (request) =>
    executeOrDryRun(context, request, { kind: 'revokeApiToken', name: request.params.name }, async () => {
      const { left_behind, unconfirmed } = await reviewOf(context, request.params.name, true);
      return { left_behind, unconfirmed };
    }),
  );

  serve(api, reviewActor, (request) => reviewOf(context, request.query.name));
}
