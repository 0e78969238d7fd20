/** Problems of publishers of records: of their settings with each other, and with the domains. */
import type { Configuration } from '../../events/settings/configuration.ts';
import { publishedZones, type RecordSettings } from '../../events/settings/publishers.ts';
import { redactedSecret } from '../../events/settings/secret-paths.ts';
import { isInZone } from '../../projections/configuration/configuration.ts';
import { type ConfigurationPath, type ConfigurationProblem, domainNames, error, repeated, unknownDomain, warning } from './problem.ts';

export function* recordProblems({ mode, domains, publishers }: Configuration): Iterable<ConfigurationProblem> {
  const entries = publishedZones(publishers).map((zone) => ({ ...zone, path: ['publishers', zone.provider, zone.index] }));
  if (entries.length === 0) return;
  if (mode !== 'overwatch') yield error(['publishers'], 'only overwatches publish records', 'remove it');
  const keys = entries.map(({ provider, settings, path }) => ({
    key: `${settings.zone} ${settings.owner} ${provider} ${'server' in settings ? settings.server : ''}`,
    path: [...path, 'zone'],
  }));
  for (const { entry, first } of repeated(keys)) {
    const [zone] = entry.key.split(' ');
    yield error(
      entry.path,
      `two publishers of ${zone} have the same owner, and would delete each other's records`,
      'merge them',
      first.path,
    );
  }
  const known = new Set(domainNames(domains).map(({ key }) => key));
  for (const { settings, path } of entries) yield* nameProblems(settings, path, domains, known);
  for (const [index, { tsig }] of publishers.dns_update.entries()) {
    // A configuration from the log contains a digest here.
    if (base64.test(tsig.secret) || redactedSecret.test(tsig.secret)) continue;
    const at = ['publishers', 'dns_update', index, 'tsig', 'secret'];
    yield error(at, 'expected base64', 'copy it as tsig-keygen and keymgr print it, or generate one with: openssl rand -base64 32');
  }
}

export const base64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

function* nameProblems(
  { zone, names, host_names: hasHostNames }: RecordSettings,
  path: ConfigurationPath,
  domains: Configuration['domains'],
  known: ReadonlySet<string>,
): Iterable<ConfigurationProblem> {
  for (const [index, name] of (names ?? []).entries()) {
    const at = [...path, 'names', index];
    if (!isInZone(name, zone)) yield error(at, `${name} is not in the zone ${zone}`, 'remove it, or publish it in its own zone');
    else if (!known.has(name)) {
      const { message, remedy } = unknownDomain(name, domains, known);
      yield error(at, message, remedy);
    }
  }
  if (!hasHostNames && ![...known].some((name) => isInZone(name, zone)))
    yield warning([...path, 'zone'], `no domain is in ${zone}, so nothing is published there`, 'add a domain, or correct the zone');
}
