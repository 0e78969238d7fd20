/**
 * A new configuration withdraws something that a parent may rely on: a zone, or its signatures. The parent must change first, so this
 * file names the consequence. A zone inside another one of this node needs no check, because its delegation follows the configuration.
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Network } from '../../platform/host/network.ts';
import { namesIn } from '../../projections/configuration/configuration.ts';
import type { State } from '../../projections/state.ts';
import { type ConfiguredParents, namesAbove } from '../dnssec/keys/parent-check.ts';
import { checkIntervalMsOf, isParentAsked } from './asked-parents.ts';
import { pointsHere } from './compare.ts';
import type { Finding } from './findings.ts';
import { delegationLimits } from './limits.ts';
import { type ObservedDelegation, observeDelegation, withQueries } from './observe.ts';
import { type OwnZone, ownZoneReader } from './own-zones.ts';

export interface Withdrawal {
  readonly zone: OwnZone;
  readonly kind: 'zone' | 'signatures';
  /** Whether its parent is asked. */
  readonly isAsked: boolean;
}

export interface Withdrawals {
  readonly listed: readonly Withdrawal[];
  /** The number of those beyond the limit, on a node that asks parents. */
  readonly omitted: number;
  readonly parents: ConfiguredParents;
}

export type Consequence = Pick<Finding, 'message' | 'remedy'>;

/** Without `dns.zones` each domain is a zone, and its removal is an ordinary change. */
export function withdrawalsOf(network: Network, state: State, next: Configuration): Withdrawals {
  const active = state.configuration;
  if (active === undefined) return { listed: [], omitted: 0, parents: [] };
  const { dns, overwatch } = active.file.configuration;
  const removed = removedZones(dns.zones, next);
  const endsSignatures = overwatch.dnssec.enabled && !next.overwatch.dnssec.enabled;
  const names = [...(endsSignatures ? active.zones : removed)].filter((name) => !namesAbove(name).some((above) => active.zones.has(above)));
  // The entry of a parent may go together with its zone.
  const parents = [...(next.overwatch.dnssec.parents ?? []), ...(overwatch.dnssec.parents ?? [])];
  const zones = names.length === 0 ? [] : names.slice(0, delegationLimits.parentsMax).map(ownZoneReader(network, state));
  const both = [active.file.configuration, next];
  const listed = zones.map((zone): Withdrawal => {
    const isAsked = both.some((configuration) => isParentAsked(configuration, zone));
    return { zone, kind: removed.has(zone.name) ? 'zone' : 'signatures', isAsked };
  });
  const asksParents = both.some((configuration) => checkIntervalMsOf(configuration) !== undefined);
  return { listed, omitted: asksParents ? names.length - listed.length : 0, parents };
}

/** The consequence of removing a zone at run time. `isGuarded`: it needs force. */
export async function removalOf(
  host: Host,
  state: State,
  name: string,
): Promise<(Consequence & { readonly isGuarded: boolean }) | undefined> {
  const active = state.configuration;
  if (!active?.zones.has(name) || active.file.zones.has(name)) return undefined;
  const zone = ownZoneReader(host.network, state)(name);
  if (zone.inside !== undefined) return undefined;
  const { dnssec } = active.configuration.overwatch;
  const isAsked = isParentAsked(active.configuration, zone);
  const withdrawals = { listed: [{ zone, kind: 'zone', isAsked } as const], omitted: 0, parents: dnssec.parents };
  const [found] = await consequencesOf(host, withdrawals, new AbortController().signal);
  return found && { ...found, isGuarded: isAsked };
}

function removedZones(zones: Configuration['dns']['zones'], next: Configuration): ReadonlySet<string> {
  if (zones.length === 0) return new Set();
  const remaining = next.dns.zones.length > 0 ? new Set(next.dns.zones.map(({ name }) => name)) : namesIn(next).zones;
  return new Set(zones.map(({ name }) => name).filter((name) => !remaining.has(name)));
}

/** Never rejects. `judge` is called with what each parent has shown. */
export async function consequencesOf(
  host: Host,
  { listed, omitted, parents }: Withdrawals,
  stop: AbortSignal,
  judge = consequenceOf,
): Promise<readonly Consequence[]> {
  const ask = (zone: OwnZone): Promise<ObservedDelegation> =>
    withQueries(host, parents, delegationLimits.requestMs, stop, (options) => observeDelegation(host, zone, options));
  const found = await Promise.all(listed.map(async (each) => judge(each, each.isAsked ? await ask(each.zone) : undefined) ?? []));
  const message = `the configuration removes ${omitted} further zones or their signatures, whose parents were not asked`;
  const remedy = `check them with "opengslb zones check", or change at most ${delegationLimits.parentsMax} zones at a time`;
  return [...found.flat(), ...(omitted > 0 ? [{ message, remedy }] : [])];
}

/**
 * `observed`: undefined if the parent was not asked.
 *
 *     withdrawn    the parent                                            consequence
 *     zone         a server delegates it here                            names fail
 *     signatures   a server delegates it here, and has a DS record       names fail at validating resolvers
 *     either       was not asked, or one of its nameservers is silent    the same, with "if"
 *     either       none of these                                         -
 */
export function consequenceOf({ zone, kind }: Pick<Withdrawal, 'zone' | 'kind'>, observed?: ObservedDelegation): Consequence | undefined {
  const { change, condition, effect, remedy } = wordsOf(kind, zone.name);
  const conditional = (why: string): Consequence => ({ message: `${change}: if its parent ${condition}, ${effect}${why}`, remedy });
  if (observed === undefined) return conditional('');
  const { parent, lookups } = observed;
  const isHere = pointsHere(zone, observed) === true;
  const dsAnswers = kind === 'signatures' && isHere ? parent.views.map(({ ds }) => ds) : [];
  if (kind === 'zone' ? isHere : dsAnswers.some((ds) => 'records' in ds && ds.records.length > 0))
    return { message: `${change}, but ${parent.zone} ${condition}: ${effect}`, remedy };
  const needed = isHere ? dsAnswers : [...lookups.values()];
  const [failure] = [...parent.failures, ...needed.flatMap((each) => ('failure' in each ? each.failure : []))];
  return failure === undefined ? undefined : conditional(` (cannot ask the parent: ${failure})`);
}

function wordsOf(kind: Withdrawal['kind'], zone: string): Readonly<Record<'change' | 'condition' | 'effect' | 'remedy', string>> {
  if (kind === 'zone') {
    return {
      change: `the configuration removes the zone ${zone}`,
      condition: 'still delegates it here',
      effect: 'this node answers REFUSED, and all its names fail when no other nameserver is left',
      remedy: 'change the delegation at the parent first, and wait for the TTL of its NS records plus dns.apex_ttl',
    };
  }
  return {
    change: `the configuration disables DNSSEC for ${zone}`,
    condition: 'still has its DS record',
    effect: 'validating resolvers answer SERVFAIL for all its names',
    remedy: 'remove the DS record at the parent first, and wait for its TTL plus overwatch.dnssec.dnskey_ttl',
  };
}
