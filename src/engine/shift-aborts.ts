/** Aborts a shift for all overwatches when this one sees its target fail, by `projections/traffic-moves/shift-targets.ts`. */
import { isRejection, type Origin } from '../commands/command.ts';
import type { Clock } from '../platform/clock.ts';
import type { Logger } from '../platform/logger.ts';
import { targetFailure } from '../projections/traffic-moves/shift-targets.ts';
import type { Engine, Listener } from './engine.ts';

/** After a rejected abort, as when the disk fails. */
export const retryAfterMs = 5_000;

export interface ShiftAborts {
  readonly listener: Listener;
  /** Looks at all shifts, for a start. */
  start(): void;
  stop(): void;
}

export function createShiftAborts(engine: Engine, clock: Clock, origin: Origin, logger: Pick<Logger, 'warn'>): ShiftAborts {
  const { state } = engine;
  /** service -> cancels the timer of its next look. One look at a time for each service. */
  const pending = new Map<string, () => void>();
  let isRunning = false;

  function lookAt(service: string, at: number): void {
    if (!isRunning || pending.has(service)) return;
    pending.set(
      service,
      clock.schedule(at, () => void look(service)),
    );
  }

  async function look(service: string): Promise<void> {
    const shift = state.shifts.get(service);
    const reason = shift && targetFailure(state, shift);
    if (shift === undefined || reason === undefined) return void pending.delete(service);
    const command = { kind: 'abortShift', service, id: shift.id, node: origin.node, reason, force: true } as const;
    // Clients must leave a failed target even while the disk fails.
    const outcome = await engine.execute({ actor: { kind: 'system', name: 'overwatch' }, origin, reason, command }, { mayBuffer: true });
    pending.delete(service);
    if (isRejection(outcome)) logger.warn({ service, reason: outcome.error }, 'cannot abort shift');
    else if (outcome.events.length > 0) logger.warn({ service, target: shift.to.name, reason }, 'shift aborted');
    // Another shift may have replaced this one meanwhile.
    const isDone = !isRejection(outcome) && outcome.events.length > 0;
    lookAt(service, clock.now() + (isDone ? 0 : retryAfterMs));
  }

  return {
    listener({ cause, services }) {
      if (state.shifts.size === 0) return;
      // A repeated failure changes no answer, but may be the first since the shift began.
      const failed =
        'event' in cause && cause.event.type === 'validation.recorded' && !cause.event.data.ok ? [cause.event.data.service] : [];
      for (const service of services.length > 0 ? services : failed) if (state.shifts.has(service)) lookAt(service, clock.now());
    },
    start() {
      isRunning = true;
      for (const service of state.shifts.keys()) lookAt(service, clock.now());
    },
    stop() {
      isRunning = false;
      for (const cancel of pending.values()) cancel();
    },
  };
}
