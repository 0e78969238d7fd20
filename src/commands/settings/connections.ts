/** Problems of the connection settings of health checks, monitors and webhooks. Their files are read by `tls-file-problems.ts`. */

import { canonicalAddress } from '../../base/values/addresses.ts';
import { hostOf } from '../../base/values/host-port.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Connection } from '../../events/settings/connection.ts';
import { configuredChecks } from './health-checks.ts';
import { type ConfigurationPath, type ConfigurationProblem, error } from './problem.ts';

/** Those that only a connection with TLS uses, beside `verify_tls`. */
export const tlsSettings = ['server_name', 'min_tls_version', 'ca_path', 'system_ca', 'client_cert_path', 'client_key_path'] as const;

export interface ConfiguredConnection {
  readonly path: ConfigurationPath;
  /** The settings that are written there. */
  readonly own: Connection;
  /** The same with the inherited ones. A health check has no URL. */
  readonly check: Connection & { readonly url?: string | undefined; readonly type?: string | undefined };
}

export function* configuredConnections(configuration: Configuration): Iterable<ConfiguredConnection> {
  yield* configuredChecks(configuration);
  for (const [index, own] of (configuration.monitor?.monitors ?? []).entries())
    yield { path: ['monitor', 'monitors', index], own, check: own };
  for (const [index, own] of configuration.webhooks.entries()) yield { path: ['webhooks', index], own, check: own };
}

export function* connectionProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  for (const connection of configuredConnections(configuration)) {
    yield* clientCertificate(connection);
    yield* unusedSettings(connection);
  }
}

function* clientCertificate({ path, own, check }: ConfiguredConnection): Iterable<ConfigurationProblem> {
  const [certificate, key] = ['client_cert_path', 'client_key_path'] as const;
  for (const [setting, other] of [
    [certificate, key],
    [key, certificate],
  ] as const) {
    if (own[setting] === undefined || check[other] !== undefined) continue;
    yield error([...path, setting], `requires ${other}`, `add ${other}: with the PEM file that belongs to it`);
  }
}

/** `monitors.ts` has those that depend on the scheme of a monitor. */
function* unusedSettings({ path, own, check }: ConfiguredConnection): Iterable<ConfigurationProblem> {
  const { url = '', type, proxy = /^(?:http|ws|grpc)s?:/i.test(url) ? 'environment' : 'none' } = check;
  if (own.no_proxy !== undefined && proxy === 'none')
    yield error([...path, 'no_proxy'], 'has no effect without a proxy', 'add proxy, or remove it');
  if (own.proxy !== undefined && proxy !== 'none' && (type === 'command' || type === 'warp'))
    yield error([...path, 'proxy'], `has no effect for ${type}`, 'remove it');
  if (path[0] === 'webhooks' && /^http:/i.test(url)) {
    for (const setting of [...tlsSettings, 'verify_tls'] as const)
      if (own[setting] !== undefined) yield error([...path, setting], 'has no effect for http', 'use a URL with https, or remove it');
  }
  const address = own.address_family !== undefined && URL.canParse(url) ? canonicalAddress(hostOf(new URL(url).hostname)) : undefined;
  const family = address?.includes(':') ? 6 : 4;
  if (address !== undefined && own.address_family !== `ipv${family}` && !proxy.includes('://'))
    yield error([...path, 'address_family'], `the URL has an address of IPv${family}`, 'use a name in the URL, or remove it');
}
