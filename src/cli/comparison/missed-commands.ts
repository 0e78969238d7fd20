/**
 * The commands that nodes missed, if one of them runs the release 075815ea, which has no intent.
 *
 *     the command              the newest command for the same target  repeated
 *     was executed here        any                                     no
 *     was not executed here    is this one                             yes, unless it ends an override that is missing or newer here
 *     was not executed here    is another one, here or elsewhere       no: it is superseded
 */
import type { z } from 'zod';
import { listOverrides } from '../../api/operations/overrides.ts';
import { listCommands, repeatCommand } from '../../api/operations/peers/sync.ts';
import { exact } from '../../base/values/exact.ts';
import { commandPage, type OperatorCommand, type OperatorEvent } from '../../events/intent/operator-events.ts';
import { overrideName, serverName } from '../../projections/intent/intent-subjects.ts';
import type { Authority } from '../../projections/overrides/overrides.ts';
import type { NodeClient } from '../client/client.ts';

/** With the schema of each event, because they are compared and sent on. */
const listKnownCommands = { ...listCommands, responses: { 200: exact(commandPage) } };

export interface Executed {
  readonly commands: readonly OperatorCommand[];
  /** When each override was set. */
  readonly overrides: ReadonlyMap<string, number>;
}

export async function executedOn(client: NodeClient): Promise<Executed> {
  const commands: OperatorCommand[] = [];
  for (let after: number | undefined = 0; after !== undefined; ) {
    const page: z.output<typeof commandPage> = await client.call(listKnownCommands, { query: { after } });
    commands.push(...page.commands);
    after = page.complete ? undefined : page.position;
  }
  const { overrides } = await client.call(listOverrides);
  return {
    commands,
    overrides: new Map(
      overrides.map((override) => [
        overrideName({ ...override, authority: override.authority as Authority }),
        Date.parse(override.created_at),
      ]),
    ),
  };
}

/** Oldest first. `others`: the commands of all other nodes. */
export function missedCommands({ commands: own, overrides }: Executed, others: readonly OperatorCommand[]): readonly OperatorCommand[] {
  // Nodes execute the same command at different times; the first execution counts.
  const oldestFirst = [...own, ...others].sort((a, b) => b.age_ms - a.age_ms);
  const first = new Map([...oldestFirst].reverse().map((command) => [command.key, command]));
  const inOrder = oldestFirst.filter((command) => first.get(command.key) === command);
  const newest = new Map(inOrder.flatMap((command) => command.events.map((event) => [targetOf(event), command] as const)));
  const executed = new Set(own.map(({ key }) => key));
  return inOrder.flatMap((command) => {
    const isDue = ({ type, data }: OperatorEvent) =>
      type === 'override.cleared'
        ? (overrides.get(overrideName(data)) ?? Number.POSITIVE_INFINITY) <= command.at || isRepeatedSet(overrideName(data))
        : type !== 'override.set' || data.until === null || data.until > command.at + command.age_ms;
    const events = command.events.filter((event) => newest.get(targetOf(event)) === command && isDue(event));
    return executed.has(command.key) || events.length === 0 ? [] : [{ ...command, events }];
  });

  /** The time of such an override is that of its repetition. */
  function isRepeatedSet(name: string): boolean {
    const since = overrides.get(name) ?? Number.NaN;
    return own.some(({ at, events }) => Math.abs(at - since) < 1_000 && events.some((event) => targetOf(event) === `override ${name}`));
  }
}

/** Equal for events that change the same thing. */
function targetOf({ type, data }: OperatorEvent): string {
  return `${type.slice(0, type.indexOf('.'))} ${nameIn(data)}`;
}

function nameIn(data: OperatorEvent['data']): string {
  if ('authority' in data) return overrideName(data);
  if ('service' in data) return serverName(data);
  if ('cidr' in data) return data.cidr;
  return 'name' in data ? data.name : data.agent;
}

export const repeatOn = (client: NodeClient, command: OperatorCommand): Promise<unknown> => client.call(repeatCommand, { body: command });
