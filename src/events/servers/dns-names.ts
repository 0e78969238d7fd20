/** Events about the DNS names that the configuration lists as servers. The servers themselves have their own events. */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { domainName } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

export const dnsNameFields = {
  name: domainName,
  /** Sorted as text. */
  addresses: z.array(address).min(1),
  /** Whether lookups return a different part of the addresses each time. Default: false. */
  rotates: z.literal(true).optional(),
};

/** The peer whose lookup has replaced a failed one of this node. Default: none. */
export const lookupPeer = z.string().optional();

export const dnsNameResolved = defineEvent({
  type: 'dns_name.resolved',
  code: 13,
  meaning:
    'The DNS name of a server has other addresses than before, or has begun or ceased to rotate. Lookups with the same result or without any are not recorded.',
  data: z.strictObject({ ...dnsNameFields, peer: lookupPeer }),
  older: [{ data: z.strictObject(dnsNameFields), upcast: (data: never) => data }],
});
