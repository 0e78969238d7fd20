/**
 * Asks peers what their resolvers have returned for a name, when those of this overwatch fail. A peer responds from memory, and only with
 * its own current lookup: a request causes no DNS query, and no result can circle between peers.
 */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import type { Exchange } from '../../cluster/peers/exchange.ts';
import { askEach, type Peers } from '../../cluster/peers/operation.ts';
import type { AddressLookup } from '../../dns/resolution/address-lookup.ts';
import { resolutionLimits } from '../../dns/resolution/limits.ts';
import type { PeerLookup } from '../../dns/resolution/taken-lookup.ts';
import type { Time } from '../../platform/host/time.ts';
import { type Family, familyOf } from '../../projections/answers/address-family.ts';

/** Names that fail within this time share a request. */
const gatherMs = 50;
const requestMsMax = 2_000;
/** Aliases and servers each have their own lookups. */
const namesMax = 2 * resolutionLimits.parallelMax;

const familyLookup = (family: Family) =>
  z.union([
    z.object({ failure: z.string().max(100) }),
    z.object({
      addresses: z
        .array(address.refine((each) => familyOf(each) === family))
        .max(resolutionLimits.addressesMax + 1)
        .readonly(),
      ttlSeconds: z.number().nonnegative(),
    }),
  ]);

const ownLookups = {
  path: '/v1/lookups',
  request: z.object({ names: z.array(z.string().max(255)).max(namesMax) }),
  /** In the order of the names. */
  response: z.object({ lookups: z.array(z.object({ A: familyLookup('A'), AAAA: familyLookup('AAAA') }).nullable()) }),
  requestBytesMax: 512 * namesMax,
  responseBytesMax: 8_192 * namesMax,
};

/** Call it before the port of peers opens. */
export function serveLookups(channel: Pick<Peers, 'serve'>, ownLookup: (name: string) => AddressLookup | undefined): void {
  channel.serve(ownLookups, ({ names }) => ({ lookups: names.map((name) => ownLookup(name) ?? null) }));
}

/** The results keep the order of the peers, so a name with other addresses at each site does not alternate between them. */
export function createPeerLookups(time: Time, views: Exchange['views']): (name: string) => Promise<readonly PeerLookup[]> {
  const connected = () => views().filter(({ connection }) => connection === 'connected');
  let names: string[] = [];
  let responses: ReturnType<typeof request> | undefined;

  async function request() {
    await time.sleep(gatherMs);
    const message = { names };
    [names, responses] = [[], undefined];
    return askEach(connected(), async ({ peer, name }) => [{ peer: name, ...(await peer.request(ownLookups, message, requestMsMax)) }]);
  }

  return async (name) => {
    if (connected().length === 0) return [];
    const index = names.push(name) - 1;
    responses ??= request();
    return (await responses).flatMap(({ peer, lookups: { [index]: lookup } }) => (lookup ? { peer, lookup } : []));
  };
}
