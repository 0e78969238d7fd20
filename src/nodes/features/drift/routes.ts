/** What differs between this overwatch and its peers, and the digests and items by which a client compares any overwatches. */
import type { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { getDrift, itemsMax, listedMax, listSectionItems, listSections, type sectionsAnswer } from '../../../api/operations/peers/drift.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { bucketCount, sectionNames } from '../../../base/values/vocabulary.ts';
import type { Drift } from '../../../cluster/peers/drift.ts';
import { compareInTime, wrongClockMsOf } from '../../../cluster/peers/peer-facts.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { createSequence } from '../../../platform/sequence.ts';
import { itemsIn } from '../../../projections/drift/digests.ts';
import { emptiedNames } from '../../../projections/drift/emptied-names.ts';

const changesMax = 5;

export function driftRoutes(
  api: Api,
  { engine: { state }, generatedAt, host }: RouteContext,
  drift: Drift,
  identityProblem: () => string | null,
): void {
  serve(api, getDrift, async () => {
    await compareInTime(host.time, drift);
    const suspended = await drift.suspended();
    const emptied = await runInSlices(host.time, emptiedNames(state));
    return {
      peers: drift.peers().map(({ name, connection, error, hasRemovedThisNode, clockOffsetMs, differs, differsSince }) => ({
        name,
        connection,
        error,
        removed_this_node: hasRemovedThisNode,
        wrong_clock_ms: wrongClockMsOf(clockOffsetMs),
        differing: differs === undefined ? null : sectionNames.filter((each) => differs.get(each)),
        differing_since: Object.fromEntries(Array.from(differsSince, ([each, at]) => [each, formatTime(at)])),
      })),
      suspended: suspended.slice(0, listedMax),
      suspended_count: suspended.length,
      identity_problem: identityProblem(),
      emptied: emptied
        .slice(0, listedMax)
        .map(({ service, changes }) => ({ service, changes: changes.slice(0, changesMax).map(({ id, node }) => ({ id, node })) })),
      generated_at: generatedAt(),
    };
  });

  serve(api, listSections, async ({ query }) => {
    const sections: z.output<typeof sectionsAnswer>['sections'] = [];
    for (const name of query.answers ? [...drift.sections(), 'answer' as const] : drift.sections()) {
      const { digest, count, buckets } = await drift.digest(name);
      sections.push({ section: name, digest, count, buckets: [...buckets] });
    }
    return { sections, generated_at: generatedAt() };
  });

  // One at a time, because each reads a whole section.
  const inTurn = createSequence();
  serve(api, listSectionItems, async ({ params, query }) => {
    const buckets = new Set(query.buckets ?? Array(bucketCount).keys());
    const items = await inTurn(() => runInSlices(host.time, itemsIn(state, params.section, buckets)));
    return { items: items.slice(0, itemsMax), omitted: Math.max(0, items.length - itemsMax), generated_at: generatedAt() };
  });
}
