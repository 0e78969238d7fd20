/** Executes the first two commands of every start, which apply the configuration and record the start in the log. */

import { CodedError } from '../base/program-error.ts';
import { type CommandEnvelope, isRejection, type Origin } from '../commands/command.ts';
import type { Engine } from '../engine/engine.ts';
import type { Event } from '../events/event.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { logReplaced, replacedIn } from '../inputs/configuration/reload/reload.ts';
import { reportExcludedServers } from '../migrations/upgrade.ts';
import type { Logger } from '../platform/logger.ts';
import { allServers } from '../projections/servers/registry.ts';

interface StartOptions {
  readonly version: string;
  readonly logger: Logger;
  /** As in the command. */
  readonly checkedDigest?: string;
  /** For the end of a shift whose target the file removes. Default: it stays. */
  readonly origin?: Origin;
}

/** Applies the configuration, and records the start: required before any answer or check. */
export async function configureNode(
  engine: Engine,
  configuration: Configuration,
  { version, logger, origin, ...checked }: StartOptions,
): Promise<void> {
  const actor = { kind: 'system', name: configuration.mode } as const;
  const added = allServers(engine.state.registry).filter(({ source }) => source !== 'static');
  const isUpgrade = engine.state.version !== version;
  const command = { kind: 'applyConfiguration', configuration, ...checked, force: true, isStart: true } as const;
  const events = await executeAtStart(engine, { actor, ...(origin && { origin }), command });
  logReplaced(logger, replacedIn(events));
  if (isUpgrade || events.length > 0) reportExcludedServers(added, engine.state, logger);
  // Agents do not become stale because of the node's own downtime.
  await executeAtStart(engine, { actor, command: { kind: 'startNode', version } });
}

/** Executes a command that the start requires; a rejection ends it. */
async function executeAtStart(engine: Engine, envelope: CommandEnvelope): Promise<readonly Event[]> {
  const outcome = await engine.execute(envelope, { mayBuffer: true });
  if (isRejection(outcome)) throw new CodedError(outcome.rejected, outcome.error, outcome.remedy);
  return outcome.events;
}
