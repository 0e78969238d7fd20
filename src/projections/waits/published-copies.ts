/**
 * What the publishers of one overwatch mean for a drain. A zone of another provider and the configuration of a Traefik are copies of the
 * answers, which follow later, or not at all. A copy is outdated if it has a drained address that it should no longer have.
 *
 *     the copy                                                    result
 *     is written by another overwatch                             none: `wait-result.ts` requires the report of that one
 *     has not been read                                           waits for the names of its zone
 *     is outdated, and the publisher will change it               waits
 *     is outdated, and its Traefik no longer asks for a document  note: it may have stopped
 *     is outdated, and is left as it is: a selected name          fails
 *     the same, another name                                      as a static record
 *     was changed less than its TTL ago                           cached
 */

import type { Complaint } from '../../base/program-error.ts';
import { isInZone } from '../configuration/configuration.ts';
import { type Finding, type PublisherReport, someNames } from './drain-status.ts';

export interface CopyQuery {
  readonly addresses: ReadonlySet<string>;
  /** Those with a server on one of the addresses, and their aliases. */
  readonly names: ReadonlySet<string>;
}

export interface OutdatedName {
  readonly name: string;
  /** Why the publisher leaves it as it is. Undefined: it will be changed. */
  readonly kept?: Complaint | undefined;
}

export interface PublishedCopy {
  /** Such as `cloudflare example.com`. */
  readonly publisher: string;
  /** Omitted: the copy may have any name. */
  readonly zone?: string;
  readonly state: 'standby' | 'unread' | 'read' | 'silent';
  /** Of the last request. */
  readonly failure?: Complaint | undefined;
  readonly outdated: readonly OutdatedName[];
  /** For how long from now resolvers may have one of the addresses from earlier records. */
  readonly cachedSeconds: number;
  readonly isSoleWriter?: boolean;
}

/** Lists the copies that may have one of the addresses. */
export type PublishedCopies = (query: CopyQuery) => readonly PublishedCopy[];

interface CopiesStatus {
  readonly publishers: PublisherReport[];
  readonly findings: readonly Finding[];
  /** Records of names that are not selected, which lead to the addresses until an operator acts. */
  readonly records: readonly string[];
}

/** Implements the table above. */
export function copiesStatus(copies: readonly PublishedCopy[], selected: ReadonlySet<string>): CopiesStatus {
  return {
    publishers: copies.map(({ publisher, state, cachedSeconds, isSoleWriter }) => ({
      name: publisher,
      is_standby: state === 'standby',
      ...(isSoleWriter && { is_sole_writer: true as const }),
      cached_seconds: cachedSeconds,
    })),
    findings: copies.flatMap((copy) => [...lagging(copy, selected), ...lasting(copy, selected)]),
    records: copies.flatMap(({ publisher, outdated }) =>
      outdated.filter(({ name, kept }) => kept !== undefined && !selected.has(name)).map(({ name }) => `${name} (${publisher})`),
    ),
  };
}

function lagging({ publisher, zone, state, failure, outdated }: PublishedCopy, selected: ReadonlySet<string>): readonly Finding[] {
  const possible = () => [...selected].filter((name) => zone === undefined || isInZone(name, zone));
  const names = someNames(state === 'unread' ? possible() : outdated.flatMap(({ name, kept }) => (kept === undefined ? [name] : [])));
  if (names.count === 0) return [];
  const fails = failure === undefined ? '' : ` fails (${failure.message}), and`;
  const silent = state === 'silent' ? ' no longer asks for the document, and' : '';
  const text = `publisher ${publisher}${fails}${silent} ${state === 'read' ? 'still has' : 'may still have'} the address`;
  const remedy = failure?.remedy ?? 'show its state with "opengslb publishers list"';
  return [{ cause: 'published', effect: state === 'silent' ? 'note' : 'waits', text, is_example: false, remedy, ...names }];
}

function lasting({ publisher, outdated }: PublishedCopy, selected: ReadonlySet<string>): readonly Finding[] {
  const byName = new Map<string, Complaint>();
  for (const { name, kept } of outdated) if (kept !== undefined && selected.has(name)) byName.set(name, kept);
  const names = someNames(byName.keys());
  const first = byName.get(names.names[0] ?? '');
  if (first === undefined) return [];
  const text = `publisher ${publisher} keeps the address: ${first.message}`;
  return [{ cause: 'published', effect: 'fails', text, is_example: true, remedy: first.remedy, ...names }];
}
