/** The schema of a timeline. */
import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { shownAnswerSchema } from './answers.ts';
import { beyondLogSchema, notRunningField, recomputedPeriodsSchema } from './moments.ts';

const count = z.int().nonnegative();

const check = z
  .strictObject({ ok: z.boolean(), region: z.string() })
  .optional()
  .describe('Set for a health check: what it counted as, and the region of its server.');

/** A changed answer. */
export const answerEntry = z.strictObject({
  kind: z.literal('answer').describe('The answer of a name changed.'),
  at: isoTime,
  service: z.string(),
  before: shownAnswerSchema.nullable().describe('null: the name did not exist.'),
  after: shownAnswerSchema.nullable(),
  ttl: z.strictObject({ before: count, after: count }).optional().describe('In seconds, if it changed.'),
  behind: z
    .string()
    .optional()
    .describe('Wildcard whose reverse proxies clients receive. `before` and `after` are the servers of these proxies; DNS did not change.'),
  unchecked: z.literal(true).optional().describe('The name awaits its first health checks afterwards, which is no outage.'),
  cause: z.strictObject({
    kind: z.string().describe('Type of the event or deadline.'),
    position: z.int().nullable().describe('Position of the event; null: a deadline passed.'),
    text: z.string(),
    check,
  }),
});

const requestEntry = z.strictObject({
  kind: z.literal('request').describe('A person or a tool changed something.'),
  at: isoTime,
  position: z.int(),
  type: z.string(),
  service: z.string().nullable(),
  by: z.string(),
  text: z.string(),
});

const restartEntry = z.strictObject({
  kind: z.literal('restart').describe('The node started again.'),
  at: isoTime,
  position: z.int(),
  not_running_since: isoTime.describe('Time of the last event before the start. After a crash, the node may have run a little longer.'),
  text: z.string(),
});

const latencyEntry = z.strictObject({
  kind: z
    .literal('latency')
    .describe('Providers or wider prefixes have got another nearest region under `learned_latency`, or have lost theirs.'),
  at: isoTime,
  position: z.int(),
  service: z.null().describe('All names with `learned_latency` share the regions of providers.'),
  text: z.string(),
});

export const otherEntries = [requestEntry, restartEntry, latencyEntry] as const;

export const changeGroup = z.strictObject({
  key: z.string().describe('The kind of cause, such as `failed eu` for failed checks in a region.'),
  from: isoTime,
  to: isoTime,
  changes: count,
  outages: count.describe('Changes in which a name lost its last healthy server.'),
  text: z.string().describe('The first cause.'),
  mixed: z.boolean().describe('Whether later causes have other texts.'),
  check,
});

export const timelineSchema = z.strictObject({
  from: isoTime,
  to: isoTime,
  entries: z
    .array(z.discriminatedUnion('kind', [answerEntry, ...otherEntries]))
    .describe('In chronological order; the newest if there are too many.'),
  omitted: count.describe('Number of earlier entries that are not in the list.'),
  groups: z
    .array(changeGroup)
    .optional()
    .describe('Changed answers that follow each other within 30 s for the same kind of cause, also the omitted ones. Omitted: none.'),
  services: z
    .array(z.strictObject({ service: z.string(), changes: count, outages: count, without_healthy_ms: count }))
    .describe(
      'Names whose answer changed or that had no healthy server, sorted. `without_healthy_ms`: total time without one, apart from the wait for the first checks.',
    ),
  not_running: notRunningField.not_running.describe('Set if the node was not running at the end of the period.'),
  recomputed: recomputedPeriodsSchema,
  beyond_log: beyondLogSchema.optional().describe('Set if the period begins before the log: only its changes are still stored.'),
});
