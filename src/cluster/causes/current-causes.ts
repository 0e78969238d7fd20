/** The current causes of an overwatch, compared with what its peers reach. Computed in slices, and kept until an answer changes. */

import type { Runtime } from '../../engine/runtime.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { type Causes, causesOf } from '../../projections/causes/causes.ts';
import type { OwnView } from '../../projections/causes/factors.ts';
import type { Peers } from '../peers/operation.ts';
import { followPeerResults } from './peer-results.ts';
import { shareReach } from './reached-families.ts';

/** Causes also depend on results that change no answer. */
const ageMsMax = 30_000;

/** Call it before the port of peers opens. */
export function followCauses(node: Runtime, channel: Peers): () => Promise<Causes> {
  const { engine, world } = node;
  const reachedByPeers = shareReach(engine.state, channel);
  const resultsOf = followPeerResults(engine.state, world.clock, channel);
  const [ownCauses, comparedCauses] = [keepCauses(node), keepCauses(node)];
  return async () => {
    const view = { node: world.log.node, reachedByPeers: await reachedByPeers() };
    const own = await ownCauses(view);
    if (own.doubted.length === 0) return own;
    const peerResults = await resultsOf(own.doubted);
    // An answer may have changed during the request.
    return peerResults.size === 0 ? ownCauses(view) : comparedCauses({ ...view, peerResults });
  };
}

/** Returns a function that computes the causes again only for another view, or after a change. */
function keepCauses({ engine, world, host, onChange }: Runtime): (view: OwnView) => Promise<Causes> {
  let known: { readonly at: number; readonly view: string; readonly causes: Promise<Causes> } | undefined;
  onChange(({ services }) => {
    if (services.length > 0) known = undefined;
  });
  return (view) => {
    const [at, text] = [world.clock.now(), JSON.stringify([view.reachedByPeers, ...(view.peerResults ?? [])])];
    if (known?.view !== text || at - known.at > ageMsMax)
      known = { at, view: text, causes: runInSlices(host.time, causesOf(engine.state, view)) };
    return known.causes;
  };
}
