/** Reads the operators' commands of the last 24 hours from the log, so that other overwatches can repeat those that they missed. */
import type { Event, EventOf, EventType } from '../events/event.ts';
import { isOperatorEvent, type OperatorCommand } from '../events/operator-events.ts';
import { type EventLog, LogError } from '../log/log.ts';
import type { State } from '../projections/state.ts';

/** Commands of one reading. Operators and deployments send fewer in a day. */
const commandsMax = 1_000;

export interface OperatorCommands {
  /** Oldest first. */
  readonly commands: OperatorCommand[];
  /** Later commands begin after this position. */
  readonly position: number;
  /** Whether there are no later ones yet. */
  readonly complete: boolean;
}

/** `after`: a position of this log; commands up to it are left out. `now`: the time of the log. */
export async function readOperatorCommands(
  log: Pick<EventLog, 'read'>,
  { executedCommands, position }: Pick<State, 'executedCommands' | 'position'>,
  after: number,
  now: number,
): Promise<OperatorCommands> {
  const later = [...executedCommands].filter(([, { first }]) => first > after).sort(([, a], [, b]) => a.first - b.first);
  const commands: OperatorCommand[] = [];
  for (const [key, { digest, first, last }] of later.slice(0, commandsMax)) {
    const events = await eventsBetween(log, first, last, key);
    const [event] = events;
    if (event === undefined || !events.every(isSent)) continue;
    commands.push({
      key,
      digest,
      at: event.at,
      age_ms: Math.max(0, now - event.at),
      ...(event.actor !== undefined && { actor: event.actor }),
      events: events.filter(isOperatorEvent).map(({ type, data }) => ({ type, data }) as OperatorCommand['events'][number]),
    });
  }
  const next = later[commandsMax - 1];
  const complete = next === undefined || later.length === commandsMax;
  return { commands, position: complete ? position : next[1].first, complete };
}

/** Servers of the configuration belong to the file, which each node reads itself. */
function isSent(event: Event): boolean {
  return isOperatorEvent(event) && !(event.type === 'server.registered' && event.data.source !== 'api');
}

async function eventsBetween(
  log: Pick<EventLog, 'read'>,
  first: number,
  last: number,
  key: string,
): Promise<readonly EventOf<EventType>[]> {
  const events: EventOf<EventType>[] = [];
  try {
    for await (const batch of log.read({ from: first })) {
      events.push(...batch.events.filter(({ position, request }) => position >= first && position <= last && request?.key === key));
      if (batch.last >= last) break;
    }
  } catch (error) {
    // Retention deleted them.
    if (!(error instanceof LogError) || error.code !== 'log-dropped') throw error;
  }
  return events;
}
