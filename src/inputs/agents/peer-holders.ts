/**
 * Asks the peers which cluster holds an identity, so that a copy of a Secret cannot take it at an overwatch that is new, or does not hear
 * the holder. After a partition two clusters may each be heard somewhere; the same one then wins everywhere:
 *
 *     1  a displaced cluster for which an overwatch keeps names (`kept-names.ts`), if it is heard or enrolls now
 *     2  a heard one that has overruled another, so that the result stays when those names are released
 *     3  the heard one that was bound first
 */
import { z } from 'zod';
import { type Operation, type Peers, requestAll } from '../../cluster/peers/operation.ts';
import { trusted } from '../../projections/agents/trust.ts';
import { keptForOf, lifeOfHolder } from '../../projections/kubernetes/cluster-holders.ts';
import type { State } from '../../projections/state.ts';

const request = z.object({ agent: z.string() });
const response = z.object({
  heard: z.object({ uid: z.string(), since: z.number(), hasOverruled: z.boolean() }).nullable(),
  keptFor: z.string().nullable(),
  /** The cluster whose names the overwatch can pass on. */
  owner: z.string().nullable(),
});
type Known = z.output<typeof response>;

const heardHolder: Operation<z.output<typeof request>, Known> = {
  path: '/v1/cluster-holder',
  request,
  response,
  requestBytesMax: 1024,
  responseBytesMax: 1024,
};

/** Well below the time that an agent waits for the answer to its enrollment. */
const responseMsMax = 1_000;

/** The function resolves to the UID of the rightful holder; null: no overwatch hears one. */
export function servePeerHolders(state: State, channel: Peers): (agent: string, claimant: string) => Promise<string | null> {
  function knownHere(agent: string): Known {
    const holder = lifeOfHolder(state, agent) === 'heard' ? trusted(state.trust, agent)?.holder : undefined;
    const heard = holder === undefined ? null : { uid: holder.uid, since: holder.since, hasOverruled: holder.overruled !== undefined };
    const [keptFor, progress] = [keptForOf(state, agent) ?? null, state.clusterStatuses.get(agent)?.progress];
    return { heard, keptFor, owner: progress?.complete ? (keptFor ?? progress.holder) : null };
  }
  channel.serve(heardHolder, ({ agent }) => knownHere(agent));
  return async (agent, claimant) => {
    const ofPeers = await requestAll(channel, heardHolder, { agent }, responseMsMax);
    const holder = rightfulHolder([...ofPeers, knownHere(agent)], claimant);
    if ((holder ?? claimant) !== claimant || state.clusterStatuses.has(agent)) return holder;
    // A successor waits until this node has taken the names that it must keep.
    const owners = ofPeers.flatMap(({ owner }) => owner ?? []);
    return owners.includes(claimant) ? holder : (owners[0] ?? holder);
  };
}

function rightfulHolder(all: readonly Known[], claimant: string): string | null {
  const heard = all
    .flatMap((known) => known.heard ?? [])
    .sort(
      (one, other) => Number(other.hasOverruled) - Number(one.hasOverruled) || one.since - other.since || (one.uid < other.uid ? -1 : 1),
    )
    .map(({ uid }) => uid);
  return [...heard, claimant].find((uid) => all.some(({ keptFor }) => keptFor === uid)) ?? heard[0] ?? null;
}
