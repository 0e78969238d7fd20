/** Runs a monitor node until it is stopped. */

import type { Configuration } from '../../../events/settings/configuration.ts';
import { type ReadConfiguration, readConfiguration } from '../../../inputs/configuration/read.ts';
import { version } from '../../../platform/version.ts';
import { runUntilStopped, type StartedNode, startNodeProcess } from './run-until-stopped.ts';

export async function runMonitor(
  read: Pick<ReadConfiguration, 'configuration' | 'warnings' | 'notes'>,
  path: string | undefined,
): Promise<void> {
  return runUntilStopped(await start(read, path));
}

async function start(
  { configuration, warnings, notes }: Pick<ReadConfiguration, 'configuration' | 'warnings' | 'notes'>,
  path: string | undefined,
): Promise<StartedNode> {
  const [{ openLog }, { startMonitor }, { releaseUnusedMemory }] = await Promise.all([
    import('../../../platform/logger.ts'),
    import('../../../nodes/monitor/monitor.ts'),
    import('../../../platform/release-memory.ts'),
  ]);
  const { logger, lostLines } = openLog(configuration.logging);
  for (const warning of warnings) logger.warn(warning);
  if (notes.length > 0) logger.info({ paths: notes }, 'relative paths resolved');
  const startWith = (configuration: Configuration) =>
    startMonitor({ path, configuration, version, logger, lostLines, environment: process.env });
  const ofEnvironment = path === undefined ? configuration : undefined;
  const readAgain = () =>
    ofEnvironment ?? readConfiguration({ path: path as string, mode: 'monitor', environment: process.env }).configuration;
  return { ...(await startNodeProcess(configuration, startWith, logger)), readAgain, settleMemory: releaseUnusedMemory };
}
