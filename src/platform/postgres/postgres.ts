/**
 * Connections to PostgreSQL. Nothing waits longer than the timeout, also if the server hangs or a firewall dropped the connection. A
 * connection on which a statement failed is closed, because its state is unknown; that also rolls its transaction back.
 */
import type { Network } from '../host/network.ts';
import { createConnector } from './postgres-connection.ts';
import { PostgresError, postgresError } from './postgres-error.ts';
import { createPool } from './postgres-pool.ts';
import { parsePostgresUrl } from './postgres-url.ts';

/** Behind a pooler, a single statement has the isolation level of the role, with which it can fail because of a concurrent one. */
const serializationFailure = '40001';
const attemptsMax = 5;

/**
 * Runs one statement, with `$1` for the first value, and returns its rows: timestamps as `Date`, 64-bit numbers as text. Rejects with a
 * `PostgresError`.
 */
export type Query = <Row extends object>(statement: string, values?: readonly unknown[]) => Promise<readonly Row[]>;

export interface Postgres {
  readonly query: Query;
  /** Runs `work` in a transaction. Commits when it resolves, rolls back when it rejects. */
  transaction<T>(work: (query: Query) => Promise<T>): Promise<T>;
  /**
   * Receives the notifications of a channel on a connection of its own, which counts. Returns the function that ends it. `onEnd`: the
   * connection broke.
   */
  listen(channel: string, listener: { readonly onNotification: () => void; readonly onEnd: () => void }): Promise<() => void>;
  /** Waits for running statements and closes all connections. */
  close(): Promise<void>;
}

export interface PostgresOptions {
  /** The setting `postgres.url`. */
  readonly url: string;
  /** Limit in milliseconds for a new connection, and for each statement. */
  readonly timeoutMs: number;
  /** Maximum number of connections; further statements wait for one, for `timeoutMs` as well. */
  readonly connectionsMax: number;
  /** For the variables `PG*`. Default: that of the process. */
  readonly environment?: NodeJS.ProcessEnv;
}

/** Connects with the first statement. Throws a `PostgresError` if the URL is not valid. */
export function openPostgres(network: Network, { url, timeoutMs, connectionsMax, environment }: PostgresOptions): Postgres {
  const pool = createPool(createConnector(network, parsePostgresUrl(url, environment), timeoutMs), connectionsMax, timeoutMs);

  async function withConnection<T>(work: (query: Query) => Promise<T>): Promise<T> {
    const connection = await pool.take();
    let failure: PostgresError | undefined;
    const query: Query = async <Row extends object>(statement: string, values: readonly unknown[] = []) => {
      try {
        return (await connection.client.query<Row>(statement, [...values])).rows;
      } catch (error) {
        failure = postgresError(error, connection.name);
        // After a failover, the previous primary is gone, hangs, or is a replica.
        if (['postgres-unreachable', 'postgres-timeout', 'postgres-read-only'].includes(failure.code)) connection.leaveServer();
        throw failure;
      }
    };
    let isFinished = false;
    try {
      const result = await work(query);
      // PostgreSQL answers `commit` with a rollback and without an error, if a statement failed before.
      if (failure !== undefined) throw failure;
      isFinished = true;
      return result;
    } finally {
      pool.release(connection, isFinished);
    }
  }

  return {
    async query(statement, values) {
      for (let attempt = 1; ; attempt++) {
        try {
          return await withConnection((query) => query(statement, values));
        } catch (error) {
          if (attempt === attemptsMax || (error as PostgresError).sqlState !== serializationFailure) throw error;
        }
      }
    },
    transaction: (work) =>
      withConnection(async (query) => {
        await query('begin isolation level read committed');
        const result = await work(query);
        await query('commit');
        return result;
      }),
    async listen(channel, { onNotification, onEnd }) {
      const connection = await pool.take();
      const { client } = connection;
      let isOpen = true;
      const close = () => {
        if (!isOpen) return;
        isOpen = false;
        pool.release(connection, false);
      };
      client.on('notification', onNotification);
      client.on('error', () => {
        const wasOpen = isOpen;
        close();
        if (wasOpen) onEnd();
      });
      try {
        await client.query(`listen ${client.escapeIdentifier(channel)}`);
      } catch (error) {
        close();
        throw postgresError(error, connection.name);
      }
      return close;
    },
    close: pool.close,
  };
}

/** Codes for a table that another node created at the same moment. PostgreSQL reports them although the statement says `if not exists`. */
export const alreadyCreated = ['23505', '42710', '42P07'];

/**
 * Runs `work`, and again after creating its tables if one is missing. Users without the permission to create tables can use existing ones.
 * `tables`: statements with `if not exists`.
 */
export async function withTables<T>(query: Query, tables: readonly string[], work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof PostgresError && error.sqlState === '42P01')) throw error;
  }
  for (const table of tables) {
    await query(table).catch((error: PostgresError) => {
      if (!alreadyCreated.includes(error.sqlState ?? '')) throw error;
    });
  }
  return await work();
}
