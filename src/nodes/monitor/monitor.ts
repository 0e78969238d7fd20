/** A monitor node is this list of features. They stop in the reverse order. */

import assert from 'node:assert/strict';
import type { LeaseStatus } from '../../cluster/leases/lease-keeper.ts';
import { createTlsContexts } from '../../inputs/health/connection/tls-contexts.ts';
import type { RegisterMetrics } from '../../outputs/metrics/metrics.ts';
import { logHeadMetrics } from '../features/audit/metrics.ts';
import { prepareExports, setupExports } from '../features/exports/setup.ts';
import { setupMonitors } from '../features/monitors/setup.ts';
import { problemRoutes } from '../features/problems/routes.ts';
import { setupProblems } from '../features/problems/setup.ts';
import type { NodeHost } from '../node-host.ts';
import { type NodeOptions, type RunningNode, runNode } from '../node-runner.ts';

export interface MonitorNode extends RunningNode {
  /** Whether this node runs the monitors. */
  readonly lease: () => LeaseStatus;
}

export function startMonitor(options: NodeOptions, host: NodeHost): Promise<MonitorNode> {
  return runNode(options, host, async (runner) => {
    const { monitor: settings } = options.configuration;
    assert(settings !== undefined, 'a configuration in monitor mode has monitors');
    const exports = prepareExports(options.configuration);
    let firstUnsummarized = (): number => 0;
    const firstNeeded = () => Math.min(exports.firstNeeded(), firstUnsummarized());
    const data = { folder: host.system.resolve(settings.data_dir), nodeId: settings.node_id, firstNeeded };
    const { node, configure, serve, reportReady } = await runner.open(data);
    const startedAt = Math.floor(node.world.clock.now());
    await configure(true);

    const monitoring = await setupMonitors(node, settings, startedAt, exports.statistics);
    const { lease } = monitoring;
    firstUnsummarized = monitoring.firstNeeded;
    const exportFacts = setupExports(node, exports);
    node.metrics(withoutLogHead);
    const { list } = setupProblems(node, { ...monitoring.facts, ...exportFacts });
    node.routes((api, context) => problemRoutes(api, context, { list }));

    const running = await serve({ check: host.probes.checks(createTlsContexts(undefined, node.host)) });
    const { monitors, position } = node.engine.state;
    const ports = { api: running.apiPort, metrics: running.metricsPort };
    node.logger.info({ node: node.world.log.node, ...ports, monitors: monitors.size, lease: lease().state, position }, 'serving');
    reportReady(`Running ${monitors.size} monitors`);
    return { ...running, lease };
  });
}

/** Releases expose the name on monitor nodes too. */
const withoutLogHead: RegisterMetrics = (exposition) => logHeadMetrics(exposition, () => undefined);
