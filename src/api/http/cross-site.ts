/**
 * Protects an API that trusts addresses from web pages in an operator's browser. A change from a page requires that the
 * page belongs to this API. The check compares addresses, because a name can resolve to this node (DNS rebinding).
 * Programs send no `Origin`, so the first rule does not affect them.
 *
 *     request   from            Host                   Origin              result
 *     any       this machine    a name                 any                 host-not-allowed
 *     a read    anywhere        any other              any                 allowed
 *     a change  anywhere        any other              none                allowed
 *     a change  anywhere        address or localhost   the same            allowed
 *     a change  anywhere        any other              any other           cross-site
 *
 * With tokens configured, these rules do not apply: a browser sends a token only for a page that has it.
 */
import { isIP } from 'node:net';
import { hostOf } from '../../base/values/host-port.ts';
import { ApiError, shortened } from './errors.ts';

export interface BrowserRequest {
  readonly method: string;
  readonly host: string | undefined;
  readonly origin: string | undefined;
  /** Whether the connection comes from this machine. */
  readonly fromLoopback: boolean;
  /** Whether the client must send a token. */
  readonly byToken: boolean;
}

const reads: readonly string[] = ['GET', 'HEAD', 'OPTIONS'];

/** Why a request is rejected as cross-site; undefined if it is allowed. */
export function crossSiteError({ method, host = '', origin, fromLoopback, byToken }: BrowserRequest): ApiError | undefined {
  const apiUrl = urlOf('http', host);
  if (apiUrl === undefined) {
    return new ApiError('request-malformed', 'missing or invalid Host header', 'send a valid Host header');
  }
  if (byToken) return undefined;
  const byAddress = isAddressOrLocalhost(apiUrl.hostname);
  if (fromLoopback && !byAddress) {
    return new ApiError(
      'host-not-allowed',
      `Host ${shortened(apiUrl.hostname)} is not allowed: a web page could resolve this name to this host (DNS rebinding)`,
      'use 127.0.0.1, [::1] or localhost; behind a proxy, configure api.tokens',
    );
  }
  if (reads.includes(method) || origin === undefined) return undefined;
  const [, scheme = '', page = ''] = /^(https?):\/\/(.*)$/.exec(origin) ?? [];
  const pageHost = urlOf(scheme, page)?.host;
  // Uses the page's scheme, so that its default port may be omitted on either side.
  if (byAddress && pageHost !== undefined && pageHost === urlOf(scheme, host)?.host) return undefined;
  return new ApiError(
    'cross-site',
    `cross-site request from ${shortened(origin)} rejected`,
    'open this API by its IP address or as localhost, or use a client other than a browser',
  );
}

function isAddressOrLocalhost(hostname: string): boolean {
  return hostname === 'localhost' || isIP(hostOf(hostname)) !== 0;
}

/** Undefined if `host` is not exactly a host with an optional port. */
function urlOf(scheme: string, host: string): URL | undefined {
  const text = `${scheme}://${host}`;
  return /^[\w.:[\]-]+$/.test(host) && URL.canParse(text) ? new URL(text) : undefined;
}
