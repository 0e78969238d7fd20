/**
 * The node stores no secret of its file, so a check that a start keeps in its accepted form needs the secrets of the new file. It gets
 * those that the new file has in the same place: for the same region, name or server, and in the same header or parameter.
 */
import { isPlainObject, valueAt } from '../../../base/plain-data.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { withoutServers } from '../../../projections/configuration/compact-configuration.ts';
import type { KeptAtStart } from '../../../projections/problems/facts.ts';

/** A digest with the text that names it, such as `token=` in a path. */
const namedDigests = /([^?&/:]*?:?)(hmac-sha256:[0-9a-f]{64})/g;

export function withSecretsOf(file: Configuration, accepted: Configuration): Configuration {
  const checksOf = (list: readonly (Checked & { readonly name: string })[]) => new Map(list.map((each) => [each.name, each.health_check]));
  const [ofRegions, ofDomains] = [checksOf(file.regions), checksOf(file.domains)];
  const withOwnCheck = file.regions.flatMap(({ servers }) => servers.filter((server) => server.health_check !== undefined));
  const ofServices = Map.groupBy(withOwnCheck, ({ service }) => service);
  function withServerSecrets(server: (typeof withOwnCheck)[number]) {
    const siblings = ofServices.get(server.service) ?? [];
    const same = siblings.find(({ address, dns_name: name }) => address === server.address && name === server.dns_name);
    return withCheckSecrets(server, (same ?? siblings[0])?.health_check);
  }
  return {
    ...accepted,
    regions: accepted.regions.map((region) => ({
      ...withCheckSecrets(withoutServers(region), ofRegions.get(region.name)),
      servers: region.servers.map(withServerSecrets),
    })),
    domains: accepted.domains.map((domain) => withCheckSecrets(domain, ofDomains.get(domain.name))),
  };
}

interface Checked {
  readonly health_check?: object | undefined;
}

function withCheckSecrets<T extends Checked>(owner: T, ofFile: object | undefined): T {
  return owner.health_check && ofFile ? { ...owner, health_check: withDigests(owner.health_check, ofFile) } : owner;
}

function withDigests(kept: unknown, ofFile: unknown): unknown {
  if (Array.isArray(kept)) return kept.map((each, index) => withDigests(each, valueAt(ofFile, [index])));
  if (isPlainObject(kept))
    return Object.fromEntries(Object.entries(kept).map(([key, each]) => [key, withDigests(each, valueAt(ofFile, [key]))]));
  if (typeof kept !== 'string' || typeof ofFile !== 'string') return kept;
  const digests = Map.groupBy(ofFile.matchAll(namedDigests), ([, name]) => name);
  return kept.replace(namedDigests, (text, name: string) => digests.get(name)?.shift()?.[0] ?? text);
}

/** Returns the labels of the regions and names whose checks have a secret that the node does not know. */
export function lostSecretsIn(
  { regions, domains }: Configuration,
  secrets: ReadonlyMap<string, string>,
): Pick<KeptAtStart, 'withoutSecrets' | 'withoutProxy'> {
  function labelsAt(path: readonly string[]): readonly string[] {
    const lacks = ({ health_check: check }: Checked): boolean =>
      [...JSON.stringify(valueAt(check, path) ?? '').matchAll(namedDigests)].some(([, , digest = '']) => !secrets.has(digest));
    const servers = regions.flatMap((region) => region.servers.filter(lacks));
    const names = new Set([...domains.filter(lacks).map(({ name }) => name), ...servers.map(({ service }) => service)]);
    return [...regions.filter(lacks).map(({ name }) => `region ${name}`), ...Array.from(names, (name) => `name ${name}`)];
  }
  const withoutProxy = labelsAt(['proxy']);
  return { withoutSecrets: [...new Set(labelsAt([])).difference(new Set(withoutProxy))], withoutProxy };
}
