/** The recorded lookups of the targets of ALIAS records, and the addresses that each alias has by them. */
import { assertNever } from '../../base/assert-never.ts';
import type { Mutable } from '../../base/mutable.ts';
import type { EventOf } from '../../events/event.ts';
import { type AliasSource, aliasRecordsOf, staticAddressesOf } from './alias-records.ts';
import type { ActiveConfiguration } from './configuration.ts';

export interface AliasTarget {
  /** Those that are answered, sorted as text. None: SERVFAIL. */
  readonly addresses: readonly string[];
  readonly rotates?: true | undefined;
  /** Why the addresses are outdated or missing, and since when. */
  readonly problem?: { readonly reason: string; readonly since: number } | undefined;
  /** Since when the resolver has denied that the name has a usable address. */
  readonly missingSince?: number | undefined;
  /** The peer whose lookup has replaced the failed one. */
  readonly peer?: string | undefined;
  /** Only while it has no address: the addresses that each alias had before it got this target. */
  readonly inherited?: readonly { readonly owner: string; readonly addresses: readonly string[] }[] | undefined;
  /** The event that recorded it. */
  readonly position: number;
}

/** By DNS name. A name is missing before its first lookup, unless an alias has inherited addresses. */
export type AliasTargets = ReadonlyMap<string, AliasTarget>;

export function evolveAliasTargets(targets: Mutable<AliasTargets>, { data, position, at }: EventOf<'alias.resolved'>): void {
  const { name, addresses, rotates, problem: reason, isMissing, peer, inherited } = data;
  const known = targets.get(name);
  if (addresses.length === 0 && reason === undefined) targets.delete(name);
  else
    targets.set(name, {
      addresses,
      ...(rotates && { rotates }),
      ...(reason !== undefined && { problem: { reason, since: known?.problem?.since ?? at } }),
      ...(isMissing && { missingSince: known?.missingSince ?? at }),
      ...(peer !== undefined && { peer }),
      ...(inherited && { inherited }),
      position,
    });
}

/** An alias keeps its addresses until its new target has resolved. Otherwise all overwatches would answer SERVFAIL at the same moment. */
export function inheritAddresses(
  targets: Mutable<AliasTargets>,
  before: ActiveConfiguration,
  after: ActiveConfiguration,
  position: number,
): void {
  const added = new Map<string, NonNullable<AliasTarget['inherited']>[number][]>();
  for (const { owner, source } of aliasRecordsOf(after).values()) {
    const known = source.kind === 'lookup' ? targets.get(source.name) : undefined;
    if (source.kind !== 'lookup' || (known !== undefined && known.inherited === undefined)) continue;
    const addresses = addressesUnder(before, targets, owner);
    if (addresses.length > 0) added.getOrInsertComputed(source.name, () => []).push({ owner, addresses });
  }
  for (const [name, inherited] of added) targets.set(name, { ...targets.get(name), addresses: [], inherited, position });
}

/** Those of an alias, or of A and AAAA records. A load-balanced answer has no fixed ones. */
export function addressesUnder(active: ActiveConfiguration, targets: AliasTargets, owner: string): readonly string[] {
  const source = aliasRecordsOf(active).get(owner)?.source;
  if (source === undefined) return staticAddressesOf(active, owner);
  return source.kind === 'service' ? [] : aliasAddressesOf(targets, owner, source).addresses;
}

export interface AliasAddresses {
  /** None: SERVFAIL. */
  readonly addresses: readonly string[];
  readonly problem?: { readonly reason: string; readonly since?: number } | undefined;
  readonly peer?: string | undefined;
  /** Whether they are those from before the alias got this target. */
  readonly isInherited?: true;
  /** The event of the lookup, if there was one. */
  readonly position?: number;
}

/** An alias of a service has the answer of that service instead. */
export function aliasAddressesOf(
  targets: AliasTargets,
  owner: string,
  source: Exclude<AliasSource, { readonly kind: 'service' }>,
): AliasAddresses {
  switch (source.kind) {
    case 'lookup': {
      const target = targets.get(source.name);
      const inherited = target?.inherited?.find((each) => each.owner === owner);
      if (inherited === undefined) return target ?? { addresses: [] };
      return { addresses: inherited.addresses, problem: target?.problem, isInherited: true };
    }
    case 'addresses':
      return source;
    case 'none':
      return { addresses: [], problem: { reason: source.reason } };
    default:
      return assertNever(source);
  }
}
