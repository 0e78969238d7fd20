/**
 * The zone keys of a node: opens the keys recorded in the log, creates the first ones (`first-keys.ts`), and executes rotations
 * (`rotation-steps.ts`), recording each step as an event. Signers request the keys of a zone here. Private keys are never returned as text.
 * After the start, an error of one zone does not affect the others.
 */

import { durationMs } from '../../../base/values/duration.ts';
import type { Engine, Listener } from '../../../engine/engine.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { SecretsError } from '../../../platform/secrets-folder.ts';
import { changesConfiguration } from '../../../projections/configuration/runtime-changes.ts';
import { changesKeys, isSigned, keysOf, mayMakeKeys, successorOf, type ZoneKey } from '../../../projections/keys/key-rotation.ts';
import { createFirstKeys, stopsStart } from './first-keys.ts';
import { createKeyChanges } from './key-changes.ts';
import { createKeyErrors } from './key-errors.ts';
import { openKeyFiles } from './key-files.ts';
import { createKeySchedule, type KeySchedule } from './key-schedule.ts';
import type { Keys } from './keys.ts';
import { keyLimits } from './limits.ts';
import { createParentMonitor, type ParentResolver } from './parent-check.ts';
import { createRotationSteps } from './rotation-steps.ts';
import { createSigningKeys, signedZones } from './signing-keys.ts';

export interface KeysParts {
  /** A running engine with a configuration. */
  readonly engine: Engine;
  readonly clock: Clock;
  /** `DATA_DIR/secrets`. */
  readonly secrets: string;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  /** Called after each key event: the zone has to be signed again. */
  readonly onChange?: (zone: string) => void;
  /** Returns the time since when DNS answers reflect an event about the zone's keys; undefined: not yet. Default: the time of the event. */
  readonly servedSince?: (zone: string, eventAt: number) => number | undefined;
  /** Finds the servers of parents. Default: the system resolver. */
  readonly resolver?: ParentResolver;
  /** Omitted: nothing asks peers for missing keys. */
  readonly membership?: Membership | undefined;
}

export interface Membership {
  isMember(): boolean;
  /** Whether the log is known to be the latest. Otherwise no key is created, and no rotation continues. */
  isConfirmed(): boolean;
}

const alone: Membership = { isMember: () => false, isConfirmed: () => true };

/** Rejects with a `SecretsError` if a required key is missing; no other key replaces it. */
export async function openKeys(host: Host, { engine, clock, secrets, logger, onChange, resolver, ...parts }: KeysParts): Promise<Keys> {
  const { state } = engine;
  const { servedSince = (_zone: string, eventAt: number) => eventAt, membership = alone } = parts;
  const { isMember, isConfirmed } = membership;
  const mayCreate = (): boolean => !isMember() && isConfirmed() && mayMakeKeys(state);
  const suspended = new Map<string, readonly ZoneKey[]>();
  const removed: Pick<ZoneKey, 'zone' | 'keyTag'>[] = [];
  const isSuspended = (zone: string): boolean => suspended.get(zone) === keysOf(state, zone) && !isConfirmed();
  const settings = () => state.configuration?.configuration.overwatch.dnssec;
  const intervalMs = (): number => durationMs(settings()?.parent_interval ?? '5m');
  const zonesWithoutKeys = (): readonly string[] => signedZones(state).filter((zone) => keysOf(state, zone).length === 0);
  const files = openKeyFiles(host, secrets);
  const parentMonitor = createParentMonitor(host, { clock, resolver, parents: () => settings()?.parents, intervalMs });
  const errors = createKeyErrors(logger);
  const { open, forget, reopen, ...signingKeys } = createSigningKeys(state, files, errors, isSuspended);
  const schedule: KeySchedule = createKeySchedule(clock, {
    errors,
    retryMs: () => Math.min(keyLimits.retryMs, intervalMs()),
    zonesWithoutKeys,
    addFirstKeys: (zones) => createFirstKeys(zones, firstKeysOptions, mayCreate()),
    step: async (zone) => (isConfirmed() ? rotation.step(zone) : undefined),
  });
  const changes = createKeyChanges(engine, { files, logger, retry: schedule.retry });
  const isFatal = (error: SecretsError): boolean => !schedule.isRunning() && stopsStart(error, isMember());
  const firstKeysOptions = { state, clock, logger, files, errors, changes, schedule, isFatal };
  const rotation = createRotationSteps(state, { clock, logger, changes, schedule, parentMonitor, servedSince });

  function removeKey(zone: string, keyTag: number): void {
    forget({ zone, keyTag });
    parentMonitor.forget({ zone, keyTag });
    removed.push({ zone, keyTag });
    deleteFiles();
  }

  /** While the log only buffers the removal of a key, a start after a crash would need its file. */
  function deleteFiles(): void {
    if (removed.length === 0 || engine.logError !== undefined) return;
    for (const { zone, keyTag } of removed.splice(0)) {
      try {
        if (!keysOf(state, zone).some((key) => key.keyTag === keyTag)) files.remove(zone, keyTag);
      } catch (error) {
        logger.warn({ err: error }, 'cannot delete retired key file');
      }
    }
  }

  const listener: Listener = ({ cause }) => {
    deleteFiles();
    if ('deadline' in cause) {
      if (cause.deadline.kind === 'key-due') schedule.check([cause.deadline.key]);
      return;
    }
    const { event } = cause;
    if (changesConfiguration(event)) {
      errors.keep((zone) => isSigned(state, zone));
      schedule.check(signedZones(state));
    }
    if (!changesKeys(event)) return;
    const { zone, keyTag } = event.data;
    if (event.type === 'key.removed') removeKey(zone, keyTag);
    onChange?.(zone);
    schedule.check([zone]);
  };

  for (const zone of signedZones(state)) errors.orLog(zone, () => keysOf(state, zone).forEach(open), isFatal);
  await createFirstKeys(zonesWithoutKeys(), firstKeysOptions, mayCreate());
  for (const zone of mayMakeKeys(state) ? [] : signingKeys.waiting())
    logger.warn({ zone, remedy: 'without peers, set overwatch.dnssec.bootstrap on one overwatch' }, 'waiting for zone key from peer');

  return {
    ...signingKeys,
    listener,
    rotate: changes.rotate,
    importKey: changes.importKey,
    needPeers: isMember,
    async addFirstKeys(zones) {
      const missing = zones.filter((zone) => keysOf(state, zone).length === 0);
      await schedule.retryOnError(missing, () => createFirstKeys(missing, firstKeysOptions, true));
    },
    restoreFile(zone, privateKey) {
      files.add(zone, privateKey);
      errors.remove(zone);
      reopen(zone);
      onChange?.(zone);
    },
    suspend(zone, keys) {
      suspended.set(zone, keys);
      onChange?.(zone);
    },
    checkAll: () => schedule.check(signedZones(state)),
    blockedBy: rotation.blockedBy,
    setRotationGuard: rotation.setRotationGuard,
    servedSince: ({ zone, since }) => servedSince(zone, since),
    lastParentCheck(zone) {
      const successor = successorOf(keysOf(state, zone));
      return successor && parentMonitor.lastCheck(successor);
    },
    parentChecks: parentMonitor.counts,
    start: () => schedule.start(signedZones(state)),
    async stop() {
      const working = schedule.stop();
      parentMonitor.stop();
      await working;
    },
  };
}
