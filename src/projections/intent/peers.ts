/**
 * The peers of an overwatch: those of its configuration file and those that joined, without the removed ones. An entry in the section
 * `peer` is named by a fingerprint. Its setting `renewed` lists the later certificates of that node, and outlasts a removal, so that the
 * removal of one certificate covers all.
 */
import { z } from 'zod';
import { memoize } from '../../base/memoize.ts';
import { address, hostAddresses, isSameFamily } from '../../base/values/addresses.ts';
import { sha256 } from '../../base/values/scalars.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Zone } from '../../events/settings/zones.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { entriesOf, type Intent, isVoid, wholeEntry } from './intent.ts';

/**
 * `nameserver`: its label in each zone, such as `ns2`. `joining`: its answers have not equalled those of its peers yet. Then the node removes
 * it, and sets `address`, that of the label. `addresses` has `address` and that of the other family; stored entries may lack the list.
 * `expected`: the addresses that `join` got. They are those of its host until then, and are in no zone.
 */
const memberValue = z.object({
  url: z.url(),
  name: z.string().optional(),
  nameserver: z
    .string()
    .regex(/^ns\d{1,4}$/)
    .optional(),
  address: address.optional(),
  addresses: hostAddresses.optional(),
  joining: z.literal(true).optional(),
  expected: hostAddresses.optional(),
});
export type MemberValue = z.output<typeof memberValue>;

export interface Member extends MemberValue {
  readonly fingerprint: string;
  /** The fingerprints of all its certificates, oldest first. Omitted: it has not renewed any. */
  readonly certificates?: readonly string[] | undefined;
  /** The URL in its entry, if the configuration file has another one. */
  readonly announcedUrl?: string | undefined;
}

export interface Membership {
  readonly configuration: ActiveConfiguration | undefined;
  readonly intent: Intent;
}

/** `dnssec.key_sync` is the earlier place of these settings, and applies only while DNSSEC is enabled. */
export function peerSettings({ peers = [], peer_address: address, dnssec }: Configuration['overwatch']): {
  readonly listenAddress: string | undefined;
  readonly peers: readonly Member[];
} {
  const keySync = dnssec.enabled ? dnssec.key_sync : undefined;
  return {
    listenAddress: address ?? keySync?.listen_address,
    peers: [...(keySync?.peers ?? []), ...peers].flatMap(({ url, fingerprint }) =>
      fingerprint === undefined ? [] : [{ url, fingerprint }],
    ),
  };
}

export const certificatesOf = ({ fingerprint, certificates }: Member): readonly string[] => certificates ?? [fingerprint];

/** A stored entry may lack `joining`, and only reserve the label. */
export const hasJoinPending = ({ joining, nameserver, address }: MemberValue): boolean =>
  joining === true || (nameserver !== undefined && address === undefined);

const renewedValue = z.array(sha256);

/** By fingerprint, all certificates of the same node, for those that have renewed one. */
export function renewalsIn(intent: Intent): ReadonlyMap<string, readonly string[]> {
  const renewals = new Map<string, readonly string[]>();
  for (const [first, entries] of intent.get('peer') ?? []) {
    const entry = entries.find(({ setting }) => setting === 'renewed');
    const renewed = entry && renewedValue.safeParse(entry.value).data;
    if (renewed !== undefined) for (const fingerprint of [first, ...renewed]) renewals.set(fingerprint, [first, ...renewed]);
  }
  return renewals;
}

const apiValue = z.object({ url: z.url(), certificate: z.string() });

/** Where clients reach the API of a member, and its self-signed certificate in PEM. */
export type MemberApi = z.output<typeof apiValue>;

/** The setting `api`. Undefined: the member has announced none. */
export function apiOf(intent: Intent, { fingerprint: name }: Member): MemberApi | undefined {
  return apiValue.safeParse(entriesOf(intent, { section: 'peer', name }).find(({ setting }) => setting === 'api')?.value).data;
}

const retiredValue = z.object({ to: z.string(), name: z.string().optional() });

/** The place of an overwatch, which a replacement takes over. `nameserver`: omitted if the zones list their nameservers. */
export interface Seat {
  readonly name: string;
  readonly fingerprint: string;
  readonly nameserver?: string | undefined;
}

/** The setting `nameserver` keeps the label of a removed member: the glue in the parent zone may still have its address. */
export function retiredSeats(intent: Intent): readonly Seat[] {
  return [...(intent.get('peer')?.values() ?? [])].flat().flatMap(({ name: fingerprint, setting, value }) => {
    const retired = setting === 'nameserver' ? retiredValue.safeParse(value).data : undefined;
    return retired === undefined ? [] : [{ name: retired.name ?? retired.to, fingerprint, nameserver: retired.to }];
  });
}

export const storedMember = (intent: Intent, name: string) => wholeEntry(entriesOf(intent, { section: 'peer', name }))?.value;

export function isRemoved(intent: Intent, fingerprint: string, renewals = renewalsIn(intent)): boolean {
  return (renewals.get(fingerprint) ?? [fingerprint]).some((each) => storedMember(intent, each) === null);
}

/** The members are listed for each request of a peer. */
const parsedMember = memoize((stored: object) => memberValue.safeParse(stored).data);

