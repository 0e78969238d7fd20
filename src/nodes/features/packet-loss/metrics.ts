/** The client networks of each region that lose packets. A region has series only while its agents report. */
import type { LossWindow } from '../../../inputs/latency/loss-window.ts';
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';

export function packetLossMetrics(exposition: Exposition, { counts }: Pick<LossWindow, 'counts'>): void {
  exposition.gauge(
    {
      name: 'region_measured_networks',
      help: 'Sampled client networks whose packet loss was measured in the last minute.',
      labels: ['region'],
    },
    () => counts().map(({ region, measured }): Sample => [measured, region]),
  );
  exposition.gauge(
    { name: 'region_lossy_networks', help: 'Measured client networks with at least 3 % of retransmitted segments.', labels: ['region'] },
    () => counts().map(({ region, lossy }): Sample => [lossy, region]),
  );
}
