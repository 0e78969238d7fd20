/**
 * Private key files of zones: `secrets/dnssec/ZONE+TAG`, PKCS#8 in PEM, readable by this user only. A key is on disk
 * before it is used or recorded. A missing, damaged or exposed key is never replaced by a new one, which would make
 * the zone bogus for resolvers that have the DS of the first.
 */

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { basename, join } from 'node:path';
import { tryOr } from '../../../base/try-or.ts';
import { keyPem } from '../../../cluster/identity/own-certificate.ts';
import type { GeneratedKey } from '../../../commands/keys/key-commands.ts';
import type { KeyAlgorithm } from '../../../events/keys/keys.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Curve, Randomness } from '../../../platform/host/randomness.ts';
import { checkPermissions, readPrivateFile, SecretsError, withSecretsErrors } from '../../../platform/secrets-folder.ts';
import { addAllSynced, keepDamaged, makeSyncedFolder, replaceSynced } from '../../../platform/synced-files.ts';
import type { ZoneKey } from '../../../projections/keys/key-rotation.ts';
import { signingKey } from '../signing-key.ts';
import type { SigningKey } from '../zone-signing.ts';
import { keyLimits } from './limits.ts';

export interface KeyFiles {
  /** Creates a key for each zone, with a tag that no other key of the zone has, and stores them on disk. */
  create(zones: readonly string[], algorithm: KeyAlgorithm): readonly (GeneratedKey & { readonly zone: string })[];
  /** Stores an imported key on disk. Throws `SecretsError` if the file contains another key. */
  add(zone: string, privateKey: KeyObject): void;
  /** Returns a key that is recorded in the log. Throws `SecretsError` if it is missing. */
  open(key: Pick<ZoneKey, 'zone' | 'keyTag' | 'publicKey'>): SigningKey;
  /**
   * The stored key of a zone without keys in the log; null: there is none. Throws `SecretsError` if there are several, if it is damaged, or
   * if no key file can have the name of the zone.
   */
  onlyOneOf(zone: string): GeneratedKey | null;
  /** Deletes a key that the log no longer refers to. */
  remove(zone: string, keyTag: number): void;
}

const mode = 0o600;
const curves: Readonly<Record<KeyAlgorithm, Curve>> = { 13: 'P-256', 14: 'P-384' };

/** `example.com+12345`: no zone has a plus in its name. */
const fileName = (zone: string, keyTag: number) => `${zone}+${keyTag}`;

const keyTagMax = 65_535;

/** Opens or creates the folder in the node's secrets. Throws `SecretsError`. */
export function openKeyFiles(host: Host, secrets: string): KeyFiles {
  const folder = join(secrets, 'dnssec');
  const tags = orUnavailable(folder, () => {
    makeSyncedFolder(host.files, folder);
    checkPermissions(host.env, folder, host.files.lstatSync(folder).mode, '700');
    const names = host.files.readdirSync(folder);
    // Incomplete files of a crash are not recorded in the log.
    for (const name of names) if (name.endsWith('.new')) host.files.rmSync(join(folder, name));
    return tagsIn(names);
  });
  /** New keys, which need not be read from disk. */
  const newKeys = new Map<string, SigningKey>();
  const pathOf = (zone: string, keyTag: number) => join(folder, fileName(zone, keyTag));

  return {
    create(zones, algorithm) {
      const created = zones.map((zone) => ({ zone, ...generateFor(host.randomness, tags.get(zone), algorithm) }));
      const contents = created.map(({ zone, key, privateKey }) => [fileName(zone, key.keyTag), keyPem(privateKey)] as const);
      orUnavailable(folder, () => addAllSynced(host.files, folder, new Map(contents), mode));
      for (const { zone, key } of created) {
        tags.set(zone, (tags.get(zone) ?? new Set()).add(key.keyTag));
        newKeys.set(fileName(zone, key.keyTag), key);
      }
      return created.map(({ zone, key }) => ({ zone, ...publicPart(key) }));
    },
    add(zone, privateKey) {
      const key = signingKey(privateKey);
      const path = pathOf(zone, key.keyTag);
      orUnavailable(path, () => {
        const stored = read(host, path);
        if (stored !== undefined && publicPart(stored).publicKey !== publicPart(key).publicKey)
          throw damaged(path, `contains another key than the imported key ${key.keyTag} of ${zone}`);
        if (stored === undefined) keepDamaged(host.files, path);
        replaceSynced(host.files, path, keyPem(privateKey), mode);
      });
      tags.set(zone, (tags.get(zone) ?? new Set()).add(key.keyTag));
      newKeys.set(fileName(zone, key.keyTag), key);
    },
    open({ zone, keyTag, publicKey }) {
      const path = pathOf(zone, keyTag);
      const key = newKeys.get(fileName(zone, keyTag)) ?? orUnavailable(path, () => read(host, path));
      if (key === undefined) throw missing(path, zone, keyTag);
      if (publicPart(key).publicKey !== publicKey)
        throw damaged(path, `does not contain key ${keyTag} of ${zone}, which the log refers to`);
      return key;
    },
    onlyOneOf(zone) {
      const longest = `${pathOf(zone, keyTagMax)}.new`;
      orUnavailable(longest, () => host.files.lstatSync(longest, { throwIfNoEntry: false }));
      const [keyTag, ...others] = tags.get(zone) ?? [];
      if (keyTag === undefined) return null;
      if (others.length > 0) throw severalKeys(zone, [keyTag, ...others]);
      const path = pathOf(zone, keyTag);
      const key = orUnavailable(path, () => read(host, path));
      if (key === undefined) throw missing(path, zone, keyTag);
      if (key.keyTag !== keyTag) throw damaged(path, `contains a key with the tag ${key.keyTag}`);
      return publicPart(key);
    },
    remove(zone, keyTag) {
      const path = pathOf(zone, keyTag);
      orUnavailable(path, () => host.files.rmSync(path, { force: true }));
      tags.get(zone)?.delete(keyTag);
      newKeys.delete(fileName(zone, keyTag));
    },
  };
}

