/** Runs a monitor node until it is stopped. */
import type { ReadConfiguration } from '../../configuration/read.ts';
import { version } from '../../platform/version.ts';
import { runUntilStopped, type StartedNode } from './run-until-stopped.ts';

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
    import('../../platform/logger.ts'),
    import('../../nodes/monitor/monitor.ts'),
    import('../../platform/release-memory.ts'),
  ]);
  const { logger, lostLines } = openLog(configuration.logging);
  for (const warning of warnings) logger.warn(warning);
  if (notes.length > 0) logger.info({ paths: notes }, 'relative paths resolved');
  const node = await startMonitor({ path, configuration, version, logger, lostLines, environment: process.env });
  return { node, logger, settleMemory: releaseUnusedMemory };
}
