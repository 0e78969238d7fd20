/** The event about a primary that health checks did not select. It is the effect of shared intent, or it follows a peer. */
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
  meaning: 'These servers become the primaries of a failover service once, if this node finds them healthy now or soon.',
  data: z.strictObject({ service: serviceName, primaries: z.array(viewPrimaries).min(1), reason: z.string().min(1).max(1_000) }),
});
