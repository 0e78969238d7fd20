/** The number of problems by code. */
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';
import { type ProblemCount, problemCodes, problemRules } from '../../../projections/problems/problems.ts';

/**
 * Each code has a series for each of its severities from the start, so that 0 differs from a release without the code. While the counts are
 * undefined there is no series, because 0 would mean that there is no problem.
 */
export function problemMetrics(exposition: Exposition, counts: () => Promise<readonly ProblemCount[] | undefined>): void {
  exposition.gauge(
    { name: 'problems', help: 'Problems of this node, as opengslb status shows them.', labels: ['code', 'severity'] },
    async () => {
      const found = await counts();
      if (found === undefined) return [];
      return problemCodes.flatMap((code) =>
        problemRules[code].severities.map((severity): Sample => {
          return [found.find((each) => each.code === code && each.severity === severity)?.count ?? 0, code, severity];
        }),
      );
    },
  );
}
