/**
 * Connections to PostgreSQL. Nothing waits longer than the timeout, also if the server hangs or a firewall dropped the connection. A
 * connection on which a statement failed is closed, because its state is unknown; that also rolls its transaction back.
 */
import { createRequire } from 'node:module';
import { Socket } from 'node:net';
import type { PoolClient, PoolConfig } from 'pg';
import { PostgresError, postgresError } from './postgres-error.ts';
import { parsePostgresUrl } from './postgres-url.ts';

const require = createRequire(import.meta.url);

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
}

/** Connects with the first statement. Throws a `PostgresError` if the URL is not valid. */
export function openPostgres({ url, timeoutMs, connectionsMax }: PostgresOptions): Postgres {
  // Loaded here, because most nodes have no database.
  const pg = require('pg') as typeof import('pg');
  const target = parsePostgresUrl(url);
  const { user, password, database } = target;
  const sockets = new Set<Socket>();
  let current = 0;
  const currentServer = () => {
    const { host, port, tls } = target.servers[current]!;
    return { host, port, ssl: tls };
  };

  const pool = new pg.Pool({
    ...currentServer(),
    user,
    password,
    database,
    application_name: target.applicationName,
    options: target.options,
    enableChannelBinding: target.hasChannelBinding,
    max: connectionsMax,
    connectionTimeoutMillis: timeoutMs,
    query_timeout: timeoutMs,
    // The server ends it as well: the driver only stops to wait.
    statement_timeout: timeoutMs,
    stream: () => {
      const socket = new Socket();
      sockets.add(socket);
      return socket.once('close', () => sockets.delete(socket));
    },
  });
  // An idle connection broke. The next statement opens another one.
  pool.on('error', () => {});

  /** The next connections are to the next server of the URL, unless they already are. */
  function leave({ host, port }: { readonly host: string; readonly port: number }): void {
    const server = currentServer();
    if (server.host !== host || server.port !== port) return;
    current = (current + 1) % target.servers.length;
    Object.assign(pool.options, currentServer());
  }

  /** Tries all servers, and continues without what one of them does not support. */
  async function connect(triesLeft = target.servers.length): Promise<PoolClient> {
    const server = currentServer();
    try {
      return await pool.connect();
    } catch (error) {
      const changes = withoutUnsupported(String(error), target.isTlsOptional);
      if (changes !== undefined) {
        Object.assign(pool.options, changes);
        return await connect(triesLeft);
      }
      const failure = postgresError(error, nameOf(server));
      if (failure.code !== 'postgres-unreachable') throw failure;
      leave(server);
      if (triesLeft === 1) throw failure;
      return await connect(triesLeft - 1);
    }
  }

  async function withConnection<T>(work: (query: Query) => Promise<T>): Promise<T> {
    const client = await connect();
    // A connection that breaks between two statements makes the next one fail.
    client.on('error', ignore);
    let failure: PostgresError | undefined;
    const query: Query = async <Row extends object>(statement: string, values: readonly unknown[] = []) => {
      try {
        return (await client.query<Row>(statement, [...values])).rows;
      } catch (error) {
        failure = postgresError(error, nameOf(client));
        // After a failover, the previous primary is gone, hangs, or is a replica.
        if (['postgres-unreachable', 'postgres-timeout', 'postgres-read-only'].includes(failure.code)) leave(client);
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
      client.release(!isFinished);
      client.off('error', ignore);
    }
  }

  return {
    query: (statement, values) => withConnection((query) => query(statement, values)),
    transaction: (work) =>
      withConnection(async (query) => {
        await query('begin');
        const result = await work(query);
        await query('commit');
        return result;
      }),
    async listen(channel, { onNotification, onEnd }) {
      const client = await connect();
      let isOpen = true;
      const close = () => {
        if (!isOpen) return;
        isOpen = false;
        client.release(true);
      };
      client.on('notification', onNotification);
      client.on('error', () => {
        const wasOpen = isOpen;
        close();
        if (wasOpen) onEnd();
      });
      try {
        await client.query(`listen ${pg.escapeIdentifier(channel)}`);
      } catch (error) {
        close();
        throw postgresError(error, nameOf(client));
      }
      return close;
    },
    async close() {
      await pool.end();
      // A server that hangs would keep them open.
      for (const socket of sockets) socket.destroySoon();
    },
  };
}

/** Changes of the options after which the server accepts a connection; undefined: there are none. */
function withoutUnsupported(reason: string, isTlsOptional: boolean): PoolConfig | undefined {
  if (isTlsOptional && reason.includes('not support SSL')) return { ssl: false };
  // PgBouncer, unless it is configured to ignore it.
  if (reason.includes('unsupported startup parameter: statement_timeout')) return { statement_timeout: false };
  return undefined;
}

const ignore = () => {};
const nameOf = ({ host, port }: { readonly host: string; readonly port: number }) => `${host}:${port}`;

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
