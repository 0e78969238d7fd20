/** The server of a URL and the settings of the connection to it, for monitors and webhooks. */

import { checkTypes } from '../../base/values/check-types.ts';
import type { MonitorUrl } from '../../base/values/monitor-url.ts';
import type { Connection } from '../../events/settings/connection.ts';
import { type ConnectionSettings, connectionSettingsOf } from '../../projections/health/check-settings.ts';
import type { CheckTarget } from './check.ts';
import { headerHost, tlsServerName } from './connection/connection.ts';

type UrlTarget = ConnectionSettings & Pick<CheckTarget, 'type' | 'address' | 'port' | 'path' | 'verifyTls'>;

/** A Host among the `headers` is also the TLS server name. */
export function urlTarget({ scheme, host, port, path }: MonitorUrl, connection: Connection, headers: CheckTarget['headers']): UrlTarget {
  const named = headerHost(headers);
  const proxy = connection.proxy ?? (checkTypes[scheme].protocol === 'other' ? 'none' : 'environment');
  return {
    type: scheme,
    address: host,
    port,
    path,
    verifyTls: connection.verify_tls ?? true,
    ...(named !== undefined && { serverName: tlsServerName(named) }),
    ...connectionSettingsOf({ ...connection, proxy }),
  };
}
