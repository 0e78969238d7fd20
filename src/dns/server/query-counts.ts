/** Joins the counters of all readers for the history of traffic. */
import type { Steps } from '../../base/steps.ts';
import type { RegionReport, RegionsOf, RegionTally } from '../compiled/counters/region-tally.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import { isPlaceholder } from '../zones/unreported-names.ts';
import { failedQueries, followClientCounts } from './client-counts.ts';
import { type ReaderCounts, repliesOf } from './reader-counts.ts';

/** A name is a service or an alias. */
export interface QueryReport {
  readonly answered: RegionReport;
  readonly failed: (name: string, count: number) => void;
  /** Those of the answered and failed queries whose client was located. */
  readonly located: (name: string, region: string, count: number) => void;
  /** Replies that are neither answered by a service nor failed. */
  readonly other: (count: number) => void;
}

export interface QueryCounts extends Pick<RegionTally, 'forgetRegions'> {
  /** Reports the queries since the last call. */
  take(report: QueryReport): Steps<void>;
}

export function openQueryCounts(writer: TableWriter, readers: readonly ReaderCounts[], regionsOf: RegionsOf): QueryCounts {
  const tally = writer.counters.openRegionTally(regionsOf);
  const ofClients = readers.map(({ clients }) => followClientCounts(clients));
  let reported = 0;
  return {
    forgetRegions: tally.forgetRegions,
    *take({ answered, failed, located, other }) {
      // First, so that the remainder contains no query of a service.
      const replies = readers.reduce((sum, counts) => sum + repliesOf(counts), 0);
      yield* tally.take((name, region, count) => {
        reported += count;
        answered(name, region, count);
      });
      for (const take of ofClients) {
        yield* take((service, client, count) => {
          const name = writer.serviceOf(service);
          if (isPlaceholder(name)) return;
          if (client !== failedQueries) return located(name, writer.regionOf(client), count);
          reported += count;
          failed(name, count);
        });
      }
      if (replies > reported) other(replies - reported);
      reported = Math.max(reported, replies);
    },
  };
}
