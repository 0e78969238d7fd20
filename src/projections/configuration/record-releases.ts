/**
 * Which release serves which types of static records. An earlier one stores the entry and passes it on, but answers without the records.
 * That is a denial, which resolvers believe, or a key set that does not validate the answers of another signer.
 */
import { isOlderThan, type Release } from '../../base/compatibility/versions.ts';
import { memoize } from '../../base/memoize.ts';
import type { Zone } from '../../events/settings/zones.ts';
import type { ActiveConfiguration } from './configuration.ts';
import { recordSetName } from './record-sets.ts';

/** Earlier releases accepted these types beside any peer, so they stay accepted. */
const releasedTypes = /^(?:A|AAAA|CAA|CNAME|DS|HTTPS|MX|NS|PTR|SRV|SVCB|TLSA|TXT|TYPE\d+)$/;

/** A record set, such as `example.com ALIAS`, and the first release that serves its type; or the same for a shared server with a DNS name. */
export interface Requirement {
  readonly section: 'record' | 'server';
  readonly set: string;
  readonly release: Release;
}

/** Every type that is not listed above is guarded, so that none can be forgotten. */
function firstReleaseOf(type: string): Release | undefined {
  return releasedTypes.test(type) ? undefined : '0.4';
}

/** Undefined: every release serves the set. */
export function requirementOfSet(set: string): Requirement | undefined {
  const release = firstReleaseOf(set.slice(set.indexOf(' ') + 1));
  return release && { section: 'record', set, release };
}

export const requirementOfNamedServer = (set: string): Requirement => ({ section: 'server', set, release: '0.4' });

/** One for each type. */
const requirementsOfZone = memoize(({ name, records }: Zone): readonly Requirement[] => {
  const byType = new Map(records.map((record) => [record.type, record]));
  return [...byType.values()].flatMap((record) => requirementOfSet(recordSetName(record, name)) ?? []);
});

/** A record set that a node of this version cannot serve, whether it is in the file or was set at run time; or a shared server with a DNS name. */
export function unmetRequirement({ configuration, named }: ActiveConfiguration, version: string): Requirement | undefined {
  const shared = [...named.values()].flat().filter(({ isShared }) => isShared);
  const ofServers = shared.map(({ service, dns_name: name, port }) => requirementOfNamedServer(`${service} ${name}:${port}`));
  return [...configuration.dns.zones.flatMap((zone) => requirementsOfZone(zone)), ...ofServers].find(({ release }) =>
    isOlderThan(version, release),
  );
}
