/**
 * The request that follows a redirect (RFC 9110 section 15.4):
 *
 *     status           next request
 *     301, 302         the same; POST becomes GET
 *     303              GET; HEAD stays
 *     307, 308         the same
 *     any other        none: the response counts, also if there is no Location
 *
 * Another origin receives no header of the settings that may contain a secret, no client certificate and no body. The same host with TLS
 * instead of without counts as the same origin. The TLS server name applies to the same host only.
 */

import { parseMonitorUrl } from '../../../base/values/monitor-url.ts';
import { publicHeader } from '../../../projections/health/check-settings.ts';
import type { CheckTarget } from '../check.ts';
import { hostHeader } from '../connection/connection.ts';
import type { HttpResponse } from './http-response.ts';

const redirectStatuses: readonly (number | undefined)[] = [301, 302, 303, 307, 308];

/** Undefined: the response is no redirect that is followed. A text is the reason why the check fails. `followed`: redirects before this one. */
export function redirectOf(
  target: CheckTarget,
  { statusCode, headers }: Pick<HttpResponse, 'statusCode' | 'headers'>,
  followed: number,
): CheckTarget | string | undefined {
  const { monitor, method } = target;
  if (headers.location === undefined || !redirectStatuses.includes(statusCode) || monitor === undefined || monitor.redirects === 0)
    return undefined;
  if (followed === monitor.redirects) return `too many redirects (limit ${followed})`;

  const from = new URL(urlOf(target));
  // Node decodes headers as Latin-1, but browsers send UTF-8.
  const location = Buffer.from(headers.location, 'latin1').toString();
  if (!URL.canParse(location, from.href)) return 'redirect to an invalid URL';
  const to = new URL(location, from);
  const url = parseMonitorUrl(to.href);
  if (typeof url === 'string' || (url.scheme !== 'http' && url.scheme !== 'https'))
    return 'redirect to a URL that is neither http nor https';

  const becomesGet = statusCode === 303 ? method !== 'HEAD' : method === 'POST' && (statusCode === 301 || statusCode === 302);
  const { body, ...others } = monitor;
  const keepsBody = body !== undefined && !becomesGet;
  const isSameOrigin = to.origin === from.origin || to.origin === `https://${from.host}`;
  if (keepsBody && !isSameOrigin) return 'redirect to another host, which must not receive the request body';
  const { serverName, clientCertPath: _certificate, clientKeyPath: _key, ...anonymous } = target;
  return {
    ...(isSameOrigin ? target : anonymous),
    ...(serverName !== undefined && url.host === target.address && { serverName }),
    type: url.scheme,
    address: url.host,
    port: url.port,
    path: url.path,
    method: becomesGet ? 'GET' : method,
    headers: isSameOrigin ? target.headers : withoutSecrets(target.headers),
    monitor: keepsBody ? monitor : others,
  };
}

export const urlOf = (target: CheckTarget) => `${target.type}://${hostHeader(target)}${target.path}`;

function withoutSecrets(headers: CheckTarget['headers']): CheckTarget['headers'] {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => publicHeader.test(name) && name.toLowerCase() !== 'host'));
}
