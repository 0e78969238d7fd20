/**
 * Reads the TLS files of etcd, health checks, monitors and webhooks, so that a missing or wrong file is a problem of the configuration, with its location, and not
 * a failed check of a healthy server.
 */
import { NotTextError } from '../../base/saved-text.ts';
import { type ConfiguredConnection, configuredConnections } from '../../commands/settings/connections.ts';
import type { ConfigurationProblem } from '../../commands/settings/problem.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Host } from '../../platform/host/host.ts';
import { createClientContext, systemCaPath, TlsFileError, type TlsFilePaths, tlsFilePathsOf } from '../../platform/tls-files.ts';

const settings = {
  caPath: 'ca_path',

  clientCertPath: 'client_cert_path',
  clientKeyPath: 'client_key_path',
} as const;

/** Only of the checks that this node runs: one file may be for both modes. Each combination of files is read once. */
export function tlsFileProblems(host: Host, configuration: Configuration): readonly ConfigurationProblem[] {
  const unused = [configuration.mode === 'agent' ? 'regions' : 'agent', ...(configuration.mode === 'monitor' ? [] : ['monitor'])];
  const seen = new Set<string>();
  const problems: ConfigurationProblem[] = [];
  const connections = [...configuredConnections(configuration)].filter(({ path }) => !unused.includes(String(path[0])));
  for (const { path, own, check } of connections) {
    const written = Object.values(settings).filter((setting) => own[setting] !== undefined);
    const { systemCa: _system, ...files } = tlsFilePathsOf(check);
    const key = JSON.stringify(files);
    if (written.length === 0 || seen.has(key)) continue;
    seen.add(key);
    const error = errorOf(host, files);
    if (error === undefined) continue;
    const setting = settings[error.file];
    // A file that the region names is reported there.
    const place = own[setting] === undefined ? written[0] : setting;
    problems.push({ path: [...path, place as string], ...explain(error, files), severity: 'error' });
  }
  return [...problems, ...systemProblems(host, connections), ...etcdProblems(host, configuration)];
}

/** At the first place that needs the authorities of the system. */
function systemProblems(host: Host, connections: readonly ConfiguredConnection[]): readonly ConfigurationProblem[] {
  const first = connections.find(({ own }) => own.system_ca === true);
  const error = first && errorOf(host, { caPath: systemCaPath(host) });
  if (first === undefined || error === undefined) return [];
  const { message } = explain(error, { caPath: systemCaPath(host) });
  return [
    { path: [...first.path, 'system_ca'], message, remedy: 'install the package ca-certificates, or set SSL_CERT_FILE', severity: 'error' },
  ];
}

function etcdProblems(host: Host, { mode, etcd }: Configuration): readonly ConfigurationProblem[] {
  if (mode === 'agent' || etcd === undefined) return [];
  const files = tlsFilePathsOf(etcd);
  const error = errorOf(host, files);
  return error === undefined ? [] : [{ path: ['etcd', settings[error.file]], ...explain(error, files), severity: 'error' }];
}

function errorOf(host: Host, files: TlsFilePaths): TlsFileError | undefined {
  try {
    createClientContext(host, files);
    return undefined;
  } catch (error) {
    if (error instanceof TlsFileError) return error;
    throw error;
  }
}

function explain({ code, file, message, cause }: TlsFileError, files: TlsFilePaths): Omit<ConfigurationProblem, 'path' | 'severity'> {
  if (cause instanceof NotTextError) return { message, remedy: cause.remedy };
  const name = files[file];
  switch (code) {
    case 'tls-file-unreadable':
      return { message: `cannot read the file: ${message}`, remedy: `grant this user read access to ${name}, or correct the path` };
    case 'tls-file-invalid':
      return file === 'clientKeyPath'
        ? { message: `${name} contains no PEM private key`, remedy: 'use a PEM file with the key, without a passphrase' }
        : { message: `${name} contains no PEM certificate`, remedy: 'use a PEM file that begins with the certificate' };
    case 'tls-file-mismatch':
      return { message: `private key ${name} does not match certificate ${files.clientCertPath}`, remedy: 'use a matching pair' };
  }
}
