/**
 * The meaning of a connection string of PostgreSQL, as in libpq: `postgres://user:password@host:5432,host2/database?sslmode=require`.
 * Several servers are one database with its replicas.
 */

import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, checkServerIdentity, rootCertificates, type SecureContext, type SecureVersion } from 'node:tls';
import { describeError } from '../../base/program-error.ts';
import { tryOr } from '../../base/try-or.ts';
import { splitHostPort } from '../../base/values/host-port.ts';
import { machine } from '../host/machine.ts';
import { createClientContext, systemBundles, TlsFileError } from '../tls-files.ts';
import { invalidUrl, type PostgresParameters, readPostgresParameters } from './postgres-parameters.ts';

export interface PostgresServer {
  /** Name, address, or folder of a Unix socket. */
  readonly host: string;
  /** To connect to: `hostaddr`, or else the host. */
  readonly address: string;
  readonly port: number;
  /** In the order of the attempts. False: without TLS. */
  readonly transports: readonly (ConnectionOptions | false)[];
  /** The string names no host, so any failure leads to the next server. */
  readonly isDefault?: true;
}

export interface PostgresTarget {
  readonly servers: readonly PostgresServer[];
  readonly parameters: PostgresParameters;
  /** For the first message of a connection. */
  readonly startup: { readonly user: string; readonly database: string; readonly [setting: string]: string };
  readonly passfile: string;
}

/** Throws a `PostgresError`, which never contains the password. */
export function parsePostgresUrl(url: string, environment: NodeJS.ProcessEnv = process.env): PostgresTarget {
  const parameters = readPostgresParameters(url, environment);
  // The user of a container may have no account.
  const { user = tryOr(() => userInfo().username, environment.USER ?? ''), dbname: database = user, options } = parameters;
  const { PGTZ: timezone, PGGEQO: geqo, HOME: home = tryOr(homedir, '/') } = environment;
  const servers = serversOf(parameters, transportsOf(parameters, join(home, '.postgresql'), environment));
  const order = new Map(servers.map((server, index) => [server, parameters.load_balance_hosts === 'random' ? Math.random() : index]));
  const settings = Object.entries({ options, timezone, geqo }).filter(([, value]) => !/^(?:default)?$/i.test(value ?? ''));
  const name = parameters.application_name ?? parameters.fallback_application_name ?? 'opengslb';
  return {
    servers: servers.sort((a, b) => order.get(a)! - order.get(b)!),
    parameters,
    startup: { user, database, application_name: name, ...Object.fromEntries(settings) },
    passfile: parameters.passfile ?? join(home, '.pgpass'),
  };
}

/** Of Debian, Red Hat and the official image. */
export const defaultSocketFolder = '/var/run/postgresql';

type Transports = (host: string) => PostgresServer['transports'];

function serversOf({ host, hostaddr, port: portList = '' }: PostgresParameters, transports: Transports): PostgresServer[] {
  const [hosts, addresses, ports] = [host?.split(','), hostaddr?.split(','), portList.split(',')];
  const count = (addresses ?? hosts ?? ['']).length;
  if (hosts !== undefined && hosts.length !== count) throw invalidUrl('host and hostaddr have different numbers of values');
  if (ports.length !== 1 && ports.length !== count) throw invalidUrl('host and port have different numbers of values');
  return Array.from({ length: count }, (_, index): readonly PostgresServer[] => {
    const [text, address] = [hosts?.[index] ?? '', addresses?.[index] ?? ''];
    const { host: name, port: ownPort } = text.startsWith('/') ? { host: text, port: undefined } : splitHostPort(text);
    const digits = (ports[index] ?? ports[0])?.trim() || '5432';
    const port = ownPort ?? Number(digits);
    if (!/^\d+$/.test(digits) || port < 1 || port > 65_535) throw invalidUrl('a server without the form host:port');
    if (address !== '' && isIP(address) === 0) throw invalidUrl('hostaddr is not an IP address');
    if (address !== '') return [{ host: name || address, address, port, transports: transports(name) }];
    if (name !== '') return [{ host: name, address: name, port, transports: name.startsWith('/') ? [false] : transports(name) }];
    return [
      { host: defaultSocketFolder, address: defaultSocketFolder, port, transports: [false], isDefault: true },
      { host: 'localhost', address: 'localhost', port, transports: transports('localhost') },
    ];
  }).flat();
}

