/** Requests for the document: who received which version when. */
import type { Clock } from '../../../platform/clock.ts';

export interface Fetch {
  /** Address of the client. */
  readonly client: string;
  readonly userAgent: string;
  readonly at: number;
  readonly code: number;
  /** Version of the document; null: it received none. */
  readonly version: string | null;
}

export interface Requests {
  add(fetch: Omit<Fetch, 'at'>): void;
  /** The last request of each client, newest first. */
  clients(): readonly Fetch[];
  /** Number of requests by HTTP status code. */
  readonly byCode: ReadonlyMap<number, number>;
  /** Time of the last delivered document; undefined: none was delivered. */
  lastAt(): number | undefined;
}

/** Clients whose last request is stored; a further one replaces the oldest. */
const clientsMax = 32;

export function createRequests(clock: Pick<Clock, 'now'>): Requests {
  /** In the order of their last request. */
  const last = new Map<string, Fetch>();
  const byCode = new Map<number, number>();
  let deliveredAt: number | undefined;
  return {
    add(fetch) {
      const at = clock.now();
      if (fetch.version !== null) deliveredAt = at;
      byCode.set(fetch.code, (byCode.get(fetch.code) ?? 0) + 1);
      const key = `${fetch.client} ${fetch.userAgent}`;
      last.delete(key);
      last.set(key, { ...fetch, at });
      const [oldest] = last.keys();
      if (last.size > clientsMax && oldest !== undefined) last.delete(oldest);
    },
    clients: () => [...last.values()].reverse(),
    byCode,
    lastAt: () => deliveredAt,
  };
}
