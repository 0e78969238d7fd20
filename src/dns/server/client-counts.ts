/**
 * Counts the queries of each service by the region of the client, and those that failed. Counters of answer variants cannot tell either:
 * clients of several regions share an answer, and a failure has no variant.
 *
 * Each reader writes a hash table with chains in its own shared memory. Entries are appended and never removed, so only pairs of service
 * and region that were queried take physical memory, and time to read.
 */
import type { Steps } from '../../base/steps.ts';
import { selectingService } from '../compiled/answer.ts';
import type { TableReader } from '../compiled/table-reader.ts';

export type ClientCounts = Int32Array<SharedArrayBuffer>;

/** In place of the number of a client region, which begin at 1. */
export const failedQueries = 0;

/** Further pairs are not counted. */
const entriesMax = 1 << 19;
const entry = { service: 0, client: 1, count: 2, next: 3, words: 4 } as const;
/** The number of entries comes first, then the position of the first entry of each chain, then the entries. */
const chainsAt = 1;
const entriesAt = entriesMax + entry.words;

export function createClientCounts(): ClientCounts {
  return new Int32Array(new SharedArrayBuffer(4 * (entriesAt + entry.words * entriesMax)));
}

/** Counts the last reply of the reader, which has failed or has an address for a located client. Allocates nothing. */
export function countClient(counts: ClientCounts, reader: TableReader, hasFailed: boolean): void {
  const { lastService, lastClient } = reader;
  const selecting = selectingService(reader);
  const service = selecting < 0 ? lastService : selecting;
  if (service < 0) return;
  if (hasFailed) increase(counts, service, failedQueries);
  if (lastClient !== 0) increase(counts, service, lastClient);
}

function increase(counts: ClientCounts, service: number, client: number): void {
  // Chains of one region are adjacent, so few services use few pages.
  const chain = chainsAt + ((service + Math.imul(client, 104_729)) & (entriesMax - 1));
  for (let at = counts[chain]!; at !== 0; at = counts[at + entry.next]!) {
    if (counts[at + entry.service] !== service || counts[at + entry.client] !== client) continue;
    counts[at + entry.count]! += 1;
    return;
  }
  const entries = counts[0]!;
  if (entries === entriesMax) return;
  const at = entriesAt + entry.words * entries;
  counts[at + entry.service] = service;
  counts[at + entry.client] = client;
  counts[at + entry.count] = 1;
  counts[at + entry.next] = counts[chain]!;
  Atomics.store(counts, 0, entries + 1);
  counts[chain] = at;
}

/** Returns a function that reports the counts since its last call. */
export function followClientCounts(
  counts: ClientCounts,
): (report: (service: number, client: number, count: number) => void) => Steps<void> {
  const taken: number[] = [];
  return function* (report) {
    const entries = Atomics.load(counts, 0);
    for (let index = 0, at = entriesAt; index < entries; index += 1, at += entry.words) {
      const count = counts[at + entry.count]!;
      const added = (count - (taken[index] ?? 0)) >>> 0;
      taken[index] = count;
      if (added > 0) yield void report(counts[at + entry.service]!, counts[at + entry.client]!, added);
    }
  };
}
