/** Runs an overwatch until it is stopped. */

import { sumOf } from '../../../base/lists.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { type ReadConfiguration, readConfiguration } from '../../../inputs/configuration/read.ts';
import type { Overwatch } from '../../../nodes/overwatch/overwatch.ts';
import type { NodeSize } from '../../../platform/host/save-memory.ts';
import { version } from '../../../platform/version.ts';
import { serversIn } from '../../../projections/servers/registry.ts';
import type { Io } from '../../io.ts';
import { runUntilStopped, type StartedNode, startNodeProcess } from './run-until-stopped.ts';

export async function runOverwatch(io: Io, read: ReadConfiguration, path: string, force: boolean): Promise<void> {
  return runUntilStopped(io, await start(io, read, path, force));
}

/** A separate function, so that the configuration text can be freed when it returns. */
async function start(io: Io, { configuration, warnings, notes }: ReadConfiguration, path: string, force: boolean): Promise<StartedNode> {
  // Modules that only a node needs are loaded here, so that other commands start quickly.
  const { openLog, saveMemoryWhileSmall, lockCode } = await io.nodeProcess();
  let size = sizeInFile(configuration);
  const settleMemory = saveMemoryWhileSmall(() => size);
  const { startOverwatch } = await io.time.waitFor(import('../../../nodes/overwatch/overwatch.ts'));
  const { logger, lostLines } = openLog(configuration.logging);
  for (const warning of warnings) logger.warn(warning);
  if (force) logger.warn({ remedy: 'remove --force, or no later start meets the guards' }, 'start is forced');
  if (notes.length > 0) logger.info({ paths: notes }, 'relative paths resolved');
  async function startWith(configuration: Configuration): Promise<Overwatch> {
    const node = await startOverwatch({ path, configuration, force, version, logger, lostLines, environment: io.env }, await io.nodeHost());
    size = sizeInState(node);
    return node;
  }
  const readAgain = () => readConfiguration(io, { path, mode: 'overwatch', environment: io.env }).configuration;
  const started = await startNodeProcess(io, configuration, startWith, logger);
  // `LimitMEMLOCK=` of the unit decides. A container often has no such limit, and is left as it is.
  if (io.env.NOTIFY_SOCKET) {
    if (lockCode()) logger.info('code locked in memory');
    else logger.info({ remedy: 'on a host that can run out of memory, set LimitMEMLOCK=256M in the unit' }, 'code not locked in memory');
  }
  return { ...started, readAgain, settleMemory };
}

/* These are separate functions, so that their results keep no reference to a configuration. */

function sizeInFile({ regions }: Configuration): NodeSize {
  const servers = sumOf(regions.map((region) => region.servers.length));
  return { countServers: () => servers, hasStarted: false };
}

function sizeInState({ engine }: Overwatch): NodeSize {
  return { countServers: () => serversIn(engine.state.registry), hasStarted: true };
}
