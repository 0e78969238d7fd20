/** The configuration file of a node: its start and its reloads, with what the features have registered for them. */

import { isRejection } from '../commands/command.ts';
import { zoneSet } from '../dns/zones/zones.ts';
import { markedAt } from '../engine/backup/unconfirmed-mark.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import type { Objection } from '../inputs/configuration/reload/guarded-entries.ts';
import {
  createReload,
  guardProblem,
  logReplaced,
  type ReloadGuard,
  type ReloadOptions,
  replacedIn,
} from '../inputs/configuration/reload/reload.ts';
import { servedId } from '../inputs/configuration/reload/served-settings.ts';
import { type Clock, settlesWithin } from '../platform/clock.ts';
import type { Host } from '../platform/host/host.ts';
import { reachableListenAddresses } from '../platform/listen.ts';
import { createSequence } from '../platform/sequence.ts';
import type { Supervisor } from '../platform/supervisor.ts';
import { providerZoneOf } from '../projections/configuration/provider-zone.ts';
import { firstThree } from '../projections/problems/words.ts';
import { configureNode } from './configure-node.ts';
import type { Node } from './node.ts';
import { followPendingFile, type PendingFile } from './pending-file.ts';

/** The report of a start waits this long for the verdict on its file, so that `status` after `systemctl restart` shows the verdict. */
const verdictMsMax = 15_000;

interface FileOptions
  extends Required<Pick<ReloadOptions, 'engine' | 'redactionKey' | 'logger' | 'started' | 'origin' | 'secrets' | 'recentQueries'>> {
  /** Undefined: the configuration is from the environment. */
  readonly path: string | undefined;
  /** The data directory. */
  readonly folder: string;
  readonly version: string;
  readonly clock: Clock;
  readonly supervisor: Supervisor;
  readonly countReload: (isApplied: boolean) => void;
}

interface ConfigurationFile extends ReturnType<typeof createReload> {
  readonly forFeatures: Pick<Node, 'guardReload' | 'beforeReload' | 'guardZones' | 'onReload' | 'needRestart' | 'keptAtStart'>;
  /** `force`: no guard applies. `isUnguarded`: the log may be older than the file. */
  start(file: Configuration, how: { readonly digest: string; readonly force: boolean; readonly isUnguarded: boolean }): Promise<void>;
  /** Call it when all features run. It judges a file that could not apply before DNS opened. */
  completeStart(): Promise<void>;
  stop(): void;
}

const withoutFile: ReturnType<typeof createReload> = {
  reload: async () => ({ applied: true, position: null, replaced: [], needRestart: [], variables: [] }),
  preview: async () => ({ error: 'this node has no configuration file', remedy: 'start it with --config FILE' }),
};

