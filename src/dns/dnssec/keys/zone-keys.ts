/**
 * The zone keys of a node: opens the keys recorded in the log, creates the first ones, and executes rotations, recording each step
 * as an event. When a step is due follows from the state; commands decide whether it is allowed. Signers request the keys of a zone
 * here. Private keys are never returned as text.
 *
 *     keys of a zone without recorded keys                 action
 *     one in secrets/dnssec                                it is imported: the log was lost, and its DS may be at the parent
 *     several in secrets/dnssec                            the start fails: an operator must choose one
 *     none, and this node may create keys                  one is created
 *     none, and this node must not create keys             the zone waits for the key of a peer
 *     any, and no file can have the name of the zone       the zone has no key; the start continues
 *
 * After the start, an error of one zone does not affect the others.
 */

import type { KeyObject } from 'node:crypto';
import { assertNever } from '../../../base/assert-never.ts';
import { durationMs } from '../../../base/values/duration.ts';
import { type CommandEnvelope, isRejection, type Sender } from '../../../commands/command.ts';
import { hasUsedKey } from '../../../commands/decide.ts';
import type { GeneratedKey, ImportKey } from '../../../commands/keys/key-commands.ts';
import { rotationRefusal } from '../../../commands/keys/zone-keys.ts';
import type { Engine, Listener, Outcome } from '../../../engine/engine.ts';
import type { Actor } from '../../../events/event.ts';
import type { KeyAlgorithm } from '../../../events/keys/keys.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import { SecretsError } from '../../../platform/secrets-folder.ts';
import { truncateText } from '../../../platform/truncate-text.ts';
import { dnskeyTtlSecondsOf } from '../../../projections/answers/record-ttls.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';
import { changesConfiguration } from '../../../projections/configuration/runtime-changes.ts';
import {
  activeKeyOf,
  isSigned,
  keysOf,
  mayMakeKeys,
  retiringKeyOf,
  stepOfZone,
  successorOf,
  type ZoneKey,
} from '../../../projections/keys/key-rotation.ts';
import type { SigningKey, ZoneSigning } from '../zone-signing.ts';
import { createKeyErrors } from './key-errors.ts';
import { type KeyFiles, openKeyFiles } from './key-files.ts';
import { apexOf, zoneSigningOf } from './key-records.ts';
import type { Keys, RotationGuard } from './keys.ts';
import { keyLimits } from './limits.ts';
import type { ParentResolver } from './parent-check.ts';
import { createParentMonitor, isConfirmed } from './parent-check.ts';
import { createRecheckTimers } from './served-key-changes.ts';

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
}

const system: Actor = { kind: 'system', name: 'keys' };
const algorithms: Readonly<Record<'ECDSAP256SHA256' | 'ECDSAP384SHA384', KeyAlgorithm>> = { ECDSAP256SHA256: 13, ECDSAP384SHA384: 14 };
const nameOfKey = ({ zone, keyTag }: Pick<ZoneKey, 'zone' | 'keyTag'>) => `${zone}+${keyTag}`;

