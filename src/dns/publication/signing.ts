/**
 * Keeps the answers DNSSEC-signed: zone keys, signatures and answer table. All answers are signed before DNS opens, and
 * signatures are renewed on all cores before they are published. When a key changes its stage, all names of its zone are rebuilt together,
 * so that keys, signatures and denials of a zone always match.
 *
 *     event                                          signed                table
 *     timer, a clock step, or the time of a peer     due signatures        renews these names, a few at a time
 *     key event                                      all affected answers  rebuilds the zone
 *     new configuration                              on request            follows the difference (`published-answers.ts`)
 */

import type { Steps } from '../../base/steps.ts';
import type { Engine, Listener } from '../../engine/engine.ts';
import { type Clock, every, type RandomSource } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Time } from '../../platform/host/time.ts';
import type { Logger } from '../../platform/logger.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { servicesOf } from '../../projections/configuration/configuration.ts';
import { changesConfiguration } from '../../projections/configuration/runtime-changes.ts';
import { isSigned } from '../../projections/keys/key-rotation.ts';
import type { State } from '../../projections/state.ts';
import type { AnswerSource, ZoneSigningSource } from '../authority/records-at.ts';
import { recordsToSign } from '../authority/zone-contents.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import type { Keys } from '../dnssec/keys/keys.ts';
import { createServedKeyChanges } from '../dnssec/keys/served-key-changes.ts';
import { type Membership, openKeys } from '../dnssec/keys/zone-keys.ts';
import { type RecordsToSign, type SignManyOptions, signMany } from '../dnssec/sign-many.ts';
import { createSignatureStore, type SignatureStore, signatureTimes } from '../dnssec/signatures.ts';
import type { Name } from '../protocol/names.ts';
import { createPresigner, type Presigner } from './presigner.ts';
import { createStandbySignatures, type StandbySignatures } from './standby-signatures.ts';

export interface SigningParts {
  /** A running engine with a configuration. */
  readonly engine: Engine;
  readonly clock: Clock;
  readonly random: RandomSource;
  /** `DATA_DIR/secrets`. */
  readonly secrets: string;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly membership?: Membership;
}

export interface Signing {
  readonly keys: Keys;
  readonly signed: ZoneSigningSource & { readonly signatures: SignatureStore };
  readonly presigner: Presigner;
  /** Listener for the engine, after the one that publishes answers. */
  readonly listener: Listener;
  /** Signs all records before the table is built from them. */
  signAll(source: AnswerSource): Promise<void>;
  /** Whether DNS answers with the current keys of the zone. */
  servesKeys(zone: string): boolean;
  /** Keeps the table signed from now on. */
  begin(table: TableWriter): void;
  stop(): Promise<void>;
}

