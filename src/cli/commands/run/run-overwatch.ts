/** Runs an overwatch until it is stopped. */

import type { Configuration } from '../../../events/settings/configuration.ts';
import { type ReadConfiguration, readConfiguration } from '../../../inputs/configuration/read.ts';
import { version } from '../../../platform/version.ts';
import type { Io } from '../../io.ts';
import { runUntilStopped, type StartedNode, startNodeProcess } from './run-until-stopped.ts';

export async function runOverwatch(io: Io, read: ReadConfiguration, path: string, force: boolean): Promise<void> {
  return runUntilStopped(io, await start(io, read, path, force));
}

/** A separate function, so that the configuration text can be freed when it returns. */
async function start(io: Io, { configuration, warnings, notes }: ReadConfiguration, path: string, force: boolean): Promise<StartedNode> {
  // Modules that only a node needs are loaded here, so that other commands start quickly.
  const { openLog, releaseUnusedMemory, lockCode } = await io.nodeProcess();
  const { startOverwatch } = await io.time.waitFor(import('../../../nodes/overwatch/overwatch.ts'));
  const { logger, lostLines } = openLog(configuration.logging);
  for (const warning of warnings) logger.warn(warning);
  if (force) logger.warn({ remedy: 'remove --force, or no later start meets the guards' }, 'start is forced');
  if (notes.length > 0) logger.info({ paths: notes }, 'relative paths resolved');
  const startWith = async (configuration: Configuration) =>
    startOverwatch({ path, configuration, force, version, logger, lostLines, environment: io.env }, await io.nodeHost());
  const readAgain = () => readConfiguration(io, { path, mode: 'overwatch', environment: io.env }).configuration;
  const started = await startNodeProcess(io, configuration, startWith, logger);
  // `LimitMEMLOCK=` of the unit decides. A container often has no such limit, and is left as it is.
  if (io.env.NOTIFY_SOCKET) {
    if (lockCode()) logger.info('code locked in memory');
    else logger.info({ remedy: 'on a host that can run out of memory, set LimitMEMLOCK=256M in the unit' }, 'code not locked in memory');
  }
  return { ...started, readAgain, settleMemory: releaseUnusedMemory };
}