/** Rejects with a `SecretsError` if a required key is missing; no other key replaces it. */
export async function openKeys({ engine, clock, secrets, logger, onChange, resolver, ...parts }: KeysParts): Promise<Keys> {
  const { state } = engine;
  const files: KeyFiles = openKeyFiles(secrets);
  const opened = new Map<string, SigningKey>();
  const { servedSince = (_zone: string, eventAt: number) => eventAt } = parts;
  const signings = new Map<string, { readonly of: readonly ZoneKey[]; readonly ttl: string; readonly signing: ZoneSigning | undefined }>();
  const intervalMs = () => durationMs(settings()?.parent_interval ?? '5m');
  const parentMonitor = createParentMonitor({ clock, resolver, parents: () => settings()?.parents, intervalMs });
  const errors = createKeyErrors(logger);
  /** Zones to check now, and zones to check again later: those that wait for their parent, and those with an error. */
  const due = new Set<string>();
  const recheck = new Set<string>();
  const recheckTimers = createRecheckTimers(clock, (zone) => check([zone]));
  let rotationGuard: RotationGuard = () => undefined;
  let running = false;
  let working: Promise<void> | undefined;
  let cancel: (() => void) | undefined;

  function keyOf(key: ZoneKey): SigningKey {
    const name = nameOfKey(key);
    const known = opened.get(name) ?? files.open(key);
    opened.set(name, known);
    return known;
  }

  function signingOf(zone: string): ZoneSigning | undefined {
    if (!isSigned(state, zone)) return undefined;
    const keys = keysOf(state, zone);
    const { configuration } = state.configuration as ActiveConfiguration;
    const ttl = configuration.overwatch.dnssec.dnskey_ttl;
    const cached = signings.get(zone);
    if (cached?.of === keys && cached.ttl === ttl) return cached.signing;
    const signing = errors.orLog(zone, () => zoneSigningOf(apexOf(zone), keys, dnskeyTtlSecondsOf(configuration), keyOf));
    signings.set(zone, { of: keys, ttl, signing });
    return signing;
  }

  /** A missing key stops the start: its DS may be at the parent. */
  const stopsStart = ({ code }: SecretsError) => !running && code !== 'secrets-name-too-long';

  const settings = () => state.configuration?.configuration.overwatch.dnssec;
  const signedZones = () => [...(state.configuration?.zones ?? [])].filter((zone) => isSigned(state, zone));

  /** Executes an internal command. A rejection is logged, and the zone is checked again. */
  async function executeInternal(zones: readonly string[], command: CommandEnvelope['command']): Promise<void> {
    const outcome = await engine.execute({ command, actor: system });
    if (!isRejection(outcome)) return;
    for (const zone of zones) recheck.add(zone);
    logger.warn({ zones: zones.slice(0, 10), reason: outcome.error, remedy: outcome.remedy }, 'key command rejected');
  }

  /** Applies the table at the top to all zones without keys at once. */
  async function addFirstKeys(zones: readonly string[]): Promise<void> {
    const dnssec = settings();
    const zonesWithoutKey: string[] = [];
    for (const zone of zones) {
      const storedKey = errors.orLog(zone, () => files.onlyOneOf(zone), stopsStart);
      if (storedKey === undefined) {
        recheck.add(zone);
        continue;
      }
      errors.remove(zone);
      if (storedKey !== null) {
        logger.warn({ zone, keyTag: storedKey.keyTag }, 'zone key recovered from secrets/dnssec');
        const key = { ...storedKey, successorOf: null, signs: true, createdAt: clock.now() };
        await executeInternal([zone], { kind: 'importKey', zone, ...key, from: 'file' });
      } else zonesWithoutKey.push(zone);
    }
    if (dnssec === undefined || !mayMakeKeys(state)) return;
    for (let from = 0; from < zonesWithoutKey.length; from += keyLimits.firstKeysAtOnce) {
      const some = zonesWithoutKey.slice(from, from + keyLimits.firstKeysAtOnce);
      const made = files.create(some, algorithms[dnssec.algorithm]);
      await executeInternal(some, { kind: 'addFirstKeys', made });
      const signed = made.filter(({ zone }) => state.keys.has(zone)).map(({ zone, keyTag }) => `${zone} ${keyTag}`);
      logger.info({ count: signed.length, keys: signed.slice(0, 10), showDs: 'opengslb dnssec ds' }, 'zone keys created');
    }
  }

  const withoutKeys = () => signedZones().filter((zone) => keysOf(state, zone).length === 0);

  async function rotate(zone: string, sender: Sender) {
    const commandFor = (made: GeneratedKey): CommandEnvelope => ({ command: { kind: 'startRotation', zone, made }, ...sender });
    // A repeated command returns the earlier result without a new key.
    if (hasUsedKey(commandFor(placeholderKey), state)) return engine.execute(commandFor(placeholderKey));
    const rejection = rotationRefusal(state, zone);
    if (rejection !== undefined) return rejection;
    const active = activeKeyOf(keysOf(state, zone)) as ZoneKey;
    const [of] = files.create([zone], active.algorithm);
    const { zone: _its, ...made } = of as GeneratedKey & { readonly zone: string };
    const outcome = await engine.execute(commandFor(made));
    // After a disk error the event may still have been written, and then the key is needed.
    const isNeeded = isRejection(outcome) ? outcome.rejected === 'log-unavailable' : !outcome.repeated;
    if (!isNeeded) files.remove(zone, made.keyTag);
    return outcome;
  }

  async function importKey(command: Omit<ImportKey, 'kind'>, privateKey: KeyObject): Promise<Outcome> {
    const { zone, keyTag } = command;
    const isHere = () => keysOf(state, zone).some((key) => key.keyTag === keyTag);
    if (!isHere()) files.add(zone, privateKey);
    const outcome = await engine.execute({ command: { kind: 'importKey', ...command }, actor: system });
    // After a disk error the event may still have been written, and then the key is needed.
    if (!isHere() && !(isRejection(outcome) && outcome.rejected === 'log-unavailable')) files.remove(zone, keyTag);
    return outcome;
  }

  /** The reason why the due step has to wait. */
  function blockedBy(zone: string): string | undefined {
    const keys = keysOf(state, zone);
    const next = stepOfZone(state, zone);
    const key = successorOf(keys) ?? activeKeyOf(keys);
    if (key === undefined || next === undefined || next.at > clock.now()) return undefined;
    return next.step === 'announced' || next.step === 'remove' ? rotationGuard(key, next.step) : undefined;
  }

  /**
   * Waiting periods start when clients receive the new answers, not at the event. Returns the end of the period; undefined: the
   * answers are not served yet.
   */
  function waitEndsAt({ zone, since }: ZoneKey, until: number): number | undefined {
    const served = servedSince(zone, since);
    return served === undefined ? undefined : until + Math.max(0, served - since);
  }

  /** Executes the due rotation step of a zone, if any. */
  async function step(zone: string): Promise<void> {
    if (!isSigned(state, zone)) return;
    const keys = keysOf(state, zone);
    const next = stepOfZone(state, zone);
    if (next === undefined || next.at > clock.now()) return;
    const successor = successorOf(keys);
    const dueAt = next.step === 'rotate' ? next.at : waitEndsAt(retiringKeyOf(keys) ?? (successor as ZoneKey), next.at);
    if (dueAt === undefined || dueAt > clock.now()) {
      recheckTimers.at(zone, dueAt ?? clock.now() + keyLimits.servedPollMs);
      return;
    }
    if (blockedBy(zone) !== undefined) {
      recheck.add(zone);
      return;
    }
    switch (next.step) {
      case 'rotate': {
        const outcome = await rotate(zone, { actor: system });
        if (isRejection(outcome)) recheck.add(zone);
        return;
      }
      case 'announced':
      case 'active':
        if (successor !== undefined)
          await executeInternal([zone], { kind: 'enterKeyStage', zone, keyTag: successor.keyTag, stage: next.step });
        return;
      case 'ask-parent':
        recheck.add(zone);
        if (successor !== undefined) await askParent(successor);
        return;
      case 'remove': {
        const retiring = retiringKeyOf(keys);
        if (retiring !== undefined) await executeInternal([zone], { kind: 'removeRetiredKey', zone, keyTag: retiring.keyTag });
        return;
      }
      default:
        assertNever(next.step);
    }
  }

  async function askParent(successor: ZoneKey): Promise<void> {
    const check = await parentMonitor.check(successor);
    if (check === undefined) return;
    const { zone, keyTag } = successor;
    logger.info({ zone, keyTag, result: check.result }, check.message);
    if (!isConfirmed(check)) return;
    const evidence = truncateText(check.message, 2_000);
    await executeInternal([zone], { kind: 'confirmDs', zone, keyTag, dsTtlSeconds: check.ttlSecondsMax, evidence });
  }

  /** Creates missing first keys in one batch, then executes due rotation steps zone by zone. */
  async function work(): Promise<void> {
    await retryOnError(withoutKeys(), addFirstKeys);
    for (const zone of due) {
      due.delete(zone);
      if (!running) return;
      await retryOnError([zone], () => step(zone));
    }
  }

  /** Disk errors are logged, and the write is retried. */
  async function retryOnError(zones: readonly string[], work: (zones: readonly string[]) => Promise<void>): Promise<void> {
    try {
      await work(zones);
    } catch (error) {
      if (!(error instanceof SecretsError)) throw error;
      for (const zone of zones) recheck.add(zone);
      errors.add(zones, error);
    }
  }

  function check(zones: Iterable<string>): void {
    for (const zone of zones) due.add(zone);
    if (!running || working !== undefined || due.size === 0) return;
    working = work().finally(() => {
      working = undefined;
      check([]);
    });
  }

  function recheckPeriodically(): void {
    const zones = [...recheck];
    recheck.clear();
    check(zones);
    cancel = clock.schedule(clock.now() + Math.min(keyLimits.retryMs, intervalMs()), recheckPeriodically);
  }

  function removeKey(zone: string, keyTag: number): void {
    opened.delete(nameOfKey({ zone, keyTag }));
    parentMonitor.forget({ zone, keyTag });
    try {
      files.remove(zone, keyTag);
    } catch (error) {
      logger.warn({ err: error }, 'cannot delete retired key file');
    }
  }

  const listener: Listener = ({ cause }) => {
    if ('deadline' in cause) {
      if (cause.deadline.kind === 'key-due') check([cause.deadline.key]);
      return;
    }
    const { event } = cause;
    if (changesConfiguration(event)) {
      errors.keep((zone) => isSigned(state, zone));
      check(signedZones());
    }
    if (
      event.type !== 'key.generated' &&
      event.type !== 'key.stage_entered' &&
      event.type !== 'key.imported' &&
      event.type !== 'key.removed'
    )
      return;
    const { zone, keyTag } = event.data;
    if (event.type === 'key.removed') removeKey(zone, keyTag);
    onChange?.(zone);
    check([zone]);
  };

  for (const zone of signedZones()) errors.orLog(zone, () => keysOf(state, zone).forEach(keyOf), stopsStart);
  await addFirstKeys(withoutKeys());
  const withoutKey = () => signedZones().filter((zone) => signingOf(zone) === undefined);
  const waiting = () => withoutKey().filter((zone) => errors.of(zone) === undefined);
  for (const zone of waiting())
    logger.warn({ zone, remedy: 'without peers, set overwatch.dnssec.bootstrap on one overwatch' }, 'waiting for zone key from peer');

  return {
    listener,
    signingOf,
    canSign: (key) => opened.has(nameOfKey(key)),
    withoutKey,
    waiting,
    errorOf: (zone) => (signingOf(zone) === undefined ? errors.of(zone) : undefined),
    rotate,
    importKey,
    blockedBy,
    servedSince: ({ zone, since }) => servedSince(zone, since),
    signingKeyOf(zone, keyTag) {
      const key = keysOf(state, zone).find((one) => one.keyTag === keyTag);
      return key && errors.orLog(zone, () => keyOf(key));
    },
    setRotationGuard(guard) {
      rotationGuard = guard;
    },
    lastParentCheck(zone) {
      const successor = successorOf(keysOf(state, zone));
      return successor && parentMonitor.lastCheck(successor);
    },
    parentChecks: parentMonitor.counts,
    start() {
      running = true;
      check(signedZones());
      cancel = clock.schedule(clock.now() + Math.min(keyLimits.retryMs, intervalMs()), recheckPeriodically);
    },
    async stop() {
      running = false;
      cancel?.();
      recheckTimers.cancel();
      parentMonitor.stop();
      await working;
    },
  };
}

/** Placeholder for a key that is not needed. */
const placeholderKey: GeneratedKey = { keyTag: 0, algorithm: 13, publicKey: '' };
