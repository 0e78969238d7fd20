/**
 * Compares what a zone should be with what its parent and its nameservers serve. Pure. Each response of the parent is judged alone, so a
 * server of the parent that lags behind is found, and named. DS records: `compare-ds.ts`. Nameservers: `compare-nameservers.ts`.
 *
 *     the parent, or one of its nameservers                             finding
 *     is not found, or has no address that responds                     parent-unknown
 *     is lame, while another one responds                               parent-server-lame
 *     has no NS records for the zone                                    not-delegated, and no other
 *     answers for the zone itself, and is no zone of this node          parent-serves-zone, and no other
 *     delegates only to others, and has DS records, none of a key here  signed-elsewhere, and no other
 *     lacks a nameserver                                                ns-missing
 *     has one that the zone does not have                               ns-extra
 *     has an address of a nameserver that this has not                  glue-wrong
 *     lacks an address that a nameserver in the zone will keep          glue-missing
 */

import { isInZone } from '../../projections/configuration/configuration.ts';
import { firstOf } from '../../projections/problems/words.ts';
import { compareDs, signedElsewhere } from './compare-ds.ts';
import { compareNameservers } from './compare-nameservers.ts';
import { type Finding, findingKinds } from './findings.ts';
import { foundAddresses, type Observation, type ObservedDelegation, type ParentView } from './observe.ts';
import { addressesIn, type Nameserver, type OwnZone } from './own-zones.ts';
import { addressRecords, delegationRecords, inParent, nsRecord, parentUnknown } from './record-texts.ts';
import { isOwnKey, ownAddresses } from './sides.ts';

/** The worst first. */
export function compareDelegation(zone: OwnZone, observation: Observation): readonly Finding[] {
  const { views, failures, lame } = observation.parent;
  const found = new Map<string, { readonly finding: Finding; readonly from: string[] }>();
  for (const view of views) {
    for (const finding of compareView(zone, view, observation)) {
      found.getOrInsertComputed(JSON.stringify(finding), () => ({ finding, from: [] })).from.push(view.from);
    }
  }
  const ofParent = Array.from(found.values(), ({ finding, from }) =>
    from.length === views.length ? finding : { ...finding, message: `${finding.message} (only at ${firstOf(from)})` },
  );
  const findings = [...failures.map(parentUnknown), ...lame.map(lameParent), ...ofParent, ...compareNameservers(zone, observation)];
  return sortedFindings(findings);
}

export function sortedFindings(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted((a, b) => findingKinds.indexOf(a.kind) - findingKinds.indexOf(b.kind));
}

function lameParent(why: string): Finding {
  const message = `resolvers skip a nameserver of the parent: ${why}`;
  return { kind: 'parent-server-lame', message, remedy: 'tell the operator of the parent' };
}

/**
 * Whether a server of the parent sends resolvers to an address of the zone's nameservers. Names decide only where an address is unknown,
 * because a former provider may have the same ones. Undefined: no server responded.
 */
export function pointsHere(zone: OwnZone, { parent, lookups }: ObservedDelegation): boolean | undefined {
  if (parent.views.length === 0) return undefined;
  const own = new Set(
    zone.nameservers.flatMap(({ name, addresses }) => (addresses.length > 0 ? addresses : foundAddresses(lookups, name))),
  );
  const isComparable = ({ name, addresses }: Nameserver): boolean =>
    isInZone(name, zone.name) ? addresses.length > 0 : Array.isArray(lookups.get(name));
  const byName = new Set(zone.nameservers.filter((nameserver) => !isComparable(nameserver)).map(({ name }) => name));
  const isOwn = ({ name, addresses }: Nameserver): boolean =>
    byName.has(name) || [...addresses, ...foundAddresses(lookups, name)].some((address) => own.has(address));
  return parent.views.some((view) => view.nameservers.some(isOwn));
}

