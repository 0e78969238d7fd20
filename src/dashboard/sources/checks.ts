/** Results of health checks, from their events. */
import type { Event } from '../../events/event.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { CheckResult } from './history-source.ts';

export function checksOf(events: readonly Event[]): readonly CheckResult[] {
  const inMs = (us: number | null) => (us === null ? null : us / 1_000);
  return events.flatMap(({ type, at, data }) => {
    if (type !== 'validation.recorded') return [];
    const { address, port, error, connectUs, tlsUs, firstByteUs, totalUs } = data;
    return {
      at,
      server: endpointText(address, port),
      error,
      connectMs: inMs(connectUs),
      tlsMs: inMs(tlsUs),
      firstByteMs: inMs(firstByteUs),
      totalMs: totalUs / 1_000,
    };
  });
}
