/**
 * Keeps what a person has set at the provider, such as the address of an emergency page, from being replaced by addresses that all fail.
 * The zone does not show who wrote a record, so the rule reads the addresses, which also works after a restart or a change of the writer.
 *
 *     the provider has                                              the wanted addresses   the records
 *     no records                                                    any                    are written
 *     a CNAME, or an address of no server that was wanted lately    none works             are kept
 *     other servers than the writer has just found as wanted        all fail               are kept
 *     only servers that the writer has not wanted lately            all fail               are kept
 *     any other                                                     any                    are written
 *
 * While no wanted address of a name works, the name is judged as a whole, so that a deleted family does not return beside the edit.
 */
import { type Family, families, familyOf } from '../../../projections/answers/address-family.ts';
import { answerOf } from '../../../projections/answers/answers.ts';
import type { Candidate } from '../../../projections/answers/candidate-tiers.ts';
import { isFailure, reallyWorks } from '../../../projections/decision/condition.ts';
import { handoverOf } from '../../../projections/intent/handovers.ts';
import type { KeptName } from '../../../projections/problems/facts.ts';
import type { State } from '../../../projections/state.ts';
import type { Selection } from '../writer/select-writer.ts';
import type { DesiredRecords } from './desired-records.ts';
import { typeAndNameOf } from './plan.ts';
import type { FoundRecordSet, FoundRecords } from './record-target.ts';

interface View extends Pick<Selection, 'role' | 'union' | 'notes'> {
  readonly records: { readonly found: FoundRecords } | undefined;
}

export interface RecordKeeper {
  /** Returns the desired records without the sets that must not be written now. */
  apply(desired: DesiredRecords, view: View): DesiredRecords;
  /** The names whose records the last call has kept. */
  kept(): readonly KeptName[];
}

/** What this overwatch has wanted for one name. */
interface History {
  readonly wanted: readonly string[];
  /** Whether the provider has had the wanted addresses since they last changed. */
  readonly wasReached: boolean;
  /** All addresses that were wanted since the provider last had the wanted ones. A write of any of them may have arrived. */
  readonly recent: ReadonlySet<string>;
}

/** A server that responds to this overwatch in some way may still serve visitors. */
const fails = ({ servers }: Candidate): boolean =>
  servers.some(({ condition }) => isFailure(condition.operational) && condition.reports.responds === undefined);

function historyAfter(before: History | undefined, wanted: readonly string[], isReached: boolean): History {
  const isSame = before?.wanted.join() === wanted.join();
  const recent = new Set(isReached ? wanted : [...(before?.recent ?? []), ...wanted]);
  return { wanted, recent, wasReached: isReached || (isSame && before.wasReached) };
}

export function createRecordKeeper(state: State, owner: string): RecordKeeper {
  let histories = new Map<string, History>();
  let kept: KeptName[] = [];

  /** Implements the table above. It returns the families whose records stay. */
  function keptFamilies(name: string, found: readonly FoundRecordSet[], { wanted, wasReached, recent }: History, view: View): Family[] {
    const hasAlias = view.records?.found.aliases.has(name) === true;
    const isTaken = handoverOf(state.intent, name)?.action === 'take';
    // The plan reports the records that it would not replace anyway.
    if (hasAlias && !isTaken) return [];
    const sets = found.filter((set) => set.owner === owner || (set.owner === undefined && isTaken));
    const own = answerOf(state, state.configuration?.aliases.get(name) ?? name);
    const answer = answerOf(state, own?.fromWildcard ?? own?.behind ?? '') ?? own;
    if (answer === undefined) return [];
    const selected = answer.candidates.filter(({ address }) => wanted.includes(address));
    const works = ({ address, servers }: Candidate): boolean =>
      servers.every(({ condition }) => reallyWorks(condition)) ||
      (view.union !== undefined && view.notes.some((note) => note.works(answer.service, address)));
    const isUnknown = (address: string): boolean => !recent.has(address) && !answer.candidates.some((each) => each.address === address);

    function isKept(types: readonly Family[]): boolean {
      const candidates = selected.filter(({ family }) => types.includes(family));
      const present = sets.flatMap(({ type, values }) => (types.includes(type) ? values : []));
      if (candidates.length === 0 || candidates.some(works)) return false;
      if (hasAlias) return types.length > 1;
      if (present.some(isUnknown)) return true;
      // Another overwatch cannot tell an edit from a write of the writer, which may select another failed server.
      if (view.role !== 'writer' || present.length === 0 || !candidates.every(fails)) return false;
      const isEdited = wasReached && present.join() !== wanted.filter((each) => types.includes(familyOf(each))).join();
      return isEdited || !present.some((each) => recent.has(each));
    }

    return isKept(families) ? [...families] : families.filter((family) => isKept([family]));
  }

  return {
    kept: () => kept,
    apply(desired, view) {
      const found = view.records?.found;
      const foundSets = Map.groupBy(found?.sets ?? [], ({ name }) => name);
      const [before, keys] = [histories, new Set<string>()];
      [histories, kept] = [new Map(), []];
      for (const [name, wantedSets] of Map.groupBy(desired.sets, ({ name }) => name)) {
        const sets = families.flatMap((family) => foundSets.get(name)?.find(({ type }) => type === family) ?? []);
        const wanted = wantedSets.flatMap(({ values }) => values);
        const isReached = sets.flatMap(({ values }) => values).join() === wanted.join();
        const history = historyAfter(before.get(name), wanted, isReached);
        // A standby sees the writes of another overwatch, which are no edits.
        histories.set(name, view.role === 'writer' ? history : { ...history, wasReached: false });
        const types = isReached || found === undefined ? [] : keptFamilies(name, sets, history, view);
        if (types.length === 0) continue;
        for (const type of types) keys.add(typeAndNameOf({ name, type }));
        const aliases = found?.recordsOf?.(name).flatMap(({ type, content }) => (type === 'CNAME' ? content : [])) ?? [];
        const targets = [...aliases, ...sets.flatMap(({ type, values }) => (types.includes(type) ? values : []))];
        kept.push({ name, targets, family: types.length === 1 ? types[0] : undefined });
      }
      return keys.size === 0 ? desired : { ...desired, sets: desired.sets.filter((set) => !keys.has(typeAndNameOf(set))), kept: keys };
    },
  };
}
