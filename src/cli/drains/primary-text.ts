/** The primaries of failover services in words. */

import { shellCommand } from '../../base/shell-command.ts';
import { counted } from '../../projections/problems/words.ts';
import type { ServiceAnswers } from '../client/answers.ts';
import type { DryRun } from '../client/node-api.ts';
import { momentOf, plain } from '../terminal/table.ts';

export type ShownPrimary = NonNullable<ServiceAnswers['primary']>;

type MovedPrimary = NonNullable<DryRun['moved_primaries']>[number];

export interface MovedPrimaries {
  readonly moved_primaries?: readonly MovedPrimary[] | undefined;
  readonly moved_primaries_omitted?: number | undefined;
}

const namedMax = 3;

export function primaryText({ address, region, failback_at: failbackAt }: ShownPrimary): string {
  return `${address} in ${region}${failbackAt === undefined ? '' : `, until the failback at ${momentOf(failbackAt)} (failback: delay)`}`;
}

/** The names of a wildcard after a failover. */
export type SwitchedNames = Readonly<Record<'switched' | 'left', readonly string[]>>;

export function switchedText({ switched, left }: SwitchedNames, to: string): string {
  const text = `${to} is the primary of ${switched.length} of ${counted(switched.length + left.length, 'name')}`;
  if (left.length === 0) return text;
  return `${text}; not of ${left.slice(0, namedMax).join(', ')}${left.length > namedMax ? ` and ${left.length - namedMax} more` : ''}`;
}

/** Only for a chosen primary: otherwise the candidates explain it. */
export function choiceLines(primary: ShownPrimary | undefined): readonly string[] {
  if (primary?.awaited !== undefined) return [plain(`  ${primary.awaited} was chosen as primary, and takes over if it is healthy soon`)];
  if (primary?.chosen === undefined) return [];
  const { change, node, actor, at, reason } = primary.chosen;
  const by = actor === undefined ? '' : ` by ${actor.name}`;
  return [plain(`  primary ${primaryText(primary)}, chosen${by} on ${node} at ${momentOf(at)} (change ${change}): ${reason}`)];
}

/** For `--json`. */
export function movedPrimariesIn({ moved_primaries, moved_primaries_omitted }: MovedPrimaries): MovedPrimaries {
  return { moved_primaries, moved_primaries_omitted };
}

/** What has to happen before a failover can return the primary. */
const beforeReturn: Readonly<Record<string, string>> = {
  drain: 'After the drain, return',
  removal: 'After adding the server again, return',
  replacement: 'After adding the server again, return',
  failback: 'After setting failback: manual again, return',
};

/** Each note once: nodes agree unless their primaries differ. */
export function movedPrimariesNotes(...responses: readonly MovedPrimaries[]): string[] {
  const notes = responses.flatMap(({ moved_primaries: moved = [], moved_primaries_omitted: omitted = 0 }) =>
    Array.from(
      Map.groupBy(moved, ({ cause }) => cause),
      ([cause, alike], index) => movedText(cause, alike, index === 0 ? omitted : 0),
    ),
  );
  return [...new Set(notes)];
}

/** One note for any number of names. */
function movedText(cause: string, moved: readonly MovedPrimary[], omitted: number): string {
  const { service, from, to, return_to: target } = moved[0] as MovedPrimary;
  const count = moved.length + omitted;
  const when = cause === 'replacement' ? ` when ${count === 1 ? 'that is' : 'their successors are'} healthy` : '';
  const why = cause === 'failback' ? ', without failback: manual' : `, and ${count === 1 ? 'stays' : 'stay'} there (failback: manual)`;
  const advice = beforeReturn[cause] ?? 'Return';
  const example = `"${shellCommand`opengslb failover ${service} --to ${target}`}"`;
  if (count === 1) return `the primary of ${service} moves from ${from} to ${to}${when}${why}. ${advice} it with ${example}`;
  const names = moved.slice(0, namedMax).map((each) => each.service);
  const listed = `${names.join(', ')}${count > namedMax ? ` and ${count - namedMax} more, which --json lists` : ''}`;
  const isOneTarget = moved.every((each) => each.return_to === target);
  const command = isOneTarget ? `"${shellCommand`opengslb failover NAME --to ${target}`}"` : `a command such as ${example}`;
  return `the primaries of ${count} names move${when}${why}: ${listed}. ${advice} each with ${command}`;
}
