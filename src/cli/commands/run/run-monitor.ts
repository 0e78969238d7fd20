/** Runs a monitor node until it is stopped. */

import type { Configuration } from '../../../events/settings/configuration.ts';
import { type ReadConfiguration, readConfiguration } from '../../../inputs/configuration/read.ts';
import { version } from '../../../platform/version.ts';
import type { Io } from '../../io.ts';
import { runUntilStopped, type StartedNode, startNodeProcess } from './run-until-stopped.ts';

export async function runMonitor(
  io: Io,
  read: Pick<ReadConfiguration, 'configuration' | 'warnings' | 'notes'>,
  path: string | undefined,
): Promise<void> {
  return runUntilStopped(io, await start(io, read, path));
}

async function start(
  io: Io,
  { configuration, warnings, notes }: Pick<ReadConfiguration, 'configuration' | 'warnings' | 'notes'>,
  path: string | undefined,
): Promise<StartedNode> {
  const [{ openLog, releaseUnusedMemory }, { startMonitor }] = await Promise.all([
    io.nodeProcess(),
    io.time.waitFor(import('../../../nodes/monitor/monitor.ts')),
  ]);
  const { logger, lostLines } = openLog(configuration.logging);
  for (const warning of warnings) logger.warn(warning);
  if (notes.length > 0) logger.info({ paths: notes }, 'relative paths resolved');
  const startWith = async (configuration: Configuration) =>
    startMonitor({ path, configuration, version, logger, lostLines, environment: io.env }, await io.nodeHost());
  const ofEnvironment = path === undefined ? configuration : undefined;
  const readAgain = () =>
    ofEnvironment ?? readConfiguration(io, { path: path as string, mode: 'monitor', environment: io.env }).configuration;
  return { ...(await startNodeProcess(io, configuration, startWith, logger)), readAgain, settleMemory: releaseUnusedMemory };
}
