/** Results of health checks and closer looks, from their events. */

import type { Event } from '../../events/event.ts';
import { harmOfTime } from '../../projections/decision/evidence.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { CheckResult } from './history-source.ts';

export function checksOf(events: readonly Event[]): readonly CheckResult[] {
  const inMs = (us: number | null) => (us === null ? null : us / 1_000);
  // Only a closer look records the usual time of its server.
  const usual = new Map(
    events.flatMap(({ type, data }) => (type === 'look.recorded' ? [[endpointText(data.address, data.port), data.usualUs]] : [])),
  );
  return events.flatMap(({ type, at, data }): CheckResult | [] => {
    if (type !== 'validation.recorded' && type !== 'look.recorded') return [];
    const { address, port, ok, error, connectUs, tlsUs, firstByteUs, totalUs } = data;
    const server = endpointText(address, port);
    const slow = ok && harmOfTime(totalUs, usual.get(server)) > 0 ? 'slow' : undefined;
    return {
      at,
      server,
      error,
      connectMs: inMs(connectUs),
      tlsMs: inMs(tlsUs),
      firstByteMs: inMs(firstByteUs),
      totalMs: totalUs / 1_000,
      isLook: type === 'look.recorded',
      delay: type === 'look.recorded' && data.late ? 'late' : slow,
    };
  });
}
