/** The route that `--wait` and the dashboard read on every overwatch. */
import { ApiError, rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { getDrainStatus } from '../../../api/operations/drains/drain-status.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { undrainableReader } from '../../../commands/agents/log-readers.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import type { State } from '../../../projections/state.ts';
import { type DrainQuery, readDrainStatus } from '../../../projections/waits/read-drain-status.ts';

export function drainStatusRoutes(
  api: Api,
  { engine: { state }, clock, sharing, host, publishedCopies, servedZone, watchedLogs }: OverwatchContext,
): void {
  serve(api, getDrainStatus, async ({ query }) => {
    requireKnown(state, query);
    const copies = await publishedCopies?.();
    servedZone?.refresh();
    const status = await runInSlices(host.time, readDrainStatus(state, query, clock.now(), copies, servedZone?.current(), watchedLogs?.()));
    return { ...status, publishing: sharing?.isPublished?.() === false };
  });
}

/** Nothing leads to a machine whose name is misspelled. */
function requireKnown(state: State, { agent, region, services = [] }: DrainQuery): void {
  if (agent !== undefined && !state.trust.has(agent))
    throw new ApiError('unknown-agent', `there is no agent ${agent}`, 'GET /api/v1/overwatch/agents lists the agents');
  const ofReader = agent === undefined ? undefined : undrainableReader(state, agent);
  if (ofReader !== undefined) throw rejectionError(ofReader);
  if (region !== undefined && !state.regionDrains.has(region) && !state.configuration?.regions.has(region))
    throw new ApiError('unknown-region', `there is no region named ${region}`, 'GET /api/v1/regions lists the regions');
  const unknown = services.find((service) => !state.configuration?.domains.has(service));
  if (unknown !== undefined) throw rejectionError(unknownService(state, unknown));
}
