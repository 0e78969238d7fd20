/**
 * The cookies that servers set during one check, because some pages redirect to themselves until they receive their cookie. They follow
 * RFC 6265: a cookie returns only to its host and path.
 */

import { createRequire } from 'node:module';
import type { CookieJar } from 'tough-cookie';
import type { CheckTarget } from '../check.ts';
import { urlOf } from './http-redirect.ts';
import type { HttpResponse } from './http-response.ts';

export type Cookies = CookieJar;

const require = createRequire(import.meta.url);

/** Accepts cookies without a name, as browsers do. The package takes 7 MB of memory, and most nodes never follow a redirect. */
export function createCookies(): Cookies {
  const { CookieJar } = require('tough-cookie') as typeof import('tough-cookie');
  return new CookieJar(undefined, { looseMode: true });
}

/** Cookies that are not valid are ignored. */
export function storeCookies(cookies: Cookies, target: CheckTarget, { headers }: Pick<HttpResponse, 'headers'>): void {
  for (const cookie of headers['set-cookie'] ?? []) {
    // Node sends no header with this character.
    if (!cookie.includes('\x7f')) cookies.setCookieSync(cookie, urlOf(target), { ignoreError: true });
  }
}

/** The headers of the request. Cookies of the server replace configured ones of the same name. */
export function headersWithCookies(cookies: Cookies, target: CheckTarget): CheckTarget['headers'] {
  const received = cookies.getCookiesSync(urlOf(target));
  if (received.length === 0) return target.headers;
  const isCookie = (name: string) => name.toLowerCase() === 'cookie';
  const names = new Set(received.map(({ key }) => key));
  const configured = Object.entries(target.headers).flatMap(([name, value]) => (isCookie(name) ? value.split(/; */) : []));
  const kept = configured.filter((cookie) => !names.has(cookie.replace(/=.*/s, '')));
  const others = Object.entries(target.headers).filter(([name]) => !isCookie(name));
  return { ...Object.fromEntries(others), Cookie: [...kept, ...received.map((cookie) => cookie.cookieString())].join('; ') };
}
