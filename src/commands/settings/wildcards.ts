/**
 * Validates domains behind a wildcard (`behind`), and wildcards below which agents add domains (`discover`). DNS has no records for a
 * domain behind a wildcard, so the wildcard must be the one that answers for its name: see `hidden-names.ts`.
 *
 *     behind                                     the domain                           problem
 *     no domain, or an alias                     any                                  unknown domain
 *     no wildcard                                any                                  not a wildcard
 *     a wildcard                                 is not below it, or a wildcard       not covered
 *     a wildcard                                 has aliases                          aliases would need records
 *     a wildcard, hidden by another name         any                                  hidden, with the name
 *     a wildcard                                 has a TTL                            warning: ignored
 *     a wildcard                                 any other                            -
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import { isBelow } from '../../projections/configuration/wildcards.ts';
import { hidingName } from './hidden-names.ts';
import { type ConfigurationPath, type ConfigurationProblem, domainNames, error, unknownDomain, warning } from './problem.ts';

export function* wildcardProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  for (const [index, domain] of configuration.domains.entries()) {
    if (domain.behind !== undefined) yield* behindProblems(configuration, domain, domain.behind, ['domains', index]);
    if (domain.discover === true) yield* discoverProblems(configuration, domain, ['domains', index, 'discover']);
  }
}

type Domain = Configuration['domains'][number];

function* behindProblems(
  configuration: Configuration,
  { name, aliases, ttl }: Domain,
  wildcard: string,
  path: ConfigurationPath,
): Iterable<ConfigurationProblem> {
  const { domains } = configuration;
  const at = [...path, 'behind'];
  const wildcards = domains.flatMap(({ name: other }) => (other.startsWith('*.') ? [other] : []));
  if (!domains.some(({ name: other }) => other === wildcard)) {
    const { message, remedy } = unknownDomain(wildcard, domains, wildcards);
    yield error(at, message, remedy);
  } else if (!wildcard.startsWith('*.')) {
    yield error(at, `${wildcard} is not a wildcard, so DNS does not answer for ${name} with it`, 'use a name such as *.example.com');
  } else if (name.startsWith('*.') || !isBelow(name, wildcard)) {
    const what = name.startsWith('*.') ? 'a wildcard itself' : `not below ${wildcard.slice(2)}`;
    yield error(at, `${name} is ${what}, so ${wildcard} does not answer for it`, 'remove behind, or use the wildcard above the name');
  } else {
    const hiding = hidingName(configuration, wildcard, name);
    if (hiding !== undefined) {
      const message = `${hiding} has records in DNS, so ${wildcard} does not answer for ${name} (RFC 4592)`;
      const related = domainNames(domains).find(({ key }) => key === hiding)?.path;
      yield error(at, message, `remove ${hiding}, give it behind: "${wildcard}" too, or remove behind here`, related);
    }
  }
  if (aliases !== undefined) {
    const remedy = 'remove them, or make each a name with behind of its own';
    yield error([...path, 'aliases'], 'a name behind a wildcard has no records, and so no aliases', remedy);
  }
  if (ttl !== undefined) yield warning([...path, 'ttl'], `ignored: DNS answers with the TTL of ${wildcard}`, `remove it, or set it there`);
}

function* discoverProblems({ mode, overwatch }: Configuration, { name }: Domain, path: ConfigurationPath): Iterable<ConfigurationProblem> {
  if (!name.startsWith('*.')) {
    yield error(path, `${name} is not a wildcard, so there are no names below it`, 'remove discover, or use a name such as *.example.com');
  } else if (mode === 'overwatch' && !Object.hasOwn(overwatch.agent_tokens, name)) {
    const message = `no agent can add names, because ${name} has no token`;
    yield warning(path, message, `add "${name}" to overwatch.agent_tokens:`);
  }
}
