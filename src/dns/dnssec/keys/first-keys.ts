/**
 * Gives zones their first key.
 *
 *     keys of a zone without recorded keys                 action
 *     one in secrets/dnssec                                it is imported: the log was lost, and its DS may be at the parent
 *     several in secrets/dnssec                            the keys of a peer are fetched; without peers, the start fails
 *     none, and this node may create keys                  one is created
 *     none, and this node must not create keys             the zone waits for the key of a peer
 *     any, and no file can have the name of the zone       the zone has no key; the start continues
 */
import type { KeyAlgorithm } from '../../../events/keys/keys.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { SecretsError } from '../../../platform/secrets-folder.ts';
import type { State } from '../../../projections/state.ts';
import type { KeyChanges } from './key-changes.ts';
import type { KeyErrors } from './key-errors.ts';
import type { KeyFiles } from './key-files.ts';
import type { KeySchedule } from './key-schedule.ts';
import { keyLimits } from './limits.ts';

export interface FirstKeysOptions {
  readonly state: State;
  readonly clock: Pick<Clock, 'now'>;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly files: Pick<KeyFiles, 'onlyOneOf' | 'create'>;
  readonly errors: Pick<KeyErrors, 'orLog' | 'remove'>;
  readonly changes: Pick<KeyChanges, 'executeInternal'>;
  readonly schedule: Pick<KeySchedule, 'retry'>;
  /** Whether an error ends the start. */
  readonly isFatal: (error: SecretsError) => boolean;
}

const algorithms: Readonly<Record<'ECDSAP256SHA256' | 'ECDSAP384SHA384', KeyAlgorithm>> = { ECDSAP256SHA256: 13, ECDSAP384SHA384: 14 };

/** A missing key stops the start, because its DS may be at the parent; but a member fetches it from a peer. */
export function stopsStart({ code }: SecretsError, isMember: boolean): boolean {
  return code !== 'secrets-name-too-long' && !(isMember && code === 'secrets-damaged');
}

/** Applies the table to all zones without keys at once. */
export async function createFirstKeys(zones: readonly string[], options: FirstKeysOptions, mayCreate: boolean): Promise<void> {
  const { state, clock, logger, files, errors, changes, schedule, isFatal } = options;
  const dnssec = state.configuration?.configuration.overwatch.dnssec;
  const zonesWithoutKey: string[] = [];
  for (const zone of zones) {
    const storedKey = errors.orLog(zone, () => files.onlyOneOf(zone), isFatal);
    if (storedKey === undefined) {
      schedule.retry(zone);
      continue;
    }
    errors.remove(zone);
    if (storedKey !== null) {
      logger.warn({ zone, keyTag: storedKey.keyTag }, 'zone key recovered from secrets/dnssec');
      const key = { ...storedKey, successorOf: null, signs: true, createdAt: clock.now() };
      await changes.executeInternal([zone], { kind: 'importKey', zone, ...key, from: 'file' });
    } else zonesWithoutKey.push(zone);
  }
  if (dnssec === undefined || !mayCreate) return;
  for (let from = 0; from < zonesWithoutKey.length; from += keyLimits.firstKeysAtOnce) {
    const some = zonesWithoutKey.slice(from, from + keyLimits.firstKeysAtOnce);
    const made = files.create(some, algorithms[dnssec.algorithm]);
    await changes.executeInternal(some, { kind: 'addFirstKeys', made });
    const signed = made.filter(({ zone }) => state.keys.has(zone)).map(({ zone, keyTag }) => `${zone} ${keyTag}`);
    logger.info({ count: signed.length, keys: signed.slice(0, 10), showDs: 'opengslb dnssec ds' }, 'zone keys created');
  }
}
