/** The event about the target of an ALIAS record, and its form in a checkpoint. */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { domainName, serviceName, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { lookupPeer } from '../servers/dns-names.ts';

const fields = {
  name: domainName,
  /** Those that are answered, sorted as text. */
  addresses: z.array(address),
  /** Whether lookups return a different part of the addresses each time. Only older events have it. */
  rotates: z.literal(true).optional(),
};
const reason = z.string().max(300);
/** While the target has no address: those that its aliases had before they got this target. */
const inherited = z.array(z.strictObject({ owner: serviceName, addresses: fields.addresses })).optional();

const version1 = z.strictObject({
  ...fields,
  problem: reason.optional(),
  /** Whether the resolver has denied that the name has a usable address, since the last lookup with one. Default: false. */
  isMissing: z.literal(true).optional(),
});

export const aliasResolved = defineEvent({
  type: 'alias.resolved',
  code: 15,
  meaning:
    'The target of an ALIAS record has other addresses, or its lookups have begun or ceased to fail. Without addresses and a problem, no alias has this target any more.',
  data: version1.extend({ peer: lookupPeer, inherited }),
  older: [{ data: version1, upcast: (data: never) => data }],
});

export const restatedAliasTarget = z.strictObject({
  ...fields,
  problem: z.strictObject({ reason, since: timestamp }).optional(),
  missingSince: timestamp.optional(),
  inherited,
  position: z.int().positive(),
});
