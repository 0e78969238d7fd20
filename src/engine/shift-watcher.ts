/**
 * Aborts a canary for all overwatches when this one sees its target fail, by `projections/traffic-moves/shift-targets.ts`, and stops and
 * continues the clock of a shift, by `commands/traffic-moves/shift-clock.ts`.
 *
 *     the failed target                                  the shift
 *     is the chosen standby of a failover name           stays
 *     has replied, or is reported as failed              is aborted
 *     is silent, and this overwatch has no peers         is aborted
 *     is silent, and this overwatch may be cut off       stays: only this overwatch avoids the target, while it fails
 *     is silent, and stays so while peers are reached    is aborted
 */

import { type Command, isRejection, type Origin } from '../commands/command.ts';
import { clockEntries, timeShift } from '../commands/traffic-moves/shift-clock.ts';
import type { Clock } from '../platform/clock.ts';
import type { Logger } from '../platform/logger.ts';
import { targetFailure } from '../projections/explain/shift-reasons.ts';
import { unfrozen } from '../projections/freezes/freezes.ts';
import { failbackAtOf, silenceOf } from '../projections/traffic-moves/shift-targets.ts';
import { isStandbyChoice, nextShiftStepAt, type TrafficShift } from '../projections/traffic-moves/traffic-moves.ts';
import type { Engine, Follower } from './engine.ts';

/** After a rejected command, as when the disk fails. */
export const retryAfterMs = 5_000;

/** How often the contact with the peers is read while a target is silent, and for how long it must last. A loss shows within that time. */
const contact = { everyMs: 1_000, lastsMs: 5_000 } as const;

interface Peers {
  readonly origin: Origin;
  /** Before that, the clocks of this node may lack pauses. */
  readonly caughtUp: Promise<void>;
  /** Undefined: this overwatch has no peers. */
  reachesMost(): boolean | undefined;
}

export function createShiftWatcher(engine: Engine, clock: Clock, peers: Peers, logger: Pick<Logger, 'warn'>): Follower {
  const { state } = engine;
  const { origin, caughtUp } = peers;
  /** service -> cancels the timer of its next look. One look at a time for each service. */
  const pending = new Map<string, () => void>();
  /** The services whose clock this node has stopped or continued since it last shared it. */
  const unshared = new Set<string>();
  /** service -> cancels a look that is due without a change. */
  const planned = new Map<string, () => void>();
  /** service -> since when its target has been silent while this overwatch has reached its peers. */
  const linkedSince = new Map<string, number>();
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

  function planLook(service: string, at: number): void {
    planned.get(service)?.();
    planned.set(
      service,
      clock.schedule(at, () => lookAt(service, at)),
    );
  }

  /** Implements the table above. Undefined: the shift stays. */
  function abortReason(shift: TrafficShift): string | undefined {
    const [{ service }, now] = [shift, clock.now()];
    const reason = isStandbyChoice(state, shift) ? undefined : targetFailure(state, shift);
    const reachesMost = peers.reachesMost();
    if (reason === undefined || !reachesMost) linkedSince.delete(service);
    if (reason === undefined || reachesMost === undefined) return reason;
    const silentAt = silenceOf(unfrozen(state), shift, now);
    if (silentAt === undefined) return reason;
    planLook(service, now + contact.everyMs);
    const since = reachesMost ? linkedSince.getOrInsertComputed(service, () => now) : now;
    return now - since >= contact.lastsMs && silentAt >= since ? reason : undefined;
  }

  function dueCommand(shift: TrafficShift): Command | undefined {
    const { service, id } = shift;
    const reason = abortReason(shift);
    if (reason !== undefined) return { kind: 'abortShift', service, id, node: origin.node, reason, force: true };
    const failbackAt = failbackAtOf(state, shift) ?? Number.POSITIVE_INFINITY;
    if (failbackAt <= clock.now() || timeShift(shift, state).length > 0) return { kind: 'timeShift', service };
    if (Number.isFinite(failbackAt)) planLook(service, failbackAt);
    // At the last step it replaces the reading of a peer that paused alone, which a new peer would start from.
    const mayShare = isCaughtUp && (unshared.delete(service) || nextShiftStepAt(shift, state.at) === null);
    return mayShare && clockEntries(shift, state).length > 0 ? { kind: 'shareShiftClock', service } : undefined;
  }

  async function look(service: string): Promise<void> {
    const shift = state.shifts.get(service);
    const command = shift && dueCommand(shift);
    if (shift === undefined) linkedSince.delete(service);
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
    /** Looks at all shifts, for a start. */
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
      for (const cancel of [...pending.values(), ...planned.values()]) cancel();
    },
  };
}
