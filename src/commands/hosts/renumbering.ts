/**
 * Finds which address of a host becomes which, for each family.
 *
 *     the host has the family   the command has it   the same machine        a new machine
 *     yes                       yes                  the address changes     the same
 *     no                        yes                  the address is added    the same
 *     yes                       no                   the address stays       the address is removed
 */
import { closestMatch } from '../../base/closest-match.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { families, familyOf } from '../../projections/answers/address-family.ts';
import { isAddressInUse } from '../../projections/hosts/host-contents.ts';
import { findHost, hostsOf, hostWith, isOneMachine, type NamedHost } from '../../projections/hosts/hosts.ts';
import type { State } from '../../projections/state.ts';
import { isRejection, type Rejection } from '../command.ts';
import type { ChangeHost } from './host-commands.ts';

/** null: the host has no address of that family before, or afterwards. */
export interface AddressChange {
  readonly from: string | null;
  readonly to: string | null;
}

export interface Renumbering {
  readonly host: NamedHost;
  /** Empty: the host has these addresses already. */
  readonly changes: readonly AddressChange[];
  /** The other host that has the new addresses. */
  readonly successor: NamedHost | undefined;
}

export function renumberingOf({ host: word, to, isNewMachine }: ChangeHost, state: State): Renumbering | Rejection {
  const hosts = hostsOf(state);
  const host = findHost(hosts, word) ?? loneAddress(word, state) ?? unknownHostName(word, hosts);
  if (isRejection(host)) return host;
  const wanted = newAddresses(to, hosts);
  if (isRejection(wanted)) return wanted;
  const successor = hosts.find((other) => other !== host && other.addresses.some((address) => wanted.includes(address)));
  if (!isNewMachine && successor !== undefined && runsNode(host) && runsNode(successor)) {
    const replace = shellCommand`opengslb hosts replace ${host.name} ${successor.name}`;
    return invalid(`${successor.name} has that address`, `correct the address, or let that host take over with "${replace}"`);
  }
  const changes: AddressChange[] = [];
  for (const family of families) {
    const next = wanted.find((address) => familyOf(address) === family) ?? null;
    if (next === null && !isNewMachine) continue;
    const present = host.addresses.filter((address) => familyOf(address) === family && address !== next);
    const [from = null, ...others] = present.includes(word) ? [word] : present;
    if (others.length > 0)
      return invalid(`${host.name} has several addresses of one family: ${present.join(', ')}`, 'name the old address instead of the host');
    if (from !== null || (next !== null && !host.addresses.includes(next))) changes.push({ from, to: next });
  }
  return { host, changes, successor };
}

/** The addresses after the changes. */
export function renumbered(addresses: readonly string[], changes: readonly AddressChange[]): readonly string[] {
  const added = changes.flatMap(({ from, to }) => (from === null && to !== null ? to : []));
  return [...addresses.flatMap((address) => successorOf(address, changes) ?? []), ...added];
}

/** null: the address is removed. */
export function successorOf(address: string, changes: readonly AddressChange[]): string | null {
  const change = changes.find(({ from }) => from === canonicalAddress(address));
  return change === undefined ? address : change.to;
}

export const oldAddresses = ({ changes }: Renumbering): readonly string[] => changes.flatMap(({ from }) => from ?? []);

const runsNode = ({ overwatch, agents }: NamedHost): boolean => overwatch !== undefined || agents.length > 0;

/** An address of a larger site, or one that only records have, is a host by itself. */
export function loneAddress(address: string, state: State): NamedHost | undefined {
  return isAddressInUse(state, address) ? hostWith(address, [address]) : undefined;
}

function newAddresses(words: readonly string[], hosts: readonly NamedHost[]): readonly string[] | Rejection {
  const addresses: string[] = [];
  for (const word of words) {
    const found = canonicalAddress(word) === undefined ? findHost(hosts, word)?.addresses : [word];
    if (found === undefined) return unknownHostName(word, hosts);
    addresses.push(...found);
  }
  if (isOneMachine(addresses)) return addresses;
  return invalid(`${addresses.join(', ')} has several addresses of one family`, 'give at most one IPv4 and one IPv6 address');
}

export function unknownHostName(word: string, hosts: readonly NamedHost[]): Rejection {
  const nearest = closestMatch(
    word,
    hosts.flatMap(({ name, addresses }) => [name, ...addresses]),
  );
  return {
    rejected: 'unknown-host',
    error: `there is no host ${word}${nearest === undefined ? '' : `; the nearest is ${nearest}`}`,
    remedy: 'list the hosts with "opengslb hosts list", or give IP addresses; "add" names a new host by NAME=ADDRESS',
  };
}

const invalid = (error: string, remedy: string): Rejection => ({ rejected: 'configuration-inconsistent', error, remedy });
