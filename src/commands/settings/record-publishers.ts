/** Problems of publishers of records: of their settings with each other, and with the domains. */

import { shellCommand } from '../../base/shell-command.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { publishedZones, type RecordSettings } from '../../events/settings/publishers.ts';
import { redactedSecret } from '../../events/settings/secret-paths.ts';
import { isInZone } from '../../projections/configuration/configuration.ts';
import { manualFailbackRejection } from '../intent/provider-limits.ts';
import { type ConfigurationPath, type ConfigurationProblem, domainNames, duplicates, error, unknownDomain, warning } from './problem.ts';

export function* recordProblems({ mode, domains, publishers, overwatch }: Configuration): Iterable<ConfigurationProblem> {
  const entries = publishedZones(publishers).map((zone) => ({ ...zone, path: ['publishers', zone.provider, zone.index] }));
  if (entries.length === 0) return;
  if (mode !== 'overwatch') yield error(['publishers'], 'only overwatches publish records', 'remove it');
  const keys = entries.map(({ provider, settings, path }) => ({
    key: `${settings.zone} ${settings.owner} ${provider} ${'server' in settings ? settings.server : ''}`,
    path: [...path, 'zone'],
  }));
  const messageOf = (key: string) => `two publishers of ${key.split(' ')[0]} have the same owner, and would delete each other's records`;
  yield* duplicates(keys, messageOf, 'merge them');
  const known = new Set(domainNames(domains).map(({ key }) => key));
  for (const { settings, path } of entries) yield* nameProblems(settings, path, domains, known, overwatch.zone_at_provider === true);
  for (const [index, { tsig }] of publishers.dns_update.entries()) {
    // A configuration from the log contains a digest here.
    if (base64.test(tsig.secret) || redactedSecret.test(tsig.secret)) continue;
    const at = ['publishers', 'dns_update', index, 'tsig', 'secret'];
    yield error(at, 'expected base64', 'copy it as tsig-keygen and keymgr print it, or generate one with: openssl rand -base64 32');
  }
}

export function* providerZoneProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { overwatch, publishers, dns, domains } = configuration;
  if (overwatch.zone_at_provider !== true) return;
  const path = ['overwatch', 'zone_at_provider'];
  const zones = publishedZones(publishers).map(({ settings }) => settings.zone);
  if (zones.length !== 1) {
    const remedy = 'keep one entry in publishers.cloudflare or publishers.dns_update, and add each further zone with "opengslb zones add"';
    return yield error(path, `needs exactly one published zone, and there are ${zones.length}`, remedy);
  }
  for (const [index, { name, records }] of dns.zones.entries()) {
    if (!isInZone(name, zones[0] ?? ''))
      yield warning(
        ['dns', 'zones', index],
        `no effect: only names in ${zones[0]} and in added zones are published`,
        `run "${shellCommand`opengslb zones add ${name}`}" once, or remove it`,
      );
    else if (records.length > 0)
      yield warning(['dns', 'zones', index, 'records'], 'no effect: the zone stays at its provider', 'add the records there');
  }
  const manual = manualFailbackRejection(domains, configuration);
  if (manual !== undefined) yield warning(path, manual.error, `keep a single overwatch, or ${manual.remedy}`);
}

export const base64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

function* nameProblems(
  { zone, names, host_names: hasHostNames }: RecordSettings,
  path: ConfigurationPath,
  domains: Configuration['domains'],
  known: ReadonlySet<string>,
  getsNamesLater: boolean,
): Iterable<ConfigurationProblem> {
  for (const [index, name] of (names ?? []).entries()) {
    const at = [...path, 'names', index];
    if (!isInZone(name, zone)) yield error(at, `${name} is not in the zone ${zone}`, 'remove it, or publish it in its own zone');
    else if (!known.has(name)) {
      const { message, remedy } = unknownDomain(name, domains, known);
      yield error(at, message, remedy);
    }
  }
  if (!hasHostNames && !getsNamesLater && ![...known].some((name) => isInZone(name, zone)))
    yield warning([...path, 'zone'], `no name is in ${zone}, so nothing is published there`, 'add a name, or correct the zone');
}
