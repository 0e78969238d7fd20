/** Routes that pause and resume a monitor. Any node of the datacenter takes them. */
import { setTimeout } from 'node:timers/promises';
import { z } from 'zod';
import { type Identity, identityOf } from '../../../api/http/authentication.ts';
import type { Api } from '../../../api/http/server.ts';
import { formatDeadline, noQuery, operatorAccess, responses, textLine } from '../../../api/http/shapes.ts';
import { rejectLimited } from '../../../api/http/token-limits.ts';
import { durationMs } from '../../../base/values/duration.ts';
import { duration, isoTime } from '../../../base/values/scalars.ts';
import type { LeaseStatus } from '../../../cluster/leases/lease-keeper.ts';
import type { Pauses } from '../../../inputs/monitors/pauses.ts';
import { pollMs } from '../../../inputs/monitors/shared-values.ts';
import type { Clock } from '../../../platform/clock.ts';
import { activePause, type MonitorState } from '../../../projections/monitors/monitors.ts';

export const pauseSchema = z
  .strictObject({ reason: z.string(), until: isoTime, by: z.string().nullable() })
  .nullable()
  .describe('null: the monitor is not paused.');

export function encodePause(monitor: Pick<MonitorState, 'pause'>, clock: Clock): z.output<typeof pauseSchema> {
  const pause = activePause(monitor, clock.now());
  return pause === undefined ? null : { ...pause, until: formatDeadline(clock, pause.until) };
}

const pauseBody = z.strictObject({
  reason: textLine(500),
  duration: duration(1_000)
    .refine((text) => !(durationMs(text) > durationMs('366d')), {
      error: 'expected at most 366d',
      when: ({ issues }) => issues.length === 0,
    })
    .describe('Time until the pause expires, such as `10m`.'),
});

export interface PauseAccess {
  readonly lease: () => LeaseStatus;
  readonly setPause: Pauses['set'];
}

export function pauseRoutes(api: Api, clock: Clock, access: PauseAccess, monitorOf: (id: string) => MonitorState): void {
  const params = z.strictObject({ id: z.string().min(1) });
  const schema = { params, querystring: noQuery, response: responses(z.strictObject({ id: z.string(), pause: pauseSchema })) };

  async function set(id: string, identity: Identity, pause?: Parameters<Pauses['set']>[2]) {
    rejectLimited(identity);
    monitorOf(id);
    await access.setPause(id, identity.actor, pause);
    // The client stops its service next, so the active node must have read the pause.
    if (pause !== undefined && access.lease().state === 'standby') await setTimeout(1.5 * pollMs);
    return { id, pause: encodePause({ pause: pause && { ...pause, by: identity.actor.name } }, clock) };
  }

  const pauseRoute = { ...schema, summary: 'Pause the notifications of a monitor', body: pauseBody };
  api.post('/monitors/:id/pause', { config: operatorAccess, schema: pauseRoute }, (request) => {
    const { params, body } = request;
    return set(params.id, identityOf(request), { reason: body.reason, until: clock.now() + durationMs(body.duration) });
  });

  const resumeRoute = { ...schema, summary: 'End the pause of a monitor' };
  api.post('/monitors/:id/resume', { config: operatorAccess, schema: resumeRoute }, (request) =>
    set(request.params.id, identityOf(request)),
  );
}
