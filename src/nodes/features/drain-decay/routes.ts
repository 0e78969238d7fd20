/** How long clients took to leave in past drains, by service. */
import { z } from 'zod';
import { rejectionError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { drainDecayAnswer, type ShownDecay } from '../../../api/operations/drain-decay.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { Steps } from '../../../base/steps.ts';
import { serviceName } from '../../../base/values/scalars.ts';
import { unknownService } from '../../../commands/configuration/unknown-service.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { ttlSecondsOf } from '../../../projections/configuration/configuration.ts';
import type { State } from '../../../projections/state.ts';
import { decayOf } from '../../../projections/traffic-moves/drain-decay.ts';

const decayQuery = z.strictObject({
  service: serviceName.optional(),
  region: z.string().optional().describe('Only services that use this region.'),
});

export function drainDecayRoutes(api: Api, { engine: { state }, generatedAt }: RouteContext): void {
  const schema = routeSchema('Get how long clients took to leave in past drains', decayQuery, drainDecayAnswer);
  api.get('/drain-decay', { config: { ...viewerAccess, takesTurns: true }, schema }, async ({ query: { service, region } }) => {
    if (service !== undefined && !state.configuration?.domains.has(service)) throw rejectionError(unknownService(state, service));
    const names = service === undefined ? state.measuredDrains.keys() : [service];
    return { services: await runInSlices(shownDecays(state, names, region)), generated_at: generatedAt() };
  });
}

function* shownDecays(state: State, services: Iterable<string>, region: string | undefined): Steps<ShownDecay[]> {
  const shown: ShownDecay[] = [];
  for (const service of services) {
    const { configuration: active } = state;
    const [domain, decay] = [active?.domains.get(service), decayOf(state, service)];
    if (active !== undefined && domain !== undefined && decay !== undefined && (region === undefined || domain.regions.includes(region)))
      shown.push({
        service,
        ttl: ttlSecondsOf(active.configuration, domain),
        drains: decay.drains,
        p50_seconds: decay.p50Seconds,
        p95_seconds: decay.p95Seconds,
        p99_seconds: decay.p99Seconds,
        not_reached_in_seconds: decay.notReachedInSeconds,
        last_at: formatTime(decay.lastAt),
      });
    yield;
  }
  return shown;
}
