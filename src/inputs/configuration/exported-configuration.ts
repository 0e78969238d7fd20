/**
 * The active domains, regions and static records in the form of a configuration file, so that changes at run time can be moved into it. Servers that
 * were added by API are included, those of agents are not. Defaults and secrets are left out.
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import { isSharedHeader } from '../../base/values/shared-headers.ts';
import { domainSettings, regionSettings } from '../../events/configuration/runtime-changes.ts';
import type { HealthCheck } from '../../events/settings/health-check.ts';
import { withoutServers } from '../../projections/configuration/compact-configuration.ts';
import type { ActiveConfiguration, NamedServer } from '../../projections/configuration/configuration.ts';
import { recordSetName } from '../../projections/configuration/record-sets.ts';
import { activeChanges } from '../../projections/configuration/runtime-changes.ts';
import { secretPathsOf, withoutSecretPaths } from '../../projections/health/check-parts.ts';
import { sharedNamesOf } from '../../projections/servers/dns-names.ts';
import { type Server, serversOf } from '../../projections/servers/registry.ts';
import { inAnswerOrder } from '../../projections/servers/server-order.ts';
import type { State } from '../../projections/state.ts';

type Settings = Readonly<Record<string, unknown>>;

export interface ExportedConfiguration {
  readonly regions: readonly Settings[];
  readonly domains: readonly Settings[];
  /** For the present only if zones or records were changed at run time: a file that includes the export may define the zones itself. */
  readonly dns?: { readonly zones: Settings[] };
  /** Settings with secrets. */
  readonly omitted: readonly string[];
}

/**
 * `changed`: only what the configuration file does not contain. `isPast`: the zones are always listed, or `apply --prune` would keep the
 * records that were added since. Settings and servers are read in the first step, so they are of one moment.
 */
export function* exportedConfiguration(state: State, changed: boolean, isPast = false): Steps<ExportedConfiguration> {
  const { configuration: active, runtimeChanges } = state;
  const discovered = new Set(state.discovered.keys());
  if (active === undefined) return { regions: [], domains: [], omitted: [] };
  const isWanted = (changes: readonly { readonly name: string }[]) => {
    const names = new Set(changes.map(({ name }) => name));
    return (name: string) => !changed || names.has(name);
  };
  const changes = activeChanges(runtimeChanges);
  const [isWantedDomain, isWantedRegion] = [isWanted(changes.domains), isWanted(changes.regions)];
  const omitted: string[] = [];
  const allDomains = [...active.domains.values()];
  const servers = yield* serversByRegion(state, changed, omitted);
  const regions = [...active.regions.values()].flatMap((region): Settings[] => {
    const { name, health_check: check, ...settings } = withoutServers(region);
    const ofRegion = servers.get(name);
    if (!isWantedRegion(name)) return ofRegion === undefined ? [] : [{ name, servers: ofRegion }];
    const health_check = withoutSecrets(check, `regions.${name}.health_check`, omitted);
    return [
      { name, ...withoutDefaults({ ...settings, health_check }, regionDefaults), ...(ofRegion !== undefined && { servers: ofRegion }) },
    ];
  });
  const domains: Settings[] = [];
  for (const { name, health_check: check, ...settings } of allDomains) {
    yield;
    if (!isWantedDomain(name) || discovered.has(name)) continue;
    const health_check = check && withoutSecrets(check, `domains.${name}.health_check`, omitted);
    domains.push({ name, ...withoutDefaults({ ...settings, health_check }, domainDefaults) });
  }
  const zones = zonesWith(active, changed ? active.changedRecords : undefined);
  const hasZones = changes.records?.length || changes.zones?.length || (isPast && zones.length);
  return { regions, domains, ...(hasZones && { dns: { zones } }), omitted };
}

/** `names`: of the record sets; undefined: all. */
function zonesWith({ configuration, file }: ActiveConfiguration, names: readonly string[] | undefined): Settings[] {
  const wanted = names && new Set(names);
  return configuration.dns.zones.flatMap(({ name, nameservers, records: all }) => {
    const records = all.filter((record) => wanted?.has(recordSetName(record, name)) ?? true);
    if (wanted !== undefined) return records.length === 0 && file.zones.has(name) ? [] : [{ name, records }];
    return [{ name, ...(nameservers.length > 0 && { nameservers }), records }];
  });
}

const regionDefaults: Settings = regionSettings.parse({});
const { regions: _required, ...domainDefaults }: Settings = domainSettings.parse({ regions: ['any'] });

function withoutDefaults(settings: Settings, defaults: Settings): Settings {
  return Object.fromEntries(Object.entries(settings).filter(([name, value]) => value !== undefined && !isSame(value, defaults[name])));
}

function* serversByRegion(state: State, changed: boolean, omitted: string[]): Steps<ReadonlyMap<string, readonly Settings[]>> {
  const { configuration: active, registry, intent } = state;
  const servers = new Map<string, Settings[]>();
  const add = (region: string, { health_check: check, ...server }: Settings & { readonly health_check?: HealthCheck | undefined }) => {
    const ofServer = check && withoutSecrets(check, `the server ${server.address ?? server.dns_name} of ${server.service}`, omitted);
    const settings = { ...withoutDefaults(server, { port: 80, weight: 100 }), ...(ofServer !== undefined && { health_check: ofServer }) };
    servers.getOrInsertComputed(region, () => []).push(settings);
  };
  const exportedNames = new Set<NamedServer>();
  function addNamed(named: NamedServer): void {
    const { region, isShared: _isShared, ...server } = named;
    if (!exportedNames.has(named)) add(region, server);
    exportedNames.add(named);
  }
  const isExported = ({ source, dnsName }: Server) => dnsName === undefined && (source === 'api' || (source === 'static' && !changed));
  for (const [name, all] of Array.from(registry.keys(), (service) => [service, [...serversOf(registry, service)]] as const)) {
    const domain = active?.domains.get(name);
    const ordered = active && domain ? inAnswerOrder(intent, active, domain, all) : [];
    for (const server of ordered) {
      const { service, address, port, weight, host, healthCheck, region, dnsName } = server;
      if (isExported(server)) add(region, { service, address, port, weight, host, health_check: healthCheck });
      // The order is the preference of `failover`, so a shared name stands at its first address.
      const shared = sharedNamesOf(active, service).find((each) => each.dns_name === dnsName && each.port === port);
      if (shared !== undefined) addNamed(shared);
    }
    yield;
  }
  for (const server of [...(active?.named.values() ?? [])].flat()) if (!changed || server.isShared) addNamed(server);
  return servers;
}

function withoutSecrets({ headers = {}, proxy, ...check }: HealthCheck, place: string, omitted: string[]): HealthCheck {
  const isSecret = (text: string) => text.includes('hmac-sha256:') || isSharedHeader(text);
  const plain = Object.entries(headers).filter(([, value]) => !isSecret(value));
  for (const name of Object.keys(headers)) if (isSecret(headers[name] ?? '')) omitted.push(`${place}: header ${name}`);
  for (const setting of Object.keys(secretPathsOf(check))) omitted.push(`${place}: ${setting}`);
  if (proxy !== undefined && isSecret(proxy)) omitted.push(`${place}: proxy`);
  return {
    ...withoutSecretPaths(check),
    ...(proxy !== undefined && !isSecret(proxy) && { proxy }),
    ...(plain.length > 0 && { headers: Object.fromEntries(plain) }),
  };
}
