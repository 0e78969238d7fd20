/**
 * The HTTP server of the API: its type, its listener, and its TLS certificate and key. Both are read and validated at start, so
 * that errors are reported immediately, and again when a file was replaced.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { createSecureContext, type Server as TlsServer } from 'node:tls';
import type { FastifyBaseLogger, FastifyInstance, RawServerDefault } from 'fastify';
import type { ZodTypeProvider } from 'fastify-type-provider-zod';
import { CodedError } from '../../base/program-error.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import { type ListenAddress, listenAddressInvalid, listenError, openOnAddress, parseListenAddress } from '../../platform/listen.ts';
import { type IssuerOptions, servedCertificate, type Tls } from './issued-certificate.ts';
import { apiLimits } from './limits.ts';

export type Api = FastifyInstance<RawServerDefault, IncomingMessage, ServerResponse, FastifyBaseLogger, ZodTypeProvider>;

/**
 * Listens on `host:port` and resolves with the port. Port 0 selects a free port; without a host, it listens on all
 * addresses. Rejects with a ListenError.
 */
export async function listenApi(api: Api, listenAddress: string): Promise<number> {
  const address = parseListenAddress(listenAddress);
  if (address === undefined) throw listenAddressInvalid('api', listenAddress);
  try {
    return await listenOn(api, address);
  } catch (error) {
    throw listenError('api', address, error);
  }
}

async function listenOn(api: Api, address: ListenAddress): Promise<number> {
  await openOnAddress(address, ({ host, port }) => api.listen({ host, port, backlog: apiLimits.backlogMax }));
  const bound = api.server.address();
  return typeof bound === 'object' && bound !== null ? bound.port : address.port;
}

export interface TlsPaths {
  /** PEM: the certificate and its intermediates. */
  readonly cert_path: string;
  readonly key_path: string;
}

export type ApiTlsErrorCode =
  /** The file does not exist or is not readable. */
  | 'api-tls-unreadable'
  /** The file contains no PEM certificate or key, or the two do not match. */
  | 'api-tls-invalid';

/** Why the API cannot use TLS, with a remedy. */
export class ApiTlsError extends CodedError<ApiTlsErrorCode> {}

export function readTls(files: Files, { cert_path: certPath, key_path: keyPath }: TlsPaths): Tls {
  const cert = readPart(files, 'api.tls.cert_path', certPath);
  const key = readPart(files, 'api.tls.key_path', keyPath);
  attempt({ cert }, `${certPath} contains no PEM certificate`, 'set api.tls.cert_path to a PEM file that begins with the certificate');
  attempt({ key }, `${keyPath} contains no PEM private key`, 'set api.tls.key_path to a PEM file with the key, without a passphrase');
  attempt(
    { cert, key },
    `private key ${keyPath} does not match certificate ${certPath}`,
    'set api.tls.cert_path and api.tls.key_path to a matching pair',
  );
  return { cert, key };
}

/**
 * Uses a renewed certificate from the next connection on. ACME clients replace files without notice, and not both at once, so an
 * unusable pair leaves the previous one in use.
 */
export function followRenewals(host: Host, api: Api, paths: TlsPaths, first: Tls, issuer: IssuerOptions): void {
  const { logger } = issuer;
  const server = api.server as unknown as TlsServer;
  const versionOf = (path: string) => {
    try {
      const { ino, size, mtimeMs } = host.files.statSync(path);
      return `${ino} ${size} ${mtimeMs}`;
    } catch (error) {
      return (error as NodeJS.ErrnoException).code;
    }
  };
  const version = () => `${versionOf(paths.cert_path)} ${versionOf(paths.key_path)}`;
  let used = version();
  let failed = '';
  let inUse = first;
  let served = servedCertificate(host, first, issuer);
  // Before the listener that starts the handshake.
  server.prependListener('connection', () => {
    try {
      const found = version();
      if (found !== used) {
        served = servedCertificate(host, readTls(host.files, paths), issuer);
        used = found;
        logger.info({ path: paths.cert_path }, 'API certificate renewed');
      }
    } catch (error) {
      const { message: reason, remedy } = error as ApiTlsError;
      if (reason !== failed) logger.error({ reason, remedy }, 'cannot load the renewed API certificate, the previous one stays in use');
      failed = reason;
    }
    const current = served();
    if (current !== inUse) server.setSecureContext(current);
    inUse = current;
  });
}

function readPart(files: Files, field: string, path: string): Buffer {
  try {
    return files.readFileSync(path);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new ApiTlsError(
      'api-tls-unreadable',
      `cannot read ${field}: ${why}`,
      `grant this user read access to ${path}, or correct ${field}`,
      error,
    );
  }
}

function attempt(parts: Partial<Tls>, sentence: string, remedy: string): void {
  try {
    createSecureContext(parts);
  } catch (error) {
    throw new ApiTlsError('api-tls-invalid', sentence, remedy, error);
  }
}
