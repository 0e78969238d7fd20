/**
 * Applies a changed configuration without a restart. A worker thread reads and validates the file, because that takes seconds for a
 * hundred thousand names; then the difference is applied by the same command as at start. An invalid file, or one that a guard
 * rejects, changes nothing.
 */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { deserialize } from 'node:v8';
import { type ApplyConfiguration, isRejection, type Origin, type Rejection, type Sender } from '../../../commands/command.ts';
import { type ZoneWarning, zoneWarnings } from '../../../commands/configuration/zone-warnings.ts';
import type { ReadZone } from '../../../commands/names/name-commands.ts';
import { type MovedPrimary, movedPrimaries, notePrimaries } from '../../../commands/primaries/moved-primaries.ts';
import { hostWarnings } from '../../../commands/servers/host-warnings.ts';
import { shiftWarnings } from '../../../commands/traffic-moves/shift-warnings.ts';
import type { RegionTrial } from '../../../commands/trial/trial-report.ts';
import type { Engine } from '../../../engine/engine.ts';
import type { Event } from '../../../events/event.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { Domain } from '../../../events/settings/domains.ts';
import type { Region } from '../../../events/settings/regions.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Logger } from '../../../platform/logger.ts';
import { createSequence } from '../../../platform/sequence.ts';
import { WatchedThread } from '../../../platform/threads/watched-thread.ts';
import { truncateText } from '../../../platform/truncate-text.ts';
import { workerUrl } from '../../../platform/worker-url.ts';
import type { QueryMix } from '../../../projections/clients/query-mix.ts';
import { editsIn } from '../../../projections/configuration/runtime-changes.ts';
import { subjectLabel } from '../../../projections/intent/subject-label.ts';
import { tryAliasTargets } from '../../dns-names/alias-trial.ts';
import { logVariables } from '../restart-required.ts';
import type { RedactedConfiguration } from '../secrets.ts';
import {
  type ConfigurationPiece,
  type Findings,
  type KeptValues,
  type PackedConfiguration,
  type PreparationProblem,
  type PreparationRequest,
  packConfiguration,
} from './pack-configuration.ts';

/** `position`: of the last event that the reload appended; null if nothing changed. `replaced`: changes at run time, with the reasons. */
export type ReloadOutcome =
  | ({
      readonly applied: true;
      readonly position: number | null;
      readonly replaced: readonly string[];
      readonly ofZones?: readonly ZoneWarning[];
      readonly moved?: readonly MovedPrimary[];
      readonly trial?: readonly RegionTrial[];
    } & KeptValues)
  | { readonly applied: false; readonly error: string; readonly remedy: string };

/** Replaced by a reload; read by the health checks. */
export interface ActiveSecrets {
  current: RedactedConfiguration['secrets'];
}

/** Applies the current file. `force` skips the guards. */
export type Reload = (request: Sender & { readonly force: boolean; readonly reason?: string | undefined }) => Promise<ReloadOutcome>;

/** Passes the command of a reload to `dryRun`. The node can try the checks of the file meanwhile, and is as before afterwards. */
export type PreviewReload = <T>(
  force: boolean,
  dryRun: (command: ApplyConfiguration, kept: KeptValues) => Promise<T>,
) => Promise<{ readonly result: T } | PreparationProblem>;

/**
 * Resolves to the reason for which a valid configuration is rejected, if there is one. At a `start`, the own settings of the node apply
 * already. Before DNS opens, the occasion is `offline`: a guard that would need the network objects at once, and is asked again later.
 */
export type ReloadGuard = (
  configuration: Configuration,
  occasion: 'reload' | 'start' | 'offline',
) => Promise<Omit<Rejection, 'rejected'> | undefined>;

