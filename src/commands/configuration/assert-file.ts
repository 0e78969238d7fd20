/**
 * The entry by which `apply` asserts its file while a peer is unconfirmed (`projections/intent/assertions.ts`).
 *
 *     this node has asserted                                   entry
 *     nothing about these names                                a new assertion
 *     another file with one of these names                     the assertion, in its place
 *     the same file                                            the time of this run
 *     the same, ten times in a row, and in the last hour       none: the process keeps the time in memory
 *
 * So the intent has one assertion for each node and file, and a pipeline that runs all the time adds one small event an hour.
 */
import { hourMs } from '../../base/values/duration.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { matchesAny } from '../../projections/configuration/wildcards.ts';
import {
  type Assertion,
  assertionPrefix,
  assertionsIn,
  belongsTo,
  digestOfValue,
  type Statement,
} from '../../projections/intent/assertions.ts';
import { subjectOfKey } from '../../projections/intent/intent.ts';
import { toJson } from '../../projections/intent/intent-subjects.ts';
import type { State } from '../../projections/state.ts';

const repetitionsMax = 10;

export interface OwnAssertion {
  readonly node: string;
  readonly statement: Statement;
  /** The `services` of the token. Omitted: all. */
  readonly services?: readonly string[] | undefined;
}

/** The earlier assertion that this one repeats or replaces. Files of different teams may define the same regions. */
export function earlierAssertion({ node, statement, services }: OwnAssertion, { intent }: Pick<State, 'intent'>): Assertion | undefined {
  const own = assertionsIn(intent).filter(({ change }) => change.node === node);
  const keys = Object.keys(statement.subjects);
  const ofNames = keys.filter((key) => !key.startsWith('region '));
  const overlaps = ({ subjects }: Assertion) => (ofNames.length === 0 ? keys : ofNames).some((key) => key in subjects);
  return own.find(({ digest }) => digest === statement.digest) ?? own.find((each) => overlaps(each) && isWithin(services, each));
}

/** A team's file must not end what an earlier file asserts about other names. */
function isWithin(services: readonly string[] | undefined, { subjects, prune }: Statement): boolean {
  if (services === undefined) return true;
  const prunesOthers = prune !== undefined && !prune.names?.every((name) => matchesAny(name, services));
  return !prunesOthers && Object.keys(subjects).every((key) => belongsTo(services, subjectOfKey(key)));
}

/** `changesAny`: the run has other entries, so it is recorded anyway. */
export function assertionEntries(own: OwnAssertion, changesAny: boolean, state: Pick<State, 'intent' | 'at'>): readonly IntentEntry[] {
  const { digest } = own.statement;
  const earlier = earlierAssertion(own, state);
  const name = earlier?.name ?? assertionPrefix + digestOfValue([own.node, digest, state.at]);
  if (earlier?.digest !== digest) return [{ section: 'serial', name, value: toJson(own.statement) }];
  const ageMs = state.at - earlier.change.at;
  if (earlier.repetitions >= repetitionsMax && ageMs < hourMs && !changesAny) return [];
  const count = ageMs < 2 * hourMs && !changesAny ? earlier.repetitions + 1 : 0;
  return [{ section: 'serial', name, setting: 'repeated', value: { digest, count } }];
}
