/**
 * Keeps the monitors of a database current: loads them at start, at an interval, and when a trigger notifies. While the database is
 * unreachable, the last ones stay, also after a restart: the log contains them, and a private file the secrets that their digests replace.
 */

import { join } from 'node:path';
import { z } from 'zod';
import { describeError, ProgramError } from '../../base/program-error.ts';
import { isRejection } from '../../commands/command.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { redactedSecret } from '../../events/settings/secret-paths.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { openPostgres } from '../../platform/postgres/postgres.ts';
import { readPrivateFile } from '../../platform/secrets-folder.ts';
import { keepDamaged, replaceInBackground } from '../../platform/synced-files.ts';
import { redactMonitors } from '../configuration/secrets.ts';
import { monitorsOfRows, type RowProblem } from './database-rows.ts';
import { monitorChannel, readMonitorRows, UnknownDatacenterError } from './database-tables.ts';
import { watchOldAgents } from './old-agents.ts';

const timeoutMs = 5_000;
/** Time from the first change to the reload: changes of several rows lead to one. Later changes do not delay it. */
const settleMs = 200;
/** Time until the next attempt after a failed one, if `reloadMs` is longer. */
const retryMs = 5_000;
const secretsBytesMax = 256 * 1024 * 1024;
/** Rows with problems that are logged at once; the others are counted. */
const problemsLoggedMax = 20;

export interface DatabaseMonitorsOptions {
  readonly url: string;
  /** `id` in the table `datacenters`. */
  readonly datacenter: number;
  readonly reloadMs: number;
  /** Called when monitors may run that waited for their secrets. */
  readonly onNewSecrets: () => void;
}

export interface DatabaseMonitors {
  /** The secrets of the current monitors. */
  readonly secrets: () => ReadonlyMap<string, string>;
  /** Loads the monitors now. Never rejects. */
  reload(): Promise<void>;
  /** Loads them now if the last attempt failed: there is a sign that the database answers again. */
  reloadIfFailed(): void;
  stop(): Promise<void>;
}

/**
 * Resolves after the first attempt. Rejects with a `PostgresError` if the URL is not valid, or if the database does not have the datacenter and
 * there are no last monitors.
 */
export async function followDatabaseMonitors(node: Runtime, options: DatabaseMonitorsOptions): Promise<DatabaseMonitors> {
  const { url, datacenter, reloadMs, onNewSecrets } = options;
  const { engine, world, folder, logger } = node;
  const file = join(folder, 'secrets', 'database-monitors.json');
  // One connection listens.
  const postgres = openPostgres(node.host.network, { url, timeoutMs, connectionsMax: 2 });
  const reportOldAgents = watchOldAgents(postgres.query, datacenter, logger);
  let secrets = storedSecrets(node.host, file, logger);
  let problemsBefore = '';
  let failure: unknown;
  let isStopped = false;
  let stopListening: (() => void) | undefined;
  let cancelTimer = () => {};
  /** Since the start of the last attempt. */
  let isChanged = false;

  async function load(): Promise<void> {
    const isTaken = (id: string) => engine.state.monitors.get(id)?.source === 'configuration';
    const read = monitorsOfRows(await readMonitorRows(postgres.query, datacenter), isTaken);
    reportProblems(read.problems);
    const redacted = redactMonitors(read.monitors, node.redactionKey);
    const before = secrets;
    const isNew = [...redacted.secrets.keys()].some((digest) => !before.has(digest));
    if (isNew || before.size !== redacted.secrets.size)
      await replaceInBackground(node.host.files, file, Buffer.from(JSON.stringify(Object.fromEntries(redacted.secrets))));
    // Both until the events are applied, which look up secrets immediately.
    secrets = new Map([...before, ...redacted.secrets]);
    const command = { kind: 'defineMonitors', monitors: redacted.monitors } as const;
    const outcome = await engine.execute({ actor: { kind: 'system', name: 'database' }, command });
    if (isRejection(outcome)) throw new ProgramError(outcome.error, outcome.remedy);
    secrets = redacted.secrets;
    if (isNew) onNewSecrets();
    if (outcome.events.length > 0) logger.info({ monitors: redacted.monitors.length, changes: outcome.events.length }, 'monitors loaded');
  }

  /** Each row once, until its problem changes. */
  function reportProblems(problems: readonly RowProblem[]): void {
    const text = JSON.stringify(problems);
    if (text === problemsBefore) return;
    problemsBefore = text;
    for (const { id, reason } of problems.slice(0, problemsLoggedMax))
      logger.warn({ monitor: id, reason }, 'monitor in the database skipped');
    const omitted = problems.length - problemsLoggedMax;
    if (omitted > 0) logger.warn({ monitors: omitted }, 'more monitors in the database skipped');
  }

  /** A lost connection is opened again with the next reload. */
  async function listen(): Promise<void> {
    stopListening ??= await postgres.listen(monitorChannel, {
      onNotification() {
        if (isChanged) return;
        isChanged = true;
        schedule(settleMs);
      },
      onEnd() {
        stopListening = undefined;
      },
    });
  }

  async function attempt(): Promise<void> {
    cancelTimer();
    isChanged = false;
    try {
      // Before the rows are read, so that no change is missed.
      await listen();
      await load();
      if (failure !== undefined) logger.info('monitors can be loaded again');
      failure = undefined;
      await reportOldAgents();
    } catch (error) {
      const { message: reason, remedy } = describeError(error);
      if (failure === undefined && !isStopped) logger.warn({ reason, remedy }, 'cannot load monitors, the last ones stay');
      failure = error;
    }
  }

  function nextDelayMs(): number {
    if (isChanged) return settleMs;
    return failure === undefined ? reloadMs : Math.min(reloadMs, retryMs);
  }

  /** Attempts are sequential. */
  let last = Promise.resolve();
  const reload = () => {
    last = last.then(() => (isStopped ? undefined : attempt())).finally(() => schedule(nextDelayMs()));
    return last;
  };
  function schedule(delayMs: number): void {
    cancelTimer();
    if (!isStopped) cancelTimer = world.clock.schedule(world.clock.now() + delayMs, () => void reload());
  }

  async function stop(): Promise<void> {
    isStopped = true;
    cancelTimer();
    await last;
    stopListening?.();
    await postgres.close();
  }

  await reload();
  if (failure instanceof UnknownDatacenterError && engine.state.monitors.size === 0) {
    await stop();
    throw failure;
  }
  const reloadIfFailed = () => {
    if (failure !== undefined) schedule(0);
  };
  return { secrets: () => secrets, reload, reloadIfFailed, stop };
}

const storedShape = z.record(z.string().regex(redactedSecret), z.string());

/** Without the file, monitors with secrets wait for the database. */
function storedSecrets(host: Host, file: string, logger: Logger): ReadonlyMap<string, string> {
  const stored = readPrivateFile(host, file, secretsBytesMax);
  if (stored === undefined) return new Map();
  try {
    return new Map(Object.entries(storedShape.parse(JSON.parse(stored.toString()))));
  } catch {
    logger.warn(
      { file, copy: keepDamaged(host.files, file) },
      'stored secrets of monitors are damaged; they are loaded from the database again',
    );
    return new Map();
  }
}
