/** Asks an overwatch for the addresses of a name, with the packets of a resolver. It runs in a simulated process. */

import type { Io } from '../../cli/io.ts';
import { queryServer } from '../../dns/resolution/query-server.ts';

export interface Lookup {
  /** Such as `NOERROR`. Undefined: no response arrived. */
  readonly rcode: string | undefined;
  /** In the order of the response. */
  readonly addresses: readonly string[];
  readonly ttlSeconds: number;
}

export async function lookUp(io: Io, nameserver: string, name: string, type: 'A' | 'AAAA' = 'A'): Promise<Lookup> {
  const response = await queryServer(io, { address: nameserver, port: 53 }, { name, type });
  if ('failure' in response) return { rcode: undefined, addresses: [], ttlSeconds: 0 };
  const records = response.answers.flatMap((record) => (record.type === 'A' || record.type === 'AAAA' ? [record] : []));
  return { rcode: response.rcode, addresses: records.map(({ data }) => data), ttlSeconds: records[0]?.ttl ?? 0 };
}
