/** Metrics of the last readiness that was computed in the background. They have no series before the first. */
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';
import type { RegionLoss } from '../../../projections/readiness/readiness.ts';

export function readinessMetrics(exposition: Exposition, losses: () => readonly RegionLoss[]): void {
  exposition.gauge(
    { name: 'readiness_ready', help: '1 if the loss of the region would be survived; 0: not, or unknown.', labels: ['region'] },
    () => losses().map(({ region, result }) => [Number(result === 'ready'), region]),
  );
  exposition.gauge(
    { name: 'readiness_problems', help: 'Names, or overloaded regions, after the loss of the region.', labels: ['region', 'problem'] },
    () =>
      losses().flatMap(({ region, withoutAddress, stranded, overloadedCount }): Sample[] => {
        const single = withoutAddress.filter(({ hasOneRegion }) => hasOneRegion).length;
        return [
          [withoutAddress.length - single, region, 'without_address'],
          [single, region, 'single_region'],
          [new Set(stranded.map(({ service }) => service)).size, region, 'without_allowed_region'],
          [overloadedCount, region, 'overloaded'],
        ];
      }),
  );
}
