/** What differs between this overwatch and its peers, and the digests and items by which a client compares any overwatches. */
import { setTimeout } from 'node:timers/promises';
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { flag, noQuery, responses, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import type { Drift } from '../../../cluster/peers/drift.ts';
import { exchangeLimits } from '../../../cluster/peers/intent-protocol.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { bucketCount, itemsIn } from '../../../projections/drift/digests.ts';
import { emptiedNames } from '../../../projections/drift/emptied-names.ts';
import { sectionNames } from '../../../projections/drift/sections.ts';

const listedMax = 100;
const changesMax = 5;
const itemsMax = 20_000;
/** After this time, the response has the previous result of a slow peer. */
const compareMsMax = 2_000;

const section = z.enum([...sectionNames, 'answer']);
const value = z.union([z.string(), z.record(z.string(), z.string())]).nullable();

const driftAnswer = z.strictObject({
  peers: z.array(
    z.strictObject({
      name: z.string(),
      connection: z.enum(['connected', 'unreachable', 'outdated']),
      error: z.string().nullable(),
      removed_this_node: z.boolean().describe('Whether this node was removed, as reported by any peer.'),
      wrong_clock_ms: z.int().nullable().describe('Its clock minus that of this node; null: at most a minute, or unknown.'),
      differing: z.array(z.enum(sectionNames)).nullable().describe('null: not compared.'),
      differing_since: z.record(z.string(), isoTime).describe('By section, when this node found the difference, after its start.'),
    }),
  ),
  suspended: z
    .array(z.strictObject({ section: z.string(), name: z.string(), reason: z.string() }))
    .describe(`The first ${listedMax} subjects whose shared changes cannot apply on this node.`),
  suspended_count: z.int(),
  identity_problem: z.string().nullable().describe('With its remedy, if a copy of this node is running.'),
  emptied: z
    .array(z.strictObject({ service: z.string(), changes: z.array(z.strictObject({ id: z.string(), node: z.string() })) }))
    .describe(`The first ${listedMax} services without a healthy server after changes on several overwatches, with the newest of these.`),
  generated_at: isoTime,
});

const sectionsQuery = z.strictObject({ answers: flag.describe('Adds the section `answer`: the addresses that clients receive.') });

const sectionsAnswer = z.strictObject({
  sections: z.array(
    z.strictObject({
      section,
      digest: z.int().describe('Equal on overwatches with equal items.'),
      count: z.int(),
      buckets: z.array(z.int()).describe(`The digests of its ${bucketCount} parts.`),
    }),
  ),
  generated_at: isoTime,
});

const itemsQuery = z.strictObject({
  buckets: z
    .string()
    .regex(/^\d{1,3}(?:,\d{1,3})*$/, 'expected numbers such as 0,17')
    .transform((text) => text.split(',').map(Number))
    .refine((numbers) => numbers.every((number) => number < bucketCount), `expected numbers below ${bucketCount}`)
    .optional()
    .describe('Numbers of parts, such as 0,17. Default: all.'),
});

const itemsAnswer = z.strictObject({
  items: z.array(
    z.strictObject({
      name: z.string(),
      value: value.describe('A text, or texts by setting; null: removed at run time.'),
      file: value.describe('The value without changes at run time; null: none.'),
    }),
  ),
  omitted: z.int().describe(`Items after the first ${itemsMax}: request fewer parts.`),
  generated_at: isoTime,
});

export function driftRoutes(
  api: Api,
  { engine: { state }, generatedAt }: RouteContext,
  drift: Drift,
  identityProblem: () => string | null,
): void {
  const config = { ...viewerAccess, takesTurns: true };

  api.get('/drift', { config, schema: routeSchema('Compare this overwatch with its peers', noQuery, driftAnswer) }, async () => {
    await Promise.race([drift.compareNow(), setTimeout(compareMsMax, undefined, { ref: false })]);
    const suspended = await drift.suspended();
    const emptied = await runInSlices(emptiedNames(state));
    return {
      peers: drift.peers().map(({ name, connection, error, hasRemovedThisNode, clockOffsetMs, differs, differsSince }) => ({
        name,
        connection,
        error,
        removed_this_node: hasRemovedThisNode,
        wrong_clock_ms: Math.abs(clockOffsetMs ?? 0) > exchangeLimits.clockOffsetMsMax ? clockOffsetMs : null,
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

  const sectionsRoute = routeSchema('Get digests of everything that decides answers', sectionsQuery, sectionsAnswer);
  api.get('/drift/sections', { config, schema: sectionsRoute }, async ({ query }) => {
    const sections: z.output<typeof sectionsAnswer>['sections'] = [];
    for (const name of query.answers ? section.options : sectionNames) {
      const { digest, count, buckets } = await drift.digest(name);
      sections.push({ section: name, digest, count, buckets: [...buckets] });
    }
    return { sections, generated_at: generatedAt() };
  });

  const schema = {
    summary: 'List the items of a section',
    params: z.strictObject({ section }),
    querystring: itemsQuery,
    response: responses(itemsAnswer),
  };
  // One at a time, because each reads a whole section.
  let previous: Promise<unknown> = Promise.resolve();
  api.get('/drift/sections/:section', { config, schema }, async ({ params, query }) => {
    const buckets = new Set(query.buckets ?? Array(bucketCount).keys());
    const listing = previous.then(() => runInSlices(itemsIn(state, params.section, buckets)));
    previous = listing.catch(() => {}).then(() => {});
    const items = await listing;
    return { items: items.slice(0, itemsMax), omitted: Math.max(0, items.length - itemsMax), generated_at: generatedAt() };
  });
}
