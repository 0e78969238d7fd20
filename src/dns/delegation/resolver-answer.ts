/** What a resolver answers for a name, and whether that agrees with this node. */
import { canonicalAddress } from '../../base/values/addresses.ts';
import type { Host } from '../../platform/host/host.ts';
import { queryServer, type ServerAddress } from '../resolution/query-server.ts';
import type { CheckResult, Origin } from './findings.ts';

export interface ResolverAnswer {
  /** Addresses of the name itself, or the target of its CNAME. */
  readonly answers: readonly string[];
  /** SERVFAIL or NXDOMAIN, for either family. */
  readonly rcode: string | undefined;
  /** Why the resolver could not be asked. */
  readonly failure: string | undefined;
}

export async function queryResolver(host: Host, resolver: ServerAddress, name: string): Promise<ResolverAnswer> {
  const queries = (['A', 'AAAA'] as const).map((type) => queryServer(host, resolver, { type, name }, { withRecursion: true }));
  const answers = new Set<string>();
  let rcode: string | undefined;
  let failure: string | undefined;
  for (const response of await Promise.all(queries)) {
    if ('failure' in response) {
      failure = response.failure;
      continue;
    }
    const own = response.answers.filter((record) => record.name.toLowerCase() === name);
    for (const record of own) {
      if (record.type === 'CNAME') answers.add(record.data.toLowerCase());
      if (record.type === 'A' || record.type === 'AAAA') answers.add(canonicalAddress(record.data) ?? record.data);
    }
    const isReferral =
      own.length === 0 &&
      response.authorities.some(({ type }) => type === 'NS') &&
      !response.authorities.some(({ type }) => type === 'SOA');
    if (response.rcode === 'SERVFAIL' || response.rcode === 'NXDOMAIN') rcode = response.rcode;
    else if (response.rcode !== 'NOERROR') failure = `response code ${response.rcode}`;
    else if (isReferral) failure = 'it responds with a referral, so it is no resolver for this host';
  }
  return { answers: [...answers], rcode, failure };
}

/**
 *     the resolver                                                        result
 *     has an answer that was never ours, or whose TTL has passed          differs
 *     has SERVFAIL, NXDOMAIN or no address, while this node has some      differs
 *     could not be asked, or the log cannot tell                          unknown
 *     any other                                                           matches
 */
export function resolverResultOf(
  { answers, rcode, failure }: ResolverAnswer,
  origins: readonly Origin[],
  hasAnswers: boolean,
): CheckResult {
  if (origins.includes('never') || origins.includes('expired')) return 'differs';
  if (hasAnswers && (rcode !== undefined || (answers.length === 0 && failure === undefined))) return 'differs';
  return failure !== undefined || origins.includes('unknown') ? 'unknown' : 'matches';
}
