/**
 * Validates the regions that a region refers to in `allowed_regions` and `nearest`:
 *
 *     a listed region                                  problem
 *     does not exist                                   error
 *     is listed twice                                  error
 *     is the region itself, in `nearest`               error: its own servers always come first
 *
 *     `allowed_regions`                                problem
 *     lacks the region itself, which has servers       warning: its clients never receive them
 *     has no region of a domain                        warning: its clients never receive an address of the domain
 *     is set, and no client belongs to the region      warning: it has no effect
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import { listedPlacesOf } from '../../projections/clients/client-places.ts';
import { addOrUse, type ConfigurationProblem, duplicates, error, warning } from './problem.ts';

export function* neighbourRegions({ regions, domains, overwatch: { geolocation } }: Configuration): Iterable<ConfigurationProblem> {
  const known = new Set(regions.map(({ name }) => name));
  const mapped = new Set([geolocation.default_region, ...geolocation.custom_mappings.map(({ region }) => region)]);
  for (const [index, { name, servers, ...region }] of regions.entries()) {
    for (const setting of ['allowed_regions', 'nearest'] as const) {
      const listed = (region[setting] ?? []).map((key, position) => ({ key, path: ['regions', index, setting, position] }));
      for (const { key, path } of listed) {
        if (!known.has(key)) yield error(path, `there is no region named ${key}`, addOrUse('regions', known, key));
        if (setting === 'nearest' && key === name) yield error(path, `${name} precedes all others for its own clients`, 'remove it');
      }
      yield* duplicates(listed, (key) => `the region ${key} is listed twice`, 'keep one');
    }
    if (region.allowed_regions !== undefined && servers.length > 0 && !region.allowed_regions.includes(name)) {
      const message = `clients of ${name} never receive its own servers`;
      yield warning(['regions', index, 'allowed_regions'], message, `add ${name} to the list, unless this is intended`);
    }
    if (region.allowed_regions !== undefined && listedPlacesOf({ name, ...region }).length === 0 && !mapped.has(name)) {
      const remedy = `add countries or continents to ${name}, or networks to overwatch.geolocation.custom_mappings`;
      yield warning(['regions', index, 'allowed_regions'], `no effect: no client belongs to ${name}`, remedy);
    }
    const unanswered = domains.find((domain) => !domain.regions.some((each) => region.allowed_regions?.includes(each) ?? true));
    if (unanswered !== undefined) {
      const message = `clients of ${name} never receive an address of ${unanswered.name}, which has servers in ${unanswered.regions.join(', ')}`;
      yield warning(['regions', index, 'allowed_regions'], message, 'allow one of these regions, unless this is intended');
    }
  }
}
