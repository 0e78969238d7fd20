/** Keeps the results of all requests for a zone at its provider: the last records, and the failures that have not ended. */
import type { LeasePermission } from '../../../cluster/leases/lease-keeper.ts';
import type { ProviderFailure } from '../../../projections/problems/facts.ts';
import { typeAndNameOf } from '../records/plan.ts';
import type { ReconcilerOptions } from '../records/reconciler.ts';
import type { FoundRecords, RecordChange, RecordTarget, TargetError } from '../records/record-target.ts';

const limits = {
  /** A request that hangs fails only after 10 to 60 s, and a peer must write before. */
  slowMs: 4_000,
  notesFailureMs: 60_000,
} as const;

export type TargetWatch = ReturnType<typeof watchTarget>;

/** Returns the target with its results kept. */
export function watchTarget({ target, clock, settings, logger }: ReconcilerOptions, stopped: AbortSignal) {
  const failures = new Map<ProviderFailure['request'], ProviderFailure>();
  let records: { readonly found: FoundRecords; readonly at: number } | undefined;
  let readBegunAt = -Infinity;
  let hasNoteFailed = false;
  let notesReadAt = -Infinity;
  let sinceRead: { readonly found: FoundRecords | undefined; readonly written: RecordChange[] } = { found: undefined, written: [] };
  const pending = new Set<{ readonly begun: number }>();
  /** It outlasts the request, or two overwatches with a slow provider would hand over to each other before each write. */
  let wasSlow = false;
  const isSlow = ({ begun }: { readonly begun: number }) => clock.now() - begun > limits.slowMs;

  function keepFailure(request: ProviderFailure['request'], error: TargetError): void {
    const { message, remedy, isUnauthorized = false, isOfZone = false, isRejection = false } = error;
    if (failures.size === 0) logger.warn({ publisher: target.name, request, reason: message, remedy }, 'request to the provider failed');
    const since = Math.min(clock.now(), ...Array.from(failures.values(), (each) => each.since));
    failures.set(request, { message, remedy, isUnauthorized, isOfZone, isRejection, request, since });
  }

  async function watched<T>(request: ProviderFailure['request'], work: Promise<T>, permission?: LeasePermission): Promise<T> {
    const running = { begun: clock.now() };
    pending.add(running);
    try {
      return await work;
    } catch (thrown) {
      if (!stopped.aborted && permission?.remainingMs() !== 0) keepFailure(request, thrown as TargetError);
      throw thrown;
    } finally {
      pending.delete(running);
      wasSlow = isSlow(running);
    }
  }

  function keepWritten(changes: readonly RecordChange[]): void {
    if (records === undefined) return;
    const sets = new Map(records.found.sets.map((set) => [typeAndNameOf(set), set]));
    for (const { after, leaves } of changes)
      if (after !== undefined) sets.set(typeAndNameOf(after), { ...after, owner: leaves === undefined ? settings.owner : undefined });
    records = { ...records, found: { ...records.found, sets: [...sets.values()] } };
  }

  const watchedTarget: RecordTarget = {
    ...target,
    async read(signal, desired) {
      readBegunAt = clock.now();
      const found = await watched('read', target.read(signal, desired));
      failures.delete('read');
      // The notes have moved to other zones, so no later round would end this failure.
      if (clock.now() - notesReadAt >= limits.notesFailureMs) failures.delete('notes');
      sinceRead = { found, written: [] };
      records = { found, at: clock.now() };
      return found;
    },
    async write(changes, permission, signal) {
      await watched('write', target.write(changes, permission, signal), permission);
      if (changes.length > 0) failures.delete('write');
      keepWritten(changes);
      sinceRead.written.push(...changes);
    },
    async readNotes(signal) {
      notesReadAt = clock.now();
      const texts = await watched('notes', target.readNotes(signal));
      // A failed write is repeated in this round, and would otherwise seem to fail for the first time.
      if (!hasNoteFailed) failures.delete('notes');
      hasNoteFailed = false;
      return texts;
    },
    async writeNote(node, text, signal) {
      hasNoteFailed = true;
      await watched('notes', target.writeNote(node, text, signal));
      hasNoteFailed = false;
      failures.delete('notes');
    },
  };
  return {
    target: watchedTarget,
    failures,
    keepFailure,
    records: () => records,
    /** The last read as it was, and the changes that this overwatch has written since. */
    sinceRead: () => sinceRead,
    readBegunAt: () => readBegunAt,
    /** Another writer would meet the same rejection. */
    isFailing: () => wasSlow || [...pending].some(isSlow) || [...failures.values()].some(({ isRejection }) => !isRejection),
    /** Nothing is left to write. */
    forgetWrite: () => void (failures.get('write')?.isUnauthorized !== true && failures.delete('write')),
  };
}
