/** Values as several routes show them. */
import type { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { type Clock, clockOffsetSeconds } from '../platform/clock.ts';
import { effectiveStatusOf } from '../projections/servers/effective-status.ts';
import type { Server } from '../projections/servers/registry.ts';
import type { EffectiveStatus } from '../projections/servers/status.ts';
import type { State } from '../projections/state.ts';
import type { effectiveStatus } from './operations/fields.ts';

/** A deadline, as the system clock will show it when it expires: event timestamps may be ahead of that clock. */
export function formatDeadline(clock: Pick<Clock, 'now' | 'systemNow'>, at: number): string {
  return formatTime(at - clockOffsetSeconds(clock) * 1_000);
}

/**
 * The statuses of the original, and `unknown` for servers not checked yet. `stale` results from missing agent
 * heartbeats.
 */
const effectiveStatuses = {
  healthy: 'healthy',
  unhealthy: 'unhealthy',
  draining: 'draining',
  stale: 'stale',
  unknown: 'unknown',
} as const satisfies Record<EffectiveStatus['status'], string>;

export function effectiveStatusText(state: State, server: Server): z.output<typeof effectiveStatus> {
  return effectiveStatuses[effectiveStatusOf(state, server).status];
}
