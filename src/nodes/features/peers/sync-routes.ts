/** For `opengslb sync`: the intent of this node. */

import { identityOf } from '../../../api/http/authentication.ts';
import { rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { getIntent, mergeIntent, sections } from '../../../api/operations/peers/sync.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import { fromWire, toWire } from '../../../cluster/peers/intent-protocol.ts';
import { isRejection } from '../../../commands/command.ts';
import { effectsOf, subjectsOf } from '../../../commands/intent/intent-effects.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { relayRejection } from '../../../commands/intent/personal-entries.ts';
import type { FirstMerge } from '../../../migrations/first-merge.ts';
import { unsharedChanges } from '../../../migrations/unshared-state.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { allEntries, changesOf } from '../../../projections/intent/intent.ts';

export interface SyncParts extends Pick<FirstMerge, 'beforeMerge'> {
  readonly exchange: Exchange;
  readonly raiseSerials: () => Promise<unknown>;
}

export function syncRoutes(api: Api, { engine, log, clock, host }: RouteContext, { exchange, beforeMerge, raiseSerials }: SyncParts): void {
  const state = engine.state as Configured;

  serve(api, getIntent, async () => {
    await beforeMerge([]);
    const { suspended } = await runInSlices(host.time, effectsOf(state, [], subjectsOf(state.intent, sections)));
    const entries = [...allEntries(state.intent)].filter(({ section }) => sections.includes(section));
    return {
      changes: toWire(changesOf(entries), clock.now()),
      unshared: toWire(unsharedChanges(state, log.node), clock.now()),
      // An override for this node only is meant to take precedence.
      suspended: Object.fromEntries([...suspended].filter(([key]) => !key.startsWith('override '))),
    };
  });

  serve(api, mergeIntent, async (request) => {
    const { actor } = identityOf(request);
    const changes = fromWire(request.body.changes, clock.now());
    const rejection = relayRejection(changes, actor, state);
    if (rejection !== undefined) throw rejectionError(rejection);
    const command = { kind: 'mergeIntent', from: `sync by ${actor.name}`, changes: await beforeMerge(changes) } as const;
    const outcome = await engine.execute({ actor: { kind: 'system', name: 'peer' }, command });
    if (isRejection(outcome)) throw rejectionError(outcome);
    const events = Math.max(0, outcome.events.length - 1);
    // These changes come without serials.
    if (events > 0) await raiseSerials();
    await exchange.syncNow();
    return { events };
  });
}
