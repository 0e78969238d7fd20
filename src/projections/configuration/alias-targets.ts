/** The recorded lookups of the targets of ALIAS records, and the addresses that each alias has by them. */
import { assertNever } from '../../base/assert-never.ts';
import type { Mutable } from '../../base/mutable.ts';
import type { EventOf } from '../../events/event.ts';
import type { AliasSource } from './alias-records.ts';

export interface AliasTarget {
  /** Those that are answered, sorted as text. None: SERVFAIL. */
  readonly addresses: readonly string[];
  readonly rotates?: true | undefined;
  /** Why the addresses are outdated or missing, and since when. */
  readonly problem?: { readonly reason: string; readonly since: number } | undefined;
  /** Since when the resolver has denied that the name has a usable address. */
  readonly missingSince?: number | undefined;
  /** The event that recorded it. */
  readonly position: number;
}

/** By DNS name. A name is missing before its first lookup. */
export type AliasTargets = ReadonlyMap<string, AliasTarget>;

export function evolveAliasTargets(targets: Mutable<AliasTargets>, { data, position, at }: EventOf<'alias.resolved'>): void {
  const { name, addresses, rotates, problem: reason, isMissing } = data;
  const known = targets.get(name);
  if (addresses.length === 0 && reason === undefined) targets.delete(name);
  else
    targets.set(name, {
      addresses,
      ...(rotates && { rotates }),
      ...(reason !== undefined && { problem: { reason, since: known?.problem?.since ?? at } }),
      ...(isMissing && { missingSince: known?.missingSince ?? at }),
      position,
    });
}

export interface AliasAddresses {
  /** None: SERVFAIL. */
  readonly addresses: readonly string[];
  readonly problem?: { readonly reason: string; readonly since?: number } | undefined;
  /** The event of the lookup, if there was one. */
  readonly position?: number;
}

/** An alias of a service has the answer of that service instead. */
export function aliasAddressesOf(targets: AliasTargets, source: Exclude<AliasSource, { readonly kind: 'service' }>): AliasAddresses {
  switch (source.kind) {
    case 'lookup':
      return targets.get(source.name) ?? { addresses: [] };
    case 'addresses':
      return source;
    case 'none':
      return { addresses: [], problem: { reason: source.reason } };
    default:
      return assertNever(source);
  }
}
