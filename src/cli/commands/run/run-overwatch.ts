/** Runs an overwatch until it is stopped. */

import type { Configuration } from '../../../events/settings/configuration.ts';
import { type ReadConfiguration, readConfiguration } from '../../../inputs/configuration/read.ts';
import { version } from '../../../platform/version.ts';
import { runUntilStopped, type StartedNode, startNodeProcess } from './run-until-stopped.ts';

export async function runOverwatch(read: ReadConfiguration, path: string): Promise<void> {
  return runUntilStopped(await start(read, path));
}

/** A separate function, so that the configuration text can be freed when it returns. */
async function start({ configuration, warnings, notes }: ReadConfiguration, path: string): Promise<StartedNode> {
  // Modules that only a node needs are loaded here, so that other commands start quickly.
  const [{ openLog }, { startOverwatch }, { releaseUnusedMemory }] = await Promise.all([
    import('../../../platform/logger.ts'),
    import('../../../nodes/overwatch/overwatch.ts'),
    import('../../../platform/release-memory.ts'),
  ]);
  const { logger, lostLines } = openLog(configuration.logging);
  for (const warning of warnings) logger.warn(warning);
  if (notes.length > 0) logger.info({ paths: notes }, 'relative paths resolved');
  const startWith = (configuration: Configuration) =>
    startOverwatch({ path, configuration, version, logger, lostLines, environment: process.env });
  const readAgain = () => readConfiguration({ path, mode: 'overwatch', environment: process.env }).configuration;
  return { ...(await startNodeProcess(configuration, startWith, logger)), readAgain, settleMemory: releaseUnusedMemory };
}
