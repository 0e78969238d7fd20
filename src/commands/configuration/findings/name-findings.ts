/** The names that a change removes, hides or delegates. */

import { closestMatch } from '../../../base/closest-match.ts';
import { itemsOnlyIn } from '../../../base/lists.ts';
import { isSame } from '../../../base/plain-data.ts';
import { type AliasSource, aliasRecordsOf } from '../../../projections/configuration/alias-records.ts';
import { namesOf } from '../../../projections/configuration/configuration.ts';
import { closestZoneName } from '../../../projections/configuration/record-sets.ts';
import { answeringWildcard, hiddenNames } from '../../settings/hidden-names.ts';
import { ancestorsOf } from '../../settings/zones.ts';
import {
  affectedOwners,
  type ComparedZones,
  type Finding,
  hasOwnAddress,
  hasRecords,
  isLoadBalanced,
  lacksAddress,
  ownersIn,
  recordsOfType,
  staticRecordsAt,
  type ZoneChange,
} from '../compared-zones.ts';
import { hiddenText } from '../wildcard-guard.ts';
import { listed } from '../zones.ts';

const balancedNames = ({ active }: ComparedZones): readonly string[] => active.configuration.domains.flatMap(namesOf);

/** Those of one side that the other may lack. */
const balancedNamesOnlyIn = (one: ComparedZones, other: ComparedZones): readonly string[] =>
  itemsOnlyIn(one.active.configuration.domains, other.active.configuration.domains).flatMap(namesOf);

/** `isOfFile`: a file that lacks `records` looks the same, whereas a command names the records that it removes. */
export function* emptiedZones({ before, after }: ZoneChange, isOfFile: boolean): Iterable<Finding> {
  const empty = new Set(after.active.configuration.dns.zones.flatMap(({ name, records }) => (records.length === 0 ? [name] : [])));
  for (const { name, records } of isOfFile ? before.active.configuration.dns.zones : []) {
    if (records.length === 0 || !empty.has(name)) continue;
    const message = `the file has no records for the zone ${name}, so all its static records are removed (${records.length})`;
    const remedy = 'add its records to the file, or leave the zone out of a file for apply';
    yield { kind: 'emptied-zone', name, message, remedy, queried: [], isGuarded: true };
  }
}

/** A form or a zone file appends the zone to a name that does not end with it, and so also to a full name with a slip. */
export function* mistypedZones({ before, after, owners }: ZoneChange): Iterable<Finding> {
  for (const name of owners) {
    const zone = closestZoneName(after.active.zones, name) ?? name;
    const [labels, count] = [name.split('.'), zone.split('.').length];
    const typed = labels.slice(-2 * count, -count).join('.');
    if (count < 2 || labels.length < 2 * count || typed === zone || closestMatch(typed, [zone]) === undefined) continue;
    if (hasRecords(before, name) || !hasRecords(after, name)) continue;
    const message = `${name} contains ${typed}, which looks like a slip for its zone ${zone}`;
    yield { kind: 'wrong-value', name, message, remedy: `write ${[...labels.slice(0, -2 * count), zone].join('.')}`, isGuarded: false };
  }
}

export function* removedNames({ before, after, owners }: ZoneChange): Iterable<Finding> {
  const removed = (name: string, what: string): Finding => ({
    kind: 'removed-name',
    name,
    message: `${name} ${what}`,
    remedy: 'keep it if clients need it',
    queried: [name],
    isGuarded: false,
  });
  for (const name of balancedNamesOnlyIn(before, after))
    if (!isLoadBalanced(after, name)) yield removed(name, hasOwnAddress(after, name) ? 'is no longer load-balanced' : 'is removed');
  for (const owner of owners) {
    if (isLoadBalanced(before, owner) || hasOwnAddress(after, owner) || !hasRecords(before, owner)) continue;
    if (!hasRecords(after, owner)) yield removed(owner, 'is removed');
    else if (hasOwnAddress(before, owner)) yield removed(owner, 'loses its addresses');
  }
}

/** Guarded if the name had an address here. Names with an underscore and reverse names are aliases of other data, such as DKIM keys. */
export function* danglingCnames(change: ZoneChange): Iterable<Finding> {
  const { before, after } = change;
  for (const name of affectedOwners(change, 'CNAME')) {
    const [record] = recordsOfType(after, name, 'CNAME');
    if (record === undefined || isLoadBalanced(after, record.target)) continue;
    if (/(?:^|\.)_|\.(?:in-addr|ip6)\.arpa$/.test(name) || !lacksAddress(after, name)) continue;
    const hadAddress = closestZoneName(before.active.zones, name) !== undefined && !lacksAddress(before, name);
    if (!hadAddress && isSame(recordsOfType(before, name, 'CNAME')[0], record)) continue;
    const message = `${name} is an alias of ${record.target}, which has no address after this change`;
    const remedy = `correct the CNAME record, or give ${record.target} an address`;
    yield { kind: 'dangling-cname', name, message, remedy, queried: [name], isGuarded: hadAddress };
  }
}

function danglingReason(source: AliasSource | undefined): string | undefined {
  if (source?.kind === 'none') return `: ${source.reason}`;
  if (source?.kind !== 'lookup' || !source.isMissingHere) return undefined;
  return `, unless another provider serves the target: ${source.name} has no address in its zone here`;
}