/**
 *     sslmode          attempts          the certificate must
 *     disable          plain             -
 *     allow            plain, then TLS   be signed by `sslrootcert`, if there is one
 *     none, prefer     TLS, then plain   the same
 *     require          TLS               the same
 *     verify-ca        TLS               be signed by `sslrootcert`, or without one by an authority that Node knows
 *     verify-full      TLS               also contain the name of the server
 */
function transportsOf(parameters: PostgresParameters, folder: string, environment: NodeJS.ProcessEnv): Transports {
  const { sslrootcert = existing(join(folder, 'root.crt')), sslnegotiation, sslsni } = parameters;
  const { sslmode = sslrootcert === 'system' ? 'verify-full' : 'prefer' } = parameters;
  if (sslrootcert === 'system' && sslmode !== 'verify-full') {
    throw invalidUrl(`sslmode=${sslmode} is too weak for sslrootcert=system`, 'use sslmode=verify-full');
  }
  if (sslnegotiation === 'direct' && ['disable', 'allow', 'prefer'].includes(sslmode)) {
    throw invalidUrl(`sslmode=${sslmode} is too weak for sslnegotiation=direct`, 'use sslmode=require or verify-full');
  }
  if (sslmode === 'disable') return () => [false];
  const secureContext = contextOf({ ...parameters, ...(sslrootcert !== undefined && { sslrootcert }) }, folder, environment);
  return (host) => {
    if (sslmode === 'verify-full' && host === '') throw invalidUrl('sslmode=verify-full needs host beside hostaddr', 'add host');
    const tls: ConnectionOptions = {
      secureContext,
      rejectUnauthorized: sslrootcert !== undefined || sslmode.startsWith('verify'),
      checkServerIdentity: (_, certificate) => (sslmode === 'verify-full' ? checkServerIdentity(host, certificate) : undefined),
      ...(sslsni !== '0' && host !== '' && isIP(host) === 0 && { servername: host }),
    };
    if (sslmode === 'allow') return [false, tls];
    return sslmode === 'prefer' ? [tls, false] : [tls];
  };
}

const existing = (path: string) => (existsSync(path) ? path : undefined);

/** `folder`: of the files that apply without being named. */
function contextOf(parameters: PostgresParameters, folder: string, environment: NodeJS.ProcessEnv): SecureContext {
  const { sslrootcert, sslcert = existing(join(folder, 'postgresql.crt')), sslkey = join(folder, 'postgresql.key') } = parameters;
  const { sslcrl = sslrootcert && existing(join(folder, 'root.crl')), sslpassword: passphrase } = parameters;
  const { ssl_min_protocol_version: min = 'TLSv1.2', ssl_max_protocol_version: max = 'TLSv1.3' } = parameters;
  if (min > max) throw invalidUrl('ssl_min_protocol_version is above ssl_max_protocol_version', 'change one of them');
  const paths = {
    ...(sslrootcert !== undefined && sslrootcert !== 'system' && { caPath: sslrootcert }),
    ...(sslcert !== undefined && parameters.sslcertmode !== 'disable' && { clientCertPath: sslcert, clientKeyPath: sslkey }),
  };
  const remedy = 'check the files of sslrootcert, sslcrl, sslcert and sslkey, and sslpassword';
  try {
    return createClientContext(machine, paths, {
      minVersion: min as SecureVersion,
      maxVersion: max as SecureVersion,
      ...(passphrase !== undefined && { passphrase }),
      ...(sslrootcert === 'system' && { ca: systemAuthorities(environment) }),
      // Node reads one list from each text.
      ...(sslcrl !== undefined && { crl: readFileSync(sslcrl, 'utf8').split(/(?<=-----END X509 CRL-----\s*)(?=-----BEGIN)/) }),
    });
  } catch (error) {
    const { message } = describeError(error);
    throw invalidUrl(error instanceof TlsFileError ? `cannot use ${paths[error.file]}: ${message}` : message, remedy);
  }
}

/** Those of OpenSSL, or of Node on a system without any. */
function systemAuthorities({ SSL_CERT_FILE: chosen, NODE_EXTRA_CA_CERTS: extra }: NodeJS.ProcessEnv): string[] {
  const bundle = chosen || systemBundles.find(existsSync);
  const files = [bundle, extra && existing(extra)].flatMap((path) => (path ? [readFileSync(path, 'utf8')] : []));
  return bundle === undefined ? [...rootCertificates, ...files] : files;
}
