/**
 * The files of a TLS client: certificate authorities, client certificate and its key, all in PEM. They are read and validated
 * together, so that an error names the file.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { CodedError, describeError } from '../errors/program-error.ts';

export interface TlsFilePaths {
  readonly caPath?: string;
  readonly clientCertPath?: string;
  readonly clientKeyPath?: string;
}

/** The paths in a section of the configuration. */
export function tlsFilePathsOf(
  settings: { readonly [Name in 'ca_path' | 'client_cert_path' | 'client_key_path']?: string | undefined },
): TlsFilePaths {
  return {
    ...(settings.ca_path !== undefined && { caPath: settings.ca_path }),
    ...(settings.client_cert_path !== undefined && { clientCertPath: settings.client_cert_path }),
    ...(settings.client_key_path !== undefined && { clientKeyPath: settings.client_key_path }),
  };
}

export type TlsFileErrorCode =
  /** The file does not exist or is not readable. */
  | 'tls-file-unreadable'
  /** The file contains no PEM certificate or key. */
  | 'tls-file-invalid'
  /** The key does not belong to the certificate. */
  | 'tls-file-mismatch';

/** Why a file cannot be used. */
export class TlsFileError extends CodedError<TlsFileErrorCode, undefined> {
  readonly file: keyof TlsFilePaths;
  constructor(code: TlsFileErrorCode, file: keyof TlsFilePaths, cause: unknown) {
    super(code, describeError(cause).message, undefined, cause);
    this.file = file;
  }
}

/** Without `caPath`, the authorities of `options.ca` or of the system apply. Throws a TlsFileError. */
export function createClientContext(paths: TlsFilePaths, options: SecureContextOptions = {}): SecureContext {
  const ca = readPart(paths, 'caPath', (pem) => new X509Certificate(pem));
  const cert = readPart(paths, 'clientCertPath', (pem) => createSecureContext({ cert: pem }));
  const key = readPart(paths, 'clientKeyPath', (pem) => createSecureContext({ key: pem, passphrase: options.passphrase }));
  return attempt('tls-file-mismatch', 'clientKeyPath', () => createSecureContext({ ...options, ...ca, ...cert, ...key }));
}

const optionOf = { caPath: 'ca', clientCertPath: 'cert', clientKeyPath: 'key' } as const;

function readPart(paths: TlsFilePaths, file: keyof TlsFilePaths, validate: (pem: Buffer) => unknown): SecureContextOptions {
  const path = paths[file];
  if (path === undefined) return {};
  const pem = attempt('tls-file-unreadable', file, () => readFileSync(path));
  attempt('tls-file-invalid', file, () => validate(pem));
  return { [optionOf[file]]: pem };
}

function attempt<T>(code: TlsFileErrorCode, file: keyof TlsFilePaths, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw new TlsFileError(code, file, error);
  }
}
