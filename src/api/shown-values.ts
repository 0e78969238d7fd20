/** Values as several routes show them. */
import { formatTime } from '../base/format-time.ts';
import { type Clock, clockOffsetSeconds } from '../platform/clock.ts';
import { effectiveStatusOf } from '../projections/servers/effective-status.ts';
import type { Server } from '../projections/servers/registry.ts';
import type { EffectiveStatus } from '../projections/servers/status.ts';
import type { State } from '../projections/state.ts';

/** A deadline, as the system clock will show it when it expires: event timestamps may be ahead of that clock. */
export function formatDeadline(clock: Pick<Clock, 'now' | 'systemNow'>, at: number): string {
  return formatTime(at - clockOffsetSeconds(clock) * 1_000);
}

export function effectiveStatusText(state: State, server: Server): EffectiveStatus['status'] {
  return effectiveStatusOf(state, server).status;
}
