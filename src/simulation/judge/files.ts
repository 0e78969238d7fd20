/**
 * Enters changes of the configuration files into the ledger. No peer passes a file on, so a change is certain only once every overwatch has
 * loaded it.
 *
 *     the change of a name                                                          it applies
 *     removes the name, or a server without a successor                             perhaps, because a guard may wait for a person
 *     adds a server that does not exist, or meets a fault while a person watches    perhaps, because its trial may fail
 *     meets a name that a command has changed                                       perhaps
 *     any other, whatever else the file changes                                     yes
 *
 * A start tries a kept change again for ten minutes. So such a file is entered once more if the faults end in that time: `deployments.ts`.
 */
import { isDeepStrictEqual } from 'node:util';
import { watchedMs } from './addresses.ts';
import { type Entry, type Ledger, perhaps } from './ledger.ts';
import { type AppliedFile, type Edit, editsOfFile, keyOf, type ListedServer } from './subjects.ts';
import type { Truth } from './truth.ts';

/** Begins a change. The returned function takes whether all overwatches have loaded the new file. */
type FollowFile = (before: AppliedFile, after: AppliedFile) => (isLoaded: boolean) => void;

/** Whether the entry comes from a file that an overwatch may have held back, or may not have loaded. */
export const mayAwaitPerson = ({ change, values }: Entry): boolean => change.isLocal && (values.length > 1 || !change.isAcknowledged);

export function followFiles(truth: Truth, ledger: Ledger): FollowFile {
  const origin = truth.overwatches[0] as string;

  function isCertain(service: string, added: readonly Edit[], removed: readonly Edit[]): boolean {
    const subjects = [...ledger.subjects('domain', service), ...ledger.subjects('server', service), ...ledger.subjects('region')];
    const hasCommands = subjects.flatMap(ledger.entriesOf).some(({ change }) => change.origin !== '' && !change.isLocal);
    const servers = added.flatMap(({ kind, values }) => (kind === 'server' ? (values as readonly ListedServer[]) : []));
    const isGuarded = removed.length > servers.length || removed.some(({ kind }) => kind !== 'server');
    return !hasCommands && !isGuarded && servers.every(truth.hasServer) && truth.isCalm(truth.now(), truth.now() + watchedMs);
  }

  return (before, after) => {
    const [old, next] = [editsOfFile(before), editsOfFile(after)];
    const added = next.filter((each) => !old.some((known) => isDeepStrictEqual(known, each)));
    const removed = old
      .filter((each) => !next.some((kept) => keyOf(kept) === keyOf(each)))
      .map((each) => ({ ...each, values: [undefined] }));
    const edits = [...Map.groupBy([...added, ...removed], ({ service }) => service)].flatMap(([service, all]) => {
      const among = (list: readonly Edit[]): readonly Edit[] => all.filter((each) => list.includes(each));
      return isCertain(service, among(added), among(removed)) ? all : perhaps(all, { reader: ledger.readerOf(origin) });
    });
    const change = ledger.begin(origin, edits, true);
    change.isLocal = true;
    for (const overwatch of truth.overwatches) change.mayBeOn.add(overwatch);
    return (isLoaded) => {
      change.isPending = false;
      if (!isLoaded) return;
      ledger.acknowledge(change, truth.overwatches);
      // The new servers and checks have a trial first.
      change.isGradual = true;
    };
  };
}
