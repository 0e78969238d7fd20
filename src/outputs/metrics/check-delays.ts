/** The metric of late checks, which overwatches, monitor nodes and agents have. */

import { delayCauses } from '../../base/values/vocabulary.ts';
import type { Delay } from '../../inputs/health/scheduling/lateness.ts';
import type { Exposition } from './exposition.ts';

export function delayMetric(exposition: Exposition, delays: () => readonly Delay[]): undefined {
  const help = 'Delay of late checks in the last minute, by cause; 0: none was late.';
  exposition.gauge({ name: 'check_delay_seconds', help, labels: ['cause'] }, () => {
    const current = delays();
    return delayCauses.map((cause) => [(current.find((delay) => delay.cause === cause)?.delayMs ?? 0) / 1_000, cause]);
  });
}
