/**
 * Connection strings of PostgreSQL as libpq reads them: `postgres://user:password@host:5432,host2/database?sslmode=require`. Several
 * servers are one database with its replicas.
 */
import type { ConnectionOptions } from 'node:tls';
import { splitHostPort } from '../events/values/host-port.ts';
import { PostgresError } from './postgres-error.ts';
import { createClientContext, TlsFileError } from './tls-files.ts';

export interface PostgresServer {
  /** Name, address, or folder of a Unix socket. */
  readonly host: string;
  readonly port: number;
  readonly tls: ConnectionOptions | false;
}

export interface PostgresTarget {
  readonly servers: readonly PostgresServer[];
  /** Whether to connect without TLS where the server does not support it. */
  readonly isTlsOptional: boolean;
  readonly user?: string;
  readonly password?: string;
  readonly database?: string;
  readonly applicationName: string;
  /** Settings of the session, such as `-c search_path=monitoring`. */
  readonly options?: string;
  readonly hasChannelBinding: boolean;
}

const anyName = () => undefined;

/**
 *     sslmode          TLS                         the certificate must
 *     disable          never                       -
 *     none, prefer     if the server supports it   -
 *     require          always                      be signed by `sslrootcert`, if that is set
 *     verify-ca        always                      be signed by `sslrootcert`, or by an authority that Node knows
 *     verify-full      always                      also contain the name of the server
 */
const tlsModes: Readonly<Record<string, (hasRoot: boolean) => ConnectionOptions | false>> = {
  disable: () => false,
  allow: () => ({ rejectUnauthorized: false }),
  prefer: () => ({ rejectUnauthorized: false }),
  require: (hasRoot) => (hasRoot ? { checkServerIdentity: anyName } : { rejectUnauthorized: false }),
  'verify-ca': () => ({ checkServerIdentity: anyName }),
  'verify-full': () => ({}),
};

const supported = ['sslmode', 'sslrootcert', 'sslcert', 'sslkey', 'host', 'application_name', 'options', 'channel_binding'];
/** The program has timeouts of its own, and always uses a server that accepts changes. */
const withoutEffect = ['connect_timeout', 'target_session_attrs'];

/** An @ after the servers is from a password with special characters, of which no part may get into a message. */
const form = /^postgres(?:ql)?:\/\/(?:([^:@/?]*)(?::([^/?]*))?@)?([^/?@]*)(?:\/([^?@]*))?(?:\?([^@]*))?$/;

/** Throws a `PostgresError`, which never contains the password. */
export function parsePostgresUrl(url: string): PostgresTarget {
  const parts = form.exec(url);
  if (parts === null) throw invalid('unexpected form');
  const [user, password, hosts, database] = parts.slice(1, 5).map(decode) as [string, string, string, string];
  const query = Object.fromEntries(new URLSearchParams(parts[5] ?? ''));
  const unknown = Object.keys(query).find((name) => ![...supported, ...withoutEffect].includes(name));
  if (unknown !== undefined) throw invalid(`unknown parameter ${unknown}; supported are ${supported.join(', ')}`);
  const tls = tlsOptions(query);
  return {
    servers: (query.host ?? hosts).split(',').map((host) => parseServer(host, tls)),
    isTlsOptional: ['allow', 'prefer'].includes(query.sslmode ?? 'prefer'),
    ...(user === '' ? {} : { user }),
    ...(password === '' ? {} : { password }),
    ...(database === '' ? {} : { database }),
    ...(query.options === undefined ? {} : { options: query.options }),
    applicationName: query.application_name ?? 'opengslb',
    hasChannelBinding: query.channel_binding === 'require',
  };
}

function invalid(reason: string): PostgresError {
  const remedy = 'write postgres://user:password@host:5432/database?sslmode=require, and %40 for @ and %2F for / in the password';
  return new PostgresError('postgres-url-invalid', `postgres.url is not valid: ${reason}`, remedy);
}

function decode(part: string | undefined): string {
  try {
    return decodeURIComponent(part ?? '');
  } catch {
    throw invalid('a percent sign without two hexadecimal digits');
  }
}

/** `name:5433`, `192.0.2.1`, `[2001:db8::1]:5432`, or the folder of a Unix socket. */
function parseServer(text: string, tls: ConnectionOptions | false): PostgresServer {
  const { host, port = 5432 } = splitHostPort(text);
  if ((host === text && host.includes(':')) || port > 65_535) throw invalid('a server without the form host:port');
  return { host: host || 'localhost', port, tls: text.startsWith('/') ? false : tls };
}

function tlsOptions({ sslmode = 'prefer', sslrootcert, sslcert, sslkey }: Readonly<Record<string, string>>): ConnectionOptions | false {
  const mode = Object.hasOwn(tlsModes, sslmode) ? tlsModes[sslmode] : undefined;
  if (mode === undefined) throw invalid(`unknown sslmode ${sslmode}; use ${Object.keys(tlsModes).join(', ')}`);
  const hasRoot = sslrootcert !== undefined && sslrootcert !== 'system';
  const options = mode(hasRoot);
  const paths = {
    ...(hasRoot ? { caPath: sslrootcert } : {}),
    ...(sslcert === undefined ? {} : { clientCertPath: sslcert }),
    ...(sslkey === undefined ? {} : { clientKeyPath: sslkey }),
  };
  if (options === false || Object.keys(paths).length === 0) return options;
  try {
    return { ...options, secureContext: createClientContext(paths) };
  } catch (error) {
    if (!(error instanceof TlsFileError)) throw error;
    throw invalid(`cannot use ${paths[error.file]}: ${error.message}`);
  }
}
