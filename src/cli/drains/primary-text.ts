/** The primaries of failover services in words. */
import type { z } from 'zod';
import type { movedPrimaryFields } from '../../api/operations/command-fields.ts';
import { counted } from '../../projections/problems/words.ts';
import type { ServiceAnswers } from '../client/answers.ts';
import { momentOf, plain } from '../terminal/table.ts';

export type ShownPrimary = NonNullable<ServiceAnswers['primary']>;

interface MovedPrimaries {
  readonly moved_primaries?: z.output<typeof movedPrimaryFields.moved_primaries>;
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

/** One sentence for any number of names. */
export function movedPrimariesNotes({ moved_primaries: moved = [], moved_primaries_omitted: omitted = 0 }: MovedPrimaries): string[] {
  const [first] = moved;
  if (first === undefined) return [];
  const count = moved.length + omitted;
  if (count === 1) {
    const { service, from, to, return_to: target } = first;
    const command = `opengslb failover ${service} --to ${target}`;
    return [
      `the primary of ${service} moves from ${from} to ${to}, and stays there (failback: manual). After the drain, return it with "${command}"`,
    ];
  }
  const names = moved.slice(0, namedMax).map(({ service }) => service);
  const listed = `${names.join(', ')}${count > namedMax ? ` and ${count - namedMax} more, which --json lists` : ''}`;
  const isOneTarget = moved.every(({ return_to: target }) => target === first.return_to);
  const command = isOneTarget
    ? `"opengslb failover NAME --to ${first.return_to}"`
    : `a command such as "opengslb failover ${first.service} --to ${first.return_to}"`;
  return [
    `the primaries of ${count} names move, and stay there (failback: manual): ${listed}. After the drain, return each with ${command}`,
  ];
}
