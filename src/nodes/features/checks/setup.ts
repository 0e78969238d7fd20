/** Health checks of the servers, from this node and from vantage points, and the statuses that result. */

import type { Check } from '../../../inputs/health/check.ts';
import { singleTargetsOf } from '../../../inputs/health/checks/combined-check.ts';
import { createCapacityWarning, loadOfScheduled } from '../../../inputs/health/scheduling/capacity.ts';
import {
  type Checking,
  type CheckingParts,
  createHealthReadiness,
  followCheckInputs,
  prepareChecks,
} from '../../../inputs/health/servers/checking.ts';
import { checkReportedFailures } from '../../../inputs/health/servers/reported-failures.ts';
import { validationTargets } from '../../../inputs/health/servers/scheduled-checks.ts';
import { standbyChecks } from '../../../inputs/health/servers/standby-checks.ts';
import type { ScheduledCheck } from '../../../inputs/health/shared-checks.ts';
import { secretsOfChecks } from '../../../inputs/secrets/reported-secrets.ts';
import { concurrentChecksWithinFileLimit } from '../../../platform/file-limit.ts';
import { backendKey } from '../../../projections/agents/claims.ts';
import { reusesMaxOf } from '../../../projections/health/check-settings.ts';
import type { KeptViews } from '../../../projections/kept-views.ts';
import type { FactSources } from '../../fact-sources.ts';
import { reportLateChecks } from '../../late-checks.ts';
import type { Node } from '../../node.ts';
import { compareWithRestart } from '../../restart-invariant.ts';
import { backendRoutes } from './backend-routes.ts';
import { certificateMetrics, checkMetrics } from './metrics.ts';
import { overrideMetrics } from './override-metrics.ts';
import { healthRoutes } from './routes.ts';
import { serverHealthMetrics } from './status-metrics.ts';

export interface ServerChecks extends Pick<Checking, 'checks' | 'targets' | 'borrowing'> {
  /** Whether answers depend on current results. */
  readonly isReady: () => boolean;
  /** Runs a single check in the threads of the scheduled ones. */
  readonly check: Check;
  readonly facts: FactSources<'delays' | 'vantagePoints' | 'serverCertificates'>;
}

export function setupChecks(node: Node, views: KeptViews, behindNat: NonNullable<CheckingParts['behindNat']>): ServerChecks {
  const { engine, world, logger, reportedSecrets } = node;
  const secrets = secretsOfChecks(node.secrets, reportedSecrets.checkPaths, node.headerSecrets);
  const configured = node.configuration.overwatch.validation.max_concurrent;
  const maxConcurrent = concurrentChecksWithinFileLimit(configured, node.host.system.openFilesLimit(), logger);
  const warnOfCapacity = createCapacityWarning(node.configuration, node.host.system.openFilesLimit(), logger);
  const { checker, looks, vantagePoints, targets, assign, stop, reloadFiles, discardedResults, check, checks, certificates, borrowing } =
    prepareChecks(node.host, node, {
      probes: node.host.probes,
      behindNat,
      maxConcurrent,
      secrets,
      logger,
      assigned: (scheduled) => warnOfCapacity(loadOfScheduled(scheduled)),
    });
  const isReady = createHealthReadiness({ engine, clock: world.clock, targets });
  node.onChange(followCheckInputs(assign, engine, world.clock));
  node.onChange(standbyChecks(engine, world.clock, checker.checkNow));
  node.onChange(checkReportedFailures(engine, world.clock, checker));
  node.onChange(looks.listener);
  node.onReload((applied) => {
    if (applied) reloadFiles();
  });
  node.onStart(assign, stop);
  const running = () => comparable(Array.from(checker.backends(), ({ target, check }) => ({ ...target, check: check.target })));
  compareWithRestart(node, 'checks', running, () => comparable(validationTargets(engine.state, () => secrets.current)()));
  // A lost secret returns without an event.
  node.onStart(() => reportedSecrets.checkPaths.onAdded(assign));
  node.onStart(() => node.headerSecrets.onAdded(assign));
  node.onStart(vantagePoints.start, vantagePoints.stop);
  node.readiness('health', isReady);
  node.routes((api, context) => healthRoutes(api, context, vantagePoints.status));
  node.routes((api, context) => backendRoutes(api, { ...context, checkNow: checker.checkNow }));
  node.metrics((exposition) => checkMetrics(exposition, engine.state, discardedResults));
  node.metrics((exposition) => serverHealthMetrics(node.host.time, exposition, views));
  node.metrics((exposition) => overrideMetrics(exposition, engine.state));
  node.metrics((exposition) => certificateMetrics(exposition, certificates));
  const late = reportLateChecks(node, {
    delays: checker.delays,
    setting: 'overwatch.validation.max_concurrent',
    configured,
    maxConcurrent,
    couldKeepConnections: () =>
      engine.state.configuration?.configuration.overwatch.validation.keep_connections !== true &&
      targets().some(({ check, intervalMs }) => singleTargetsOf(check).some((single) => reusesMaxOf(single, intervalMs) > 0)),
  });
  return {
    isReady,
    check,
    checks,
    targets,
    borrowing,
    facts: { ...late, vantagePoints: vantagePoints.status, serverCertificates: certificates },
  };
}

/** The last entry of a backend applies. An old check is left out, because only a node that has kept running knows its secrets. */
function comparable(targets: readonly ScheduledCheck[]): Iterable<object> {
  const withNewCheck = (target: ScheduledCheck) => ({ ...target, check: target.check.parts?.checks[0] });
  return new Map(targets.map((target) => [backendKey(target), target.changedBy === undefined ? target : withNewCheck(target)])).values();
}
