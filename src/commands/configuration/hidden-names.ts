/**
 * Names that hide a wildcard. It answers only for names whose closest existing ancestor is its parent (RFC 4592 section 2.2.1). So any
 * name with records at or below `app.example.com` hides `*.example.com` from `app.example.com`, and from everything below it.
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import { namesOf, zoneOfDomain } from '../../projections/configuration.ts';
import { ownerOf } from './zones.ts';

type Names = Pick<Configuration, 'domains' | 'dns'>;

/** The existing name because of which DNS does not answer for the service with the wildcard above it; undefined: it does. */
export function hidingName(configuration: Names, wildcard: string, service: string): string | undefined {
  return childrenOf(configuration, wildcard).get(childAbove(service, wildcard.slice(2)));
}

/** `b.example.com` of `a.b.example.com` below `example.com`. */
function childAbove(name: string, parent: string): string {
  const labels = name.slice(0, -parent.length - 1);
  return `${labels.slice(labels.lastIndexOf('.') + 1)}.${parent}`;
}

const known = new WeakMap<Names, Map<string, ReadonlyMap<string, string>>>();

/** The existing names directly below the parent of the wildcard, each with a name that has records there or below. */
function childrenOf(configuration: Names, wildcard: string): ReadonlyMap<string, string> {
  const ofConfiguration = known.get(configuration) ?? new Map<string, ReadonlyMap<string, string>>();
  known.set(configuration, ofConfiguration);
  const before = ofConfiguration.get(wildcard);
  if (before !== undefined) return before;
  const parent = wildcard.slice(2);
  const children = new Map<string, string>();
  for (const name of existingNames(configuration)) {
    const child = name.endsWith(`.${parent}`) ? childAbove(name, parent) : undefined;
    if (child !== undefined && !children.has(child)) children.set(child, name);
  }
  ofConfiguration.set(wildcard, children);
  return children;
}

/** All names with records. A zone without nameservers has a default one. */
function* existingNames({ domains, dns: { zones } }: Names): Iterable<string> {
  const names = domains.flatMap(namesOf);
  yield* names;
  const served = zones.length > 0 ? zones : names.map((name) => ({ name: zoneOfDomain(name), nameservers: [], records: [] }));
  for (const { name, nameservers, records } of served) {
    yield name;
    if (nameservers.length === 0) yield `ns1.${name}`;
    for (const nameserver of nameservers) yield nameserver.name;
    for (const record of records) {
      const owner = ownerOf(record.name, name);
      if ('name' in owner) yield owner.name;
    }
  }
}
