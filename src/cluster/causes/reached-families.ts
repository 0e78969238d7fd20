/** Asks peers which address families they reach, to tell an outage of the servers from one of this overwatch's network. */
import { z } from 'zod';
import { type Family, families, familyOf } from '../../projections/answers/address-family.ts';
import { isBorrowed } from '../../projections/health/health.ts';
import type { State } from '../../projections/state.ts';
import { type Peers, requestAll } from '../peers/operation.ts';

const response = z.object({ families: z.array(z.enum(families)) });
const reach = { path: '/v1/reach', request: z.object({}), response, requestBytesMax: 256, responseBytesMax: 1_024 };
const requestMsMax = 1_000;

/**
 * Returns a function that asks only while this node misses a family. It resolves to undefined if no peer responds. After a request without
 * a response it does not wait for the next one, so that the API of an overwatch that is cut off stays fast.
 */
export function shareReach(state: State, channel: Peers): () => Promise<readonly Family[] | undefined> {
  const reached = () => families.filter((family) => state.reach[family].services > 0 && isReached(state, family));
  channel.serve(reach, () => ({ families: reached() }));
  let isAlone = false;
  let asking: Promise<readonly Family[] | undefined> | undefined;
  async function ask(): Promise<readonly Family[] | undefined> {
    const responses = await requestAll(channel, reach, {}, requestMsMax).finally(() => (asking = undefined));
    isAlone = responses.length === 0;
    return isAlone ? undefined : responses.flatMap((each) => each.families);
  }
  return async () => {
    if (reached().length === families.filter((family) => state.reach[family].services > 0).length) {
      isAlone = false;
      return undefined;
    }
    asking ??= ask();
    return isAlone ? undefined : asking;
  };
}

/** By the newest check: after a common outage, the status of a peer may be a few checks behind. */
export function isReached({ health }: State, family: Family): boolean {
  for (const servers of health.values()) {
    for (const { status, last } of servers.values())
      if (status === 'healthy' && last.ok && !isBorrowed(last) && familyOf(last.address) === family) return true;
  }
  return false;
}
