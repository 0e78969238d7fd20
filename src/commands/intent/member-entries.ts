/** The entries that change the membership: of a join, of a removal, and those with which a node describes itself. Pure. */

import { isSame } from '../../base/plain-data.ts';
import { canonicalAddress, hostAddresses } from '../../base/values/addresses.ts';
import { joinHostPort, splitHostPort } from '../../base/values/host-port.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { entriesOf, isVoid } from '../../projections/intent/intent.ts';
import { toJson } from '../../projections/intent/intent-subjects.ts';
import {
  announcedAddressesOf,
  apiOf,
  certificatesOf,
  hasJoinPending,
  type Member,
  type MemberApi,
  type MemberValue,
  membersOf,
  ownAddressesIn,
  peerSettings,
  plannedAddressesOf,
  renewalsIn,
  retiredSeats,
  type Seat,
  storedMember,
} from '../../projections/intent/peers.ts';
import type { Configured } from './intent-values.ts';

export interface Self {
  readonly name: string;
  /** Of its certificate, then of the earlier ones, newest first. */
  readonly fingerprints: readonly string[];
  /** Whether it has received the entries of a peer since its start. */
  readonly hasMerged: boolean;
  /** Whether a peer has reported its removal. */
  readonly isRemoved: boolean;
  readonly api?: MemberApi | undefined;
}

export const isSelf = (member: Member, { fingerprints }: Self): boolean =>
  certificatesOf(member).some((each) => fingerprints.includes(each));

/** The member that has or had this certificate; undefined: it was removed. */
export const memberIn = (state: Configured, { fingerprint }: Pick<Seat, 'fingerprint'>): Member | undefined =>
  membersOf(state).find((member) => certificatesOf(member).includes(fingerprint));

/** Where peers reach this node. Undefined: it has no port for them, or listens on all addresses and names none. */
export function ownUrl(state: Configured, self: Self): string | undefined {
  const { overwatch } = state.configuration.configuration;
  const { listenAddress } = peerSettings(overwatch);
  if (listenAddress === undefined) return undefined;
  const { host, port = 0 } = splitHostPort(listenAddress);
  const urlAt = (address: string) => `https://${joinHostPort(address, port)}`;
  if (overwatch.nameserver_address !== undefined) return urlAt(overwatch.nameserver_address);
  const isWildcard = ['', '0.0.0.0', '::'].includes(canonicalAddress(host) ?? host);
  return membersOf(state).find((member) => isSelf(member, self))?.url ?? (isWildcard ? undefined : urlAt(host));
}

/** The first label that no member has or had, and no name of a zone. */
function freeNameserver(state: Configured, taken: readonly (string | undefined)[] = []): string {
  const { domains, aliases, zones, configuration } = state.configuration;
  const labels = new Set([...taken, ...[...retiredSeats(state.intent), ...membersOf(state)].map(({ nameserver }) => nameserver)]);
  const isUsed = (label: string) =>
    configuration.dns.zones.some(({ name: zone, records }) => {
      const host = `${label}.${zone}`;
      return (
        [domains, aliases, zones].some((names) => names.has(host)) || records.some(({ name }) => name === label || name === `${host}.`)
      );
    });
  let number = 1;
  // Before the first join, the zones already name ns1.
  while (labels.has(`ns${number}`) || (number > 1 && isUsed(`ns${number}`))) number += 1;
  return `ns${number}`;
}

function ownMember(state: Configured, self: Self, url: string, isWhole: boolean): Member {
  const known = membersOf(state).find((member) => isSelf(member, self));
  const addresses = [...ownAddressesIn(state.configuration.configuration.overwatch)];
  const [address] = addresses;
  // A stored entry may lack `addresses`. A start changes nothing that is shared, so the entry stays until a member has two addresses.
  const hasSecond = addresses.length > 1 || membersOf(state).some((member) => (member.addresses?.length ?? 0) > 1);
  const isAsBefore = known?.addresses === undefined && known?.address === address && known?.joining !== true;
  const ownList = address === undefined || (isAsBefore && !hasSecond) ? undefined : addresses;
  return {
    url,
    fingerprint: known?.fingerprint ?? (self.fingerprints[0] as string),
    name: self.name,
    nameserver: address && (known?.nameserver ?? freeNameserver(state)),
    address: isWhole ? address : known?.address,
    addresses: isWhole ? ownList : known?.addresses,
    joining: isWhole ? undefined : known?.joining,
    expected: isWhole ? undefined : known?.expected,
  };
}

function entriesFor(
  { fingerprint, url, name, nameserver, address, addresses, joining, expected }: Member,
  state: Configured,
): readonly IntentEntry[] {
  const value = toJson({ url, name, nameserver, address, addresses, joining, expected } satisfies MemberValue);
  const stored = storedMember(state.intent, fingerprint);
  return stored === null || isSame(stored, value) ? [] : [{ section: 'peer', name: fingerprint, value }];
}

