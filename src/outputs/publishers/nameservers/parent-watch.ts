/**
 * Notices that the parent sends resolvers to other nameservers than those of the provider. The provider then still accepts every write.
 * A check asks one server of the parent, and the delegated nameservers only if none of them is known.
 *
 *     the parent                                                          result
 *     cannot be found or asked                                            the last one stays
 *     lists a nameserver of the provider, or one that serves its NS set   delegated; all that it lists are watched
 *     lists none or others, and the zone is internal                      nothing
 *     lists none, and has listed some since the start                     moved
 *     lists others, and one serves another NS set or is lame              moved
 *     lists others, and they are silent                                   the last one stays
 *
 * A zone is internal if it was not seen delegated, its names have only private addresses, and the resolver of this host returns its NS set.
 */

import { isLoopback } from '../../../commands/settings/listen-host.ts';
import {
  foundAddresses,
  lookUpNameservers,
  type ObserveOptions,
  observeNameserver,
  referralOf,
  withQueries,
} from '../../../dns/delegation/observe.ts';
import type { Nameserver } from '../../../dns/delegation/own-zones.ts';
import { type ConfiguredParents, findParent } from '../../../dns/dnssec/keys/parent-check.ts';
import { queryServer } from '../../../dns/resolution/query-server.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import { firstThree } from '../../../projections/problems/words.ts';
import type { PublisherProblem } from '../publisher-status.ts';
import type { FoundRecords } from '../records/record-target.ts';
import { addressesToAsk, isPublic } from './ask-nameserver.ts';

const limits = {
  everyMs: 600_000,
  /** While the zone has moved, so that a repair is seen soon. */
  movedEveryMs: 60_000,
  checkMs: 25_000,
  /** Servers of the parent, and delegated nameservers, that one check asks. */
  serversMax: 3,
} as const;

export interface Delegation {
  /** The host names that the parent lists. Empty: they are unknown, or the zone is internal. */
  readonly nameservers: readonly string[];
  readonly moved: PublisherProblem | undefined;
}

export interface ParentWatch {
  /** Begins a check if one is due. `nameservers`: those of the provider. */
  tick(found: FoundRecords, nameservers: readonly string[], signal: AbortSignal): void;
  current(): Delegation;
}

export interface ParentWatchOptions {
  readonly zone: string;
  readonly owner: string;
  readonly clock: Pick<Clock, 'now'>;
  readonly parents: () => ConfiguredParents;
}

interface CheckedZone {
  readonly name: string;
  /** With the addresses that the zone itself has for them. */
  readonly nameservers: readonly Nameserver[];
  readonly isPrivate: boolean;
  readonly wasDelegated: boolean;
}

const nothing: Delegation = { nameservers: [], moved: undefined };

export function watchParent(host: Host, { zone, owner, clock, parents }: ParentWatchOptions): ParentWatch {
  let delegation = nothing;
  let wasDelegated = false;
  let nextAt = 0;
  let checked: FoundRecords | undefined;
  return {
    current: () => delegation,
    tick(found, names, signal) {
      if (clock.now() < nextAt || found === checked) return;
      checked = found;
      const published = found.sets.flatMap((set) => (set.owner === owner ? set.values : []));
      // A demo or a test has its servers on loopback, and must send nothing to the real parent of its zone.
      if (published.every(isLoopback) || names.length === 0 || found.listing?.isPartial) {
        delegation = nothing;
        return;
      }
      nextAt = Infinity;
      const nameservers = names.map((name) => ({ name, addresses: found.sets.flatMap((set) => (set.name === name ? set.values : [])) }));
      const own = { name: zone, nameservers, isPrivate: !published.some(isPublic), wasDelegated };
      void withQueries(host, parents(), limits.checkMs, signal, (options) => checkDelegation(host, own, options)).then((result) => {
        delegation = result ?? delegation;
        wasDelegated ||= delegation.nameservers.length > 0 && delegation.moved === undefined;
        nextAt = clock.now() + (delegation.moved === undefined ? limits.everyMs : limits.movedEveryMs);
      });
    },
  };
}

/** A nameserver within the zone can move and keep its name. */
function isSameServer(one: Nameserver, other: Nameserver): boolean {
  const lacksAddresses = one.addresses.length === 0 || other.addresses.length === 0;
  return lacksAddresses ? one.name === other.name : one.addresses.some((address) => other.addresses.includes(address));
}

/** Implements the table above. Undefined: the last result stays. It never rejects. */
async function checkDelegation(host: Host, zone: CheckedZone, options: ObserveOptions): Promise<Delegation | undefined> {
  const listed = await listedByParent(host, zone.name, options);
  if (listed === undefined) return undefined;
  if (listed.length === 0) return zone.wasDelegated ? { nameservers: [], moved: undelegated(zone.name) } : nothing;
  const nameservers = listed.map(({ name }) => name);
  const hasOwn = (some: readonly Nameserver[]): boolean => some.some((one) => zone.nameservers.some((own) => isSameServer(one, own)));
  if (hasOwn(listed)) return { nameservers, moved: undefined };
  const asked = listed.slice(0, limits.serversMax);
  const lookups = await lookUpNameservers(zone.name, asked, options.resolver);
  const addresses = asked.flatMap(({ name, addresses: glue }) => addressesToAsk([...glue, ...foundAddresses(lookups, name)]));
  const served = await Promise.all(addresses.map((address) => observeNameserver(host, address, zone.name, false, options.signal)));
  if (served.some((each) => 'nameservers' in each && hasOwn(each.nameservers))) return { nameservers, moved: undefined };
  if (served.every((each) => 'failure' in each)) return undefined;
  if (zone.isPrivate && !zone.wasDelegated) {
    const resolved = await options.resolver.resolveNs(zone.name).catch(() => []);
    if (hasOwn(resolved.map((name) => ({ name: name.toLowerCase(), addresses: [] })))) return nothing;
  }
  return { nameservers, moved: movedTo(zone, nameservers) };
}

/** Undefined: no server of the parent has responded. */
async function listedByParent(
  host: Host,
  zone: string,
  { parents, resolver, signal }: ObserveOptions,
): Promise<readonly Nameserver[] | undefined> {
  const parent = await findParent(zone, parents, resolver).catch(() => undefined);
  for (const server of (parent?.servers ?? []).slice(0, limits.serversMax).flatMap(({ addresses }) => addresses.slice(0, 2))) {
    const response = await queryServer(host, server, { type: 'NS', name: zone }, { signal, attempts: 1 });
    const referral = 'failure' in response ? response : referralOf(response, zone);
    if (!('failure' in referral)) return referral.nameservers;
  }
  return undefined;
}

const undelegated = (zone: string): PublisherProblem => ({
  message: `the zone ${zone} is no longer delegated by its parent, so clients do not get the records that opengslb writes`,
  remedy: 'check at your registrar that the domain has not expired, and that it has its nameservers',
});

const movedTo = ({ name: zone, nameservers }: CheckedZone, listed: readonly string[]): PublisherProblem => ({
  message: `the zone ${zone} has moved: its parent delegates it to ${firstThree(listed)}, so clients do not get the records that opengslb writes`,
  remedy: `delegate it to ${firstThree(nameservers.map(({ name }) => name))} again at your registrar, or set up the failover at the new provider`,
});
