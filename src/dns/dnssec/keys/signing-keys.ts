/** The private keys that the log refers to, read from their files once, and how each zone is signed with them. */
import { dnskeyTtlSecondsOf } from '../../../projections/answers/record-ttls.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';
import { isSigned, keysOf, type ZoneKey } from '../../../projections/keys/key-rotation.ts';
import type { State } from '../../../projections/state.ts';
import type { SigningKey, ZoneSigning } from '../zone-signing.ts';
import type { KeyErrors } from './key-errors.ts';
import type { KeyFiles } from './key-files.ts';
import { apexOf, zoneSigningOf } from './key-records.ts';
import type { Keys } from './keys.ts';

export interface SigningKeys extends Pick<Keys, 'signingOf' | 'canSign' | 'withoutKey' | 'waiting' | 'errorOf' | 'signingKeyOf'> {
  /** Throws `SecretsError` if the file of the key is missing or damaged. */
  open(key: ZoneKey): SigningKey;
  forget(key: KeyName): void;
  /** Reads the files of the zone again. */
  reopen(zone: string): void;
}

type KeyName = Pick<ZoneKey, 'zone' | 'keyTag'>;

const nameOfKey = ({ zone, keyTag }: KeyName): string => `${zone}+${keyTag}`;

export function signedZones(state: State): readonly string[] {
  return [...(state.configuration?.zones ?? [])].filter((zone) => isSigned(state, zone));
}

export function createSigningKeys(
  state: State,
  files: Pick<KeyFiles, 'open'>,
  errors: Pick<KeyErrors, 'of' | 'orLog'>,
  isSuspended: (zone: string) => boolean,
): SigningKeys {
  const opened = new Map<string, SigningKey>();
  const signings = new Map<string, { readonly of: readonly ZoneKey[]; readonly ttl: string; readonly signing: ZoneSigning | undefined }>();

  function open(key: ZoneKey): SigningKey {
    const name = nameOfKey(key);
    return opened.getOrInsertComputed(name, () => files.open(key));
  }

  function signingOf(zone: string): ZoneSigning | undefined {
    if (!isSigned(state, zone) || isSuspended(zone)) return undefined;
    const keys = keysOf(state, zone);
    const { configuration } = state.configuration as ActiveConfiguration;
    const ttl = configuration.overwatch.dnssec.dnskey_ttl;
    const cached = signings.get(zone);
    if (cached?.of === keys && cached.ttl === ttl) return cached.signing;
    const signing = errors.orLog(zone, () => zoneSigningOf(apexOf(zone), keys, dnskeyTtlSecondsOf(configuration), open));
    signings.set(zone, { of: keys, ttl, signing });
    return signing;
  }

  const withoutKey = (): readonly string[] => signedZones(state).filter((zone) => signingOf(zone) === undefined);

  return {
    open,
    forget: (key) => void opened.delete(nameOfKey(key)),
    reopen: (zone) => void signings.delete(zone),
    signingOf,
    canSign: (key) => opened.has(nameOfKey(key)),
    withoutKey,
    waiting: () => withoutKey().filter((zone) => errors.of(zone) === undefined),
    errorOf: (zone) => (signingOf(zone) === undefined ? errors.of(zone) : undefined),
    signingKeyOf(zone, keyTag) {
      const key = keysOf(state, zone).find((one) => one.keyTag === keyTag);
      return key && errors.orLog(zone, () => open(key));
    },
  };
}
