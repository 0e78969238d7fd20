/** The holds of outliers on a peer. An overwatch that starts takes them, and one that joins does not wait for their end. */
import { z } from 'zod';
import { sharedOutlier } from '../../events/health/outliers.ts';
import type { Clock } from '../../platform/clock.ts';
import type { State } from '../../projections/state.ts';
import { type Peer, type Peers, unanswered } from '../peers/operation.ts';

const hold = sharedOutlier.omit({ causes: true }).extend({ service: z.string(), isAdopted: z.boolean() }).strip();
export type PeerHold = z.output<typeof hold>;

/** The times of the response are by its clock `now`. */
const listOutliers = {
  path: '/v1/outliers',
  request: z.object({}),
  response: z.object({ now: z.int(), holds: z.array(hold) }),
  requestBytesMax: 256,
  responseBytesMax: 32 * 1024 * 1024,
};

export function serveOutliers(state: State, clock: Pick<Clock, 'now'>, channel: Pick<Peers, 'serve'>): void {
  channel.serve(listOutliers, () => ({
    now: clock.now(),
    holds: [...state.comparisons.values()].flatMap(({ service, outliers }) =>
      outliers.map(({ causes: _own, peer, uplink: _ofHost, ...held }) => ({ ...held, service, isAdopted: peer !== undefined })),
    ),
  }));
}

/** The holds have the times of the clock that shows `now`. Empty also if the peer does not respond. */
export async function requestOutliers(peer: Peer, now: number, timeoutMs: number): Promise<readonly PeerHold[]> {
  const response = await peer.request(listOutliers, {}, timeoutMs).catch(unanswered);
  if (response === undefined) return [];
  const here = (at: number): number => Math.max(0, at - response.now + now);
  return response.holds.map((each) => ({ ...each, since: Math.min(now, here(each.since)), until: here(each.until) }));
}
