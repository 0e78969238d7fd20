/** Events with the results of health checks, by this node and by its vantage points. The health status is derived from several of them. */

import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { port, serviceName, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { healthCheck } from '../settings/health-check.ts';
import { vantagePointsMax } from '../settings/vantage-points.ts';

/**
 * Duration of a phase in microseconds; null if the phase did not run. For a failed phase: the time until the failure.
 */
const phase = z.int().nonnegative().nullable();

export const validationRecorded = defineEvent({
  type: 'validation.recorded',
  code: 20,
  meaning: 'Result of a health check of a server by the overwatch.',
  data: z.strictObject({
    service: serviceName,
    address,
    port,
    ok: z.boolean(),
    /** HTTP status; null if there was none. */
    status: z.int().min(100).max(999).nullable(),
    /** Reason of a failure, as a short sentence; null if the check succeeded. */
    error: z.string().max(200).nullable(),
    dnsUs: phase,
    connectUs: phase,
    tlsUs: phase,
    firstByteUs: phase,
    /** Total duration of the phases, including reading the body if one is expected. */
    totalUs: z.int().nonnegative(),
  }),
});

/** Values of `error` when a peer abstains from a vote. Must never change. */
export const abstentions = {
  blind: 'it reaches no server of the name',
  ownHost: 'its check passes on the host of the server',
  bypass: 'its check bypasses the load balancer',
} as const;

/** The result of the check of one vantage point or peer. */
const vote = z.strictObject({
  /** `name` of the vantage point. */
  site: z.string().min(1).max(100),
  /** null: no vote, for example because the vantage point is unreachable. */
  ok: z.boolean().nullable(),
  /** Why the check failed, or why there is no vote; null if it succeeded. */
  error: z.string().max(200).nullable(),
});
export type Vote = z.output<typeof vote>;

export const voteRecorded = defineEvent({
  type: 'vote.recorded',
  code: 21,
  meaning: 'The vantage points, or the peers, repeated a failed health check of a server. One vote of each.',
  data: z.strictObject({ service: serviceName, address, port, votes: z.array(vote).max(vantagePointsMax) }),
});

const peerNames = z.array(z.string());

export const peersReported = defineEvent({
  type: 'peers.reported',
  code: 24,
  meaning: 'What the checks of peers find for a name of which no server passes here. It replaces their earlier reports.',
  data: z.strictObject({
    service: serviceName,
    /** With the names of the peers whose checks pass and fail. Empty: no peer sees the name. */
    addresses: z.array(z.strictObject({ address, passes: peerNames, fails: peerNames })),
  }),
});

export const balancerReported = defineEvent({
  type: 'balancer.reported',
  code: 25,
  meaning: 'Peers began or ceased to report the failure of a load balancer that the checks of this overwatch bypass inside its cluster.',
  data: z.strictObject({
    service: serviceName,
    address,
    port,
    /** The peers whose checks fail. Empty: the checks of one pass, or none has had a result for a minute. */
    fails: peerNames,
  }),
});

export const checkTried = defineEvent({
  type: 'check.tried',
  code: 22,
  meaning: 'A changed health check of a server ran beside the old one, and had another result than before.',
  data: z.strictObject({
    service: serviceName,
    address,
    port,
    /** Position of the event that changed the check. */
    changedBy: z.int().positive(),
    /** Why the new check failed; null if it passed. */
    error: validationRecorded.data.shape.error,
  }),
});

/** In a checkpoint: a changed check of a server that has not passed yet. */
export const pendingCheck = checkTried.data.omit({ changedBy: true }).extend({
  region: z.string(),
  /** What the old check was made of: the settings of the region with those of the domain, and those of the server. */
  old: z.strictObject({ ofRegion: healthCheck, own: healthCheck.optional(), host: z.string().optional(), timeoutMs: z.int() }),
  /** A digest of what the new check changes. */
  difference: z.string(),
  /** The event that changed the check. */
  position: checkTried.data.shape.changedBy,
  at: timestamp,
});
export type PendingCheck = Readonly<z.output<typeof pendingCheck>>;

export const checkForced = defineEvent({
  type: 'check.forced',
  code: 23,
  meaning: 'A forced change put the new health checks of these names in a region into effect, without proof.',
  data: z.strictObject({ region: z.string(), services: z.array(serviceName) }),
});

const firstNameCheckTried = z.strictObject({
  region: z.string(),
  services: z.array(serviceName),
  /** The `host` of the check, which it sends with the port. Omitted: each load-balanced name itself. */
  host: z.string().optional(),
  /** Why the check by name failed; null if it passed. */
  error: validationRecorded.data.shape.error,
});

export const nameCheckTried = defineEvent({
  type: 'name_check.tried',
  code: 33,
  meaning: 'For these names, the check by name began to pass, or failed while the plain request passed: in a region, or on one server.',
  data: firstNameCheckTried.extend({
    /** It is set for a result after the first pass in the region. Such a result concerns only this server. */
    server: z.strictObject({ address, port }).optional(),
  }),
  older: [{ data: firstNameCheckTried, upcast: (data: never) => data }],
});

export const firstNameCheck = firstNameCheckTried
  .omit({ services: true })
  .extend({ service: serviceName, host: z.string(), at: timestamp });

/** A server that responds to the check by name with a status below 500 since `at`, although its region has passed. */
const lapse = z.strictObject({ address, port, error: z.string().max(200), at: timestamp });
export type Lapse = Readonly<z.output<typeof lapse>>;

/** In a checkpoint: the check by name of a service in a region. `at`: the time of its first result. */
export const nameCheck = firstNameCheck.extend({ lapses: z.array(lapse).optional() });
export type NameCheck = Readonly<z.output<typeof nameCheck>>;
