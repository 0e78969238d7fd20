/**
 * Runs an agent from start to stop. The first signal drains its backends for as long as resolvers may cache their
 * answers, then stops the agent. A second signal stops it immediately; clients with cached answers may then fail to
 * connect. SIGUSR2, which the unit sends for a restart, ends the process without a drain and without a leave, so its servers stay in DNS.
 */

import type { ReadConfiguration } from '../../../inputs/configuration/read.ts';
import { version } from '../../../platform/version.ts';
import type { Io } from '../../io.ts';
import { exitCodes } from '../../terminal/failure.ts';

/** Timeout of the stop, without the preceding drain. */
const stopTimeoutMs = 10_000;
/** Timeout of the leave message: for an orderly stop, and after a second signal. */
const leaveTimeoutMs = 5_000;
const shortLeaveTimeoutMs = 300;

export async function runAgent(io: Io, { configuration, warnings, notes }: ReadConfiguration, path: string): Promise<void> {
  const [{ openLog, keepMemorySmall }, { startAgent }] = await Promise.all([
    io.nodeProcess(),
    io.time.waitFor(import('../../../nodes/agent/agent.ts')),
  ]);
  const { logger, lostLines } = openLog(configuration.logging);
  for (const warning of warnings) logger.warn(warning);
  if (notes.length > 0) logger.info({ paths: notes }, 'relative paths resolved');
  const agent = await startAgent({ path, configuration, version, logger, lostLines, environment: io.env }, await io.nodeHost());
  io.signals.reloadWith(() => void agent.reload());
  io.signals.on('SIGUSR2', () => {
    logger.info('stopped for a restart');
    io.exit(exitCodes.done);
  });
  void agent.broken.then((error) => {
    logger.fatal({ err: error }, 'gossip failed');
    io.exit(exitCodes.failed);
  });

  void keepMemorySmall();
  const signal = await io.signals.nextEnd();
  const interrupted = new AbortController();
  void io.signals.nextEnd().then(() => interrupted.abort());
  logger.info({ signal }, 'stopping');
  const drained = await agent.drain(interrupted.signal);
  if (drained === 'cut-short') logger.warn('drain interrupted');
  io.time
    .setTimeout(() => {
      logger.error({ stopTimeoutMs }, 'shutdown timed out');
      io.exit(exitCodes.failed);
    }, stopTimeoutMs)
    .unref();
  interrupted.signal.addEventListener('abort', () => io.exit(exitCodes.failed));
  await agent.stop(drained === 'waited' ? leaveTimeoutMs : shortLeaveTimeoutMs);
  logger.info('stopped');
  io.exit(drained === 'waited' ? exitCodes.done : exitCodes.failed);
}
