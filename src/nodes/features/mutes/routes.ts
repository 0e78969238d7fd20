/** Routes that start, end and list mutes. */
import { executeOrDryRun } from '../../../api/execute-command.ts';
import type { Api } from '../../../api/http/server.ts';
import { endMute, listMutes, startMute } from '../../../api/operations/webhooks/mutes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatDeadline } from '../../../api/shown-values.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isRejection } from '../../../commands/command.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { findTarget } from '../../../commands/mutes/mutes.ts';
import { mutesOf } from '../../../projections/intent/mutes.ts';

export function muteRoutes(api: Api, context: RouteContext): void {
  const [state, { clock }] = [context.engine.state as Configured, context];
  const listed = () =>
    mutesOf(state.intent, clock.now()).map(({ target, host, reason, until, change }) => ({
      target: target === '*' ? null : target,
      addresses: host?.addresses,
      reason,
      actor: change.actor,
      node: change.node,
      change: change.id,
      started_at: formatTime(change.at),
      expires_at: formatDeadline(clock, until),
    }));

  function describe(target: string | null) {
    const found = findTarget(target, state);
    return { target: target === null || isRejection(found) ? target : found.target, mutes: listed() };
  }

  serve(api, listMutes, () => ({ mutes: listed(), generated_at: context.generatedAt() }));
  serve(api, startMute, (request) => {
    const { target = null, expires_in: forMs, reason = 'no reason given' } = request.body;
    return executeOrDryRun(context, request, { kind: 'startMute', target, forMs, reason }, () => describe(target));
  });
  serve(api, endMute, (request) => {
    const { target = null } = request.query;
    return executeOrDryRun(context, request, { kind: 'endMute', target }, () => describe(target));
  });
}
