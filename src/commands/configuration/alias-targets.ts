/**
 * Records the lookups of the targets of ALIAS records. Only a difference is recorded.
 *
 *     the lookup                                             the alias answers with
 *     has addresses                                          these
 *     failed, and a peer has addresses                       those of the peer
 *     failed                                                 the last addresses
 *     found the name missing                                 the last addresses
 *     found it missing, `missingMsMax` after the first time  none, because clouds give released addresses to other customers
 *
 * Until a new target outside the zones has had an address, an alias keeps those that it had before.
 * A changed configuration also withdraws the addresses that it does not allow, and ends the targets that it does not have.
 */
import { isSame } from '../../base/plain-data.ts';
import type { DataOf, NewEventOf } from '../../events/event.ts';
import { aliasLookupsOf, outsideTargetOf } from '../../projections/configuration/alias-records.ts';
import type { AliasTarget } from '../../projections/configuration/alias-targets.ts';
import type { AliasLookup, RecordAliasLookups } from '../command.ts';
import type { Configured } from '../intent/intent-values.ts';
import { mayAliasPublish } from '../servers/server-networks.ts';

/** The reasons by which a resolver states that the target is gone. Some providers deny a name with NODATA (RFC 9824). */
export const missingReasons = {
  name: 'NXDOMAIN',
  addresses: 'the name has no addresses',
  allowed: 'the name has only private addresses, which dns.alias_networks does not contain',
} as const;

const missingMsMax = 3_600_000;

type Resolved = NewEventOf<'alias.resolved'>;
type Data = DataOf<'alias.resolved'>;

export function recordAliasLookups({ lookups }: RecordAliasLookups, state: Configured): readonly Resolved[] {
  const wanted = aliasLookupsOf(state.configuration);
  return lookups.flatMap((lookup) => {
    const known = state.aliasTargets.get(lookup.name);
    if (!wanted.has(lookup.name)) return [];
    const data = withInherited(withAllowedAddresses(afterLookup(lookup, known, state.at), state), state);
    return known !== undefined && isRecorded(data, known) ? [] : [{ type: 'alias.resolved', data }];
  });
}

export function reviewAliasTargets(state: Configured): readonly Resolved[] {
  const wanted = aliasLookupsOf(state.configuration);
  return [...state.aliasTargets].flatMap(([name, known]) => {
    if (!wanted.has(name)) return [{ type: 'alias.resolved', data: { name, addresses: [] } }];
    // The first lookup is still under way.
    if (known.addresses.length === 0 && known.problem === undefined) return [];
    const data = withInherited(withAllowedAddresses(dataOf(name, known), state), state);
    return isRecorded(data, known) ? [] : [{ type: 'alias.resolved', data }];
  });
}

/** Implements the table above. */
function afterLookup({ name, addresses, peer, reason }: AliasLookup, known: AliasTarget | undefined, now: number): Data {
  const isMissing = Object.values<string | undefined>(missingReasons).includes(reason);
  const missingSince = known?.missingSince;
  // Another failure in between does not restart the hour.
  if (reason !== undefined && peer === undefined && !isMissing && known !== undefined && missingSince !== undefined) {
    if (addresses.every((address) => known.addresses.includes(address))) return dataOf(name, known);
  }
  const isExpired = isMissing && now - (missingSince ?? now) >= missingMsMax;
  return {
    name,
    addresses: isExpired ? [] : [...addresses],
    ...(peer !== undefined && { peer }),
    ...(reason !== undefined && { problem: reason }),
    ...(isMissing && { isMissing }),
  };
}

function dataOf(name: string, { addresses, peer, problem, missingSince }: AliasTarget): Data {
  return {
    name,
    addresses: [...addresses],
    ...(peer !== undefined && { peer }),
    ...(problem && { problem: problem.reason }),
    ...(missingSince !== undefined && { isMissing: true as const }),
  };
}

function withAllowedAddresses(data: Data, { configuration: { configuration } }: Configured): Data {
  const addresses = data.addresses.filter((address) => mayAliasPublish(configuration, address));
  if (addresses.length > 0 || data.addresses.length === 0) return { ...data, addresses };
  return { ...data, addresses, problem: missingReasons.allowed, isMissing: true };
}

/** An empty list lets later aliases of this target inherit. An address that was removed from an own zone must not stay. */
function withInherited(data: Data, { configuration, aliasTargets }: Configured): Data {
  if (data.addresses.length > 0) return data;
  const kept = (aliasTargets.get(data.name)?.inherited ?? []).filter(({ owner }) => outsideTargetOf(configuration, owner) === data.name);
  return { ...data, inherited: kept.map(({ owner, addresses }) => ({ owner, addresses: [...addresses] })) };
}

/** A failing resolver may alternate between reasons, which would fill the log. */
function isRecorded({ addresses, peer, inherited, problem, isMissing }: Data, known: AliasTarget): boolean {
  const hasSameProblem = isMissing ? problem === known.problem?.reason : (problem === undefined) === (known.problem === undefined);
  const wasMissing = known.missingSince !== undefined;
  const hasSameAddresses = isSame(addresses, known.addresses) && isSame(inherited, known.inherited);
  return hasSameAddresses && peer === known.peer && (isMissing ?? false) === wasMissing && hasSameProblem;
}
