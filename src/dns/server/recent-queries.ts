/**
 * Counts the queries of the last five minutes by name and first address of the answer. It reads the counters that DNS workers write anyway,
 * so a query costs nothing more. Counts of current answers stay in a tally until they are requested.
 */

import { sumOf } from '../../base/lists.ts';
import { type Clock, every } from '../../platform/clock.ts';
import type { AnsweredQueries, QueryMix } from '../../projections/clients/query-mix.ts';
import type { Decision, DecisionTally } from '../protocol/reply.ts';
import type { DnsStatistics } from '../protocol/statistics.ts';

const sliceMs = 30_000;
const slices = 10;
export const recentMs = slices * sliceMs;

/** Counts of replaced answers. */
interface Row {
  readonly decision: Decision;
  /** By slice of time. */
  readonly counts: number[];
}

export interface RecentQueries {
  readonly mix: () => QueryMix;
  /** The totals of the names that had queries. They cost a fraction of the mix. */
  readonly byName: () => ReadonlyMap<string, number>;
  /** Adds the totals from before a restart to `byName` for five minutes. They have no addresses, so the mix lacks them. */
  restore(totals: ReadonlyMap<string, number>): void;
  /** Begins to count the queries of this DNS server. Returns a function that stops it. */
  follow(dns: Pick<DnsStatistics, 'openTally'>): () => void;
}

/** Empty until it follows a DNS server. */
export function createRecentQueries(clock: Pick<Clock, 'now' | 'schedule'>): RecentQueries {
  /** By name, first address and region. */
  const replaced = new Map<string, Row>();
  let tally: DecisionTally | undefined;
  let restored: { readonly totals: ReadonlyMap<string, number>; readonly until: number } | undefined;
  let startedAt = 0;
  /** Number of the current slice since the start. */
  let slice = 0;

  const addReplaced = (decision: Decision, count: number, period: number) => {
    const row = replaced.getOrInsertComputed(`${decision.service} ${decision.addresses[0]} ${decision.region}`, () => ({
      decision,
      counts: new Array<number>(slices).fill(0),
    }));
    row.counts[period]! += count;
  };
  /** Deletes the counts of expired slices. */
  const expire = () => {
    if (restored !== undefined && clock.now() >= restored.until) restored = undefined;
    const current = Math.floor((clock.now() - startedAt) / sliceMs);
    if (current === slice) return;
    for (let next = Math.max(slice, current - slices) + 1; next <= current; next += 1) {
      tally?.begin(next % slices);
      for (const { counts } of replaced.values()) counts[next % slices] = 0;
    }
    for (const [key, { counts }] of replaced) if (sumOf(counts) === 0) replaced.delete(key);
    slice = current;
  };
  const collectNow = () => {
    tally?.gather(addReplaced);
    expire();
  };

  return {
    mix() {
      collectNow();
      const from = startedAt + sliceMs * Math.max(0, slice - slices + 1);
      let queries = 0;
      /** By name, then by address and region. */
      const counted = new Map<string, Map<string, AnsweredQueries>>();
      const add = ({ service, addresses: [address], region }: Decision, count: number) => {
        // A CNAME without a checked address of this family.
        if (address === undefined) return;
        const answers = counted.getOrInsertComputed(service, () => new Map<string, AnsweredQueries>());
        const key = region === undefined ? address : `${address} ${region}`;
        answers.set(key, { address, region, queries: count + (answers.get(key)?.queries ?? 0) });
        queries += count;
      };
      for (const { decision, counts } of replaced.values()) add(decision, sumOf(counts));
      tally?.read(add);
      const names = new Map(Array.from(counted, ([name, answers]) => [name, [...answers.values()]]));
      return { seconds: Math.round((clock.now() - from) / 1_000), queries, names };
    },
    byName() {
      collectNow();
      const totals = new Map(restored?.totals);
      const add = (name: string, count: number): void => void totals.set(name, count + (totals.get(name) ?? 0));
      for (const { decision, counts } of replaced.values()) add(decision.service, sumOf(counts));
      tally?.readNames(add);
      return totals;
    },
    restore(totals) {
      restored = { totals, until: clock.now() + recentMs };
    },
    follow(dns) {
      tally = dns.openTally(slices);
      startedAt = clock.now();
      slice = 0;
      return every(clock, sliceMs, collectNow);
    },
  };
}
