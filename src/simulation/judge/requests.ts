/**
 * Enters commands into the ledger, by what they print:
 *
 *     the command                                 its change
 *     prints the id of a change, or exits with 0  is acknowledged
 *     prints that overwatches have applied it     is on each of those
 *     says that its result is unknown             may have applied
 *     exits with 1 or 2                           was rejected
 *     ends in another way, or has not ended       may have applied
 *
 * The command of a limited token changes only its `services`, whatever it prints. So any effect on another name breaks a law.
 */
import { isDeepStrictEqual } from 'node:util';
import { editsOfCommand, isAboutTraffic } from './commands.ts';
import { type Change, type Ledger, perhaps, type Reader } from './ledger.ts';
import { type AppliedFile, type CommandLine, type Edit, type Kind, keyOf } from './subjects.ts';
import type { Truth } from './truth.ts';

export interface RunningCommand {
  /** A line of one of its outputs. */
  print(line: string): void;
  end(exitCode: number): void;
}

export interface CommandDetails {
  readonly file?: AppliedFile | undefined;
  /** The names to which its token is limited. Omitted: it may change all. */
  readonly services?: readonly string[] | undefined;
  /** Whether a problem has printed the command. */
  readonly isAdvised?: boolean;
}

export type Requests = (overwatch: string, line: CommandLine, details: CommandDetails) => RunningCommand;

/** `undo` cannot revert what agents report. */
const lastingKinds: readonly Kind[] = ['agent-drain', 'agent-leave'];

export const isUnknownResult = (text: string): boolean => text.includes('the result is unknown');

/** `undo` restores only the settings that its change has set, so a later change of another setting stays. */
function withLaterSettings(undoing: Edit, change: readonly Edit[], reader: Reader): Edit {
  const { kind, service, name } = undoing;
  if (kind !== 'domain') return undoing;
  const domainsIn = (values: readonly unknown[]) => values.filter(Boolean) as readonly Record<string, unknown>[];
  const results = domainsIn(change.flatMap((each) => (each.kind === kind && each.service === service ? each.values : [])));
  const merged = domainsIn(undoing.values).flatMap((before) =>
    results.flatMap((after) => {
      const changed = Object.keys({ ...before, ...after }).filter((key) => !isDeepStrictEqual(before[key], after[key]));
      const restored = Object.fromEntries(changed.map((key) => [key, before[key]]));
      return domainsIn(reader.possible(kind, service, name)).map((present) => ({ ...present, ...restored }));
    }),
  );
  const values: unknown[] = [...undoing.values];
  for (const value of merged) if (!values.some((known) => isDeepStrictEqual(known, value))) values.push(value);
  return { ...undoing, values: values as Edit['values'] };
}

export function followRequests(truth: Truth, ledger: Ledger): Requests {
  /** By the id of a change: its edits, and the values that they have replaced on its overwatch. */
  const changes = new Map<string, { readonly edits: readonly Edit[]; readonly undoing: readonly Edit[] }>();

  /** Each subject may get any value that it ever had. `withSetup`: also those that only the setup of the installation has set. */
  function anyUndoing(withSetup: boolean): readonly Edit[] {
    return ledger
      .subjects()
      .filter(({ kind }) => !lastingKinds.includes(kind))
      .filter((subject) => withSetup || ledger.entriesOf(subject).some(({ change }) => change.origin !== ''))
      .map((subject) => ({ ...subject, values: [undefined, ...ledger.valuesOf(subject)] }));
  }

  /** What expires may or may not return, and keeps its end. */
  function undoingOf(overwatch: string, edits: readonly Edit[]): readonly Edit[] {
    return edits.map(({ kind, service, name }) => {
      const reader = ledger.readerOf(overwatch);
      const values = reader.possible(kind, service, name);
      const ends = Array.from(reader.used, ({ expiresAt }) => expiresAt);
      if (kind === 'primary') return { kind, service, name, values: [undefined] };
      if (ends.every((end) => end === undefined)) return { kind, service, name, values };
      const expiresAt = ends.includes(undefined) ? undefined : Math.max(...(ends as number[]));
      return { kind, service, name, values: [...values, undefined], expiresAt };
    });
  }

  return function begin(overwatch: string, line: CommandLine, { file, services }: CommandDetails): RunningCommand {
    const isUndo = line.name === 'undo';
    const requested = isUndo ? anyUndoing(false) : editsOfCommand(line, { truth, ledger, reader: ledger.readerOf(overwatch), file });
    const isPermitted = ({ service }: Edit): boolean => services?.includes(service) ?? true;
    let edits = requested.filter(isPermitted);
    let undoing = undoingOf(overwatch, edits);
    let change: Change = ledger.begin(overwatch, edits, line.name === 'apply');
    let mentionsPrimary = false;
    let isUnknown = false;

    function narrowUndo(id: string): void {
      const undone = changes.get(id);
      const earlier = undone?.undoing ?? anyUndoing(true);
      ledger.withdraw(change);
      edits = earlier.map((each) => withLaterSettings(each, undone?.edits ?? [], ledger.readerOf(overwatch)));
      undoing = undoingOf(overwatch, edits);
      change = ledger.begin(overwatch, edits);
    }

    /** A file with `--prune` may also remove what another person has added since the command began. */
    function addLateRemovals(): void {
      const reader = ledger.readerOf(overwatch);
      const known = new Set(requested.map(keyOf));
      const late = editsOfCommand(line, { truth, ledger, reader, file }).filter((each) => !known.has(keyOf(each)) && isPermitted(each));
      if (late.length > 0) ledger.acknowledge(ledger.begin(overwatch, perhaps(late, { reader }), true));
    }

    function acknowledge(confirming: readonly string[] = []): void {
      if (line.name === 'apply') addLateRemovals();
      ledger.acknowledge(change, confirming);
      change.isGradual = line.options.over !== undefined;
      change.isQuiet = !mentionsPrimary && !isAboutTraffic(line) && !isUndo;
    }

    return {
      print(text) {
        if (/primar(y|ies)/i.test(text)) mentionsPrimary = true;
        if (mentionsPrimary) change.isQuiet = false;
        isUnknown ||= isUnknownResult(text);
        if (!change.isPending) return;
        const undone = /^undo of (\w+)/.exec(text)?.[1];
        if (undone !== undefined) narrowUndo(undone);
        const [, id, confirming] = /^change (\w+):(?: applied on ([\w, -]+)$)?/.exec(text) ?? [];
        if (id === undefined) return;
        changes.set(id, { edits, undoing });
        acknowledge(confirming?.split(', '));
      },
      end(exitCode) {
        if (!change.isPending) return;
        if (exitCode === 0) acknowledge();
        else if (exitCode <= 2 && !isUnknown) ledger.withdraw(change);
        else change.isPending = false;
      },
    };
  };
}
