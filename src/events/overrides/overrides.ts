/** Events about overrides, which people and tools set independently of health checks. */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { port, serviceName, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

/** Target of an override. Without a port it applies to all ports of the address in that service. */
const target = { service: serviceName, address, port: port.nullable() };

/** Source of the override: a human override has precedence over a tool override. */
const authority = z.enum(['human', 'tool']);

export const overrideSet = defineEvent({
  type: 'override.set',
  code: 30,
  meaning: 'An override set the status of this server until it is cleared or expires.',
  data: z.strictObject({
    ...target,
    action: z.enum(['up', 'down', 'drain']),
    reason: z.string().min(1).max(1000),
    authority,
    /** Expiry time; null: never. */
    until: timestamp.nullable(),
  }),
});

export const overrideCleared = defineEvent({
  type: 'override.cleared',
  code: 31,
  meaning: 'An override of this server was cleared before it expired.',
  data: z.strictObject({ ...target, authority, reason: z.string().max(1000).nullable() }),
});