/** What peers do not know about this node yet: a renewed certificate, its nameserver, its API, and the end of its join. Empty without peers. */
export function ownEntries(state: Configured, self: Self, isWhole: boolean): readonly IntentEntry[] {
  const members = membersOf(state);
  const [current, ...earlier] = self.fingerprints;
  if (current === undefined || members.length === 0) return [];
  const renewals = renewalsIn(state.intent);
  if (earlier.length > 0 && !renewals.has(current)) {
    const announced = earlier.flatMap((each) => renewals.get(each) ?? []);
    const [first = current, ...later] = new Set([...announced, ...self.fingerprints.toReversed()]);
    return [{ section: 'peer', name: first, setting: 'renewed', value: later }];
  }
  const known = members.find((member) => isSelf(member, self));
  const url = ownUrl(state, self);
  // Before a merge, it would not know the label that its inviter has reserved, or those that are taken.
  const takesLabel = self.hasMerged && state.configuration.configuration.overwatch.nameserver_address !== undefined;
  const describesItself = known?.nameserver !== undefined || known?.joining === true || takesLabel;
  if (!describesItself || url === undefined) return [];
  const own = ownMember(state, self, url, isWhole);
  return [...entriesFor(own, state), ...apiEntries(own, self, state)];
}

function apiEntries(own: Member, { api }: Self, { intent }: Configured): readonly IntentEntry[] {
  if (storedMember(intent, own.fingerprint) === null || isSame(apiOf(intent, own), api)) return [];
  // Null would win over every later value, and `config set-address` leaves a running node without a certificate for its address.
  return [{ section: 'peer', name: own.fingerprint, setting: 'api', value: toJson(api ?? {}) }];
}

/** Plans the move of a member. No plan is an empty list, because null would win over every later plan, as a removal does. */
export function plannedEntry({ intent }: Pick<Configured, 'intent'>, member: Member, addresses: readonly string[]): IntentEntry {
  const planOf = (to: readonly string[]) => toJson({ to, name: member.name });
  const previous = { value: planOf(plannedAddressesOf(intent, member) ?? []) };
  const value = toJson({
    to: addresses,
    from: plannedAddressesOf(intent, member) ?? announcedAddressesOf(intent, member),
    name: member.name,
  });
  return { section: 'peer', name: member.fingerprint, setting: 'planned', value, previous };
}

/** For the undo of a change whose plan a member has carried out. Otherwise its servers would return to addresses of no host. */
export function returnEntries(id: string, state: Configured): readonly IntentEntry[] {
  return membersOf(state).flatMap((member) => {
    const entries = entriesOf(state.intent, { section: 'peer', name: member.fingerprint });
    const plan = entries.find((entry) => entry.setting === 'planned' && entry.change.id === id && isVoid(entries, entry));
    const from = hostAddresses.safeParse(Object(plan?.value).from).data;
    return from === undefined || isSame(from, announcedAddressesOf(state.intent, member)) ? [] : plannedEntry(state, member, from);
  });
}

/**
 * For the joiner, for this node and for the peers of its file, so that every member learns of all others. In a `seat`, the joiner keeps the
 * label, its addresses and their planned move until it is whole, so that the name of the nameserver is never denied.
 */
export function joinEntries(
  state: Configured,
  self: Self,
  url: string,
  joiner: Member,
  seat?: Seat,
): { readonly entries: readonly IntentEntry[]; readonly nameserver: string | undefined } {
  const known = membersOf(state).find((member) => isSelf(member, self));
  // The first overwatch is a nameserver already.
  const own = ownMember(state, self, url, known === undefined || !hasJoinPending(known));
  const replaced = seat && memberIn(state, seat);
  const nameserver = seat === undefined ? own.nameserver && freeNameserver(state, [own.nameserver]) : seat.nameserver;
  const listed = membersOf(state).filter(
    (member) =>
      !isSelf(member, self) && member.fingerprint !== replaced?.fingerprint && storedMember(state.intent, member.fingerprint) === undefined,
  );
  const expected = nameserver === undefined ? undefined : joiner.expected;
  const seated: Member = { ...joiner, nameserver, address: replaced?.address, addresses: replaced?.addresses, joining: true, expected };
  const planned = replaced && plannedAddressesOf(state.intent, replaced);
  const entries = [seated, own, ...listed].flatMap((member) => entriesFor(member, state));
  return { entries: planned === undefined ? entries : [...entries, plannedEntry(state, seated, planned)], nameserver };
}

/** `current`: the certificate that the peer last presented, which it may not have announced. */
export function removalEntries(state: Configured, fingerprint: string, current: string): readonly IntentEntry[] {
  const all = new Set([fingerprint, current, ...(renewalsIn(state.intent).get(fingerprint) ?? [])]);
  const { nameserver: label, name } = memberIn(state, { fingerprint }) ?? {};
  return [
    ...Array.from(all, (each) => ({ section: 'peer', name: each, value: null })),
    ...(label === undefined ? [] : [{ section: 'peer', name: fingerprint, setting: 'nameserver', value: toJson({ to: label, name }) }]),
  ];
}
