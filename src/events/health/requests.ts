/** What agents count in the access logs of servers. No address, path or line of a client leaves its host. */

import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { serviceName } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

const count = z.int().nonnegative();
const percent = z.int().min(0).max(100);

/** The requests of clients in the last `spanMs`. `inputs/access-logs/request-window.ts` selects that time. */
export const requestCounts = z.strictObject({
  spanMs: count,
  requests: count,
  errors: count,
  /** The client networks with a request, and those with an error. Of many networks, only a sample counts. */
  networks: count,
  failingNetworks: count,
  /** The share of failed requests if each network has one vote, and the worst networks have none. */
  failedPercent: percent,
  /** The same without the worst ten seconds, which may be a restart. */
  lastingPercent: percent,
});
export type RequestCounts = Readonly<z.output<typeof requestCounts>>;

/** Why errors are only reported. `shared-log`: the log has no host names, and serves several names. `proxy`: its clients are a proxy or a CDN. */
const requestDoubt = z.enum(['shared-log', 'proxy']);
export type RequestDoubt = z.output<typeof requestDoubt>;

export const firstServerRequests = z.strictObject({ address, counts: requestCounts, doubt: requestDoubt.optional() });

/** A hash divides all client networks into so many groups. That lets an overwatch compare the same visitors, and identifies none. */
export const networkGroups = 128;
export const networkGroup = z
  .int()
  .min(0)
  .max(networkGroups - 1);

/** For each group with a request, the share of its requests that got a status below 400. */
export const successShares = z.array(z.tuple([networkGroup, percent]));
export type SuccessShares = Readonly<z.output<typeof successShares>>;

const successes = z.strictObject({
  /** Of the last seconds. */
  shares: successShares,
  /** The groups that had a success in the last minute in which any had one. */
  visitors: z.array(networkGroup),
  /** The share of their successes without the failures of the server. The rest are ordinary rejections, such as 404. */
  usualPercent: percent,
});
export type Successes = Readonly<z.output<typeof successes>>;

/**
 *     crawler       only networks that never get a page have the errors, while others get pages
 *     filtered      the log has never shown a success, so it may contain only the errors
 *     hanging       networks that got pages now only give up, after seconds
 *     unavailable   networks that got pages now get only 503
 */
export const requestFindings = ['crawler', 'filtered', 'hanging', 'unavailable'] as const;
export type RequestFinding = (typeof requestFindings)[number];

export const secondServerRequests = firstServerRequests.extend({
  finding: z.enum(requestFindings).optional(),
  /** With `hanging` and `unavailable`: the counts in which those requests are the errors. */
  unserved: requestCounts.optional(),
  /** Omitted: the log cannot show what the visitors of this name get, or the event is older than this field. */
  successes: successes.optional(),
});

/** The 20 seconds up to the last request that the application has failed, if the web server has passed some of these to another host. */
const passedRequests = z.strictObject({
  /** The other host has served so many. They are among the errors of the counts, although their clients had none. */
  served: count,
  /** So many requests have failed for their clients. */
  lost: count,
  /** The time since the other host has last served one. */
  agoMs: count,
});
export type PassedRequests = Readonly<z.output<typeof passedRequests>>;

export const serverRequests = secondServerRequests.extend({
  passed: passedRequests.optional(),
  /** Set if it has lately served a request that another host had passed to it. */
  servesPassed: z.literal(true).optional(),
});
export type ServerRequests = Readonly<z.output<typeof serverRequests>>;

export const requestsCounted = defineEvent({
  type: 'requests.counted',
  code: 32,
  meaning:
    'The requests and errors of clients in the access logs of the servers of a name. It is recorded only while many of them fail at a server, requests are passed between hosts, or a server is held, and shortly afterwards.',
  data: z.strictObject({ service: serviceName, servers: z.array(serverRequests) }),
  older: [
    { data: z.strictObject({ service: serviceName, servers: z.array(firstServerRequests) }), upcast: (data) => data },
    { data: z.strictObject({ service: serviceName, servers: z.array(secondServerRequests) }), upcast: (data) => data },
  ],
});
