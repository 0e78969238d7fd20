/** The cookie secrets, TSIG keys and time of a fuzzer's world, and the cookies and signatures that clients make with them. */
import { cookieBytesMax, cookieSecretsBytes, createServerCookies, fullCookieBytes } from '../../../src/dns/protocol/cookies.ts';
import { nameOf } from '../../../src/dns/protocol/names.ts';
import { headerBytes } from '../../../src/dns/protocol/wire.ts';
import type { TsigKey } from '../../../src/dns/update/tsig.ts';
import type { Draws } from '../chance.ts';
import { macOf, withTsig } from './signatures.ts';

export interface Secrets {
  /** The current secret and the previous one; all zeros: no cookies. */
  readonly cookies: Buffer;
  /** Undefined: signatures are ignored. */
  readonly keys: readonly TsigKey[] | undefined;
  readonly nowSeconds: number;
}

const keys: readonly TsigKey[] = [
  { name: nameOf('host1')!, algorithm: 'hmac-sha256', secret: Buffer.from('one') },
  { name: nameOf('example.com')!, algorithm: 'hmac-sha384', secret: Buffer.alloc(200, 'two') },
  // Long enough that many responses fit only without the signature.
  { name: nameOf(`${'k'.repeat(63)}.${'k'.repeat(63)}`)!, algorithm: 'hmac-sha512', secret: Buffer.from('three') },
];

const drawBytes = (count: number, { whole }: Draws): Buffer => Buffer.from(Array.from({ length: count }, () => whole(256)));

export function draftSecrets(draws: Draws): Secrets {
  return {
    cookies: draws.happens(0.8) ? drawBytes(cookieSecretsBytes, draws) : Buffer.alloc(cookieSecretsBytes),
    keys: draws.happens(0.8) ? keys.filter(() => draws.happens(0.9)) : undefined,
    // Also where the 32 bits of a cookie's time become negative, and where they end.
    nowSeconds: draws.pick([1_700_000_000, 2 ** 31, 2 ** 32 + 100]),
  };
}

/** Around each limit of RFC 9018 section 4.3. */
const cookieAges = [0, 1, 1_799, 1_800, 3_600, 3_601, -300, -301];

/** A cookie that the client got earlier, with the current secret or the previous one. */
export function earlierCookie({ cookies, nowSeconds }: Secrets, client: Uint8Array, draws: Draws): Buffer {
  const secret = new DataView(cookies.buffer, cookies.byteOffset + draws.pick([0, 0, cookieSecretsBytes / 2]));
  const madeMs = 1_000 * (nowSeconds - draws.pick(cookieAges));
  const cookie = Buffer.alloc(cookieBytesMax);
  drawBytes(8, draws).copy(cookie);
  createServerCookies(secret, () => madeMs).complete(new DataView(cookie.buffer, cookie.byteOffset), 8, client, 0, client.length);
  return cookie.subarray(0, fullCookieBytes);
}

/** The query with a TSIG. Half of them have something wrong: key, secret, algorithm, time, or the length of the MAC. */
export function signedQuery(query: Buffer, { nowSeconds }: Secrets, { pick, whole, happens }: Draws): Buffer {
  if (query.length < headerBytes) return query;
  const key = {
    ...pick(keys),
    ...(happens(0.15) && pick([{ name: nameOf('other')! }, { secret: Buffer.from('other') }, { algorithm: 'hmac-sha256' as const }])),
  };
  const fields = {
    keyName: key.name,
    algorithm: nameOf(key.algorithm)!,
    timeSeconds: nowSeconds + (happens(0.7) ? 0 : pick([-301, -300, -10, 11, 300, 301])),
    fudge: happens(0.8) ? 300 : pick([0, 10, 65_535]),
    originalId: query.readUInt16BE(0),
    error: 0,
    other: Buffer.alloc(happens(0.05) ? whole(8) : 0),
  };
  const mac = macOf(key, [query], fields);
  const macBytes = happens(0.9) ? mac.length : pick([0, mac.length / 2 - 1, mac.length / 2, mac.length - 1, mac.length + 1]);
  const signed = withTsig(query, { ...fields, mac: Buffer.concat([mac], macBytes) });
  // A forwarder gives the query another id.
  if (happens(0.1)) signed.writeUInt16BE(whole(65_536), 0);
  return signed;
}
