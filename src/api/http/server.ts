/**
 * The HTTP server of the API: its type, its listener, and its TLS certificate and key. Both are read and validated at start, so
 * that errors are reported immediately, and again when a file was replaced.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { createSecureContext, type Server as TlsServer } from 'node:tls';
import type { FastifyBaseLogger, FastifyInstance, RawServerDefault } from 'fastify';
import type { ZodTypeProvider } from 'fastify-type-provider-zod';
import { CodedError } from '../../base/program-error.ts';
import { NotTextError, pemText } from '../../base/saved-text.ts';
import { briefly } from '../../platform/host/background-files.ts';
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

/** A connection does not wait for a slow disk, so the files are also read without one. */
const renewalPollMs = 10_000;

export function readTls(files: Files, paths: TlsPaths): Tls {
  return checkedTls({ cert: readPart(files, 'cert_path', paths), key: readPart(files, 'key_path', paths) }, paths);
}

function checkedTls({ cert, key }: Tls, { cert_path: certPath, key_path: keyPath }: TlsPaths): Tls {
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
  let used = first;
  let failed = '';
  let inUse = first;
  let served = servedCertificate(host, first, issuer);
  const read = (field: keyof TlsPaths) =>
    host.files.promises
      .readFile(paths[field])
      .then((bytes) => asUtf8(bytes, paths[field]))
      .catch((error) => Promise.reject(unreadable(field, paths, error)));

  async function load(): Promise<void> {
    try {
      const found = { cert: await read('cert_path'), key: await read('key_path') };
      if (found.cert.equals(used.cert) && found.key.equals(used.key)) return;
      served = servedCertificate(host, checkedTls(found, paths), issuer);
      used = found;
      logger.info({ path: paths.cert_path }, 'API certificate renewed');
    } catch (error) {
      const { message: reason, remedy } = error as ApiTlsError;
      if (reason !== failed) logger.error({ reason, remedy }, 'cannot load the renewed API certificate, the previous one stays in use');
      failed = reason;
    }
  }

  function serveCurrent(): void {
    const current = served();
    if (current !== inUse) server.setSecureContext(current);
    inUse = current;
  }

  const loadBriefly = briefly(host.time, load);
  const timer = host.time.setInterval(loadBriefly, renewalPollMs).unref();
  api.addHook('onClose', async () => host.time.clear(timer));
  // Node's own listener starts the handshake. A simulated server has none, and does not wait for the files.
  const handshakes = server.listeners('connection');
  server.removeAllListeners('connection').on('connection', async (socket: Socket) => {
    socket.on('error', () => {});
    if (handshakes.length === 0) serveCurrent();
    await loadBriefly();
    serveCurrent();
    for (const start of handshakes) {
      if (socket.readableEnded || socket.destroyed) socket.destroy();
      else start.call(server, socket);
    }
  });
}

const asUtf8 = (bytes: Buffer, path: string): Buffer => Buffer.from(pemText(bytes, path));

function readPart(files: Files, field: keyof TlsPaths, paths: TlsPaths): Buffer {
  try {
    return asUtf8(files.readFileSync(paths[field]), paths[field]);
  } catch (error) {
    throw unreadable(field, paths, error as Error);
  }
}

function unreadable(field: keyof TlsPaths, paths: TlsPaths, error: Error): ApiTlsError {
  const remedy =
    error instanceof NotTextError ? error.remedy : `grant this user read access to ${paths[field]}, or correct api.tls.${field}`;
  return new ApiTlsError('api-tls-unreadable', `cannot read api.tls.${field}: ${error.message}`, remedy, error);
}

function attempt(parts: Partial<Tls>, sentence: string, remedy: string): void {
  try {
    createSecureContext(parts);
  } catch (error) {
    throw new ApiTlsError('api-tls-invalid', sentence, remedy, error);
  }
}
