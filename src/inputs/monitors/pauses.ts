/**
 * Pauses of monitors. The store of the lease decides, and every node records its changes as events, so a node knows a pause before it
 * takes over, and after a restart while the store is unreachable.
 *
 *     in the store               in the state      event
 *     an active pause            the same          -
 *     an active pause            none or another   monitor.paused
 *     none, expired or resumed   an active pause   monitor.resumed
 */
import { z } from 'zod';
import type { Engine } from '../../engine/engine.ts';
import { type Actor, actor } from '../../events/event.ts';
import { monitorPaused } from '../../events/monitors/monitors.ts';
import { type Clock, clockOffsetSeconds } from '../../platform/clock.ts';
import { activePause } from '../../projections/monitors/monitors.ts';
import type { SharedValues } from './shared-values.ts';

/** `until`: by the system clock. `reason` is null after a resume, which is kept for its actor. */
const storedPause = z.object({ reason: monitorPaused.data.shape.reason.nullable(), until: z.int(), actor });
type StoredPause = z.output<typeof storedPause>;

/** Time for all nodes to read the end of a pause, before it is deleted. */
const keptMs = 60_000;
const recordingMsMax = 1_000;

export interface Pauses {
  /** Resolves when the store and the state have it. Without a pause: resumes the monitor. */
  set(monitor: string, actor: Actor, pause?: { readonly reason: string; readonly until: number }): Promise<void>;
  /** Records the differences between store and state. */
  poll(): Promise<void>;
}

export function sharePauses(shared: SharedValues, engine: Pick<Engine, 'state' | 'observe'>, clock: Clock): Pauses {
  const table = shared.table('pause', storedPause);
  const offsetMs = () => clockOffsetSeconds(clock) * 1_000;

  function record(monitor: string, stored: StoredPause | undefined): void {
    const now = clock.now();
    const known = activePause(engine.state.monitors.get(monitor) ?? {}, now);
    const until = (stored?.until ?? 0) + offsetMs();
    if (stored === undefined || stored.reason === null || until <= now) {
      if (known !== undefined) engine.observe({ type: 'monitor.resumed', data: { monitor }, ...(stored && { actor: stored.actor }) });
    } else if (known?.until !== until || known.reason !== stored.reason) {
      engine.observe({ type: 'monitor.paused', data: { monitor, reason: stored.reason, until }, actor: stored.actor });
    }
  }

  /** The event is only queued, and the client may read the monitor next. */
  async function untilRecorded(monitor: string, reason: string | undefined): Promise<void> {
    const end = clock.now() + recordingMsMax;
    while (activePause(engine.state.monitors.get(monitor) ?? {}, clock.now())?.reason !== reason && clock.now() < end)
      await new Promise<void>((resolve) => clock.schedule(clock.now() + 5, resolve));
  }

  return {
    async set(monitor, by, pause) {
      await shared.request(async () => {
        const stored = { reason: pause?.reason ?? null, until: (pause?.until ?? clock.now()) - offsetMs(), actor: by };
        record(monitor, await table.update(monitor, () => stored));
      });
      await untilRecorded(monitor, pause?.reason);
    },
    async poll() {
      const all = await table.list();
      for (const [id, { pause }] of engine.state.monitors) if (pause !== undefined || all.has(id)) record(id, all.get(id));
      const isOld = (stored: StoredPause | undefined) => stored !== undefined && stored.until + keptMs < clock.systemNow();
      for (const [id, stored] of all) if (isOld(stored)) await table.update(id, (newest) => (isOld(newest) ? undefined : newest));
    },
  };
}