/** May contain this node itself. `url` is that of the file, if it has one. */
export function membersOf({ configuration, intent }: Membership): readonly Member[] {
  const listed = configuration === undefined ? [] : peerSettings(configuration.configuration.overwatch).peers;
  const joined = [...(intent.get('peer')?.keys() ?? [])].sort().flatMap((fingerprint) => {
    const stored = storedMember(intent, fingerprint);
    const value = typeof stored === 'object' && stored !== null ? parsedMember(stored) : undefined;
    return value === undefined ? [] : [{ ...value, fingerprint }];
  });
  const renewals = renewalsIn(intent);
  const members = new Map<string, Member>();
  for (const member of [...joined, ...listed]) {
    const certificates = renewals.get(member.fingerprint);
    const first = certificates?.[0] ?? member.fingerprint;
    if (isRemoved(intent, first, renewals)) continue;
    const announcedUrl = joined.find(({ fingerprint }) => (certificates ?? [first]).includes(fingerprint))?.url ?? member.url;
    const urls = { url: member.url, ...(announcedUrl !== member.url && { announcedUrl }) };
    members.set(first, { ...member, ...members.get(first), ...urls, ...(certificates && { certificates }) });
  }
  // Those of the file first, in its order.
  const place = ({ url }: Member) => listed.findIndex((each) => each.url === url) + 1 || listed.length + 1;
  return [...members.values()].sort((a, b) => place(a) - place(b));
}

/** The addresses of this node in its file. The first is that of the API, the peers and gossip. */
export function ownAddressesIn({
  nameserver_address: first,
  second_nameserver_address: second,
}: Configuration['overwatch']): readonly string[] {
  if (first === undefined) return [];
  return second === undefined ? [first] : [first, second];
}

/** In the order of the member's file. A member that is still joining has none, or those of the overwatch that it replaces. */
export function announcedAddressesOf(intent: Intent, { fingerprint }: Pick<Member, 'fingerprint'>): readonly string[] {
  const stored = storedMember(intent, fingerprint);
  const { address, addresses } = (typeof stored === 'object' && stored !== null && parsedMember(stored)) || {};
  return addresses ?? (address === undefined ? [] : [address]);
}

const plannedValue = z.object({ to: hostAddresses });

/** The setting `planned` has the addresses to which a member will move. The next announcement of that member ends the plan. */
export function plannedAddressesOf(intent: Intent, member: Pick<Member, 'fingerprint'>): readonly string[] | undefined {
  const entries = entriesOf(intent, { section: 'peer', name: member.fingerprint });
  const entry = entries.find(({ setting }) => setting === 'planned');
  const planned = entry === undefined || isVoid(entries, entry) ? undefined : plannedValue.safeParse(entry.value).data?.to;
  if (planned === undefined) return undefined;
  const announced = announcedAddressesOf(intent, member);
  const added = planned.filter((each) => !announced.includes(each));
  if (added.length === 0 && planned.length === announced.length) return undefined;
  const taken = membersOf({ configuration: undefined, intent }).flatMap((each) => announcedAddressesOf(intent, each));
  return added.some((each) => taken.includes(each)) ? undefined : planned;
}

/** Resolvers get a planned address before the move, so that they hold one that works afterwards. Nothing listens in a new family yet. */
function publishedAddressesOf(intent: Intent, member: Member): readonly string[] {
  const announced = announcedAddressesOf(intent, member);
  const planned = plannedAddressesOf(intent, member)?.filter((next) => announced.some((each) => isSameFamily(each, next))) ?? [];
  return [...new Set([...announced, ...planned])];
}

/** The addresses that members still have, but lose with their planned moves. */
export function leavingAddressesOf(state: Membership): readonly string[] {
  return membersOf(state).flatMap((member) => {
    const planned = plannedAddressesOf(state.intent, member);
    return planned === undefined ? [] : announcedAddressesOf(state.intent, member).filter((each) => !planned.includes(each));
  });
}

/** The zone whose nameservers an added zone shares. */
export function nameserverZoneOf(intent: Intent, name: string): string | undefined {
  const zone: unknown = Object(wholeEntry(entriesOf(intent, { section: 'zone', name }))?.value).nameservers_of;
  return typeof zone === 'string' ? zone : undefined;
}

/** The zone that contains the names `nsN` of a zone. A zone has its own if this node does not serve the shared ones. */
export function glueZoneOf({ configuration, intent }: Membership, name: string): string {
  const shared = nameserverZoneOf(intent, name);
  return shared !== undefined && configuration?.zones.has(shared) ? shared : name;
}

/** With `overwatch.nameserver_address`, the zones without `nameservers` get one for each member that answers. */
export function zonesWithNameservers(state: Membership): Zone[] {
  const { dns, overwatch } = state.configuration?.configuration ?? {};
  const own = overwatch === undefined ? [] : ownAddressesIn(overwatch);
  if (own.length === 0) return dns?.zones ?? [];
  const members = membersOf(state);
  const answering = members
    .flatMap((member) => {
      const { nameserver, address: first } = member;
      if (nameserver === undefined || first === undefined) return [];
      return publishedAddressesOf(state.intent, member).map((address) => ({ nameserver, address }));
    })
    .sort((a, b) => Number(a.nameserver.slice(2)) - Number(b.nameserver.slice(2)));
  const hosts = answering.length > 0 ? answering : own.map((address) => ({ nameserver: 'ns1', address }));
  return (dns?.zones ?? []).map((zone) =>
    zone.nameservers.length > 0
      ? zone
      : {
          ...zone,
          nameservers: hosts.map(({ nameserver, address }) => ({ name: `${nameserver}.${glueZoneOf(state, zone.name)}`, address })),
        },
  );
}