export async function guardProblem(guards: readonly ReloadGuard[], ...question: Parameters<ReloadGuard>): ReturnType<ReloadGuard> {
  for (const guard of guards) {
    const problem = await guard(...question);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

export interface ReloadOptions {
  readonly path: string;
  readonly engine: Engine;
  readonly redactionKey: Uint8Array;
  readonly logger: Logger;
  /** The configuration at start: settings in `restartRequired` keep these values until the next start. */
  readonly started: Configuration;
  /** Plaintext of the digests in the active configuration. */
  readonly secrets: ActiveSecrets;
  /** For the end of a shift whose target the file removes. Default: it stays. */
  readonly origin?: Origin;
  /** Default: none. */
  readonly guards?: readonly ReloadGuard[];
  /** Runs each reload and preview after the earlier ones. Default: a sequence of its own. */
  readonly inTurn?: ReturnType<typeof createSequence>;
  /** Called with a valid configuration before it is applied. Default: nothing. */
  readonly beforeApplying?: (configuration: Configuration) => Promise<void>;
  /** Default: they are unknown. */
  readonly recentQueries?: () => QueryMix;
  readonly providerZones?: () => Promise<readonly ReadZone[]>;
  /** Called after each attempt. */
  readonly onOutcome?: (outcome: ReloadOutcome) => void;
}

export function createReload(host: Host, options: ReloadOptions): { readonly reload: Reload; readonly preview: PreviewReload } {
  const { path, engine, redactionKey, logger, started, secrets, origin, guards = [], inTurn = createSequence() } = options;

  const preview: PreviewReload = async (force, dryRun) => {
    const prepared = await prepareConfiguration(host, { path, redactionKey, started });
    if ('error' in prepared) return prepared;
    const { configuration, digest } = prepared;
    const problem = force ? undefined : await guardProblem(guards, configuration, 'reload');
    if (problem !== undefined) return { error: problem.error, remedy: problem.remedy };
    await options.beforeApplying?.(configuration);
    const before = secrets.current;
    secrets.current = new Map([...before, ...prepared.secrets]);
    try {
      return { result: await dryRun({ kind: 'applyConfiguration', configuration, checkedDigest: digest, force }, prepared) };
    } finally {
      secrets.current = before;
      await options.beforeApplying?.(engine.state.configuration?.file.configuration ?? started);
    }
  };

  const attempt: Reload = async ({ force, reason, ...sender }) => {
    const prepared = await prepareConfiguration(host, { path, redactionKey, started });
    if ('error' in prepared) return rejected(prepared.error, prepared.remedy);
    const { configuration, encoded, digest, warnings, needRestart, variables } = prepared;
    for (const warning of warnings) logger.warn(warning);
    const problem = force ? undefined : await guardProblem(guards, configuration, 'reload');
    if (problem !== undefined) return rejected(problem.error, problem.remedy);
    const providerZones = (await options.providerZones?.()) ?? [];
    await options.beforeApplying?.(configuration);
    const before = secrets.current;
    // Keep both until the command is decided, because applied events look up secrets immediately.
    secrets.current = new Map([...before, ...prepared.secrets]);
    const command = { kind: 'applyConfiguration', configuration, checkedDigest: digest, encoded, force, reason } as const;
    const previous = { ...engine.state };
    const primaries = notePrimaries(engine.state);
    const outcome = await engine.execute({ ...sender, ...(origin && { origin }), command, providerZones });
    // A repeated command changes nothing, so another configuration may be active.
    secrets.current = isRejection(outcome) || outcome.repeated ? before : prepared.secrets;
    if (isRejection(outcome)) return rejected(outcome.error, outcome.remedy);
    const ofZones = [
      ...(outcome.warnings ?? []),
      ...shiftWarnings(outcome.events),
      ...zoneWarnings(command, outcome.events, previous, options.recentQueries),
      ...hostWarnings(command, outcome.events, previous),
    ];
    const replaced = replacedIn(outcome.events);
    const moved = movedPrimaries(primaries, engine.state);
    ofZones.push(...(await tryAliasTargets(host, previous, engine.state.configuration)));
    logZoneWarnings(logger, ofZones);
    if (moved.length > 0) logger.warn({ count: moved.length, primaries: moved.slice(0, 10) }, 'reload moves primaries');
    return {
      applied: true,
      position: outcome.events.at(-1)?.position ?? null,
      replaced,
      needRestart,
      variables,
      ...(ofZones.length > 0 && { ofZones }),
      ...(moved.length > 0 && { moved }),
      ...(outcome.trial !== undefined && { trial: outcome.trial }),
    };
  };

  const reload: Reload = async (request) => {
    const outcome = await attempt(request);
    options.onOutcome?.(outcome);
    if (outcome.applied) {
      logger.info({ position: outcome.position, needRestart: outcome.needRestart }, 'configuration reloaded');
      logVariables(logger, outcome.variables);
      logReplaced(logger, outcome.replaced);
      for (const { passed, servers, summary } of outcome.trial ?? [])
        if (passed < servers) logger.warn({ summary }, 'not all new checks passed');
    } else logger.error({ reason: outcome.error, remedy: outcome.remedy }, 'configuration reload rejected');
    return outcome;
  };

  /** Reloads are sequential. Each reads the file when it starts, so equal waiting requests are merged. */
  const waiting = new Map<string, Promise<ReloadOutcome>>();
  return {
    reload(request) {
      const key = JSON.stringify(request);
      return waiting.getOrInsertComputed(key, () =>
        inTurn(() => {
          waiting.delete(key);
          return reload(request);
        }),
      );
    },
    preview: (force, dryRun) => inTurn(() => preview(force, dryRun)),
  };
}

/** The changes at run time that a new configuration file replaced or suspended, and those that outlive it. */
export function replacedIn(events: readonly Event[]): readonly string[] {
  const beforeFile = events.slice(0, events.findIndex(({ type }) => type === 'configuration.applied') + 1);
  // A region also changes when a place moves.
  const staying = beforeFile.flatMap(editsIn).filter(({ section, action }) => action === 'changed' && section !== 'region');
  const replaced = events.flatMap(editsIn).flatMap((edit) => {
    if (edit.action === 'changed' || edit.reason === null) return [];
    return [`${subjectLabel(edit)}${edit.action === 'suspended' ? ' is suspended' : ''}: ${edit.reason}`];
  });
  return [...replaced, ...staying.map((subject) => `${subjectLabel(subject)} stays, because "opengslb apply" has set it too`)];
}

export function logReplaced(logger: Pick<Logger, 'warn'>, replaced: readonly string[]): void {
  if (replaced.length > 0)
    logger.warn({ count: replaced.length, changes: replaced.slice(0, 10) }, 'configuration file replaced changes at run time');
}

/** Wrong values are among the warnings of the file. */
function logZoneWarnings(logger: Pick<Logger, 'warn'>, warnings: readonly ZoneWarning[]): void {
  const log = (selected: readonly ZoneWarning[], event: string): void => {
    const reasons = selected.slice(0, 10).map(({ message }) => message);
    if (selected.length > 0) logger.warn({ count: selected.length, reasons, remedy: selected[0]?.remedy }, event);
  };
  log(
    warnings.filter(({ kind }) => kind === 'hidden-wildcard'),
    'new names hide a wildcard',
  );
  log(
    warnings.filter(({ kind }) => kind === 'ended-shift'),
    'reload ended a shift',
  );
  log(
    warnings.filter(({ kind }) => !['hidden-wildcard', 'ended-shift', 'wrong-value', 'removed-name', 'check-without-host'].includes(kind)),
    'reload may have damaged a zone',
  );
}

function rejected(error: string, remedy: string): ReloadOutcome & { readonly applied: false } {
  return { applied: false, error, remedy };
}

/** A valid configuration with digests instead of secrets. */
export interface PreparedConfiguration extends Findings {
  readonly configuration: Configuration;
  readonly encoded: PackedConfiguration['bytes'];
}

/** The result arrives in pieces that each take a few milliseconds to unpack, so that the event loop is not blocked. */
async function prepareConfiguration(host: Host, request: PreparationRequest): Promise<PreparedConfiguration | PreparationProblem> {
  const packed = host.hasThreads ? await readInThread(request) : packConfiguration(host, request);
  if ('error' in packed) return packed;
  const { pieces: _pieces, settings: _settings, bytes, ...findings } = packed;
  const configuration = await unpack(packed);
  return { ...findings, configuration, encoded: bytes };
}

async function readInThread(workerData: PreparationRequest): Promise<PackedConfiguration | PreparationProblem> {
  const worker = new WatchedThread('configuration', workerUrl(import.meta.url, 'configuration-thread'), { workerData });
  try {
    return await new Promise((resolve, reject) => {
      worker.once('message', resolve);
      worker.once('error', reject);
      worker.once('exit', (code) => reject(new Error(`worker thread exited with code ${code}`)));
    });
  } catch (error) {
    return threadProblem(error as Error);
  } finally {
    await worker.terminate();
  }
}

/** Any error but a lack of memory is an internal one. Its stack is all that helps to find the cause: errors from a thread can lack a message. */
export function threadProblem(error: Error & { readonly code?: string }): PreparationProblem {
  if (error.code === 'ERR_WORKER_OUT_OF_MEMORY')
    return { error: `cannot read the configuration: ${error.message}`, remedy: 'free memory and reload again' };
  return {
    error: `internal error while reading the configuration: ${truncateText(error.stack ?? error.message, 1_000)}`,
    remedy: 'undo the latest change of the file, and report this error',
  };
}

async function unpack({ settings, pieces }: PackedConfiguration): Promise<Configuration> {
  const domains: Domain[] = [];
  const regions = settings.regions.map((region) => ({ ...region, servers: [] as Region['servers'][number][] }));
  for (const bytes of pieces) {
    const piece = deserialize(bytes) as ConfigurationPiece;
    if ('domains' in piece) domains.push(...piece.domains);
    else regions[piece.region]?.servers.push(...piece.servers);
    await nextTurn();
  }
  return { ...settings, domains, regions };
}
