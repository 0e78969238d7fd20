/**
 * Aborts a shift for all overwatches when this one sees its target fail, by `projections/traffic-moves/shift-targets.ts`, and stops and
 * continues its clock, by `commands/traffic-moves/shift-clock.ts`.
 */

import { type Command, isRejection, type Origin } from '../commands/command.ts';
import { clockEntries, timeShift } from '../commands/traffic-moves/shift-clock.ts';
import type { Clock } from '../platform/clock.ts';
import type { Logger } from '../platform/logger.ts';
import { targetFailure } from '../projections/explain/shift-reasons.ts';
import { nextShiftStepAt, type TrafficShift } from '../projections/traffic-moves/traffic-moves.ts';
import type { Engine, Listener } from './engine.ts';

/** After a rejected command, as when the disk fails. */
export const retryAfterMs = 5_000;

export interface ShiftWatcher {
  readonly listener: Listener;
  /** Looks at all shifts, for a start. */
  start(): void;
  stop(): void;
}

interface Peers {
  readonly origin: Origin;
  /** Before that, the clocks of this node may lack pauses. */
  readonly caughtUp: Promise<void>;
}

export function createShiftWatcher(engine: Engine, clock: Clock, { origin, caughtUp }: Peers, logger: Pick<Logger, 'warn'>): ShiftWatcher {
  const { state } = engine;
  /** service -> cancels the timer of its next look. One look at a time for each service. */
  const pending = new Map<string, () => void>();
  /** The services whose clock this node has stopped or continued since it last shared it. */
  const unshared = new Set<string>();
  let isRunning = false;
  let isCaughtUp = false;

  function lookAt(service: string, at: number): void {
    if (!isRunning || pending.has(service)) return;
    pending.set(
      service,
      clock.schedule(at, () => void look(service)),
    );
  }

  function lookAtAll(): void {
    for (const service of state.shifts.keys()) lookAt(service, clock.now());
  }

  function dueCommand(shift: TrafficShift): Command | undefined {
    const { service, id } = shift;
    const reason = targetFailure(state, shift);
    if (reason !== undefined) return { kind: 'abortShift', service, id, node: origin.node, reason, force: true };
    if (timeShift(shift, state).length > 0) return { kind: 'timeShift', service };
    // At the last step it replaces the reading of a peer that paused alone, which a new peer would start from.
    const mayShare = isCaughtUp && (unshared.delete(service) || nextShiftStepAt(shift, state.at) === null);
    return mayShare && clockEntries(shift, state).length > 0 ? { kind: 'shareShiftClock', service } : undefined;
  }

  async function look(service: string): Promise<void> {
    const shift = state.shifts.get(service);
    const command = shift && dueCommand(shift);
    if (shift === undefined || command === undefined) return void pending.delete(service);
    const ofAbort = command.kind === 'abortShift' ? { reason: command.reason } : undefined;
    // Clients must leave a failed target even while the disk fails.
    const outcome = await engine.execute(
      { actor: { kind: 'system', name: 'overwatch' }, origin, ...ofAbort, command },
      { mayBuffer: true },
    );
    pending.delete(service);
    const isDone = !isRejection(outcome) && outcome.events.length > 0;
    if (isRejection(outcome)) logger.warn({ service, reason: outcome.error }, ofAbort ? 'cannot abort shift' : 'cannot time shift');
    else if (isDone && ofAbort) logger.warn({ service, target: shift.to.name, ...ofAbort }, 'shift aborted');
    if (command.kind === 'timeShift' || (command.kind === 'shareShiftClock' && !isDone)) unshared.add(service);
    // The shift or its target may have changed meanwhile.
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
      lookAtAll();
      void caughtUp.then(() => {
        isCaughtUp = true;
        lookAtAll();
      });
    },
    stop() {
      isRunning = false;
      for (const cancel of pending.values()) cancel();
    },
  };
}
