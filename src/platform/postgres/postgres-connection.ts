/**
 * Opens connections to PostgreSQL: selects the server and the transport as libpq does, and replaces the settings of server and role that
 * would change what is read. The driver only handles the protocol: its own defaults and variables do not apply.
 */
import { once } from 'node:events';
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type { Client, ClientConfig } from 'pg';
import type { Network } from '../host/network.ts';
import { PostgresError, postgresError } from './postgres-error.ts';
import { createLoginGuard, passwordOf } from './postgres-login.ts';
import type { PostgresServer, PostgresTarget } from './postgres-url.ts';

const require = createRequire(import.meta.url);

export interface Connection {
  readonly client: Client;
  /** `host:port`, for messages. */
  readonly name: string;
  /** New connections are to the next server, unless they already are. */
  leaveServer(): void;
  /** Does not wait for the server, which may hang. */
  close(): void;
}

const fixedSettings = {
  DateStyle: 'ISO',
  standard_conforming_strings: 'on',
  extra_float_digits: '3',
  default_transaction_isolation: 'read committed',
};

/** By `target_session_attrs`. */
const sessionConditions: Readonly<Record<string, string>> = {
  'read-write': "current_setting('transaction_read_only') = 'off'",
  'read-only': "current_setting('transaction_read_only') = 'on'",
  primary: 'not pg_is_in_recovery()',
  standby: 'pg_is_in_recovery()',
};

const nameOf = ({ host, port }: PostgresServer) => `${host}:${port}`;

/** Returns a function that opens a connection, or rejects with a `PostgresError`. `timeoutMs`: for each attempt and each statement. */
export function createConnector(network: Network, target: PostgresTarget, timeoutMs: number): () => Promise<Connection> {
  const { servers, parameters } = target;
  // The server ends a statement as well: the driver only stops to wait.
  const settings = new Map(Object.entries({ statement_timeout: String(timeoutMs), ...fixedSettings }));
  let current = 0;

  /** Poolers such as PgBouncer and RDS Proxy reject settings by name, one at a time. */
  async function openWithSupported(server: PostgresServer, tls: ConnectionOptions | false): Promise<Client> {
    const sent = Object.fromEntries(settings);
    try {
      return await openClient({ network, target, server, tls, settings: sent, timeoutMs });
    } catch (error) {
      const failure = postgresError(error, nameOf(server));
      const rejected = Object.keys(sent).filter((name) => failure.message.toLowerCase().includes(name.toLowerCase()));
      if (failure.sqlState === undefined || rejected.length === 0) throw failure;
      for (const name of rejected) settings.delete(name);
      return await openWithSupported(server, tls);
    }
  }

  /** The second transport is tried if TLS fails or the server rejects the login. */
  async function openAt(server: PostgresServer): Promise<Client> {
    const failures: PostgresError[] = [];
    for (const tls of server.transports) {
      try {
        return await openWithSupported(server, tls);
      } catch (error) {
        const failure = error as PostgresError;
        failures.push(failure);
        if (failure.code !== 'postgres-tls-failed' && !failure.sqlState?.startsWith('28')) break;
      }
    }
    // That pg_hba.conf or the server does not allow one of the transports says least.
    const relevant = failures.filter(({ lacksTls }) => !lacksTls);
    throw relevant.find(({ sqlState }) => sqlState !== '28000') ?? relevant[0] ?? failures[0];
  }

  async function openMatching(index: number, session: string): Promise<Connection> {
    const server = servers[index]!;
    const [client, name] = [await openAt(server), nameOf(server)];
    const leaveServer = () => {
      if (current === index) current = (index + 1) % servers.length;
    };
    const condition = sessionConditions[session];
    try {
      if (condition !== undefined && (await client.query(`select where ${condition}`)).rowCount === 0) {
        const remedy = 'list all servers in postgres.url, or change target_session_attrs';
        throw new PostgresError('postgres-unreachable', `PostgreSQL at ${name}: not ${session}, as target_session_attrs requires`, remedy);
      }
    } catch (error) {
      closeClient(client);
      throw postgresError(error, name);
    }
    return { client, name, leaveServer, close: () => closeClient(client) };
  }

  /** Begins with the server that was used last. */
  async function openAny(session: string): Promise<Connection> {
    const first = current;
    let failure: PostgresError | undefined;
    for (let step = 0; step < servers.length; step++) {
      const index = (first + step) % servers.length;
      try {
        const connection = await openMatching(index, session);
        if (step > 0) current = index;
        return connection;
      } catch (error) {
        // The first answer of a server says more than that another one is unreachable.
        if (failure === undefined || failure.code === 'postgres-unreachable') failure = error as PostgresError;
        if ((error as PostgresError).code !== 'postgres-unreachable' && !servers[index]!.isDefault) throw error;
      }
    }
    throw failure;
  }

  const { target_session_attrs: session = 'any' } = parameters;
  return () => (session === 'prefer-standby' ? openAny('standby').catch(() => openAny('any')) : openAny(session));
}

