/**
 * Finds the changes that would take the address of a nameserver. That breaks the zone itself, so neither `force` nor a setting allows it.
 * `settings/zones.ts` covers the nameservers that a zone lists inside itself. Only what the change adds counts, so an earlier conflict
 * blocks no other change.
 */

import { type ActiveConfiguration, isInZone } from '../../projections/configuration/configuration.ts';
import { closestZoneName, hasRecordSet } from '../../projections/configuration/record-sets.ts';
import { type NameserverClaim, nameserverClaims, nameserverLabels } from '../../projections/intent/nameserver-names.ts';
import type { Membership } from '../../projections/intent/peers.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import { ancestorsOf } from '../settings/zones.ts';
import type { Inconsistency } from './consistency.ts';

/** Each error begins with the subject that causes it, and names no other: see `blamed`. */
export function nameserverProblems(next: ActiveConfiguration, { configuration: before, intent }: Membership): readonly Inconsistency[] {
  if (before === undefined) return [];
  const labels = nameserverLabels({ configuration: next, intent });
  const keyOf = (claim: NameserverClaim) => `${subjectLabel(claim)} ${claim.host}`;
  const known = new Set(nameserverClaims(before, labels).map(keyOf));
  const added = nameserverClaims(next, labels).filter((claim) => !known.has(keyOf(claim)));
  return [...added.map((claim) => claimProblem(claim, before)), ...lostAddresses(before, next)];
}

function claimProblem(claim: NameserverClaim, before: ActiveConfiguration): Inconsistency {
  const { host, zone } = claim;
  if (before.zones.has(zone))
    return {
      error: `${subjectLabel(claim)}: ${host} is the name of a nameserver, which would lose its address`,
      remedy: 'use another name',
    };
  return {
    error: `zone ${zone}: the name of its nameserver, ${host}, is taken by ${subjectLabel(claim)}`,
    remedy: `remove ${subjectLabel(claim)}, or give it another name`,
  };
}

/** Of listed nameservers whose addresses are static records of another zone of this node. */
function* lostAddresses(before: ActiveConfiguration, next: ActiveConfiguration): Iterable<Inconsistency> {
  const hosts = next.configuration.dns.zones.flatMap(({ nameservers }) => nameservers.map(({ name }) => name));
  const remedy = 'remove the nameserver from dns.zones first, or keep its address';
  for (const host of new Set(hosts)) {
    const sets = addressSets(host, before);
    if (sets.length === 0 || cutAbove(host, before) !== undefined || closestZoneName(next.zones, host) === undefined) continue;
    const cut = cutAbove(host, next);
    const causes = addressSets(host, next).length > 0 || hasGlue(host, next) ? [] : sets;
    for (const set of cut === undefined ? causes : [`${cut} NS`])
      yield { error: `record ${set}: the nameserver ${host} would lose its address`, remedy };
  }
}

function addressSets(host: string, { configuration }: ActiveConfiguration): readonly string[] {
  return [`${host} A`, `${host} AAAA`].filter((set) => hasRecordSet(configuration.dns.zones, set));
}

/** Whether the zone of the host gives it an address as one of its own nameservers. */
function hasGlue(host: string, { configuration, zones }: ActiveConfiguration): boolean {
  const apex = closestZoneName(zones, host);
  const { nameservers = [] } = configuration.dns.zones.find(({ name }) => name === apex) ?? {};
  return nameservers.length === 0 ? host === `ns1.${apex}` : nameservers.some(({ name, address }) => name === host && address);
}

function cutAbove(host: string, { configuration, zones }: ActiveConfiguration): string | undefined {
  const apex = closestZoneName(zones, host) ?? host;
  return [...ancestorsOf(host)].find((name) => isInZone(name, apex) && hasRecordSet(configuration.dns.zones, `${name} NS`));
}
