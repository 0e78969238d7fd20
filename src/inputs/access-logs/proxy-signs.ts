/**
 * Decides whether the clients of a log are a proxy or a CDN. Private addresses alone are no sign, because an intranet has them too.
 *
 *     in the last ten minutes                                                             clients are
 *     most networks belong to a CDN, or forward the requests of other addresses           a proxy
 *     nearly all of many successes go to two networks, and few others have any; and
 *       they go to many kinds of browsers, or several times a second to private networks  a proxy
 *     anything else, such as a scanner or a monitor on a quiet site                       real
 */
import { spanOf } from '../../base/client-networks.ts';
import { sumOf } from '../../base/lists.ts';
import type { LoggedRequest } from './parse-line.ts';

export interface ProxySigns {
  add(request: LoggedRequest, atMs: number): void;
  isProxy(): boolean;
}

const periodMs = 10 * 60_000;
const networksMax = 256;
const relayedFrom = 10;
const concentrated = { successes: 100, share: 0.95, networksMax: 5, userAgents: 10, perSecond: 2 } as const;

function isIn(networks: string): (network: number) => boolean {
  const spans = networks.split(/\s+/).map(spanOf);
  return (network) => spans.some(([from, to]) => network >= from && network < to);
}

/** The ranges that Cloudflare and Fastly publish. */
const isOfCdn = isIn(`103.21.244.0/22 103.22.200.0/22 103.31.4.0/22 104.16.0.0/13 104.24.0.0/14 108.162.192.0/18 131.0.72.0/22
  141.101.64.0/18 162.158.0.0/15 172.64.0.0/13 173.245.48.0/20 188.114.96.0/20 190.93.240.0/20 197.234.240.0/22 198.41.128.0/17
  2400:cb00::/32 2405:8100::/32 2405:b500::/32 2606:4700::/32 2803:f800::/32 2a06:98c0::/29 2c0f:f248::/32
  23.235.32.0/20 43.249.72.0/22 103.244.50.0/24 103.245.222.0/23 103.245.224.0/24 104.156.80.0/20 140.248.64.0/18 140.248.128.0/17
  146.75.0.0/17 151.101.0.0/16 157.52.64.0/18 167.82.0.0/17 167.82.128.0/20 167.82.160.0/20 167.82.224.0/20 172.111.64.0/18
  185.31.16.0/22 199.27.72.0/21 199.232.0.0/16 2a04:4e40::/32 2a04:4e42::/32`);

export const isPrivate = isIn('10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 172.16.0.0/12 192.168.0.0/16 ::/48 fc00::/7 fe80::/10');

interface Period {
  readonly from: number;
  to: number;
  readonly networks: Map<number, { readonly isOfCdn: boolean; successes: number; relayed: number }>;
  readonly userAgents: Set<string>;
}

const periodFrom = (from: number): Period => ({ from, to: from, networks: new Map(), userAgents: new Set() });

export function createProxySigns(): ProxySigns {
  let period = periodFrom(Number.NEGATIVE_INFINITY);
  /** A period with too few requests keeps the verdict of the one before. */
  let wasProxy = false;
  const isProxy = () => verdictOf(period) ?? wasProxy;

  return {
    isProxy,
    add({ network, status, userAgent, isForwarded }, atMs) {
      if (atMs - period.from > periodMs) [wasProxy, period] = [isProxy(), periodFrom(atMs)];
      const { networks, userAgents } = period;
      period.to = Math.max(period.to, atMs);
      // Most requests of scanners are rejected, and some have false headers.
      if (status >= 400 && status < 500) return;
      if (networks.size < networksMax && !networks.has(network))
        networks.set(network, { isOfCdn: isOfCdn(network), successes: 0, relayed: 0 });
      const own = networks.get(network);
      if (own === undefined) return;
      // A log that hides all addresses has 0.0.0.0 instead.
      if (own.isOfCdn || isForwarded || network === 0) own.relayed += 1;
      if (status >= 500) return;
      own.successes += 1;
      if (userAgent !== undefined && userAgents.size < concentrated.userAgents) userAgents.add(userAgent);
    },
  };
}

/** Undefined: the period has too few requests. */
function verdictOf({ from, to, networks, userAgents }: Period): boolean | undefined {
  const relays = Array.from(networks.values(), ({ relayed }) => relayed).filter((relayed) => relayed > 0);
  if (2 * relays.length > networks.size) return sumOf(relays) >= relayedFrom ? true : undefined;
  const served = [...networks].filter(([, { successes }]) => successes > 0).sort(([, one], [, other]) => other.successes - one.successes);
  if (served.length > concentrated.networksMax) return false;
  const successes = served.map(([, own]) => own.successes);
  if (sumOf(successes) < concentrated.successes) return undefined;
  if (sumOf(successes.slice(0, 2)) < concentrated.share * sumOf(successes)) return false;
  const isBusy = 1_000 * sumOf(successes) >= concentrated.perSecond * (to - from);
  return userAgents.size >= concentrated.userAgents || (isBusy && isPrivate(served[0]?.[0] ?? 0));
}
