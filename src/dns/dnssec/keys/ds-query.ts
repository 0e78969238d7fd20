/** Queries one server of the parent for the DS records of a zone (RFC 4035 section 3.1.4.1). Only authoritative answers count. */

import type { Host } from '../../../platform/host/host.ts';
import { type DnsResponse, type QueryOptions, queryServer, type ServerAddress } from '../../resolution/query-server.ts';

export interface DsRecord {
  readonly keyTag: number;
  readonly algorithm: number;
  readonly digestType: number;
  /** Hexadecimal, lower case. */
  readonly digest: string;
}

export interface DsSet {
  readonly records: readonly DsRecord[];
  readonly ttlSeconds: number;
  /** Whether the response has signatures. A DS record in an unsigned parent has no effect. */
  readonly isParentSigned: boolean;
}

/** The DS records that one server returned, or an error. `isLame`: the server has responded, with nothing that a resolver would use. */
export type DsAnswer = DsSet | { readonly failure: string; readonly isLame?: true };

/** Never rejects. */
export async function queryDs(host: Host, server: ServerAddress, zone: string, options: QueryOptions = {}): Promise<DsAnswer> {
  const response = await queryServer(host, server, { type: 'DS', name: zone }, options);
  return 'failure' in response ? response : dsAnswerOf(response, zone);
}

/**
 *     response                                 result
 *     rcode other than NOERROR, NXDOMAIN       lame
 *     not authoritative                        lame, because it may come from a cache
 *     with DS records of the zone              these records
 *     without                                  no records
 */
function dsAnswerOf({ rcode, isAuthoritative, answers, authorities }: DnsResponse, zone: string): DsAnswer {
  if (rcode !== 'NOERROR' && rcode !== 'NXDOMAIN') return { failure: `response code ${rcode}`, isLame: true };
  if (!isAuthoritative) return { failure: 'response is not authoritative', isLame: true };
  const records = answers.flatMap((record) => {
    if (record.type !== 'DS' || record.name.toLowerCase() !== zone) return [];
    const { keyTag, algorithm, digestType, digest } = record.data;
    return [{ keyTag, algorithm, digestType, digest: digest.toString('hex'), ttlSeconds: record.ttl ?? 0 }];
  });
  return {
    records: records.map(({ ttlSeconds: _its, ...record }) => record),
    ttlSeconds: Math.max(0, ...records.map((record) => record.ttlSeconds)),
    isParentSigned: [...answers, ...authorities].some(({ type }) => type === 'RRSIG'),
  };
}

export function isSameDs(one: DsRecord, other: DsRecord): boolean {
  return (
    one.keyTag === other.keyTag && one.algorithm === other.algorithm && one.digestType === other.digestType && one.digest === other.digest
  );
}
