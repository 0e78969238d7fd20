/** Events about drains of addresses. They are the effects of shared intent. */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { port, serviceName, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

const drain = {
  address,
  /** null: all ports, also later ones. */
  port: port.nullable(),
  /** Omitted: all names, also later ones. */
  service: serviceName.optional(),
  /** A person and a tool each have their own drain, so that a tool never ends that of a person. */
  authority: z.enum(['human', 'tool']),
  reason: z.string().min(1).max(1_000),
};

export const addressDrained = defineEvent({
  type: 'address.drained',
  code: 130,
  meaning: 'The servers at this address drain, also those that are added later, until the drain is ended or expires.',
  /** `until`: the expiry time; null: never. */
  data: z.strictObject({ ...drain, until: timestamp.nullable() }),
});

export const addressUndrained = defineEvent({
  type: 'address.undrained',
  code: 131,
  meaning: 'A drain of this address was ended before it expired.',
  data: z.strictObject(drain),
});
