/**
 * Decides which names of clusters can be domains with the settings of a wildcard. Whatever the configuration says about a name takes
 * precedence, so that no object in a cluster replaces a record:
 *
 *     the name                                              can be derived
 *     is an alias, a zone or a nameserver                   no
 *     has A, AAAA or CNAME records                          no
 *     is delegated, or in another zone than the wildcard    no
 *     is no ordinary host name, nor a wildcard of one       no
 *     any other                                             from the closest wildcard of the configuration, if there is one
 */

import { memoize } from '../../base/memoize.ts';
import type { SourceProblem } from '../../events/kubernetes/clusters.ts';
import type { Zone } from '../../events/settings/zones.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { closestZoneName, hasRecordSet, zonesByName } from '../../projections/configuration/record-sets.ts';
import { wildcardsAbove } from '../../projections/configuration/wildcards.ts';

const hostName = /^(?:\*\.)?(?:[a-z0-9](?:[a-z0-9-]*[a-z0-9])?\.)+[a-z0-9-]+$/;

/** The domain whose settings the name takes, or why there is none. */
export function templateOf(active: ActiveConfiguration, name: string): string | SourceProblem {
  const { domains, derived, aliases, zones } = active;
  const isConfigured = (wildcard: string) => aliases.has(wildcard) || (domains.has(wildcard) && !derived.has(wildcard));
  const wildcard = wildcardsAbove(name).find((each) => each !== name && isConfigured(each));
  if (wildcard === undefined)
    return {
      reason: 'the name is not configured, and has no wildcard above it',
      remedy: 'add the name or a wildcard with "opengslb apply"',
    };
  const zone = closestZoneName(zones, name);
  const use = zone === closestZoneName(zones, wildcard) ? otherUseOf(active, name, zone ?? '') : `it is in the zone ${zone}`;
  if (use !== undefined)
    return { reason: `the name is not available: ${use}`, remedy: 'use another host, or free the name on the overwatches' };
  return aliases.get(wildcard) ?? wildcard;
}

function otherUseOf({ aliases, configuration }: ActiveConfiguration, name: string, zone: string): string | undefined {
  const { zones } = configuration.dns;
  if (!hostName.test(name)) return 'it is no host name';
  if (aliases.has(name)) return `it is an alias of ${aliases.get(name)}`;
  if (isNameserver(zones, name, zone)) return 'it is reserved for a nameserver';
  const type = ['A', 'AAAA', 'ALIAS', 'CNAME'].find((each) => hasRecordSet(zones, `${name} ${each}`));
  if (type !== undefined) return `it has a record of type ${type}`;
  for (let owner = name; owner.length > zone.length && owner.includes('.'); owner = owner.slice(owner.indexOf('.') + 1))
    if (hasRecordSet(zones, `${owner} NS`)) return `${owner} is delegated`;
  return undefined;
}

const listedNameservers = memoize(
  (zones: readonly Zone[]): ReadonlySet<string> => new Set(zones.flatMap(({ nameservers }) => nameservers.map((each) => each.name))),
);

/** A zone without a list names each overwatch that joins `nsN`. */
function isNameserver(zones: readonly Zone[], name: string, zone: string): boolean {
  if (listedNameservers(zones).has(name)) return true;
  return (zonesByName(zones).get(zone)?.nameservers.length ?? 0) === 0 && name.replace(/^ns\d+\./, '') === zone;
}
