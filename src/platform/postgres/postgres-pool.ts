/** A limited number of connections to PostgreSQL. The pool of the driver cannot try several servers and transports for one connection. */
import type { Connection } from './postgres-connection.ts';
import { PostgresError } from './postgres-error.ts';

/** Below the time after which firewalls drop a connection. */
const idleMs = 10_000;

export interface Pool {
  /** Rejects with a `PostgresError`. */
  take(): Promise<Connection>;
  release(connection: Connection, isReusable: boolean): void;
  /** Waits until all connections are released, and closes them. */
  close(): Promise<void>;
}

/** `timeoutMs`: for the wait while all connections are taken. */
export function createPool(open: () => Promise<Connection>, connectionsMax: number, timeoutMs: number): Pool {
  /** Each with the function that closes it. */
  const idle = new Map<Connection, { readonly timer: NodeJS.Timeout; readonly drop: () => void }>();
  const waiting = new Set<() => void>();
  let taken = 0;
  let closing: Promise<void> | undefined;
  let onUnused = () => {};

  function waitForSlot(): Promise<void> {
    return new Promise((resolve, reject) => {
      const resume = () => {
        clearTimeout(timer);
        waiting.delete(resume);
        resolve();
      };
      const timer = setTimeout(() => {
        waiting.delete(resume);
        const remedy = 'check the load of the server and its locks (pg_stat_activity)';
        reject(new PostgresError('postgres-timeout', 'PostgreSQL: all connections are busy', remedy));
      }, timeoutMs);
      waiting.add(resume);
    });
  }

  function freeSlot(): void {
    const [resume] = waiting;
    if (resume !== undefined) resume();
    else if (--taken === 0) onUnused();
  }

  function removeIdle(connection: Connection): Connection {
    const { timer, drop } = idle.get(connection)!;
    clearTimeout(timer);
    connection.client.off('error', drop);
    idle.delete(connection);
    return connection;
  }

  return {
    async take() {
      if (closing !== undefined) throw new PostgresError('postgres-unreachable', 'PostgreSQL: the connections are closed', 'open new ones');
      if (taken < connectionsMax) taken += 1;
      else await waitForSlot();
      const newest = [...idle.keys()].at(-1);
      try {
        return newest === undefined ? await open() : removeIdle(newest);
      } catch (error) {
        freeSlot();
        throw error;
      }
    },
    release(connection, isReusable) {
      if (isReusable) {
        const drop = () => removeIdle(connection).close();
        connection.client.on('error', drop);
        idle.set(connection, { timer: setTimeout(drop, idleMs), drop });
      } else connection.close();
      freeSlot();
    },
    close() {
      closing ??= new Promise((resolve) => {
        onUnused = () => {
          for (const { drop } of [...idle.values()]) drop();
          resolve();
        };
        if (taken === 0) onUnused();
      });
      return closing;
    },
  };
}
