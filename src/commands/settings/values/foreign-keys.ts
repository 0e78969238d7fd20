/** Validates the DNSKEY records of other signers (RFC 4034 section 2), which join the keys of a zone. */
import type { Configuration } from '../../../events/settings/configuration.ts';
import { dnskeyTtlSecondsOf } from '../../../projections/answers/record-ttls.ts';
import { ownerName } from '../../../projections/configuration/record-sets.ts';
import { type ForeignKey, publicKeyBytes } from '../../../projections/keys/foreign-keys.ts';
import { type ConfigurationPath, type ConfigurationProblem, error, warning } from '../problem.ts';

type Problems = Iterable<ConfigurationProblem>;

/** Two other signers, each while it replaces both of its keys. */
const keysMax = 8;

/** An exponent, and a modulus of 512 to 4,096 bits (RFC 3110 section 2). */
const rsaBytes = [66, 520] as const;

/** The shortest and the longest public key of each algorithm that validators implement (RFC 8624 section 3.1, RFC 6605, RFC 8080). */
const bytesByAlgorithm: Readonly<Record<number, readonly [min: number, max: number]>> = {
  5: rsaBytes,
  7: rsaBytes,
  8: rsaBytes,
  10: rsaBytes,
  13: [64, 64],
  14: [96, 96],
  15: [32, 32],
  16: [57, 57],
};

export function* foreignKeyProblems(configuration: Configuration): Problems {
  for (const [index, { name: zone, records }] of configuration.dns.zones.entries()) {
    let count = 0;
    for (const [number, record] of records.entries()) {
      if (record.type !== 'DNSKEY') continue;
      const path = ['dns', 'zones', index, 'records', number];
      yield* placeProblems(record, zone, path, configuration);
      yield* keyProblems(record, path);
      count += 1;
      if (count === keysMax + 1)
        yield error(path, `a zone has at most ${keysMax} keys of other signers`, 'remove those that are not in use');
    }
  }
}

function* placeProblems(record: ForeignKey, zone: string, path: ConfigurationPath, configuration: Configuration): Problems {
  if (ownerName(record.name, zone) !== zone)
    yield error([...path, 'name'], 'a DNSKEY record belongs at the apex of a zone', `use the name ${zone}, or add that name as a zone`);
  if (!configuration.overwatch.dnssec.enabled) {
    const message = 'the key of another signer requires a signed zone, and DNSSEC is disabled';
    yield error([...path, 'type'], message, 'enable overwatch.dnssec, or remove the record and the DS in the parent zone');
  }
  const ttlSeconds = dnskeyTtlSecondsOf(configuration);
  if (record.ttl !== undefined && record.ttl !== ttlSeconds)
    yield warning([...path, 'ttl'], `has no effect: all keys of a zone have overwatch.dnssec.dnskey_ttl, ${ttlSeconds} s`, 'remove it');
}

function* keyProblems(key: ForeignKey, path: ConfigurationPath): Problems {
  const { algorithm } = key;
  const range = bytesByAlgorithm[algorithm];
  if (range === undefined) {
    const remedy = `use one of ${Object.keys(bytesByAlgorithm).join(', ')}, or move the zone without its DS record`;
    yield error([...path, 'algorithm'], `resolvers do not validate the algorithm ${algorithm}`, remedy);
    return;
  }
  const [[min, max], bytes] = [range, publicKeyBytes(key)];
  if (bytes >= min && bytes <= max) return;
  const message = `a key of the algorithm ${algorithm} has ${min === max ? min : `${min} to ${max}`} bytes, and this one has ${bytes}`;
  yield error([...path, 'public_key'], message, 'copy the complete key and its algorithm');
}
