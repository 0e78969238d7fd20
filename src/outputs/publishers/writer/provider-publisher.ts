/**
 * The publisher of a zone that stays at its provider. The reconciler writes while this overwatch is the writer. Clients depend on that
 * zone, so every overwatch reads it, and keeps the records and the failures that it has seen.
 *
 *     situation                                                    next read
 *     the desired records or the writer changed in the last 30 s   after 5 s; this also repairs a late request of the former writer
 *     `refresh` was called, as for a drain                         5 s after the last one
 *     a request fails or is slow, and a repetition may help        after 15 s
 *     otherwise                                                    after 1 min
 */
import { memoize } from '../../../base/memoize.ts';
import type { PublishedZone } from '../../../events/settings/publishers.ts';
import { every } from '../../../platform/clock.ts';
import type { ProviderFailure } from '../../../projections/problems/facts.ts';
import type { Delegation, ParentWatch } from '../nameservers/parent-watch.ts';
import type { DesiredRecords } from '../records/desired-records.ts';
import type { RecordKeeper } from '../records/kept-records.ts';
import { planChanges } from '../records/plan.ts';
import { type Reconciler, type ReconcilerOptions, startReconciler } from '../records/reconciler.ts';
import type { FoundRecords, ZoneInspection } from '../records/record-target.ts';
import { type UnwrittenName, unwrittenNames } from '../records/unwritten-names.ts';
import { createZoneMemory } from '../records/zone-memory.ts';
import type { Selection } from './select-writer.ts';
import { heldAddresses } from './shared-addresses.ts';
import { watchTarget } from './watched-target.ts';
import { createWriteTrials } from './write-trials.ts';
import type { NoteStore } from './writer-selection.ts';

const limits = {
  tickMs: 1_000,
  readGapMs: 5_000,
  alertMs: 30_000,
  retryMsMax: 15_000,
  readEveryMs: 60_000,
  inspectEveryMs: 86_400_000,
  inspectRetryMs: 600_000,
  /** The writer compares once a second at first, and then once in `readGapMs`, so that flapping servers cannot exhaust the rate limit. */
  compareGapMs: 1_000,
  burstMs: 50_000,
} as const;

export interface Role extends Selection {
  /** The addresses that this overwatch holds, because their host was off the network. */
  readonly held: readonly string[];
  /** Whether a peer has ended a short silence in the last five minutes. */
  readonly hadSilence?: boolean;
}

export interface ProviderView extends Role {
  /** As in the active configuration, without secrets. */
  readonly zone: PublishedZone;
  /** Such as `cloudflare example.com`. */
  readonly publisher: string;
  /** The last read and its time, with the sets that this overwatch has written since. Undefined: none has succeeded. */
  readonly records: { readonly found: FoundRecords; readonly at: number } | undefined;
  /** Computes the records, with the union as far as it is known here. Undefined: this overwatch is not ready. */
  readonly desired: () => DesiredRecords | undefined;
  readonly failure: ProviderFailure | undefined;
  readonly inspection: ZoneInspection | undefined;
  /** The host names of the provider's nameservers. */
  readonly nameservers: readonly string[];
  readonly delegation: Delegation;
  /** Computes the names whose records are not as desired. Undefined: the zone is unread, or this overwatch is not ready. */
  readonly unwritten: () => readonly UnwrittenName[] | undefined;
  readonly kept: RecordKeeper['kept'];
}

export interface ProviderPublisher extends Reconciler, NoteStore {
  view(): ProviderView;
  /** Requests a read. */
  refresh(): void;
}

export interface ProviderOptions extends ReconcilerOptions {
  readonly node: string;
  readonly zone: PublishedZone;
  readonly role: () => Role;
  readonly keeper: RecordKeeper;
  readonly parent: ParentWatch;
}

