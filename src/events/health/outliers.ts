/** The result of a closer look, and what a checkpoint stores of the servers that fail in part. */

import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { port, serviceName, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { validationRecorded } from './health.ts';
import { firstServerRequests, networkGroup, requestCounts, secondServerRequests, serverRequests, successShares } from './requests.ts';

const count = z.int().nonnegative();
const position = z.int().positive();

/** The usual `totalUs` of the server's check; null: no check has passed since the start. */
const usualUs = count.nullable();

export const lookRecorded = defineEvent({
  type: 'look.recorded',
  code: 26,
  meaning:
    'Result of a closer look: an additional check of a server, after a failed or slow check of a server of the same name. It changes no status.',
  data: validationRecorded.data.extend({
    /** Whether it passed only because a closer look waits beyond the timeout. */
    late: z.boolean(),
    usualUs,
  }),
});

const recentResult = z.strictObject({
  at: timestamp,
  position,
  /** `slow`: it passed within the timeout, but took much longer than usual. `late`: it passed after the timeout. */
  outcome: z.enum(['passed', 'slow', 'late', 'failed']),
  /** Set if it failed with a reply, such as an HTTP status. A queue does not explain that, as it would a timeout. */
  isError: z.literal(true).optional(),
  /** What such a response costs a client, in percent of a failure. */
  harm: z.int().min(0).max(100),
});
export type RecentResult = Readonly<z.output<typeof recentResult>>;

export const serverRecord = z.strictObject({
  service: serviceName,
  address,
  port,
  /** Of scheduled checks and closer looks, the oldest first. Empty: the server is not under observation. */
  results: z.array(recentResult),
  /** The number of failures since the last response with success. */
  failedRun: count,
  /** The time of the last closer look, or of the last result that did not pass in time. */
  noticedAt: timestamp,
  usualUs,
  /** When checks made it unhealthy, the oldest first. */
  removals: z.array(timestamp),
});
export type ServerRecord = Readonly<z.output<typeof serverRecord>>;

/** Numbers of results. `slow` includes the late ones. */
const tally = z.strictObject({ checks: count, failed: count, slow: count });
export type Tally = Readonly<z.output<typeof tally>>;

const outlier = z.strictObject({
  address,
  /** When its hold began, and when that ends if all further checks pass. */
  since: timestamp,
  until: timestamp,
  /** The number of holds that shortly preceded this one. */
  relapses: count,
  /** The newest evidence for the hold: the pattern, and the results in `spanMs` of the address and of so many other servers. */
  pattern: z.enum(['failures', 'removals', 'slowness']),
  spanMs: count,
  own: tally,
  others: tally.extend({ servers: count }),
  causes: z.array(position),
});

export const sharedOutlier = outlier.extend({
  /** Set if real errors have begun the hold. `own` and `others` then count requests. A sibling without a log has no counts. */
  requests: z.strictObject({ own: requestCounts, sibling: address, ofSibling: requestCounts.optional() }).optional(),
});

const outlierWithSource = sharedOutlier.extend({
  /** The peer from which this overwatch has taken the hold. */
  peer: z.string().optional(),
  /** Set if the address is that of the own host, whose uplink loses packets. `own` then has the results of another server. */
  uplink: z.literal(true).optional(),
});
export type Outlier = Readonly<z.output<typeof outlierWithSource>>;

const formerOutlier = z.strictObject({
  address,
  /** When its last hold ended. */
  endedAt: timestamp,
  relapses: count,
  /** Until when it stays in the answers, because the other servers became ill without it. */
  sparedUntil: timestamp,
});
export type FormerOutlier = Readonly<z.output<typeof formerOutlier>>;

/** Why an outlier stays in the answers. */
const stayReason = z.enum(['manual-failback', 'nothing-better', 'spared', 'half-of-weight', 'capacity']);
export type StayReason = z.output<typeof stayReason>;

/** For the clients with the same `allowed_regions`. */
const viewVerdicts = z.strictObject({
  allowed: z.array(z.string()).optional(),
  /** The outliers that rank below healthy servers. */
  ejected: z.array(address),
  staying: z.array(z.strictObject({ address, reason: stayReason })),
  /** The addresses that rank as healthy although their checks may fail, because no other is better. */
  kept: z.array(address),
});
export type ViewVerdicts = Readonly<z.output<typeof viewVerdicts>>;

/** All servers that some clients may receive fail in part. */
const commonCause = z.strictObject({
  since: timestamp,
  /** When it was last seen, and when requests last failed or took seconds; null: they were only slower than usual. */
  seenAt: timestamp,
  severeAt: timestamp.nullable(),
  /** Of these servers together, when it was last seen. `shedding`: so many have bad signals, or a check of their agent that times out. */
  results: tally.extend({ servers: count, shedding: count }),
});
export type CommonCause = Readonly<z.output<typeof commonCause>>;

/** The addresses of the own host, and the numbers of queries to each witness that have shown that its uplink loses packets. */
export const lossyUplink = z.strictObject({
  addresses: z.array(address),
  witnesses: z.array(z.strictObject({ address, sent: count, lost: count })),
});

export const firstComparison = z.strictObject({
  service: serviceName,
  outliers: z.array(outlier),
  former: z.array(formerOutlier),
  /** Only those with a verdict. */
  views: z.array(viewVerdicts),
  common: commonCause.nullable(),
  /** Until when slowness counts as the aftermath of an overload; null: there was none. */
  recoveringUntil: timestamp.nullable(),
  /** When the servers are compared again; null: after the next change. */
  dueAt: timestamp.nullable(),
});

const patternTimes = { since: timestamp, seenAt: timestamp, heldAt: timestamp };

const firstRealErrors = z.strictObject({
  /** Of the last `requests.counted`. */
  at: timestamp,
  position,
  servers: z.array(firstServerRequests),
  /** The worst counts of each server with a pattern, when it first and last had one, and when it was last held. They stay while it is idle. */
  failing: z.array(firstServerRequests.extend(patternTimes)),
  /** When these servers were last drained or overridden. Earlier errors begin no hold. */
  managed: z.array(z.strictObject({ address, at: timestamp, isUp: z.boolean() })),
  /** When a server last had a pattern or a hold. */
  activeAt: timestamp,
});

const secondRealErrors = firstRealErrors.extend({
  servers: z.array(secondServerRequests),
  failing: z.array(secondServerRequests.omit({ unserved: true, successes: true }).extend(patternTimes)),
});

/** It exists from the first pattern of real errors or passed request at any server of the name until some minutes after the last one or hold. */
const realErrors = firstRealErrors.extend({
  servers: z.array(serverRequests),
  failing: z.array(serverRequests.omit({ unserved: true, successes: true }).extend(patternTimes)),
});
export type RealErrors = Readonly<z.output<typeof realErrors>>;

/** What the visitors of an outlier got from it, and what they got from the other servers after they had left. */
const move = z.strictObject({
  address,
  /** When its hold began, and when the logs were last compared. */
  since: timestamp,
  seenAt: timestamp,
  /** What the outlier gave each group during its fault, and the groups that had got pages from it. */
  before: successShares,
  visitors: z.array(networkGroup),
  /** What those groups get from a server that works. Null: the outlier has no log that shows it. */
  usualPercent: count.nullable(),
  /** The sibling with the most visitors, and the percentages of successes on the outlier and on the siblings. Null: too few have arrived. */
  result: z.strictObject({ to: address, before: count, after: count }).nullable(),
  /** For how long all visitors would have had errors to lose as much as the present choice has cost them beyond the other one. */
  excessMs: count,
  /** How often visitors have returned, when they last did, and until when they stay. */
  returns: count,
  returnedAt: timestamp,
  staysUntil: timestamp,
});
export type Move = Readonly<z.output<typeof move>>;

export const secondComparison = firstComparison.extend({
  outliers: z.array(outlierWithSource),
  uplink: lossyUplink.optional(),
  errors: firstRealErrors.optional(),
});

export const thirdComparison = secondComparison.extend({ errors: secondRealErrors.optional(), moves: z.array(move).optional() });

export const comparison = thirdComparison.extend({ errors: realErrors.optional() });
export type Comparison = Readonly<z.output<typeof comparison>>;
