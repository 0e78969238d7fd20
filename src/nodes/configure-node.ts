/**
 * Executes the first two commands of every start, which apply the configuration and record the start in the log. DNS must not wait for the
 * network, so a changed file may have to wait until the node runs (`pending-file.ts`):
 *
 *     the file                                                                     result
 *     is the first one, or the start is forced or follows a restore                applies
 *     serves the same as the last accepted one, apart from secrets                 applies
 *     passes the guards, whatever a trial, a parent or a provider would show       applies
 *     is any other                                                                 gives only its own settings and its secrets
 */

import { CodedError } from '../base/program-error.ts';
import { type ApplyConfiguration, isRejection, type Origin, type Rejection } from '../commands/command.ts';
import type { Engine } from '../engine/engine.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { changedEntries } from '../inputs/configuration/reload/changed-entries.ts';
import { logReplaced, replacedIn } from '../inputs/configuration/reload/reload.ts';
import { reportExcludedServers } from '../migrations/upgrade.ts';
import type { Logger } from '../platform/logger.ts';
import { configurationDigest } from '../projections/configuration/configuration.ts';
import { allServers } from '../projections/servers/registry.ts';

interface StartOptions {
  readonly version: string;
  readonly logger: Logger;
  /** As in the command. */
  readonly checkedDigest?: string;
  /** For the end of a shift whose target the file removes. Default: it stays. */
  readonly origin?: Origin;
  /** Omitted: the file applies. */
  readonly guard?: StartGuard;
}

interface StartGuard {
  /** Resolves to whether only the network can show that the file does no harm outside this node. */
  readonly needsNetwork: (file: Configuration) => Promise<boolean>;
  /** Called with the configuration that applies in place of the file. */
  readonly beforeApplying: (configuration: Configuration) => Promise<void>;
}

/** Applies the configuration, and records the start: required before any answer or check. Resolves to whether the file applies. */
export async function configureNode(
  engine: Engine,
  file: Configuration,
  { version, logger, origin, guard, checkedDigest }: StartOptions,
): Promise<boolean> {
  const { state } = engine;
  const actor = { kind: 'system', name: file.mode } as const;
  const added = allServers(state.registry).filter(({ source }) => source !== 'static');
  const isUpgrade = state.version !== version;
  function apply(words: Omit<ApplyConfiguration, 'kind'>) {
    const command = { kind: 'applyConfiguration', ...words, isStart: true } as const;
    return engine.execute({ actor, ...(origin && { origin }), command }, { mayBuffer: true });
  }
  const ofFile = { configuration: file, ...(checkedDigest !== undefined && { checkedDigest }) };

  async function applyGuarded(accepted: Configuration, { needsNetwork, beforeApplying }: StartGuard) {
    const { entries, keeping } = changedEntries(file, accepted);
    if (entries.size === 0) return apply({ ...ofFile, force: true });
    const outcome = (await needsNetwork(file)) ? undefined : await apply({ ...ofFile, force: false });
    if (outcome !== undefined && !isRejection(outcome)) return outcome;
    const configuration = keeping(new Set(entries.keys()));
    await beforeApplying(configuration);
    isFileApplied = false;
    return apply({ configuration, checkedDigest: configurationDigest(configuration), force: true });
  }

  let isFileApplied = true;
  const accepted = state.configuration?.digest === checkedDigest ? undefined : state.configuration?.file.configuration;
  const { events } = required(await (accepted && guard ? applyGuarded(accepted, guard) : apply({ ...ofFile, force: true })));
  logReplaced(logger, replacedIn(events));
  if (isUpgrade || events.length > 0) reportExcludedServers(added, state, logger);
  // Agents do not become stale because of the node's own downtime.
  required(await engine.execute({ actor, command: { kind: 'startNode', version } }, { mayBuffer: true }));
  return isFileApplied;
}

/** The rejection of a command that the start requires ends it. */
function required<T extends object>(outcome: T | Rejection): T {
  if (isRejection(outcome)) throw new CodedError(outcome.rejected, outcome.error, outcome.remedy);
  return outcome;
}
