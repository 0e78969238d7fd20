/**
 * The part of the guard that judges by a trial. A server with a new check counts by its finding:
 *
 *     finding  the server                                                        counts as healthy
 *     passes   is held by a freeze                                               as now
 *     passes   is kept out by its checks only, or is not checked yet             yes
 *     fails    fails from this node already, and vantage points keep it healthy  as now
 *     fails    any other                                                         no
 *     any      any other                                                         as now
 */

import { cachedEndpointText } from '../../projections/servers/endpoint.ts';
import { bareStatusOf } from '../../projections/servers/status.ts';
import type { Rejection } from '../command.ts';
import { firstWithNames } from '../first-with-names.ts';
import type { NewCheck } from './new-checks.ts';
import type { Finding, IsHealthy, PlannedName, Trial, TrialPlan } from './trial.ts';

/** Implements the table above, for the checks of one name. */
export function healthyWith(checks: readonly NewCheck[], findingOf: (check: NewCheck) => Finding): IsHealthy {
  const findings = new Map<string, Finding>();
  for (const check of checks) findings.set(cachedEndpointText(check.server.address, check.server.port), findingOf(check));
  return ({ server, tier, weight, condition, sources }) => {
    const { decidedBy, votes, held } = bareStatusOf(sources);
    const finding = findings.get(cachedEndpointText(server.address, server.port));
    if (finding === 'fails' && votes === undefined) return false;
    if (finding === 'passes' && !held && (decidedBy === 'validation' || decidedBy === 'nothing'))
      return weight > 0 && condition.identity !== 'unproven';
    return tier === 'healthy';
  };
}

/** Rejects the names that have too few servers by the findings, and fewer than without the change. */
export function trialRejection({ names }: TrialPlan, trial: Trial): Rejection | undefined {
  const shortages = new Map<string, Rejection>();
  for (const name of names) {
    const isHealthy = healthyWith(name.checks, (check) => trial.findingOf(check) ?? 'fails');
    for (const { whom, needed, count, countBefore } of name.views) {
      const left = count(isHealthy);
      if (left >= needed || left >= countBefore()) continue;
      const shortage = `${name.service} would have ${left} healthy ${left === 1 ? 'server' : 'servers'}${whom}`;
      shortages.getOrInsert(name.service, rejectionOf(shortage, name, trial));
    }
  }
  return firstWithNames(shortages);
}

const regionsShownMax = 5;

function rejectionOf(shortage: string, { checks }: PlannedName, { findingOf, report, isCrowded }: Trial): Rejection {
  if (checks.some((check) => findingOf(check) === undefined)) {
    const error = `${shortage}: another change altered its servers or checks during the trial, and the result has not been tried`;
    return { rejected: 'check-fails', error, remedy: 'repeat the change' };
  }
  const regions = new Set(checks.filter((check) => findingOf(check) !== 'passes').map(({ server }) => server.region));
  const summaries = report.flatMap(({ region, summary }) => (regions.has(region) ? [summary] : [])).slice(0, regionsShownMax);
  if (checks.some((check) => findingOf(check) === 'fails')) {
    const remedy = 'correct the check or the server; if both are right, use force with a reason';
    return { rejected: 'check-fails', error: [shortage, ...summaries].join('. '), remedy };
  }
  const error = [`${shortage}, because its new servers are not among those that were tried`, ...summaries].join('. ');
  const step = isCrowded ? 'change fewer servers at a time' : 'repeat the change when this overwatch is less busy';
  return { rejected: 'check-fails', error, remedy: `${step}, or use force with a reason` };
}