function compareView(zone: OwnZone, view: ParentView, observation: Observation): readonly Finding[] {
  const { zone: parent = '' } = observation.parent;
  if (view.nameservers.length === 0) {
    const instead = view.alias === undefined ? '' : `, but a CNAME to ${view.alias}`;
    const message = `${parent} has no NS records for ${zone.name}${instead}`;
    const remove = view.alias === undefined ? [] : [`${zone.name}. IN CNAME ${view.alias}.`];
    return [{ kind: 'not-delegated', message, remedy: inParent(parent), add: delegationRecords(zone, zone.nameservers), remove }];
  }
  if (view.servesZone && parent !== zone.inside) {
    const message = `the nameservers of ${parent} answer for ${zone.name} themselves, so resolvers receive no referral`;
    const remedy = `delete the zone ${zone.name} on these nameservers, and ${inParent(parent)}`;
    return [{ kind: 'parent-serves-zone', message, remedy, add: delegationRecords(zone, zone.nameservers) }];
  }
  const isHere = pointsHere(zone, { ...observation, parent: { ...observation.parent, views: [view] } });
  const others = view.nameservers
    .filter((nameserver) => !isHere || signsWithoutOwnKey(zone, nameserver, observation))
    .map(({ name }) => name);
  const elsewhere = isHere ? undefined : signedElsewhere(zone, view.ds, parent, others);
  if (elsewhere !== undefined) return [elsewhere];
  return [
    ...zone.nameservers.flatMap((nameserver) => compareNameserver(zone, nameserver, view, observation)),
    ...view.nameservers
      .filter(({ name }) => !zone.nameservers.some((own) => own.name === name))
      .map((nameserver) => extraNameserver(zone, nameserver, observation, parent)),
    ...compareDs(zone, view.ds, parent, others),
  ];
}

function signsWithoutOwnKey(zone: OwnZone, { name, addresses }: Nameserver, { lookups, served }: Observation): boolean {
  return [...addresses, ...foundAddresses(lookups, name)].some((address) => {
    const response = served.get(address)?.udp;
    return response !== undefined && 'keys' in response && !response.keys.some((key) => key.signsKeys && isOwnKey(zone, key));
  });
}

function compareNameserver(zone: OwnZone, own: Nameserver, view: ParentView, observation: Observation): readonly Finding[] {
  const { zone: parent = '' } = observation.parent;
  const { name } = own;
  const addresses = ownAddresses(own, observation.lookups);
  const remedy = inParent(parent);
  if (!view.nameservers.some((delegated) => delegated.name === name))
    return [{ kind: 'ns-missing', message: `${parent} does not delegate to ${name}`, remedy, add: delegationRecords(zone, [own]) }];
  if (addresses.length === 0) return [];
  const glue = addressesIn(view.nameservers, name);
  const wrong = glue.filter((address) => !addresses.includes(address));
  const missing = addresses.filter((address) => !glue.includes(address) && !zone.leavingAddresses?.includes(address));
  const add = addressRecords(name, missing, zone.ttlSeconds);
  if (wrong.length > 0) {
    const message = `${parent} has the address ${firstOf(wrong)} for ${name}, which is at ${firstOf(addresses)}`;
    return [{ kind: 'glue-wrong', message, remedy, add, remove: addressRecords(name, wrong) }];
  }
  // Resolvers follow the glue of a name outside the zone too, but need none (RFC 9471 section 2.2).
  if (missing.length === 0 || !isInZone(name, zone.name)) return [];
  return [{ kind: 'glue-missing', message: `${parent} lacks the address ${firstOf(missing)} of ${name}`, remedy, add }];
}

function extraNameserver(zone: OwnZone, { name, addresses }: Nameserver, { lookups, served }: Observation, parent: string): Finding {
  const isAnswering = [...addresses, ...foundAddresses(lookups, name)].some((address) => 'keys' in (served.get(address)?.udp ?? {}));
  const lacksDot = zone.nameservers.some((own) => name === `${own.name}.${parent}`);
  const notes = [...(isAnswering ? ['; it answers for the zone'] : []), ...(lacksDot ? ['; the record lacks its final dot'] : [])];
  return {
    kind: 'ns-extra',
    message: `${parent} delegates to ${name}, which is not a nameserver of the zone${notes.join('')}`,
    remedy: inParent(parent),
    remove: [nsRecord(zone.name, name), ...(isInZone(name, zone.name) ? addressRecords(name, addresses) : [])],
  };
}
