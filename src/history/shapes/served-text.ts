/** What is served for a name in words, if it is not the plain answer: its records at a provider, or a short TTL. The dashboard shows them too. */
import { lagText } from '../../projections/provider/lag-text.ts';
import type { ServedRecords } from './served-records.ts';

type Shown = Readonly<Pick<ServedRecords, 'proxied' | 'writer' | 'error' | 'rejected' | 'unowned'>> &
  Readonly<Partial<Record<'addresses' | 'instead' | 'wanted' | 'held' | 'cut_off', readonly string[] | null | undefined>>> & {
    readonly nameservers?: readonly Readonly<{ name: string; addresses: readonly string[]; owned: boolean }>[] | undefined;
    readonly unknown_nameservers?: Readonly<ServedRecords['unknown_nameservers']>;
  };

export function servedAddressesText({ addresses, instead, proxied, error, rejected, nameservers = [] }: Shown): string {
  const list = addresses ? addresses.join(' ') || instead?.join(', ') || 'no address' : 'unknown';
  const others = nameservers.flatMap(({ name, addresses: own }) =>
    String(own) === String(addresses) ? [] : `, but ${own.join(' ') || 'no address'} from ${name}`,
  );
  return `${list}${proxied ? ' (proxied)' : ''}${addresses && error !== undefined && !rejected ? ' (last known)' : ''}${others.join('')}`;
}

export const servedTtlText = ({ addresses, ttl }: Pick<Shown, 'addresses'> & Pick<ServedRecords, 'ttl'>): string =>
  addresses ? `${ttl} s` : 'unknown';

/** All that differs from the usual case. */
export function servedNotes(shown: Shown): readonly string[] {
  const { addresses, wanted, held, cut_off: hosts, error, rejected, unowned, nameservers = [], unknown_nameservers: unknown = [] } = shown;
  const lack = wanted?.every((address) => addresses?.includes(address)) ? 'should be only' : 'not written yet';
  return [
    ...(wanted ? [`${addresses ? lack : 'should be'}: ${wanted.join(' ')}`] : []),
    ...(unowned ? ['not taken over yet, so it has no failover: the zone lacks its ownership record'] : []),
    ...nameservers.map(({ name, addresses: own, owned }) => `nameserver ${lagText({ nameserver: name, addresses: own, isOwned: owned })}`),
    ...unknown.map(({ name, reason }) => `nameserver ${name} is unknown, because ${reason}`),
    ...(held ? [`held out until its host has been back on the network for five minutes: ${held.join(' ')}`] : []),
    ...(hosts ? [`all working addresses are published, because ${hosts.join(' and ')} are or were cut off from each other`] : []),
    ...(error === undefined ? [] : [`${rejected ? 'the provider rejects a change' : 'requests to the provider fail'}: ${error}`]),
  ];
}

/** `ttl`: the full one. */
export const doubtText = (ttl: number, doubt: { readonly ttl: number; readonly addresses: readonly string[] }): string =>
  `the newest check of ${doubt.addresses.join(', ')} has failed, so the TTL is ${doubt.ttl} s instead of ${ttl} s`;
