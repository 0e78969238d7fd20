/**
 * The files of a TLS client: certificate authorities, client certificate and its key, all in PEM. They are read and validated
 * together, so that an error names the file.
 */

import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { CodedError, describeError } from '../base/program-error.ts';
import { pemText } from '../base/saved-text.ts';
import { readOrRecall } from './host/background-files.ts';
import type { Files } from './host/files.ts';
import type { Host } from './host/host.ts';
import { authoritiesIn, certificatesIn, trustAnchors } from './host/trust-anchors.ts';
import { hostPath } from './host-path.ts';

export interface TlsFilePaths {
  readonly caPath?: string;
  readonly clientCertPath?: string;
  readonly clientKeyPath?: string;
}

export interface TlsFiles extends TlsFilePaths {
  /** Whether the authorities of the operating system apply, beside those of `caPath`. */
  readonly systemCa?: boolean;
}

/** The paths in a section of the configuration. */
export function tlsFilePathsOf(
  settings: { readonly [Name in 'ca_path' | 'client_cert_path' | 'client_key_path']?: string | undefined } & {
    readonly system_ca?: boolean | undefined;
  },
): TlsFiles {
  return {
    ...(settings.ca_path !== undefined && { caPath: settings.ca_path }),
    ...(settings.system_ca === true && { systemCa: true }),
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

/** Without `caPath` and `systemCa`, the authorities of `options.ca` or the built-in ones apply. Throws a TlsFileError. */
export function createClientContext(host: Host, paths: TlsFiles, options: SecureContextOptions = {}): SecureContext {
  return readClientContext(host, paths, options).secureContext;
}

export interface ClientContext {
  readonly secureContext: SecureContext;
  /** With the content of the files: another thread can create the same context from them. */
  readonly options: SecureContextOptions;
}

/** As `createClientContext`. */
export function readClientContext(host: Host, paths: TlsFiles, options: SecureContextOptions): ClientContext {
  const authorities = readAuthorities(host, paths, options);
  const cert = readPart(host.files, paths.clientCertPath, 'clientCertPath', (pem) => createSecureContext({ cert: pem }));
  const key = readPart(host.files, paths.clientKeyPath, 'clientKeyPath', (pem) =>
    createSecureContext({ key: pem, passphrase: options.passphrase }),
  );
  const all = { ...options, ...authorities, cert, key };
  return { secureContext: attempt('tls-file-mismatch', 'clientKeyPath', () => createSecureContext(all)), options: all };
}

/** The bundles of Debian and Alpine, Red Hat, SUSE, and macOS and the BSDs. */
export const systemBundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
] as const;

/** The file with the authorities of the operating system, which need not exist. Windows has none, and any user there could create `\etc`. */
export const systemCaPath = ({ env, files }: Pick<Host, 'env' | 'files'>): string =>
  env.SSL_CERT_FILE ||
  (process.platform === 'win32' && hostPath('/etc/opengslb/system-ca.pem', env)) ||
  readOrRecall(files, 'system bundle', () => systemBundles.find((path) => files.existsSync(path)) ?? systemBundles[0]);

/** Undefined: the paths name none. Throws a TlsFileError. */
function readAuthorities(host: Host, { caPath, systemCa }: TlsFiles, { crl }: SecureContextOptions): SecureContextOptions | undefined {
  const parse = (pem: string) => certificatesIn(pem).some((each) => authoritiesIn(each).length > 0) || new X509Certificate(pem);
  const own = readPart(host.files, caPath, 'caPath', parse);
  const system = readPart(host.files, systemCa ? systemCaPath(host) : undefined, 'caPath', parse);
  if (own === undefined && system === undefined) return undefined;
  // Revocation lists can only be checked in a chain that ends at its root.
  const anchors = own === undefined || crl !== undefined ? { ca: certificatesIn(own ?? '') } : trustAnchors(own, host.time.wall());
  return { ...anchors, ca: [...anchors.ca, ...certificatesIn(system ?? '')] };
}

function readPart(
  files: Files,
  path: string | undefined,
  file: keyof TlsFilePaths,
  validate: (pem: string) => unknown,
): string | undefined {
  if (path === undefined) return undefined;
  const pem = attempt('tls-file-unreadable', file, () => readOrRecall(files, path, () => pemText(files.readFileSync(path), path)));
  attempt('tls-file-invalid', file, () => validate(pem));
  return pem;
}

function attempt<T>(code: TlsFileErrorCode, file: keyof TlsFilePaths, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw new TlsFileError(code, file, error);
  }
}
