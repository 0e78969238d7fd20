/**
 * The DNS queries of the last minutes, and the share of them that a change would move to other servers. A node counts the answers that it
 * sent, not the regions of its clients, so the share has bounds if clients of several regions receive the same answer.
 *
 *     queries for the service            moved
 *     received an address that remains   the difference between the shares of the first addresses, before and after
 *     would receive no address           all
 *     receive no address now             none: the change can only help them
 *
 * Clients usually connect to the first address of an answer.
 */
import { type Family, familyOf } from '../answers/address-family.ts';
import type { FamilyAnswer, ServiceAnswer } from '../answers/answers.ts';
import { answerForRegion, regionAnswersOf } from '../answers/client-answers.ts';
import type { AnswerChange } from '../preview.ts';
import type { AnswerSet } from '../routing/answer-variants.ts';

/** Queries that were answered with the same first address. */
export interface AnsweredQueries {
  readonly address: string;
  /** Region whose answer set was used, as in `Decision`. Undefined and null: the default answer. */
  readonly region: string | null | undefined;
  readonly queries: number;
}

export interface QueryMix {
  /** The period in which the queries arrived. */
  readonly seconds: number;
  /** All queries that were answered with addresses of services. */
  readonly queries: number;
  /** By the name in the query: a service or an alias. */
  readonly names: ReadonlyMap<string, readonly AnsweredQueries[]>;
}

/** The share of recent queries whose first address would be another one, from 0 to 1. */
export interface Shift extends Pick<QueryMix, 'seconds' | 'queries'> {
  readonly moved: number;
  /** Lower than `moved` if the regions of some clients are unknown. */
  readonly movedAtLeast: number;
}

/** Adds up the queries that each change moves. `aliases`: other names of a service. */
export function createShift({ names, seconds, queries }: QueryMix, aliases: (service: string) => readonly string[]) {
  let most = 0;
  let least = 0;
  return {
    /** Whether a change of the service can move any of the queries. */
    concerns: (service: string): boolean => names.has(service) || aliases(service).some((alias) => names.has(alias)),
    add({ service, before, after }: AnswerChange): void {
      for (const name of [service, ...aliases(service)]) {
        for (const answered of names.get(name) ?? []) {
          const [low, high] = movedShares(answered, before, after);
          least += low * answered.queries;
          most += high * answered.queries;
        }
      }
    },
    total: (): Shift => ({
      seconds,
      queries,
      moved: queries === 0 ? 0 : most / queries,
      movedAtLeast: queries === 0 ? 0 : least / queries,
    }),
  };
}

/** The smallest and the largest share, for the regions whose clients may have sent the queries. */
function movedShares(
  { address, region }: AnsweredQueries,
  before: ServiceAnswer | undefined,
  after: ServiceAnswer | undefined,
): readonly [number, number] {
  const family: Family = familyOf(address);
  const [now, then] = [before?.families[family], after?.families[family]];
  if (now === undefined) return [0, 0];
  const clients = new Set([
    undefined,
    ...[now, then].flatMap((answer) => (answer ? regionAnswersOf(answer) : [])).map(({ client }) => client),
  ]);
  const possible = [...clients].filter((client) => answerForRegion(now, client).region === (region ?? undefined));
  const shares = (possible.length === 0 ? [region ?? undefined] : possible).map((client) => movedShare(now, then, client));
  return [Math.min(...shares), Math.max(...shares)];
}

function movedShare(before: FamilyAnswer, after: FamilyAnswer | undefined, client: string | undefined): number {
  const then = after === undefined ? new Map<string, number>() : firstAddresses(answerForRegion(after, client).answerSet);
  let [moved, answered] = [0, 0];
  for (const [address, share] of firstAddresses(answerForRegion(before, client).answerSet)) {
    moved += Math.max(0, share - (then.get(address) ?? 0));
    answered += share;
  }
  // Queries that get NODATA are not counted.
  return moved === 0 ? 0 : moved / answered;
}

function firstAddresses({ variants }: AnswerSet): ReadonlyMap<string, number> {
  const total = variants.reduce((sum, { weight }) => sum + weight, 0);
  const shares = new Map<string, number>();
  for (const { addresses, weight } of variants) {
    const [first] = addresses;
    if (first !== undefined) shares.set(first, (shares.get(first) ?? 0) + weight / total);
  }
  return shares;
}