/** Rejects with a `SecretsError` if a required key is not available. */
export async function openSigning(host: Host, { engine, clock, random, secrets, logger, membership }: SigningParts): Promise<Signing> {
  const { state } = engine;
  let table: TableWriter | undefined;
  let standby: StandbySignatures | undefined;
  let working: Promise<void> | undefined;
  let cancel = () => {};
  let isStopped = false;
  /** The next work: renewing expiring signatures, or rebuilding the zones with other keys as well. */
  let due: 'nothing' | 'renewals' | 'layout' = 'nothing';
  /** The zones that it reads; undefined: all. */
  let dueZones: Set<string> | undefined = new Set();

  const requestWork = (what: 'renewals' | 'layout'): void => {
    if (due !== 'layout') due = what;
    if (what === 'renewals') dueZones = undefined;
    if (table === undefined || isStopped) return;
    working ??= work(table).finally(() => {
      working = undefined;
      continueWork();
    });
  };
  const continueWork = (): void => {
    if (due !== 'nothing') requestWork(due);
  };
  let startedAt = clock.now();
  let firstAnsweredFrom = (_at: number): void => {};
  const servedChanges = createServedKeyChanges(
    () => startedAt,
    () => clock.trust?.resumedAt() ?? 0,
  );
  const onChange = (zone: string): void => {
    servedChanges.changed(zone);
    dueZones?.add(zone);
    requestWork('layout');
  };
  const keys = await openKeys(host, { engine, clock, secrets, logger, membership, onChange, servedSince: servedChanges.servedSince });
  const signingOf: ZoneSigningSource['signingOf'] = (zone) => keys.signingOf(zone.name);
  const waitsForKey: ZoneSigningSource['waitsForKey'] = (zone) => isSigned(state, zone.name) && keys.signingOf(zone.name) === undefined;
  const present = presentIn(clock, state);
  const store = createSignatureStore({ signingOf, now: () => present().earliest, otherNow: () => present().latest, random });
  clock.trust?.onChange(() => requestWork('renewals'));

  const logFailure = (error: unknown) => logger.error({ err: error }, 'parallel signing failed, signing on demand');

  /** Returns the number of new signatures. */
  async function sign(work: RecordsToSign, options?: SignManyOptions): Promise<number> {
    try {
      return await signMany(host, store, work, options);
    } catch (error) {
      logFailure(error);
      return 0;
    }
  }

  async function work(of: TableWriter): Promise<void> {
    const [what, zones] = [due, dueZones];
    [due, dueZones] = ['nothing', new Set()];
    const owners = new Set<Name>();
    const answeredFrom = servedChanges.buildStarted();
    await sign(recordsToSign(of, zones), { onMissing: ({ owner }) => void owners.add(owner) });
    if (isStopped) return;
    if (what === 'layout') {
      if ((await of.replaceZonesInBackground(of.zones, state.at, state.position)) === 'cancelled') return;
      answeredFrom(clock.now());
    }
    // Compiling one name may have renewed a signature that others contain too, and that no longer looks due.
    for (const owner of store.takeSignedOwners()) owners.add(owner);
    await runInSlices(host.time, untilStopped(of.refresh(owners)));
    standby?.request(servicesOf(state.configuration));
  }

  function* untilStopped(steps: Steps<void>): Steps<void> {
    while (!isStopped && steps.next().done !== true) yield;
  }

  return {
    keys,
    signed: { signingOf, signatures: store, waitsForKey },
    presigner: createPresigner(host, store, logFailure),
    servesKeys: (zone) => servedChanges.servedSince(zone, 0) !== undefined,
    listener(change, now) {
      keys.listener(change, now);
      if (!('event' in change.cause)) return;
      const { type } = change.cause.event;
      if (type === 'server.registered' || changesConfiguration(change.cause.event)) standby?.request(change.services);
      if (type === 'clock.stepped') requestWork('renewals');
      // After the new zones are published, because the previous ones are served until then.
      if (changesConfiguration(change.cause.event)) queueMicrotask(() => table && store.retainZones(table.zones.zones.values()));
    },
    async signAll(source) {
      // `source` contains all changes so far.
      due = 'nothing';
      firstAnsweredFrom = servedChanges.buildStarted();
      const startedAt = host.time.monotonic();
      const count = await sign(withProgress(host.time, recordsToSign(source), logger));
      const ms = Math.round(host.time.monotonic() - startedAt);
      if (count > 0) logger.info({ signatures: count, ms }, 'DNS records signed');
    },
    begin(of) {
      table = of;
      standby = createStandbySignatures(host.time, { state, clock, table: of, sign: (records) => sign(records, { threads: 1 }) });
      standby.request(servicesOf(state.configuration));
      startedAt = clock.now();
      firstAnsweredFrom(startedAt);
      keys.start();
      cancel = every(clock, signatureTimes.refreshMs, () => requestWork('renewals'));
      continueWork();
    },
    async stop() {
      isStopped = true;
      cancel();
      await keys.stop();
      await standby?.stop();
      await working;
    },
  };
}

/** The range of the right time. The clocks are read once until the next microtask, because that takes as long as finding a signature. */
function presentIn(clock: Clock, state: Pick<State, 'at'>): () => { readonly earliest: number; readonly latest: number } {
  let known: { readonly earliest: number; readonly latest: number } | undefined;
  return () => {
    if (known !== undefined) return known;
    queueMicrotask(() => (known = undefined));
    const times = clock.trust?.possibleTimes(state.at) ?? [clock.systemNow()];
    known = { earliest: Math.min(...times, clock.trust?.earliestTime() ?? Number.POSITIVE_INFINITY), latest: Math.max(...times) };
    return known;
  };
}

/** DNS opens after everything is signed, so progress is logged. */
const progressMs = 5_000;
/** Record sets between two readings of the clock. */
const progressAfter = 1_024;

function* withProgress(time: Time, work: RecordsToSign, logger: Pick<Logger, 'info'>): RecordsToSign {
  let loggedAt = time.monotonic();
  let count = 0;
  for (const each of work) {
    yield each;
    count += 1;
    if (count % progressAfter !== 0 || time.monotonic() - loggedAt < progressMs) continue;
    loggedAt = time.monotonic();
    logger.info({ recordSets: count }, 'signing DNS records');
  }
}