export function startProviderPublisher(options: ProviderOptions): ProviderPublisher {
  const { clock, permission, role, settings, zone, keeper, parent } = options;
  const stopping = new AbortController();
  const { signal } = stopping;
  const watch = watchTarget(options, signal);
  const { target, failures } = watch;
  const memory = createZoneMemory({ ...settings, ttlSeconds: target.ttlSeconds });
  const trials = createWriteTrials(options, watch, signal);
  let [alertUntil, inspectAt, budgetAt] = [0, 0, 0];
  let [isWoken, isRequested, isBusy] = [false, false, false];
  let sharedAt = -Infinity;
  let lastSeen: string | undefined;
  let inspection: ZoneInspection | undefined;

  function pauseMs(): number {
    budgetAt = Math.max(budgetAt, clock.now() - limits.burstMs) + limits.readGapMs;
    return Math.max(limits.compareGapMs, budgetAt - clock.now());
  }

  function desired(): DesiredRecords | undefined {
    const all = options.desired();
    return all && keeper.apply(all, { ...role(), records: watch.records() });
  }

  const reconciler = startReconciler({
    ...options,
    target,
    desired,
    sharedAt: () => sharedAt,
    served: { memory, pauseMs, retryMsMax: limits.retryMsMax },
  });

  /** The rejection of one name must not hide that the whole zone is unknown. */
  function failure(): ProviderFailure | undefined {
    const all = [failures.get('write'), failures.get('read'), failures.get('notes')].filter((each) => each !== undefined);
    // A zone that is gone fails every kind of request, and only the read finds out why.
    if (failures.get('read')?.isOfZone) return failures.get('read');
    return all.find(({ isRejection }) => !isRejection) ?? all[0];
  }

  const nameserversOfRead = memoize((found: FoundRecords) => nameserversIn(found, settings.zone));

  function nameservers(): readonly string[] {
    const found = watch.records()?.found;
    const ofRead = found === undefined ? [] : nameserversOfRead(found);
    return ofRead.length > 0 ? ofRead : (inspection?.nameservers ?? []);
  }

  function delegation(): Delegation {
    const ofParent = parent.current();
    return { ...ofParent, moved: ofParent.moved ?? watch.records()?.found.listing?.inactive };
  }

  function unwritten(): ReturnType<ProviderView['unwritten']> {
    const { found, written } = watch.sinceRead();
    const wanted = found && desired();
    return found && wanted && unwrittenNames(planChanges(wanted, found, { ...settings, ttlSeconds: target.ttlSeconds }), written);
  }

  function readGapMs(): number {
    if (failure()?.isUnauthorized && !(isRequested && failure()?.isOfZone)) return limits.readEveryMs;
    if (isRequested || clock.now() < alertUntil) return limits.readGapMs;
    return watch.isFailing() ? limits.retryMsMax : limits.readEveryMs;
  }

  async function read(): Promise<void> {
    isRequested = false;
    if (permission() !== undefined) return reconciler.recheck();
    const plan = await reconciler.compare();
    const records = watch.records();
    if (records !== undefined) memory.read(records.found, records.at);
    if (plan?.changes.length === 0) watch.forgetWrite();
  }

  async function tick(): Promise<void> {
    const seen = isWoken ? JSON.stringify([role().writer, desired()?.sets]) : lastSeen;
    if (seen !== lastSeen) alertUntil = clock.now() + limits.alertMs;
    [lastSeen, isWoken] = [seen, false];
    if (failures.has('write') && reconciler.status().state === 'active') watch.forgetWrite();
    const isAwaited = isRequested;
    if (clock.now() >= watch.readBegunAt() + readGapMs()) await read();
    const found = watch.records()?.found;
    if (found === undefined || failures.has('read')) return;
    trials.tick(found, { isAwaited, isWriteFailing: () => reconciler.status().state === 'failing' });
    parent.tick(found, nameservers(), signal);
    if (clock.now() < inspectAt) return;
    inspectAt = clock.now() + limits.inspectRetryMs;
    inspection = await target.inspect(signal);
    inspectAt = clock.now() + limits.inspectEveryMs;
  }

  const cancel = every(clock, limits.tickMs, () => {
    // While a peer is silent or requests fail, that peer may write, and its changes are no edits of a person.
    if (role().role !== 'writer' || role().awaited.length > 0 || watch.isFailing()) sharedAt = clock.now();
    if (isBusy) return;
    isBusy = true;
    // The watch has kept the error of a read.
    const done = () => (isBusy = false);
    void tick().then(done, done);
  });

  return {
    ...reconciler,
    name: target.name,
    readNotes: target.readNotes,
    writeNote: target.writeNote,
    isFailing: watch.isFailing,
    restNotes: () => void failures.delete('notes'),
    refresh: () => void (isRequested = true),
    view: () => ({
      ...role(),
      zone,
      publisher: target.name,
      records: watch.records(),
      desired,
      failure: failure(),
      kept: keeper.kept,
      inspection,
      nameservers: nameservers(),
      delegation: delegation(),
      unwritten,
    }),
    wake() {
      isWoken = true;
      reconciler.wake();
    },
    copy(query) {
      isRequested = true;
      const failed = failure();
      return { ...reconciler.copy(query), failure: failed && { message: failed.message, remedy: failed.remedy } };
    },
    status() {
      const [own, failed] = [reconciler.status(), failure()];
      const summary = [own.state === 'standby' ? [] : own.summary, roleText(role())].flat().join('; ');
      const causes = [delegation().moved, failed].flatMap((each) => (each ? { message: each.message, remedy: each.remedy } : []));
      const others = own.problems.filter(({ message }) => !causes.some((cause) => cause.message === message));
      return { ...own, summary, state: causes.length > 0 ? 'failing' : own.state, problems: [...causes, ...others] };
    },
    stop() {
      cancel();
      stopping.abort();
      return reconciler.stop();
    },
  };
}

/** A read is newer than the daily inspection. Cloudflare ignores NS records that a person has stored for the zone itself. */
function nameserversIn({ listing, others = [] }: FoundRecords, zone: string): readonly string[] {
  const ofRecords = () =>
    others.flatMap(({ name, type, data }) => (type === 'NS' && name === zone ? data.replace(/\.$/, '').toLowerCase() : []));
  return listing?.nameservers ?? ofRecords().sort();
}

/** The host that was off the network may take that for a partition. But its hold then decides what is published. */
export function shownUnion(role: Role): Role['union'] {
  return role.union?.reason !== 'cut-off' && heldAddresses(role) ? undefined : role.union;
}

function roleText(role: Role): string {
  const [{ writer, awaited }, union] = [role, shownUnion(role)];
  const waiting = awaited.length === 0 ? 'no overwatch is ready to write' : `waits for a note of ${awaited.join(', ')}`;
  const text = writer === undefined ? waiting : `writer: ${writer}`;
  if (union === undefined) return heldAddresses(role) ? `${text}; a host that was off the network is held out for five minutes` : text;
  const peers = union.peers.join(', ');
  const reasons = { 'cut-off': `${peers} is cut off`, contact: `${peers} was cut off`, reported: `${peers} reports a partition` };
  return `${text}; all working addresses are published, because ${reasons[union.reason]}`;
}
