/**
 * The beginning of an overwatch and of a monitor node: `openNode` opens the secrets, the log and the engine, and `configureNode` applies the
 * configuration. The caller opens the parts that work with them.
 */

import { hostname } from 'node:os';
import { join } from 'node:path';
import { type CommandEnvelope, isRejection } from '../commands/command.ts';
import { type ActiveSecrets, logReplaced, replacedIn } from '../configuration/reload.ts';
import { redactSecrets } from '../configuration/secrets.ts';
import type { Engine } from '../engine/engine.ts';
import { CodedError } from '../errors/program-error.ts';
import type { Event } from '../events/event.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import type { EventLog } from '../log/log.ts';
import { limitRetainedMemory } from '../native/free-memory.ts';
import { systemClock } from '../platform/clock.ts';
import type { Closer } from '../platform/close-all.ts';
import type { Logger } from '../platform/logger.ts';
import { openSecretsFolder } from '../platform/secrets-folder.ts';
import { openSupervisor, type Supervisor, type SupervisorOptions } from '../platform/supervisor.ts';
import { allServers } from '../projections/registry.ts';
import { type Exports, prepareExports } from './features/exports/setup.ts';
import { checkAfterCrash, closeToOtherUsers, openOwnLog } from './own-log.ts';
import { type RecoveredEngine, recoverEngine } from './recovered-engine.ts';
import { reportExcludedServers } from './upgrade.ts';

export interface NodeOptions {
  /** Configuration with secrets. */
  readonly configuration: Configuration;
  readonly version: string;
  readonly logger: Logger;
  /** Dropped log lines since the start. Default: none. */
  readonly lostLines?: () => number;
  /** Variables of the service supervisor. Default: none. */
  readonly environment?: SupervisorOptions['environment'];
}

export interface DataFolder {
  readonly folder: string;
  /** Undefined: the host name. */
  readonly nodeId: string | undefined;
}

export interface OpenNode {
  readonly log: EventLog;
  readonly recovered: RecoveredEngine;
  readonly supervisor: Supervisor;
  /** The key of this node for digests, and the secrets that they replace. */
  readonly redactionKey: Uint8Array;
  readonly secrets: ActiveSecrets;
  /** Not started. */
  readonly exports: Exports;
}

/**
 * Also returns the configuration without secrets, for `configureNode`. It may be large, so it is not part of the node. `engineClosers`
 * receives the functions that close the parts, in the order of opening, also if the start fails.
 */
export async function openNode(
  { configuration, version, logger, environment = {} }: NodeOptions,
  { folder, nodeId }: DataFolder,
  engineClosers: Closer[],
): Promise<{ readonly node: OpenNode; readonly redacted: Configuration }> {
  const { redactionKey } = openSecretsFolder(join(folder, 'secrets'));
  const redacted = redactSecrets(configuration, redactionKey);
  // Uses its own clock, so that watchdog pings do not wait for the log to open.
  const supervisor = await openSupervisor({ environment, clock: systemClock(), logger });
  engineClosers.push(() => supervisor.close());
  await limitRetainedMemory();
  closeToOtherUsers(join(folder, 'log'), logger);
  await checkAfterCrash(join(folder, 'log'), logger);
  const log = await openOwnLog({ directory: join(folder, 'log'), node: nodeId ?? hostname(), nodeIsExplicit: nodeId !== undefined });
  engineClosers.push(() => log.close());
  const exports = prepareExports(configuration);
  const { firstNeeded } = exports;
  const isCompatible = configuration.compatibility !== undefined;
  const recovered = await recoverEngine(log, {
    folder,
    redactionKey,
    version,
    isCompatible,
    logger,
    supervisor,
    firstNeeded,
    engineClosers,
  });
  const node = { log, recovered, supervisor, redactionKey, secrets: { current: redacted.secrets }, exports };
  return { node, redacted: redacted.configuration };
}

/** Applies the configuration, and records the start: required before any answer or check. */
export async function configureNode(
  { recovered: { engine } }: { readonly recovered: Pick<RecoveredEngine, 'engine'> },
  configuration: Configuration,
  { version, logger }: Pick<NodeOptions, 'version' | 'logger'>,
): Promise<void> {
  const actor = { kind: 'system', name: configuration.mode } as const;
  const added = allServers(engine.state.registry).filter(({ source }) => source !== 'static');
  const isUpgrade = engine.state.version !== version;
  const events = await executeAtStart(engine, { actor, command: { kind: 'applyConfiguration', configuration, force: true } });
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
