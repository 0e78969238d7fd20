/**
 * Applies as much of a file as the guards accept. The entries that a rejection names keep their accepted form, and the rest is tried again.
 * A guard names what would suffer, which need not be the cause. So where several entries may be to blame, all of them are kept first, and
 * then halves of them are tried. Each attempt is valid as a whole and meets all guards, so entries that cannot be separated stay together.
 */
import type { Rejection } from '../../../commands/command.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { ChangedEntries } from './changed-entries.ts';

/** `parent`: the guard that asks parent zones has objected. */
export type Objection = Omit<Rejection, 'rejected'> & { readonly rejected: Rejection['rejected'] | 'parent' };

/** Maps the label of each entry that has its accepted form to the reason. */
export type KeptEntries = ReadonlyMap<string, Objection>;

/** A large file takes seconds for each attempt. This many find three causes among a thousand entries. */
const halvesMax = 64;

/** `attempt` applies a configuration, or resolves to the objection. The entries in `skipped` stay kept without an attempt. */
export async function applyUnguardedEntries(
  { entries, keeping }: ChangedEntries,
  attempt: (configuration: Configuration) => Promise<Objection | undefined>,
  skipped: KeptEntries = new Map(),
): Promise<KeptEntries> {
  const kept = new Map([...skipped].filter(([label]) => entries.has(label)));
  const doubtful: (readonly string[])[] = [];
  do {
    const objection = await attempt(keeping(new Set(kept.keys())));
    if (objection === undefined) break;
    const free = [...entries].filter(([label]) => !kept.has(label));
    const victims = new Set(objection.names);
    const named = free.flatMap(([label, names]) => {
      const name = names.find((each) => victims.has(each));
      return name === undefined ? [] : { label, name };
    });
    const suspects: readonly { label: string; name?: string }[] = named.length > 0 ? named : free.map(([label]) => ({ label }));
    for (const { label, name } of suspects) kept.set(label, name === undefined ? objection : { ...objection, names: [name] });
    for (const group of Map.groupBy(suspects, ({ name }) => name).values()) doubtful.push(group.map(({ label }) => label));
  } while (kept.size < entries.size);

  let halves = 0;
  async function tryHalves(labels: readonly string[]): Promise<void> {
    const middle = labels.length >> 1;
    for (const half of middle === 0 ? [] : [labels.slice(0, middle), labels.slice(middle)]) {
      if (++halves > halvesMax) return;
      const objection = await attempt(keeping(new Set(kept.keys()).difference(new Set(half))));
      for (const label of half) {
        if (objection === undefined) kept.delete(label);
        else kept.set(label, objection);
      }
      if (objection !== undefined) await tryHalves(half);
    }
  }
  for (const labels of doubtful) await tryHalves(labels);
  return kept;
}
