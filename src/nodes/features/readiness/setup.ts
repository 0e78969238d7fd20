/** Judges the loss of each region: on request, in previews, and every minute for the metrics. */
import { type Assessor, type BusiestDemand, createAssessor } from '../../../engine/readiness-assessor.ts';
import type { RegionLoss } from '../../../projections/readiness/readiness.ts';
import type { Node } from '../../node.ts';
import { readinessMetrics } from './metrics.ts';
import { readinessRoute } from './routes.ts';

/** Between the end of one computation and the next, and before the first. */
const pauseMs = 60_000;

/** Returns the preview for dry runs. */
export function setupReadiness(node: Node, busiestDemand: BusiestDemand): Assessor['preview'] {
  const { engine, logger } = node;
  const { clock } = node.world;
  const assessor = createAssessor(engine.state, clock, busiestDemand);
  node.routes((api, context) => readinessRoute(api, context, assessor));

  const stopped = new AbortController();
  let losses: readonly RegionLoss[] = [];
  let cancel: (() => void) | undefined;
  function schedule(): void {
    if (!stopped.signal.aborted) cancel = clock.schedule(clock.now() + pauseMs, () => void refresh().then(schedule));
  }
  async function refresh(): Promise<void> {
    try {
      losses = (await assessor.assess(await assessor.recentDemand(), {}, stopped.signal))?.losses ?? [];
    } catch (error) {
      losses = [];
      if (!stopped.signal.aborted) logger.warn({ err: error }, 'cannot compute readiness');
    }
  }
  node.metrics((exposition) => readinessMetrics(exposition, () => losses));
  if (!node.configuration.metrics.enabled) return assessor.preview;
  node.onStart(schedule, () => {
    stopped.abort();
    cancel?.();
  });
  return assessor.preview;
}