/** Only a target in the zones of this node is known before the change. */
export function* danglingAliases({ before, after }: ZoneChange): Iterable<Finding> {
  for (const { owner: name, target, source } of aliasRecordsOf(after.active).values()) {
    const old = aliasRecordsOf(before.active).get(name)?.source;
    const reason = danglingReason(source);
    if (reason === undefined || isSame(source, old)) continue;
    const message = `${name} is an alias of ${target}, and gets SERVFAIL after this change${reason}`;
    const remedy = `correct the ALIAS record, or give ${target} an address`;
    yield {
      kind: 'dangling-cname',
      name,
      message,
      remedy,
      queried: [name],
      isGuarded: danglingReason(old) === undefined && hasOwnAddress(before, name),
    };
  }
}

/** A delegation is guarded if the zone answered for names in it. The addresses of its own nameservers remain as glue. */
export function* delegations({ before, after, owners }: ZoneChange): Iterable<Finding> {
  const targetsAt = (zones: ComparedZones, owner: string) =>
    recordsOfType(zones, owner, 'NS')
      .map(({ target }) => target)
      .sort();
  const cuts = new Map(
    owners.flatMap((owner) => {
      const targets = targetsAt(after, owner);
      return targets.length === 0 || isSame(targets, targetsAt(before, owner)) ? [] : [[owner, targets] as const];
    }),
  );
  const newCuts = new Set([...cuts.keys()].filter((cut) => targetsAt(before, cut).length === 0));
  const hidden = new Map<string, string[]>();
  const [suffix = ''] = newCuts.size === 1 ? newCuts : [];
  const all = newCuts.size === 0 ? [] : [...balancedNames(before), ...ownersIn(before, () => true)];
  for (const name of new Set(all.filter((each) => each.endsWith(suffix)))) {
    const cut = [...ancestorsOf(name)].findLast((each) => newCuts.has(each));
    if (cut !== undefined && !cuts.get(cut)?.includes(name)) hidden.getOrInsertComputed(cut, () => []).push(name);
  }
  for (const [name, targets] of cuts) {
    const names = hidden.get(name) ?? [];
    const instead = names.length === 0 ? '' : `, so this zone no longer answers for ${listed(names)}`;
    const message = `${name} and all names below it are delegated to ${listed(targets)}${instead}`;
    const remedy = 'make sure that those nameservers answer for these names';
    yield { kind: 'delegation', name, message, remedy, queried: names, isGuarded: names.length > 0 };
  }
}

/** `wildcard-guard.ts` guards those with addresses. `hasServers`: as for `hiddenNames`. */
export function* hiddenWildcards({ before, after, owners }: ZoneChange, hasServers: (domain: string) => boolean): Iterable<Finding> {
  const { configuration } = before.active;
  const candidates = [...owners.filter((owner) => hasRecords(after, owner)), ...balancedNamesOnlyIn(after, before)];
  const added = candidates.filter((name) => !isLoadBalanced(before, name) && !hasRecords(before, name));
  if (added.length === 0) return;
  const common = { kind: 'hidden-wildcard', isGuarded: false } as const;
  for (const hidden of hiddenNames(configuration, after.active.configuration, hasServers)) {
    const remedy = 'if clients need these names, give them addresses, such as with aliases of the wildcard';
    yield { ...common, name: hidden.wildcard, message: hiddenText(hidden), remedy, queried: [hidden.wildcard] };
  }
  if (ownersIn(before, ({ name }) => name.startsWith('*')).size === 0) return;
  for (const name of added) {
    const wildcard = answeringWildcard(configuration, name);
    if (wildcard === undefined || name.startsWith('_') || recordsOfType(after, name, 'CNAME', 'NS').length > 0) continue;
    const types = new Set(staticRecordsAt(before, wildcard).map(({ type }) => type));
    const lost = [...types].filter(
      (type) => !['A', 'AAAA', 'ALIAS', 'CNAME'].includes(type) && recordsOfType(after, name, type).length === 0,
    );
    if (lost.length === 0) continue;
    const message = `${name} hides the wildcard ${wildcard} (RFC 4592), so it loses its ${lost.join(', ')} records`;
    yield { ...common, name: wildcard, message, remedy: `if it needs them, copy them to ${name}`, queried: [] };
  }
}

/** Resolvers pick any address of a nameserver. One of a family that it lacks is left alone. `addresses`: by nameserver. */
export function* strayAddresses({ before, after }: ZoneChange, addresses: ReadonlyMap<string, readonly string[]>): Iterable<Finding> {
  for (const [name, own] of addresses) {
    const known = new Set([...own, ...recordsOfType(before, name, 'A', 'AAAA').map(({ address }) => address)]);
    for (const { address } of recordsOfType(after, name, 'A', 'AAAA')) {
      if (known.has(address) || !own.some((each) => each.includes(':') === address.includes(':'))) continue;
      const message = `the nameserver ${name} gets the address ${address} beside ${listed(own)}, and resolvers query both`;
      yield { kind: 'nameserver', name, message, remedy: 'use another name, unless that overwatch answers there too', isGuarded: true };
    }
  }
}
