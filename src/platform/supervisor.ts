/**
 * Notifies the service supervisor (systemd, by sd_notify(3)) of readiness, reloads, stops, a status line and watchdog
 * pings. Without `NOTIFY_SOCKET` nothing is loaded or sent; if the supervisor cannot be reached, one warning is
 * logged.
 *
 *     message          sent                                                       if it is missing, systemd
 *     READY=1          when DNS answers, and again after a reload                 waits, then aborts the start
 *     RELOADING=1      when a changed file is read; with the time in microseconds -
 *     WATCHDOG=1       twice in each `WATCHDOG_USEC`, by the event loop's clock   kills and restarts the node
 *     STOPPING=1       when the stop begins                                       -
 *
 * Watchdog pings are sent from the event loop of the engine, so a blocked loop stops them. A stalled disk does not stop
 * them: DNS continues without the disk, and a restart would interrupt it.
 */

import { noNotifySocket } from '../native/notify-socket.ts';
import { type Clock, every } from './clock.ts';
import type { System } from './host/system.ts';
import type { Logger } from './logger.ts';
import { truncateWithEllipsis } from './truncate-text.ts';

export interface Supervisor {
  /** Reports that the node serves requests. `status` is the normal status line. */
  ready(status: string): void;
  /** Runs a reload, and sends the messages before and after it. */
  whileReloading<T>(reload: () => Promise<T>): Promise<T>;
  /** Sets the current problem, which replaces the normal status line; undefined: no problem. */
  reportProblem(sentence: string | undefined): void;
  stopping(): void;
  /** Messages after this are discarded. */
  close(): void;
}

export interface SupervisorOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'warn'>;
  /** Status line until the node is ready. Default: `Replaying the log`. */
  readonly startupStatus?: string;
}

const statusCharactersMax = 200;
const remedy = 'check NOTIFY_SOCKET, and NotifyAccess= of the unit';

export async function openSupervisor(system: System, options: SupervisorOptions): Promise<Supervisor> {
  const { environment, clock, startupStatus = 'Replaying the log' } = options;
  let hasWarned = false;
  const warnOnce = (reason: string) => {
    if (!hasWarned) options.logger.warn({ reason, remedy }, 'cannot notify service supervisor');
    hasWarned = true;
  };
  const socket = environment.NOTIFY_SOCKET ? await system.connectSupervisor(environment.NOTIFY_SOCKET, warnOnce) : noNotifySocket;
  let normalStatus = '';
  let problem: string | undefined;
  let reloads = 0;

  const send = (...lines: string[]) => {
    try {
      socket.send(lines.join('\n'));
    } catch (error) {
      warnOnce((error as Error).message);
    }
  };
  const status = () => `STATUS=${oneLine(problem ?? normalStatus)}`;

  const pingEveryMs = watchdogMs(environment, system.processId) / 2;
  const ping = () => send('WATCHDOG=1');

  send(`STATUS=${startupStatus}`);
  if (pingEveryMs > 0) ping();
  const cancelPing = pingEveryMs > 0 ? every(clock, pingEveryMs, ping) : undefined;
  return {
    ready(text) {
      normalStatus = text;
      send('READY=1', status());
    },
    async whileReloading(reload) {
      reloads += 1;
      send('RELOADING=1', `MONOTONIC_USEC=${system.monotonicUs()}`);
      try {
        return await reload();
      } finally {
        reloads -= 1;
        if (reloads === 0) send('READY=1', status());
      }
    },
    reportProblem(sentence) {
      problem = sentence;
      send(status());
    },
    stopping: () => send('STOPPING=1', 'STATUS=Stopping'),
    close() {
      cancelPing?.();
      socket.close();
    },
  };
}

/** Watchdog timeout of this process; 0: no watchdog. */
function watchdogMs({ NOTIFY_SOCKET, WATCHDOG_USEC, WATCHDOG_PID }: SupervisorOptions['environment'], pid: number): number {
  const isForUs = NOTIFY_SOCKET !== undefined && (WATCHDOG_PID === undefined || WATCHDOG_PID === String(pid));
  const us = Number(WATCHDOG_USEC);
  return isForUs && Number.isFinite(us) && us > 0 ? us / 1_000 : 0;
}

function oneLine(text: string): string {
  const line = text.replace(/\s+/g, ' ').trim();
  return truncateWithEllipsis(line, statusCharactersMax);
}
