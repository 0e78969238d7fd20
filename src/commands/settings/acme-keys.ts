/** Problems of the TSIG keys of ACME clients. */
import type { Configuration } from '../../events/settings/configuration.ts';
import { redactedSecret } from '../../events/settings/secret-paths.ts';
import { isInZone, namesOf, zoneOfDomain } from '../../projections/configuration/configuration.ts';
import { challengePrefix } from '../../projections/intent/challenges.ts';
import { type ConfigurationProblem, duplicates, error, warning } from './problem.ts';
import { base64 } from './record-publishers.ts';

const nameLengthMax = 100;
const secretBytesMin = 16;

export function* acmeKeyProblems({ mode, dns, domains }: Configuration): Iterable<ConfigurationProblem> {
  const { acme_keys: keys = [] } = dns;
  if (keys.length === 0) return;
  if (mode !== 'overwatch') yield error(['dns', 'acme_keys'], 'only overwatches accept challenges', 'remove it');
  const names = keys.map(({ name }, index) => ({ key: name, path: ['dns', 'acme_keys', index, 'name'] }));
  yield* duplicates(names, (key) => `two keys have the name ${key}`, 'give each client a key with its own name');
  const zones = dns.zones.length > 0 ? dns.zones.map(({ name }) => name) : domains.flatMap(namesOf).map(zoneOfDomain);
  for (const [index, { name, secret, names }] of keys.entries()) {
    const path = ['dns', 'acme_keys', index];
    if (name.length > nameLengthMax) yield error([...path, 'name'], `expected at most ${nameLengthMax} characters`, 'use a shorter name');
    // A configuration from the log contains a digest here.
    if (!redactedSecret.test(secret) && !(base64.test(secret) && (secret.replace(/=+$/, '').length * 3) / 4 >= secretBytesMin))
      yield error([...path, 'secret'], `expected at least ${secretBytesMin} bytes in base64`, 'generate one with: openssl rand -base64 32');
    for (const [at, each] of names.entries()) {
      const base = zoneOfDomain(each);
      if (zones.some((zone) => isInZone(challengePrefix + base, zone) || (base !== each && isInZone(zone, base)))) continue;
      yield warning([...path, 'names', at], `${each} is in no served zone, so its challenges are rejected`, 'add its zone to dns.zones');
    }
  }
}
