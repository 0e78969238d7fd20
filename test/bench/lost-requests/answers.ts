/** Where the answer table of an overwatch sends the clients of a pool. It is asked with real queries, but only after a change. */
import { decode, encode } from 'dns-packet';
import type { Nameserver, Nodes } from './nodes.ts';
import { clientNetworkOf, isByLocation, type Pool, regionsOf, serviceOf } from './pools.ts';

/** Of all clients, for each server of the pool. Clients that get no address are missing from the sum. */
export type Shares = readonly number[];

const selections = 120;
/** The table may change a moment after the state. */
const publishedWithinMs = 1_000;

export const meanOf = (all: readonly Shares[]): Shares =>
  all[0]!.map((_, index) => all.reduce((sum, shares) => sum + shares[index]!, 0) / all.length);

function clientsOf(pool: Pool): readonly string[] {
  if (pool.routing === 'sticky') return Array.from({ length: selections }, (_, index) => `100.64.${index}.1`);
  return (isByLocation(pool) ? regionsOf(pool) : [0]).map((region) => `${clientNetworkOf(pool, region)}.1`);
}

/** Returns a function that gives the present shares of each overwatch. */
export function watchAnswers({ world, nameservers }: Nodes, pool: Pool): () => readonly Shares[] {
  const service = serviceOf(pool);
  const query = encode({ type: 'query', id: 1, questions: [{ name: service, type: 'A' }] });
  const clients = clientsOf(pool);
  const decoded = new Map<string, Shares>();

  function sharesIn(response: Buffer): Shares {
    const addresses = (decode(response).answers ?? []).flatMap((record) => (record.type === 'A' ? [record.data] : []));
    return pool.servers.map(({ address }) => (addresses.includes(address) ? 1 / addresses.length : 0));
  }

  function sharesFor({ machine }: Nameserver, client: string): Shares {
    const responses = machine.dns()!.ask(query, client, pool.routing === 'sticky' ? 1 : selections);
    const variants = responses.map((response) => decoded.getOrInsertComputed(response.toString('latin1'), () => sharesIn(response)));
    // Whole rounds of a rotation, so that it favors no server.
    return meanOf(variants.slice(variants.length % new Set(variants).size));
  }

  const watches = nameservers.slice(0, pool.overwatches).map((nameserver) => {
    let last: { readonly at: number; readonly shares: Shares } | undefined;
    return (): Shares => {
      if (last === undefined || last.at < (nameserver.changedAt.get(service) ?? 0) + publishedWithinMs) {
        last = { at: world.now(), shares: meanOf(clients.map((client) => sharesFor(nameserver, client))) };
      }
      return last.shares;
    };
  });
  return () => watches.map((watch) => watch());
}
