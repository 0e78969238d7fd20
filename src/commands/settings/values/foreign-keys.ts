/** Validates the DNSKEY records of other signers (RFC 4034 section 2), which join the keys of a zone. */

import type { KeyAlgorithm } from '../../../events/keys/keys.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { dnskeyTtlSecondsOf } from '../../../projections/answers/record-ttls.ts';
import { ownerName } from '../../../projections/configuration/record-sets.ts';
import { algorithmAdvice, type ForeignKey, publicKeyBytes } from '../../../projections/keys/foreign-keys.ts';
import { type ConfigurationPath, type ConfigurationProblem, error, warning } from '../problem.ts';

type Problems = Iterable<ConfigurationProblem>;

/** Two other signers, each while it replaces both of its keys. */
const keysMax = 8;

/** As in `dns/protocol/limits.ts`. */
const udpBytesMax = 1_232;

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
    const keys = records.filter((record) => record.type === 'DNSKEY');
    const pathOf = (key: ForeignKey): ConfigurationPath => ['dns', 'zones', index, 'records', records.indexOf(key)];
    const [first, surplus] = [keys[0], keys[keysMax]];
    if (first === undefined) continue;
    if (surplus !== undefined) {
      yield error(pathOf(surplus), `a zone has at most ${keysMax} keys of other signers`, 'remove those that are not in use');
      continue;
    }
    for (const key of keys) yield* [...placeProblems(key, zone, pathOf(key), configuration), ...keyProblems(key, pathOf(key))];
    yield* doubtfulKeys(keys, zone, configuration, undefined, pathOf(first));
  }
}

/** Warnings about all keys of a zone. `signing`: the algorithm of its present key, which may be older than the setting. */
export function* doubtfulKeys(
  keys: readonly ForeignKey[],
  zone: string,
  configuration: Configuration,
  signing: KeyAlgorithm | undefined,
  path: ConfigurationPath = [],
): Problems {
  const own = signing ?? (configuration.overwatch.dnssec.algorithm === 'ECDSAP384SHA384' ? 14 : 13);
  const advice = algorithmAdvice(
    keys.map(({ algorithm }) => algorithm),
    own,
  );
  if (advice !== undefined) yield warning([...path, 'algorithm'], advice.message, advice.remedy);
  const bytes = responseBytes(keys, zone, own);
  if (bytes > udpBytesMax) {
    const message = `the response with all keys has ${bytes} bytes, more than ${udpBytesMax}, so resolvers need TCP to validate the zone`;
    yield warning([...path, 'public_key'], message, 'open TCP port 53, or publish only the keys with which the other signer signs answers');
  }
  const ttlSeconds = dnskeyTtlSecondsOf(configuration);
  if (keys.some(({ ttl = ttlSeconds }) => ttl !== ttlSeconds))
    yield warning([...path, 'ttl'], `has no effect: all keys of a zone have overwatch.dnssec.dnskey_ttl, ${ttlSeconds} s`, 'remove it');
}

/** With one key of this installation, whose signature is as long as the key. Each record has twelve bytes before its data. */
function responseBytes(keys: readonly ForeignKey[], zone: string, own: KeyAlgorithm): number {
  const [name, ownBytes] = [zone.length + 2, own === 13 ? 64 : 96];
  const [header, question, opt, signature] = [12, name + 4, 11, 12 + 18 + name + ownBytes];
  return [ownBytes, ...keys.map(publicKeyBytes)].reduce((sum, bytes) => sum + 12 + 4 + bytes, header + question + opt + signature);
}

function* placeProblems(record: ForeignKey, zone: string, path: ConfigurationPath, configuration: Configuration): Problems {
  if (ownerName(record.name, zone) !== zone)
    yield error([...path, 'name'], 'a DNSKEY record belongs at the apex of a zone', `use the name ${zone}, or add that name as a zone`);
  if (!configuration.overwatch.dnssec.enabled) {
    const message = 'the key of another signer requires a signed zone, and DNSSEC is disabled';
    yield error([...path, 'type'], message, 'enable overwatch.dnssec, or remove the record and the DS in the parent zone');
  }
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
