/** Events about records in DNS zones of other providers, which publishers keep equal to the answers. */
import { z } from 'zod';
import { serviceName } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

const values = z.array(z.string().max(4_096)).max(1_000);

/** All records of one name and type. */
const changedRecordSet = z.strictObject({
  name: serviceName,
  type: z.enum(['A', 'AAAA']),
  /** Empty: the name had or has no such records. */
  before: values,
  after: values,
});

export const recordsPublished = defineEvent({
  type: 'records.published',
  code: 80,
  meaning: 'This node changed records in a zone of another provider.',
  data: z.strictObject({
    /** Name of the publisher, such as `cloudflare example.com`. */
    publisher: z.string().min(1).max(300),
    changes: z.array(changedRecordSet).min(1).max(1_000),
    /** Fencing token of the lease under which it wrote; null: it shares the zone with no other node. */
    token: z.int().nonnegative().nullable(),
  }),
});
