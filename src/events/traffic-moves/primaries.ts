/** The events about a primary that health checks did not select. They are the effect of shared intent, or they follow a peer. */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { serviceName, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

const viewPrimaries = z.strictObject({
  /** For clients that may receive servers of these regions only; omitted: for the others. */
  allowed: z.array(z.string()).optional(),
  A: address.nullable(),
  AAAA: address.nullable(),
});

export type ViewPrimaries = z.output<typeof viewPrimaries>;

/** For checkpoints: chosen primaries that wait for their servers to become healthy. */
export const waitingChoice = z.strictObject({ primaries: z.array(viewPrimaries), until: timestamp });

export const primaryChosen = defineEvent({
  type: 'primary.chosen',
  code: 125,
  meaning: 'These servers become the primaries of a failover name once, if this node finds them healthy now or soon.',
  data: z.strictObject({ service: serviceName, primaries: z.array(viewPrimaries).min(1), reason: z.string().min(1).max(1_000) }),
});

export const holdEnded = defineEvent({
  type: 'hold.ended',
  code: 127,
  meaning:
    'A person declared an address repaired. A hold that had begun by then ends, and earlier errors and failed checks begin no other.',
  data: z.strictObject({ service: serviceName, address, repairedAt: timestamp }),
});

const primaries = viewPrimaries.omit({ allowed: true });

const takeover = z.strictObject({
  /** The number of takeovers since the last choice, with this one. */
  generation: z.int().positive(),
  from: primaries,
  to: primaries,
  /** Whether peers have voted on the failure of the predecessor. */
  isConfirmed: z.boolean(),
  at: timestamp,
});
export type Takeover = z.output<typeof takeover>;

export const takeoversMax = 8;

/** The latest takeovers of one view of a name with `failback: manual`, oldest first. */
export const viewTakeovers = z.strictObject({
  service: serviceName,
  allowed: viewPrimaries.shape.allowed,
  /** The id of the change with the last choice of a primary; empty: there was none. */
  after: z.string().max(64),
  takeovers: z.array(takeover).min(1).max(takeoversMax),
});
export type ViewTakeovers = z.output<typeof viewTakeovers>;

export const takeoversAdopted = defineEvent({
  type: 'takeovers.adopted',
  code: 126,
  meaning: 'The takeovers of a peer replace those of this node, unless a person has chosen a primary meanwhile.',
  data: viewTakeovers.extend({
    peer: z.string(),
    /** The new primaries. Omitted: this node has the same ones already. */
    primaries: primaries.optional(),
  }),
});