export function openConfigurationFile(
  host: Host,
  { path, folder, version, clock, supervisor, countReload, ...options }: FileOptions,
): ConfigurationFile {
  const { engine, logger, origin, secrets } = options;
  const { state } = engine;
  const { livedAt } = state;
  const inTurn = createSequence();
  const preparers: Parameters<Node['beforeReload']>[0][] = [];
  const guards: ReloadGuard[] = [];
  const reloaders: Parameters<Node['onReload']>[0][] = [];
  let readZones: Parameters<Node['guardZones']>[0] = async () => [];
  let needRestart: readonly string[] = [];
  let pending: PendingFile | undefined;

  async function beforeApplying(next: Configuration): Promise<void> {
    for (const prepare of preparers) await prepare(next);
  }

  function endPending(): void {
    pending?.stop();
    pending = undefined;
  }

  async function applyAfterStart(configuration: Configuration, mustPass: ReadonlySet<string>): Promise<Objection | undefined> {
    // A file that a person has reloaded meanwhile is the newer one.
    if (pending === undefined) return undefined;
    const [error] = zoneSet(configuration, reachableListenAddresses(host.network, configuration.dns.listen_address)).problems;
    if (error !== undefined) return { rejected: 'configuration-inconsistent', error, remedy: 'correct dns.zones in the configuration' };
    const problem = await guardProblem(guards, configuration, 'start');
    if (problem !== undefined) return { rejected: 'parent', ...problem };
    // The first read of the publisher may not have ended yet.
    const known = await readZones([]);
    const providerZones = known.some(({ contents }) => contents === undefined) ? await readZones('all') : known;
    await beforeApplying(configuration);
    const actor = { kind: 'system', name: configuration.mode } as const;
    const command = { kind: 'applyConfiguration', configuration, force: false, mustPass } as const;
    const outcome = await engine.execute({ actor, origin, command, providerZones }, { mayBuffer: true });
    if (pending === undefined) return undefined;
    if (isRejection(outcome)) {
      await beforeApplying(state.configuration?.file.configuration ?? configuration);
      return outcome;
    }
    logReplaced(logger, replacedIn(outcome.events));
    if (outcome.events.length > 0) await Promise.all(reloaders.map((apply) => apply(true)));
    return undefined;
  }

  const { reload, preview } =
    path === undefined
      ? withoutFile
      : createReload(host, {
          ...options,
          path,
          guards,
          inTurn,
          // A reload may bring the token that the provider accepts, so it waits for no read.
          providerZones: () => readZones([]),
          beforeApplying,
          onOutcome({ applied }) {
            countReload(applied);
            if (applied) endPending();
          },
        });

  return {
    forFeatures: {
      guardReload: (guard) => void guards.push(guard),
      beforeReload: (prepare) => void preparers.push(prepare),
      guardZones: (read) => void (readZones = read),
      onReload: (apply) => void reloaders.push(apply),
      needRestart: () => needRestart,
      keptAtStart: () => pending?.kept() ?? null,
    },
    async start(file, { digest, force, isUnguarded }) {
      await beforeApplying(file);
      // The configuration in a restored log may be older than the file, until the node has run with that log.
      const restoredAt = markedAt(host.files, folder);
      const isRestored = restoredAt === undefined ? isUnguarded : restoredAt >= livedAt;
      // The variable names one file, so it does no harm if it stays in a unit or a manifest.
      const { OPENGSLB_FORCE: forcedId } = host.env;
      const isForced = force || isRestored || (forcedId !== undefined && forcedId === servedId(file));
      const needsNetwork = async (next: Configuration) =>
        providerZoneOf(next) !== undefined || (await guardProblem(guards, next, 'offline')) !== undefined;
      const guarded = isForced ? {} : { guard: { needsNetwork, beforeApplying } };
      if (await configureNode(engine, file, { version, logger, checkedDigest: digest, origin, ...guarded })) return;
      const attempt = (...what: Parameters<typeof applyAfterStart>) => inTurn(() => applyAfterStart(...what));
      function onApplied(): void {
        logger.info('configuration of the start applied');
        endPending();
      }
      pending = followPendingFile(file, { state, clock, logger, secrets, attempt, onApplied });
    },
    async completeStart() {
      const judged = pending?.judge().then(() => void (pending && countReload(false)));
      if (judged !== undefined) await settlesWithin(clock, verdictMsMax, judged);
    },
    stop: endPending,
    reload: (request) =>
      supervisor.whileReloading(async () => {
        const outcome = await reload(request);
        if (outcome.applied) needRestart = outcome.needRestart;
        await Promise.all(reloaders.map((apply) => apply(outcome.applied)));
        // A rejection names only the first guard, and its advice to use force would also skip the trial.
        const endangered = pending?.kept().endangered ?? [];
        if (outcome.applied || endangered.length === 0) return outcome;
        const caution = `the start has found no working server in the file for ${firstThree(endangered)}`;
        return { ...outcome, remedy: `${outcome.remedy}. Before you use force, see "opengslb config reload --dry-run": ${caution}` };
      }),
    preview,
  };
}
