/** The current causes of an overwatch, compared with what its peers reach. Computed in slices, and kept until an answer changes. */

import type { Runtime } from '../../engine/runtime.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { type Causes, causesOf } from '../../projections/causes/causes.ts';
import type { Peers } from './operation.ts';
import { shareReach } from './reached-families.ts';

/** Causes also depend on results that change no answer. */
const ageMsMax = 30_000;

/** Call it before the port of peers opens. */
export function followCauses(node: Runtime, channel: Peers): () => Promise<Causes> {
  const { engine, world } = node;
  const reachedByPeers = shareReach(engine.state, channel);
  let known: { readonly at: number; readonly view: string; readonly causes: Promise<Causes> } | undefined;
  node.onChange(({ services }) => {
    if (services.length > 0) known = undefined;
  });
  return async () => {
    const view = { node: world.log.node, reachedByPeers: await reachedByPeers() };
    const at = world.clock.now();
    if (known?.view !== JSON.stringify(view) || at - known.at > ageMsMax) {
      known = { at, view: JSON.stringify(view), causes: runInSlices(node.host.time, causesOf(engine.state, view)) };
    }
    return known.causes;
  };
}
