/**
 * Points out domains whose regions have different address families, because some clients then get less than the file suggests. Only servers
 * with an address in the file are known here. One warning for each region and family names the first such domain.
 *
 *     algorithm                                       clients of a region without the family
 *     round-robin, weighted, without region weights   the regions count as one: clients with that family all use the other regions
 *     any other                                       NODATA for that family; with `ipv4_first`, IPv4 of another region
 */

import type { Configuration } from '../../events/settings/configuration.ts';
import { type Family, families, familyOf } from '../../projections/answers/address-family.ts';
import { areFamiliesIndependent, borrowsIpv4 } from '../../projections/answers/family-groups.ts';
import { hasOnePrimary } from '../../projections/traffic-moves/traffic-moves.ts';
import { type ConfigurationProblem, warning } from './problem.ts';

const versions = { A: 'IPv4', AAAA: 'IPv6' } as const;

export function* regionFamilies(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { regions, domains } = configuration;
  const services = new Map(regions.map(({ name, servers }) => [name, servicesByFamily(servers)]));
  const weighted = new Set(regions.flatMap(({ name, weight }) => (weight === undefined ? [] : [name])));
  const found = new Map<string, { readonly index: number; readonly message: string; readonly remedy: string; count: number }>();
  for (const [index, domain] of domains.entries()) {
    if (domain.regions.length < 2 || areFamiliesIndependent(configuration, domain)) continue;
    const has = (region: string, kind: Family | 'named') => services.get(region)?.[kind].has(domain.name) === true;
    const isOne = ['round-robin', 'weighted'].includes(domain.routing_algorithm) && !domain.regions.some((each) => weighted.has(each));
    for (const family of families) {
      const having = domain.regions.find((region) => has(region, family));
      if (having === undefined || (family === 'A' && !isOne && borrowsIpv4(configuration, domain))) continue;
      const value = family === 'A' && !hasOnePrimary(domain) ? 'ipv4_first' : 'independent';
      for (const region of domain.regions) {
        if (has(region, family) || has(region, 'named') || !families.some((each) => has(region, each))) continue;
        const version = versions[family];
        const effect = isOne
          ? `clients that use ${version} never reach ${region}`
          : `while ${region} is selected, ${family} has no address`;
        const other = isOne ? 'give the regions a weight, so that both families get the same shares' : `set address_families: ${value}`;
        const message = `${domain.name} has ${version} in ${having} but not in ${region}: ${effect}`;
        const remedy = `add an ${version} server to ${region}, or ${other}, unless this is intended`;
        found.getOrInsertComputed(JSON.stringify([region, family, isOne]), () => ({ index, message, remedy, count: 0 })).count += 1;
      }
    }
  }
  for (const { index, message, remedy, count } of found.values()) {
    yield warning(['domains', index, 'regions'], count === 1 ? message : `${message} (${count} names)`, remedy);
  }
}

function servicesByFamily(servers: Configuration['regions'][number]['servers']): Readonly<Record<Family | 'named', ReadonlySet<string>>> {
  const services = { A: new Set<string>(), AAAA: new Set<string>(), named: new Set<string>() };
  for (const { service, address } of servers) services[address === undefined ? 'named' : familyOf(address)].add(service);
  return services;
}