function tagsIn(names: readonly string[]): Map<string, Set<number>> {
  const tags = new Map<string, Set<number>>();
  for (const name of names) {
    const [, zone = '', tag] = /^([^+]+)\+(\d{1,5})$/.exec(name) ?? [];
    if (tag !== undefined) tags.set(zone, (tags.get(zone) ?? new Set()).add(Number(tag)));
  }
  return tags;
}

function generate(randomness: Randomness, algorithm: KeyAlgorithm): { readonly privateKey: KeyObject; readonly key: SigningKey } {
  const privateKey = randomness.privateKey(curves[algorithm]);
  return { privateKey, key: signingKey(privateKey) };
}

function generateFor(
  randomness: Randomness,
  usedTags: ReadonlySet<number> | undefined,
  algorithm: KeyAlgorithm,
): ReturnType<typeof generate> {
  for (;;) {
    const created = generate(randomness, algorithm);
    if (!usedTags?.has(created.key.keyTag)) return created;
  }
}

/** The public key follows flags, protocol and algorithm in the DNSKEY. */
const bytesBeforePoint = 4;

function publicPart({ keyTag, algorithm, dnskey }: SigningKey): GeneratedKey {
  return { keyTag, algorithm, publicKey: Buffer.from(dnskey.subarray(bytesBeforePoint)).toString('base64') };
}

/** The key in a file; undefined: missing, or not a private key. Other content is never reported. */
function read(host: Host, path: string): SigningKey | undefined {
  const pem = readPrivateFile(host, path, keyLimits.fileBytesMax);
  if (pem === undefined) return undefined;
  if (pem === 'not-valid') throw damaged(path, 'is not a key file');
  return tryOr(() => signingKey(createPrivateKey(pem)), undefined);
}

function damaged(path: string, problem: string): SecretsError {
  return new SecretsError('secrets-damaged', `${path} ${problem}`, 'restore it from a backup of secrets/dnssec');
}

function missing(path: string, zone: string, keyTag: number): SecretsError {
  return new SecretsError(
    'secrets-damaged',
    `${path} is missing or contains no private key: key ${keyTag} of ${zone} cannot sign`,
    'restore it from a backup of secrets/dnssec, or copy it from an overwatch that shares its keys; otherwise remove the DS of ' +
      `${zone} from the parent, wait for its TTL plus overwatch.dnssec.dnskey_ttl, start without the zone, run "opengslb dnssec remove", and add the zone again`,
  );
}

function orUnavailable<T>(path: string, work: () => T): T {
  return withSecretsErrors(path, () => {
    try {
      return work();
    } catch (error) {
      throw (error as NodeJS.ErrnoException).code === 'ENAMETOOLONG' ? nameTooLong(path, error) : error;
    }
  });
}

function nameTooLong(path: string, cause: unknown): SecretsError {
  return new SecretsError(
    'secrets-name-too-long',
    `the file system does not allow a key file with a name of ${basename(path).length} characters`,
    'use a shorter name for the zone; "opengslb names remove" removes a name that was added at run time',
    cause,
  );
}

/** The operator must choose the key whose DS is at the parent. */
function severalKeys(zone: string, tags: readonly number[]): SecretsError {
  return new SecretsError(
    'secrets-damaged',
    `several keys of ${zone} are in secrets/dnssec and none in the log: ${tags.join(', ')}`,
    'keep the key whose DS is at the parent (its tag is the first number of the DS), and move the others away',
  );
}
