/** Finds the actors that a user means by a name, a label or the claim `sub`. The log records a subject of a provider as `LABEL#ID`. */
import { isSameActor, labelIn, subjectIdIn } from '../../base/values/token-rule.ts';
import type { State } from '../state.ts';
import type { Entry } from './intent.ts';
import { admissionsIn } from './invitations.ts';
import { subjectId, tokenRulesIn } from './token-rules.ts';

/** The names in the listed changes, and in all that still applies. A subject that has only read is not among them. */
export function recordedActors({ history, intent }: State): readonly string[] {
  const names = new Set(admissionsIn(intent).map(({ by }) => by));
  const add = ({ actor }: Pick<Entry['change'], 'actor'>): void => {
    if (actor !== undefined && actor.kind !== 'system') names.add(actor.name);
  };
  for (const subjects of intent.values()) for (const entries of subjects.values()) for (const { change } of entries) add(change);
  for (const change of history.changes) add(change);
  return [...names];
}

/** One of `names` for each actor that the text can mean. A text with an id means only that subject. */
export function actorsMeant(text: string, names: readonly string[], { intent }: Pick<State, 'intent'>): readonly string[] {
  const ids = new Set<string | undefined>(tokenRulesIn(intent).map(({ rule }) => subjectId(rule.issuer, text)));
  const isMeant = (name: string): boolean =>
    subjectIdIn(text) === undefined ? labelIn(name) === text || ids.has(subjectIdIn(name)) : isSameActor(name, text);
  return [...new Map(names.filter(isMeant).map((name) => [subjectIdIn(name) ?? name, name])).values()].sort();
}