interface Attempt {
  readonly network: Network;
  readonly target: PostgresTarget;
  readonly server: PostgresServer;
  readonly tls: ConnectionOptions | false;
  readonly settings: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
}

async function openSocket(network: Network, { address, port }: PostgresServer, timeoutMs: number): Promise<Socket> {
  if (!address.startsWith('/')) return network.dial({ host: address, port }, { timeoutMs });
  const socket = network.connect({ path: `${address}/.s.PGSQL.${port}` });
  await once(socket, 'connect');
  return socket;
}

async function openClient({ network, target, server, tls, settings, timeoutMs }: Attempt): Promise<Client> {
  const { parameters, startup } = target;
  const connectMs = 1_000 * Number(parameters.connect_timeout ?? 0);
  const connectionTimeoutMillis = connectMs > 0 ? Math.min(connectMs, timeoutMs) : timeoutMs;
  const socket = await openSocket(network, server, connectionTimeoutMillis);
  // Loaded here, because most nodes have no database.
  const pg = require('pg') as typeof import('pg');
  const client = new pg.Client({
    // The socket has the destination, and `tls` the name. With an address here, the driver adds no name of its own.
    host: '127.0.0.1',
    // The driver waits for this event, which the open socket has already sent.
    stream: () => Object.assign(socket, { connect: () => queueMicrotask(() => socket.emit('connect')) }),
    ssl: tls,
    sslnegotiation: (tls !== false && parameters.sslnegotiation) || 'postgres',
    user: startup.user,
    password: () => passwordOf(target, server),
    enableChannelBinding: tls !== false && parameters.channel_binding !== 'disable',
    keepAlive: Number(parameters.keepalives ?? 1) !== 0,
    keepAliveInitialDelayMillis: 1_000 * Number(parameters.keepalives_idle ?? 0),
    connectionTimeoutMillis,
    query_timeout: timeoutMs,
  } as ClientConfig);
  Object.assign(client, { getStartupConf: () => ({ ...startup, ...settings }) });
  // A connection that breaks between two statements makes the next one fail.
  client.on('error', () => {});
  guardLogin(client, createLoginGuard(parameters, tls !== false), nameOf(server));
  try {
    await client.connect();
    return client;
  } catch (error) {
    client.connection.stream.destroy();
    throw error;
  }
}

/** The driver has no hook for the requests of the server, and throws in the socket's listener for a method that it does not know. */
function guardLogin({ connection }: Client, guard: ReturnType<typeof createLoginGuard>, name: string): void {
  const emit = connection.emit.bind(connection);
  let isRejected = false;
  const reject = (reason: string) => {
    isRejected = true;
    connection.stream.destroy();
    const remedy = 'check that this is the right server, and use hostssl with scram-sha-256 in its pg_hba.conf';
    return emit('error', new PostgresError('postgres-login-rejected', `PostgreSQL at ${name}: ${reason}`, remedy));
  };
  connection.emit = (event: string, message?: { readonly mechanisms?: readonly string[] }) => {
    if (isRejected) return true;
    const reason = guard(event, message?.mechanisms);
    if (reason !== undefined) return reject(reason);
    if (event === 'readyForQuery') connection.emit = emit;
    return emit(event, message);
  };
  const internal = connection as unknown as { attachListeners(stream: Socket): void };
  const attach = internal.attachListeners.bind(connection);
  internal.attachListeners = (stream) => {
    attach(stream);
    const parse = stream.listeners('data').at(-1) as (chunk: Buffer) => void;
    stream.off('data', parse).on('data', (chunk: Buffer) => {
      try {
        parse(chunk);
      } catch (error) {
        if (connection.emit === emit) throw error;
        reject('the server requires a method that is not supported, such as gss or sspi');
      }
    });
  };
}

function closeClient(client: Client): void {
  void client.end();
  (client.connection.stream as Socket).destroySoon();
}
