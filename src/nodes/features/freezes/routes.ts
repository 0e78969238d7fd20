/** Routes that start, end and list freezes. */

import type { z } from 'zod';
import { executeOrDryRun } from '../../../api/execute-command.ts';
import type { Api } from '../../../api/http/server.ts';
import { endFreeze, startFreeze } from '../../../api/operations/freezes/freeze-changes.ts';
import { type freezeSchema, heldBackMax, listFreezes } from '../../../api/operations/freezes/freezes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatDeadline } from '../../../api/shown-values.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { Steps } from '../../../base/steps.ts';
import { encodeStatus } from '../../../history/encode-answers.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { namesDerivedFrom } from '../../../projections/configuration/discovered-domains.ts';
import { type MaskedServer, maskedByFreezeInSteps } from '../../../projections/explain/statuses.ts';
import type { Freeze } from '../../../projections/freezes/freezes.ts';
import { entriesOf, wholeEntry } from '../../../projections/intent/intent.ts';
import { allServices } from '../../../projections/traffic-moves/traffic-moves.ts';

export function freezeRoutes(api: Api, context: RouteContext): void {
  const { state } = context.engine;
  function* encodeAll(): Steps<z.output<typeof freezeSchema>[]> {
    const encoded: z.output<typeof freezeSchema>[] = [];
    for (const freeze of [...state.freezes.values()])
      encoded.push(encodeFreeze(context, freeze, yield* maskedByFreezeInSteps(state, freeze.service)));
    return encoded;
  }
  const listed = () => runInSlices(context.host.time, encodeAll());

  const describe = async () => ({ freezes: await listed() });

  serve(api, listFreezes, async () => ({ freezes: await listed(), generated_at: context.generatedAt() }));

  serve(api, startFreeze, (request) => {
    const { services = null, expires_in: forMs, reason = 'no reason given' } = request.body;
    return executeOrDryRun(context, request, { kind: 'startFreeze', services, forMs, reason, force: true }, describe);
  });

  serve(api, endFreeze, (request) => {
    const { services = null, force } = request.query;
    return executeOrDryRun(context, request, { kind: 'endFreeze', services, force }, describe);
  });
}

function encodeFreeze(
  { engine: { state }, clock }: RouteContext,
  { service, reason, actor, at, until }: Freeze,
  heldBack: readonly MaskedServer[],
): z.output<typeof freezeSchema> {
  const change = wholeEntry(entriesOf(state.intent, { section: 'freeze', name: service ?? allServices }))?.change;
  const derived = namesDerivedFrom(state.discovered, service ?? allServices);
  return {
    service: service ?? null,
    ...(derived.length > 0 && { derived_names: [...derived] }),
    reason,
    actor,
    node: change?.node,
    change: change?.id,
    started_at: formatTime(at),
    expires_at: formatDeadline(clock, until),
    held_back: heldBack.slice(0, heldBackMax).map(({ server, held, observed }) => ({
      service: server.service,
      address: server.address,
      port: server.port,
      status: held,
      observed: encodeStatus(observed),
    })),
    held_back_count: heldBack.length,
  };
}
