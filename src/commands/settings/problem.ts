/** A problem in a configuration: its location, the cause and the remedy. */
import { closestMatch } from '../../base/closest-match.ts';
import type { Configuration } from '../../events/settings/configuration.ts';

export type ConfigurationPath = readonly (string | number)[];

export interface ConfigurationProblem {
  readonly path: ConfigurationPath;
  readonly message: string;
  readonly remedy?: string;
  /** A warning is reported; an error rejects the configuration. */
  readonly severity: 'error' | 'warning';
  /** The other setting that is involved. */
  readonly related?: ConfigurationPath;
}

export type ConfigurationRule = (configuration: Configuration) => Iterable<ConfigurationProblem>;

export function error(path: ConfigurationPath, message: string, remedy: string, related?: ConfigurationPath): ConfigurationProblem {
  return { path, message, remedy, severity: 'error', ...(related !== undefined && { related }) };
}

export function warning(path: ConfigurationPath, message: string, remedy: string, related?: ConfigurationPath): ConfigurationProblem {
  return { path, message, remedy, severity: 'warning', ...(related !== undefined && { related }) };
}

interface Keyed {
  readonly key: string;
  readonly path: ConfigurationPath;
}

/** The names of all domains and their aliases. */
export function domainNames(domains: Configuration['domains']): readonly Keyed[] {
  return domains.flatMap(({ name, aliases = [] }, index) => [
    { key: name, path: ['domains', index, 'name'] },
    ...aliases.map((key, alias) => ({ key, path: ['domains', index, 'aliases', alias] })),
  ]);
}

/** For a setting that names a domain which does not exist. `known`: the domains that may be meant. */
export function unknownDomain(
  name: string,
  domains: Configuration['domains'],
  known: Iterable<string>,
): { readonly message: string; readonly remedy: string } {
  const domain = domains.find(({ aliases = [] }) => aliases.includes(name));
  if (domain !== undefined) return { message: `${name} is an alias of ${domain.name}`, remedy: `use ${domain.name}` };
  return { message: `there is no name ${name}`, remedy: addOrUse('domains', known) };
}

/** An error for each entry whose key is a duplicate of an earlier one. */
export function* duplicates(entries: Iterable<Keyed>, messageOf: (key: string) => string, remedy: string): Iterable<ConfigurationProblem> {
  const seen = new Map<string, ConfigurationPath>();
  for (const { key, path } of entries) {
    if (seen.has(key)) yield error(path, messageOf(key), remedy, seen.get(key));
    else seen.set(key, path);
  }
}

/** The remedy for a name that does not exist: it may be missing, or another one was meant. `wanted`: the name, if it may be misspelled. */
export function addOrUse(section: 'regions' | 'domains', known: Iterable<string>, wanted = ''): string {
  const closest = closestMatch(wanted, [...known]);
  if (closest !== undefined) return `use ${closest}, or add ${wanted} under ${section}:`;
  const shown = [...known].slice(0, 10).join(', ');
  return shown === '' ? `add it under ${section}:` : `add it under ${section}:, or use one of ${shown}`;
}
