/** The monitors of a datacenter: their checks, which run while this node has the lease or its store fails, and notifications about them. */

import { durationMs } from '../../../base/values/duration.ts';
import type { LeaseStatus } from '../../../cluster/leases/lease-keeper.ts';
import { openValueStore } from '../../../cluster/leases/open-lease-store.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { UptimeHistory } from '../../../history/uptime/history.ts';
import { createUptime } from '../../../history/uptime/monitor-uptime.ts';
import { type DatabaseMonitors, followDatabaseMonitors } from '../../../inputs/monitors/database-monitors.ts';
import { type DatacenterLease, holdDatacenterLease } from '../../../inputs/monitors/datacenter-lease.ts';
import { createMaintenance } from '../../../inputs/monitors/maintenance.ts';
import type { ScheduledMonitor } from '../../../inputs/monitors/monitor-scheduler.ts';
import { prepareMonitoring } from '../../../inputs/monitors/monitoring.ts';
import { sharePauses } from '../../../inputs/monitors/pauses.ts';
import { sharePushMonitors } from '../../../inputs/monitors/push-monitors.ts';
import { type Secrets, scheduledMonitors } from '../../../inputs/monitors/scheduled-monitors.ts';
import { shareValues } from '../../../inputs/monitors/shared-values.ts';
import { logMonitors } from '../../../inputs/monitors/status-changes.ts';
import type { Notifier } from '../../../outputs/notifications/notifier.ts';
import { concurrentChecksWithinFileLimit } from '../../../platform/file-limit.ts';
import { reportLateChecks } from '../../late-checks.ts';
import type { Node } from '../../node.ts';
import { compareWithRestart } from '../../restart-invariant.ts';
import { webhooksOf } from '../../webhooks.ts';
import type { MonitorFacts } from '../problems/setup.ts';
import { monitorMetrics, startDelayMetric } from './metrics.ts';
import { type NotificationOptions, sendNotifications } from './notification-setup.ts';
import { isReady, type MonitorAccess, monitorRoutes, unreachableStore } from './routes.ts';
import { setupStatusPage } from './status-page-setup.ts';
import { uptimeRoutes } from './uptime-routes.ts';
import { followDatacenterUptime } from './uptime-setup.ts';

type MonitorSection = NonNullable<Configuration['monitor']>;

/** `startedAt`: before the monitors of the configuration were defined. */
export async function setupMonitors(
  node: Node,
  settings: MonitorSection,
  startedAt: number,
  exports: NotificationOptions['exports'],
): Promise<Pick<MonitorAccess, 'lease'> & Pick<UptimeHistory, 'firstNeeded'> & { readonly facts: MonitorFacts }> {
  const { engine, world, logger } = node;
  let keeper: DatacenterLease | undefined;
  let notifier: Notifier | undefined;
  let database: DatabaseMonitors | undefined;
  let checkStarted = (_lateMs: number): void => {};
  const lease = (): LeaseStatus => keeper?.status() ?? { state: 'unknown' };
  const webhooks = () => notifier?.webhooks() ?? [];
  const isInMaintenance = createMaintenance(world.clock);
  node.metrics((exposition) => {
    checkStarted = startDelayMetric(exposition);
    return monitorMetrics(exposition, {
      engine,
      now: () => world.clock.now(),
      isActive: () => 'term' in lease(),
      isInMaintenance,
      webhooks,
    });
  });
  node.onChange(logMonitors(engine.state.monitors, startedAt, logger));

  const secrets: Secrets = { get: (digest) => node.secrets.current.get(digest) ?? database?.secrets().get(digest) };
  const maxConcurrent = concurrentChecksWithinFileLimit(settings.max_concurrent, node.host.system.openFilesLimit(), logger);
  const { runner, runNow, assign } = prepareMonitoring(node, { probes: node.host.probes, maxConcurrent, secrets, checkStarted });
  const late = reportLateChecks(node, {
    delays: runner.delays,
    setting: 'monitor.max_concurrent',
    configured: settings.max_concurrent,
    maxConcurrent,
  });
  database = await openDatabaseMonitors(node, settings, assign);
  assign();

  const store = openValueStore(node.host, { ...node.configuration, ...settings.lease }, node.folder);
  const shared = shareValues(store, settings.datacenter, world.clock, logger);
  node.onStop(() => shared.stop());
  const pauses = sharePauses(shared, engine, world.clock);
  const pushed = sharePushMonitors(shared, { engine, clock: world.clock, logger, lease });

  const history = followDatacenterUptime(node, settings, shared);
  node.onStop(history.stop);
  const uptime = createUptime(history, world.clock);
  node.routes((api, context) => uptimeRoutes(api, context, uptime));

  if (settings.status_page !== undefined) await setupStatusPage(node, settings.status_page, { lease, isInMaintenance, uptime });

  const testWebhook = async (name: string) => notifier?.test(name);
  node.routes((api, context) =>
    monitorRoutes(api, context, {
      lease,
      isInMaintenance,
      hasSharedHistory: history.others !== undefined,
      runNow,
      webhooks,
      testWebhook,
      setPause: pauses.set,
      takeCall: pushed.take,
      secretOf: secrets.get,
    }),
  );
  node.onStart(async () => {
    const polled = shared.poll(() => pauses.poll().finally(pushed.poll));
    keeper = await holdDatacenterLease(node, settings, startedAt, (term) => {
      runner.setTerm(term);
      history.poll(term);
      if (term !== undefined) database?.reloadIfFailed();
    });
    // Before the lease is released: the results of running checks still count.
    node.onStop(() => runner.stop());
    history.poll();
    await polled;
    notifier = sendNotifications(node, { lease: keeper, shared, exports, settings, isInMaintenance });
  });
  const checksOf = (monitors: readonly ScheduledMonitor[]) => monitors.map(({ settings, target }) => [settings, target]);
  const restarted = () => checksOf(scheduledMonitors(engine.state.monitors, secrets)());
  compareWithRestart(node, 'monitors', () => checksOf(runner.monitors()), restarted);
  compareWithRestart(
    node,
    'webhooks',
    () => notifier?.settings() ?? [],
    () => webhooksOf(node)(),
  );
  const unready = () => (isReady(lease()) ? [] : [unreachableStore]);
  // Without a known holder the node is not ready, which is the same problem.
  const leases = () =>
    lease().state === 'unknown' ? [] : [{ lease: `datacenter ${settings.datacenter}`, state: lease().state, failure: keeper?.failure() }];
  return { lease, firstNeeded: history.firstNeeded, facts: { ...late, webhooks, unready, leases } };
}

/** Undefined: all monitors are in the configuration. */
async function openDatabaseMonitors(node: Node, settings: MonitorSection, onNewSecrets: () => void): Promise<DatabaseMonitors | undefined> {
  const { postgres } = node.configuration;
  if (!settings.from_database || postgres === undefined) {
    // Those of an earlier configuration.
    const actor = { kind: 'system', name: 'monitor' } as const;
    await node.engine.execute({ actor, command: { kind: 'defineMonitors', monitors: [] } }, { mayBuffer: true });
    return undefined;
  }
  const [datacenter, reloadMs] = [Number(settings.datacenter), durationMs(settings.reload_interval)];
  const database = await followDatabaseMonitors(node, { onNewSecrets, url: postgres.url, datacenter, reloadMs });
  node.onStop(() => database.stop());
  node.onReload(() => database.reload());
  return database;
}
