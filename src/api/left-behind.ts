/** What was made under a name and still applies, for the responses about an actor that leaves. */
import type { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { entryText } from '../history/change-text.ts';
import { actorsMeant, recordedActors } from '../projections/intent/actors.ts';
import { leftBehind } from '../projections/intent/left-behind.ts';
import type { leftBehindSchema, reviewActor } from './operations/api-tokens.ts';
import type { ResponseOf } from './operations/operation.ts';
import type { RouteContext } from './route-context.ts';

/** Call it first: the actor may have used another overwatch until a moment ago. Returns the peers that have not responded. */
export async function fetchChangesOfPeers({ sharing }: Pick<RouteContext, 'sharing'>): Promise<string[]> {
  await sharing?.caughtUp;
  return [...((await sharing?.unconfirmedPeers?.()) ?? [])];
}

export function encodeLeftBehind(
  { engine, clock }: Pick<RouteContext, 'engine' | 'clock'>,
  actor: string,
): z.output<typeof leftBehindSchema> {
  return leftBehind(engine.state, actor, clock.now()).map(({ kind, name, change, entry }) => ({
    kind,
    name,
    summary: entry === undefined ? `${kind} ${name}` : entryText({ ...entry, previous: undefined }),
    created_at: formatTime(change.at),
    change: entry && change.id,
  }));
}

/** For all actors that the text can mean. */
export async function reviewOf(
  context: Pick<RouteContext, 'engine' | 'clock' | 'sharing'>,
  text: string,
): Promise<ResponseOf<typeof reviewActor>> {
  const unconfirmed = await fetchChangesOfPeers(context);
  const { state } = context.engine;
  const actors = [...actorsMeant(text, recordedActors(state), state)];
  return { actors, left_behind: actors.flatMap((actor) => encodeLeftBehind(context, actor)), unconfirmed };
}
