/** Logs what an agent begins and ceases to report, so that the log of a host shows why its servers have left DNS. */

import type { Logger } from '../../../platform/logger.ts';
import type { Drain, Drains } from '../backends/drains.ts';
import { watchedKeyOf } from '../backends/watched-backends.ts';
import type { AgentReport, ReportedBackend } from './agent-report.ts';

const isSameDrain = (one: Drain) => (other: Drain) => one.by === other.by && one.service === other.service;

/** The function logs the changes since its last call. Its first call also logs the drains that have survived a restart. */
export function createReportLog(
  logger: Logger,
): (report: Pick<AgentReport, 'backends' | 'settings'>, drains: Pick<Drains, 'list'>) => void {
  let knownBackends: ReadonlyMap<string, ReportedBackend> = new Map();
  let knownDrains: readonly Drain[] = [];

  function logBackend(backend: ReportedBackend): void {
    const { service, address, port, healthy, error, draining = null } = backend;
    const before = knownBackends.get(watchedKeyOf(backend));
    if (healthy === false && before?.healthy !== false) logger.warn({ service, address, port, error }, 'backend unhealthy');
    if (healthy === true && before?.healthy === false) logger.info({ service, address, port }, 'backend healthy');
    if (draining === (before?.draining ?? null)) return;
    if (draining === null) logger.info({ service, address, port }, 'drain ended');
    else logger.warn({ service, address, port, reason: draining }, 'backend draining');
  }

  return ({ backends, settings }, drains) => {
    const listed = backends();
    for (const backend of listed) logBackend(backend);
    knownBackends = new Map(listed.map((backend) => [watchedKeyOf(backend), backend]));
    // The stop of the agent has its own message.
    const active = drains.list().filter(({ by }) => by !== 'stop');
    for (const { by, service, reason } of active.filter((drain) => !knownDrains.some(isSameDrain(drain)))) {
      const remedy = by === 'file' ? `delete ${settings.drain_file} to end it` : 'run "opengslb drain off" to end it';
      logger.warn({ service: service ?? 'all services', reason, remedy }, 'backends draining');
    }
    for (const { service } of knownDrains.filter((drain) => !active.some(isSameDrain(drain))))
      logger.info({ service: service ?? 'all services' }, 'drain ended');
    knownDrains = active;
  };
}
