/** The result of a what-if as JSON, for the API, the command line and the dashboard. */
import { z } from 'zod';
import { formatTime } from '../../base/format-time.ts';
import { isoTime } from '../../base/values/scalars.ts';
import { changeGroups, groupOf } from '../change-groups.ts';
import { encodeEntry } from '../past-timeline.ts';
import { shownAnswerSchema } from '../shapes/answers.ts';
import { answerEntry, changeGroup } from '../shapes/timeline.ts';
import type { PolicyOutcome, ServiceOutcome, WhatIfReport } from './what-if.ts';
import { detectionMs, detectionMsMax, recoveryMs } from './wrong-answers.ts';

const count = z.int().nonnegative();

const failureSchema = z.strictObject({
  address: z.string(),
  first_wrong_answer: isoTime.describe('First failed check while clients received the address.'),
  withdrawn: isoTime.nullable().describe('When the answers no longer contained it; null: they still do, or it worked again before.'),
  works: isoTime.nullable().describe('First successful check after that.'),
  returned: isoTime.nullable().describe('When the answers contained it again.'),
  detection_ms: count.nullable().describe('From the first failed check to the withdrawal.'),
  detection_max_ms: count.nullable().describe('From the last successful check: the server failed at some time between the two.'),
  recovery_ms: count.nullable().describe('From the first successful check to the return.'),
});

const serviceSchema = z.strictObject({
  service: z.string(),
  changes: count.describe('Changes of the answer.'),
  wrong_ms: count.describe('Time in which clients could receive a server whose newest check had failed.'),
  wrong_max_ms: count.describe('The same if each server failed right after its last successful check.'),
  wrong_with_caches_ms: count.describe('`wrong_ms` for clients of resolvers that cache each answer for its whole TTL.'),
  wrong_with_caches_max_ms: count.describe('`wrong_max_ms` for these clients.'),
  no_answer_ms: count.describe(
    'Time in which all clients, or those of a region, received no address, apart from the wait for the first checks.',
  ),
  failures: z.array(failureSchema),
  failure_count: count.describe('Also those beyond the first 1,000.'),
});

const policySchema = z.strictObject({
  policy: z.string().describe('`recorded`, or the settings of the other policy.'),
  parting: z
    .strictObject({ at: isoTime, service: z.string(), recorded: shownAnswerSchema.nullable(), other: shownAnswerSchema.nullable() })
    .nullable()
    .describe('Where an answer first differs from that of the recorded policy; null: nowhere.'),
  services: z.array(serviceSchema),
  timeline: z.array(answerEntry).describe('Changed answers in chronological order; the first ones if there are too many.'),
  omitted: count.describe('Number of later changes that are not in the timeline.'),
  groups: z.array(changeGroup).describe('As in a timeline; with the omitted changes.'),
  limits: z.array(z.string()).describe('What the recorded events cannot tell about this policy.'),
});

export const whatIfSchema = z.strictObject({
  node: z.string(),
  events: count,
  from: isoTime.nullable(),
  to: isoTime.nullable(),
  assumptions: z.array(z.string()).describe('What the figures of all policies assume.'),
  policies: z.array(policySchema).describe('The recorded policy first.'),
});
export type WhatIfResult = z.output<typeof whatIfSchema>;
type PolicyResult = WhatIfResult['policies'][number];

export const whatIfAssumptions = [
  'A server failed at some time between two checks. A range begins with the time from its first failed check, and ends with the time from its last successful one.',
  'A server counts as failed until its next successful check. A failure between two successful checks is not seen.',
  'The time before the first checks of a name, and the time in which the node was not running, are no outage.',
] as const;

const timeOrNull = (at: number | null) => (at === null ? null : formatTime(at));

/** `entriesMax`: of each timeline. */
export function encodeWhatIf({ node, events, from, to, outcomes }: WhatIfReport, entriesMax = Number.POSITIVE_INFINITY): WhatIfResult {
  return {
    node,
    events,
    from: timeOrNull(from),
    to: timeOrNull(to),
    assumptions: [...whatIfAssumptions],
    policies: outcomes.map((outcome) => encodeOutcome(outcome, entriesMax)),
  };
}

function encodeOutcome({ policy, parting, services, timeline, limits }: PolicyOutcome, entriesMax: number): PolicyResult {
  const entries = timeline.slice(0, entriesMax);
  return {
    policy,
    parting: parting && ({ ...parting, at: formatTime(parting.at) } as PolicyResult['parting']),
    services: services.map(encodeService),
    timeline: entries.map(encodeEntry),
    omitted: timeline.length - entries.length,
    groups: changeGroups(timeline.map((entry) => groupOf(encodeEntry(entry)))).all.slice(0, entriesMax),
    limits: [...limits],
  };
}

function encodeService({
  service,
  changes,
  wrongMs,
  uncertainMs,
  cachedMs,
  uncertainCachedMs,
  noAnswerMs,
  failures,
  failureCount,
}: ServiceOutcome): PolicyResult['services'][number] {
  return {
    service,
    changes,
    wrong_ms: wrongMs,
    wrong_max_ms: wrongMs + uncertainMs,
    wrong_with_caches_ms: cachedMs,
    wrong_with_caches_max_ms: cachedMs + uncertainCachedMs,
    no_answer_ms: noAnswerMs,
    failure_count: failureCount,
    failures: failures.map((failure) => ({
      address: failure.address,
      first_wrong_answer: formatTime(failure.failedAt),
      withdrawn: timeOrNull(failure.withdrawnAt),
      works: timeOrNull(failure.worksAt),
      returned: timeOrNull(failure.returnedAt),
      detection_ms: detectionMs(failure),
      detection_max_ms: detectionMsMax(failure),
      recovery_ms: recoveryMs(failure),
    })),
  };
}
