/** Guards the names that wildcards serve against new names, which take their addresses without any change of a server. */
import { shellCommand } from '../../base/shell-command.ts';
import type { NewEvent } from '../../events/event.ts';
import { answerOf, hasHealthyServer } from '../../projections/answers/answers.ts';
import { mayWork } from '../../projections/answers/candidate-tiers.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { providerZoneOf } from '../../projections/configuration/provider-zone.ts';
import { hasRecordSet } from '../../projections/configuration/record-sets.ts';
import type { State } from '../../projections/state.ts';
import type { Rejection } from '../command.ts';
import { type HiddenNames, hiddenNames } from '../settings/hidden-names.ts';

/**
 * `events`: those that lead to `next`; they may add servers. A wildcard domain whose servers all fail has nothing to lose. A zone at its
 * provider is judged only with `atProvider`, which has its present records.
 */
export function hiddenWildcard(
  next: ActiveConfiguration,
  events: readonly NewEvent[],
  state: State,
  atProvider?: ActiveConfiguration,
): Rejection | undefined {
  if (atProvider === undefined && providerZoneOf(next.configuration) !== undefined) return undefined;
  const before = (atProvider ?? state.configuration)?.configuration;
  if (before === undefined || before.guards.min_healthy_servers === 0) return undefined;
  const added = new Set(events.flatMap(({ type, data }) => (type === 'server.registered' ? [data.service] : [])));
  const all = hiddenNames(before, next.configuration, (domain, when) => {
    const answer = when === 'before' ? answerOf(state, domain) : undefined;
    if (answer === undefined) return when !== 'before' && (state.registry.has(domain) || added.has(domain));
    return hasHealthyServer(answer) || answer.candidates.some(({ servers }) => servers.every(mayWork));
  });
  // Almost any name of a zone with a provider's wildcard would need force, for the names below itself.
  const isSpared = (name: string, { wildcard, by }: HiddenNames): boolean =>
    atProvider !== undefined && !atProvider.domains.has(atProvider.aliases.get(wildcard) ?? wildcard) && [by, `*.${by}`].includes(name);
  // The names of clusters have answers of their own.
  const [hidden, ...others] = all
    .map((each) => ({ ...each, lost: each.lost.filter((name) => !state.discovered.get(name)?.isDerived && !isSpared(name, each)) }))
    .filter(({ lost }) => lost.length > 0);
  if (hidden === undefined) return undefined;
  const { wildcard, lost, by } = hidden;
  const domain = next.domains.get(next.aliases.get(wildcard) ?? wildcard);
  // Aliases may have other records, but cannot be domains or delegations.
  const allowsAliases =
    !next.domains.has(by) &&
    ['A', 'AAAA', 'ALIAS', 'CNAME', 'NS'].every((type) => !hasRecordSet(next.configuration.dns.zones, `${by} ${type}`));
  const elsewhere = atProvider && domain === undefined ? 'at the provider first' : 'in the same change, with opengslb apply';
  const keep =
    domain === undefined || !allowsAliases || next.aliases.has(by)
      ? `give ${lost.join(', ')} addresses ${elsewhere}`
      : `first keep them with: ${shellCommand`opengslb names set ${domain.name} aliases=${[...(domain.aliases ?? []), ...lost].join()}`}`;
  return {
    rejected: 'would-hide-wildcard',
    error: `${hiddenText(hidden)}${others.length === 0 ? '' : `; ${others.length} more new names do the same`}`,
    remedy: `${keep}; or use force with a reason if no client needs them`,
  };
}

export function hiddenText({ wildcard, lost, by }: HiddenNames): string {
  return `${by} hides the wildcard ${wildcard} (RFC 4592), so these names lose their addresses: ${lost.join(', ')}`;
}
