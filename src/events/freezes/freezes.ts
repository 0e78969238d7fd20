/** Events about freezes, during which health checks change no answer. They are the effects of shared intent. */

import { z } from 'zod';
import { serviceName, timestamp } from '../../base/values/scalars.ts';
import { healthStatuses, statusSources } from '../../base/values/vocabulary.ts';
import { defineEvent } from '../define-event.ts';

const reason = z.string().min(1).max(1_000);
/** Omitted: all services. */
const service = serviceName.optional();

export const freezeStarted = defineEvent({
  type: 'freeze.started',
  code: 115,
  meaning: 'Health checks do not change the answers of this name, or of any, until this time. It replaces an earlier freeze of the same.',
  data: z.strictObject({ service, reason, until: timestamp }),
});

export const freezeEnded = defineEvent({
  type: 'freeze.ended',
  code: 116,
  meaning: 'The freeze of this name, or that of all names, was ended before it expired.',
  data: z.strictObject({ service, reason: reason.nullable() }),
});

/** For checkpoints: the statuses that this node holds for a frozen service. */
export const serviceHolds = z.strictObject({
  service: serviceName,
  servers: z.array(
    z.strictObject({
      endpoint: z.string(),
      status: z.enum(healthStatuses),
      decidedBy: z.enum(statusSources),
      since: timestamp,
      causes: z.array(z.int().positive()),
      confirmed: z.boolean(),
      tenths: z.int(),
    }),
  ),
});
