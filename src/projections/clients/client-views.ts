/**
 * Which regions may answer for clients, by `allowed_regions` of the client's region. Clients with the same allowed regions have one
 * view: their answer is computed from its servers alone, as if the service had no others. So every algorithm and every fallback tier
 * obeys the setting.
 *
 *     `allowed_regions` of the client's region   its clients receive servers of
 *     missing                                    all regions of the service
 *     all regions of the service                 all regions of the service, but not its `fallback_cname`
 *     some of them                               these
 *     none of them                               none: no server is available
 *
 * Clients without a region belong to the default region.
 */

import { memoize } from '../../base/memoize.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Region } from '../../events/settings/regions.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';

export interface ClientView {
  /** The client regions with this view. Clients of all other regions have the default view. */
  readonly clients: readonly string[];
  /** The regions whose servers they may receive; undefined: all regions of the service. */
  readonly allowed: readonly string[] | undefined;
}

export const everyone: ClientView = { clients: [], allowed: undefined };

/** The default view first. */
export function clientViewsOf(active: ActiveConfiguration, domain: Domain): readonly [ClientView, ...ClientView[]] {
  const { restricted, names } = clientRestrictionsOf(active);
  if (restricted.size === 0) return [everyone];
  const allowedFor = (client: string | undefined) => {
    const allowed = client === undefined ? undefined : restricted.get(client);
    return allowed === undefined || (domain.fallback_cname === undefined && domain.regions.every((region) => allowed.includes(region)))
      ? undefined
      : domain.regions.filter((region) => allowed.includes(region));
  };
  const byDefault = { clients: [], allowed: allowedFor(active.configuration.overwatch.geolocation.default_region) };
  const views = new Map<string, { readonly clients: string[]; readonly allowed: readonly string[] | undefined }>();
  for (const client of names) {
    const allowed = allowedFor(client);
    const key = viewKey(allowed);
    if (key === viewKey(byDefault.allowed)) continue;
    views.getOrInsertComputed(key, () => ({ clients: [], allowed })).clients.push(client);
  }
  return [byDefault, ...views.values()];
}

/** Equal for views of the same regions, in this configuration and in earlier ones. */
export function viewKey(allowed: ClientView['allowed']): string {
  return JSON.stringify(allowed ?? null);
}

/** The view of a client region; undefined: the region of the client is unknown. */
export function clientViewFor(active: ActiveConfiguration, domain: Domain, client: string | undefined): ClientView {
  const [byDefault, ...others] = clientViewsOf(active, domain);
  return others.find(({ clients }) => client !== undefined && clients.includes(client)) ?? byDefault;
}

interface ClientRestrictions {
  readonly restricted: ReadonlyMap<string, readonly string[]>;
  readonly names: readonly string[];
}

const restrictionsIn = memoize((regions: readonly Region[]): ClientRestrictions => {
  const restricted = new Map(regions.flatMap(({ name, allowed_regions: allowed }) => (allowed === undefined ? [] : [[name, allowed]])));
  return { restricted, names: regions.map(({ name }) => name) };
});

export function clientRestrictionsOf({ configuration }: ActiveConfiguration): ClientRestrictions {
  return restrictionsIn(configuration.regions);
}
