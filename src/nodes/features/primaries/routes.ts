/** The route that chooses the primary of a failover service. */
import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import type { Api } from '../../../api/http/server.ts';
import { choosePrimary } from '../../../api/operations/configuration/primaries.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { namesByPrimary } from '../../../commands/primaries/choose-primary.ts';
import { encodePrimary } from '../../../history/encode-primary.ts';
import { completeShiftOf, hasOnePrimary } from '../../../projections/traffic-moves/traffic-moves.ts';
import { encodeShift } from '../traffic-moves/routes.ts';

export function primaryRoutes(api: Api, context: RouteContext): void {
  serve(api, choosePrimary, async (request) => {
    const { params, query, body } = request;
    const { to, force, expires_in: expiresInMs, reason = 'no reason given' } = body;
    const command = {
      kind: 'choosePrimary',
      service: params.name,
      to,
      reason,
      force,
      ...(expiresInMs !== undefined && { expiresInMs }),
    } as const;
    const envelope = requestEnvelope(request, command);
    if (query.dry_run) return executeDryRun(context, envelope);
    const { repeated, change } = await executeChange(context, request, envelope);
    const { state } = context.engine;
    const derived = namesByPrimary(state, params.name, to);
    const shift = hasOnePrimary(state.configuration?.domains.get(params.name)) ? undefined : completeShiftOf(state, params.name);
    return {
      primary: encodePrimary(state, params.name) ?? null,
      ...(shift && { standby_shift: encodeShift(context, shift) }),
      ...(derived && { derived_names: derived }),
      repeated,
      change,
    };
  });
}
