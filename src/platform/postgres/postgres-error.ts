/** Errors of PostgreSQL: one stable code for each cause, by the code that the server or the connection reports. */
import { CodedError } from '../../base/program-error.ts';
import { errorCode } from '../error-code.ts';

/** Programs match on the code. */
export type PostgresErrorCode =
  /** The connection string is not valid. */
  | 'postgres-url-invalid'
  /** No connection, or it broke. */
  | 'postgres-unreachable'
  /** The certificate is not accepted, or the server does not support TLS. */
  | 'postgres-tls-failed'
  /** The server does not accept the user, the password or the name of the database. */
  | 'postgres-login-rejected'
  /** A statement did not finish in time. */
  | 'postgres-timeout'
  /** The server is a replica, or was set to read-only. */
  | 'postgres-read-only'
  /** The user may not do it. */
  | 'postgres-permission-denied'
  /** The disk is full, or there are too many connections. */
  | 'postgres-exhausted'
  /** Any other error of a statement; `sqlState` has the reason. */
  | 'postgres-statement-failed';

export class PostgresError extends CodedError<PostgresErrorCode> {
  /** Code of the server, such as `23505`; undefined: the error is not from the server. */
  readonly sqlState: string | undefined;
  /** Whether the server does not support TLS. */
  readonly lacksTls: boolean;
  constructor(code: PostgresErrorCode, message: string, remedy: string, sqlState?: string, lacksTls = false) {
    super(code, message, remedy);
    this.sqlState = sqlState;
    this.lacksTls = lacksTls;
  }
}

/** By the beginning of the server's code (appendix A of the manual), or the code of Node. The first that matches counts. */
const causes: readonly (readonly [pattern: RegExp, code: PostgresErrorCode, remedy: string])[] = [
  [/^28|^3D000|^NO_LOGIN/, 'postgres-login-rejected', 'check user, password and database in postgres.url, and pg_hba.conf of the server'],
  [/^25006/, 'postgres-read-only', 'set postgres.url to the primary, or list all servers in it'],
  [/^42501/, 'postgres-permission-denied', 'grant the permission to the user of postgres.url'],
  [/^3F000/, 'postgres-statement-failed', 'add options=-c%20search_path%3DSCHEMA to postgres.url, with a schema that exists'],
  [/^53/, 'postgres-exhausted', 'free disk space or connections of the server'],
  [/^57014|^TIMEOUT/, 'postgres-timeout', 'check the load of the server and its locks (pg_stat_activity)'],
  [
    /^ERR_(TLS|SSL|OSSL)|CERT|CRL|SIGNATURE|^INVALID_(CA|PURPOSE)|^EPROTO$|^NO_TLS/,
    'postgres-tls-failed',
    'check sslmode and sslrootcert in postgres.url',
  ],
  [/^(08|57P)|^E[A-Z_]+$|^CLOSED/, 'postgres-unreachable', 'check that the server runs, and host and port in postgres.url'],
];

const otherCause = [undefined, 'postgres-statement-failed', 'look up the code in appendix A of the manual of PostgreSQL'] as const;

/** Errors of the driver that have no code. */
const driverErrors: readonly (readonly [pattern: RegExp, code: string, message?: string])[] = [
  [/read timeout/, 'TIMEOUT', 'the statement did not finish in time'],
  [/^SASL/, 'NO_LOGIN'],
  [/not support SSL|establishing an SSL/, 'NO_TLS', 'the server does not support TLS'],
  [/connection timeout|timeout expired|no answer in time/, 'CLOSED', 'no answer to a new connection'],
  [/connection|closed|queryable/i, 'CLOSED', 'connection lost'],
];

const driverErrorOf = (text: string) => driverErrors.find(([pattern]) => pattern.test(text)) ?? ([undefined, ''] as const);

/** `server`: its address, for the message. The original error is not attached, because it may contain the connection with its password. */
export function postgresError(error: unknown, server: string): PostgresError {
  if (error instanceof PostgresError) return error;
  const text = error instanceof Error ? error.message : String(error);
  const [, code, message = text] = errorCode(error) === undefined ? driverErrorOf(text) : [undefined, errorCode(error)!];
  const [, ours, remedy] = causes.find(([pattern]) => pattern.test(code)) ?? otherCause;
  const isFromServer = /^(?=.*\d)[0-9A-Z]{5}$/.test(code);
  const sentence = `PostgreSQL at ${server}: ${message || code}${isFromServer ? ` (${code})` : ''}`;
  return new PostgresError(ours, sentence, remedy, isFromServer ? code : undefined, code === 'NO_TLS');
}
