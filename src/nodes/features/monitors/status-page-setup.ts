/** Selects what the public status page shows of the chosen monitors. */

import type { Configuration } from '../../../events/settings/configuration.ts';
import type { Uptime } from '../../../history/uptime/monitor-uptime.ts';
import type { PublicMonitor, PublicStatus } from '../../../outputs/status-page/render.ts';
import { type MonitorState, monitorStatusOf } from '../../../projections/monitors/monitors.ts';
import type { Node } from '../../node.ts';
import type { MonitorAccess } from './routes.ts';

type Settings = NonNullable<NonNullable<Configuration['monitor']>['status_page']>;

interface StatusPageParts extends Pick<MonitorAccess, 'lease' | 'isInMaintenance'> {
  readonly uptime: Uptime;
}

const days = 90;
const dayMs = 86_400_000;

export async function setupStatusPage(node: Node, settings: Settings, { lease, isInMaintenance, uptime }: StatusPageParts): Promise<void> {
  const { engine, world, logger } = node;
  const ofDatabase = new Set(settings.database_monitors?.map(String));
  const isPublic = ({ source, settings: own }: MonitorState) => (source === 'database' ? ofDatabase.has(own.id) : own.public === true);

  async function read(): Promise<PublicStatus> {
    const at = world.clock.now();
    const isCurrent = 'term' in lease();
    const to = (Math.floor(at / dayMs) + 1) * dayMs;
    const from = to - days * dayMs;
    const chosen = new Map([...engine.state.monitors].filter(([, monitor]) => isPublic(monitor)));
    const histories = await uptime.strips([...chosen.keys()], [from, to], days);
    const monitors = histories.monitors.map((history): PublicMonitor => {
      const monitor = chosen.get(history.id) as MonitorState;
      const { id, name = id, group } = monitor.settings;
      const current = isInMaintenance(monitor) ? 'maintenance' : monitorStatusOf(monitor, at).status;
      const status = isCurrent ? current : 'unknown';
      // Rows of a database are often named by their URL.
      return { id, name: name.includes('://') ? id : name, group, status, uptime: history.uptime, strip: history.strip };
    });
    return { title: settings.title ?? 'Status', at, isCurrent, from, monitors };
  }

  function logFailure(error: Error): never {
    logger.error({ error: error.message }, 'status page failed');
    throw error;
  }

  const { listenStatusPage } = await node.host.time.waitFor(import('../../../outputs/status-page/listen.ts'));
  const listener = await listenStatusPage(node.host.network, () => read().catch(logFailure), settings.address, world.clock);
  node.onStop(() => listener.close());
  node.onReload(listener.clearCache);
  logger.info({ port: listener.port }, 'status page listening');
}
