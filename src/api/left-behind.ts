/** What was made under a name and still applies, for the responses about an actor that leaves. */
import type { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import type { Sharing } from '../cluster/peers/sharing.ts';
import type { Engine } from '../engine/engine.ts';
import { entryText } from '../history/change-text.ts';
import type { Clock } from '../platform/clock.ts';
import { actorsMeant, recordedActors } from '../projections/intent/actors.ts';
import { type LeftItem, leftBehind, type UrlAuthorOf } from '../projections/intent/left-behind.ts';
import { sharedWebhooksOf } from '../projections/intent/shared-webhooks.ts';
import type { leftBehindSchema, reviewActor } from './operations/api-tokens.ts';
import type { ResponseOf } from './operations/operation.ts';

export type LeftBehind = z.output<typeof leftBehindSchema>;

interface Context {
  readonly engine: Engine;
  readonly clock: Clock;
  readonly sharing?: (Sharing & Partial<LeftBehindSources>) | undefined;
}

export interface LeftByActor {
  readonly actor: string;
  readonly items: LeftBehind;
}

/** What the shared intent does not tell. */
export interface LeftBehindSources {
  readonly urlAuthorOf: UrlAuthorOf;
  /** What each peer has of its own, for the actors that the text means there. */
  leftOnPeers(text: string): Promise<{ readonly lists: readonly LeftByActor[]; readonly unlisted: readonly string[] }>;
}

/** Call it first: the actor may have used another overwatch until a moment ago. Returns the peers that have not responded. */
export async function fetchChangesOfPeers({ sharing }: Pick<Context, 'sharing'>): Promise<string[]> {
  await sharing?.caughtUp;
  return [...((await sharing?.unconfirmedPeers?.()) ?? [])];
}

/** `node`: the name of this overwatch. */
export function encodeLeftItem({ kind, name, at, command, entry, isOfNode }: LeftItem, node: string | undefined): LeftBehind[number] {
  const summary = entry === undefined ? `${kind} ${name}` : entryText({ ...entry, previous: undefined });
  return { kind, name, summary, created_at: formatTime(at), change: entry?.change.id, command, node: entry && isOfNode ? node : undefined };
}

/** For all actors that the text can mean, or with `isExact` for the one of that name. */
export async function reviewOf(context: Context, text: string, isExact = false): Promise<ResponseOf<typeof reviewActor>> {
  const { engine, clock, sharing } = context;
  const lagging = await fetchChangesOfPeers(context);
  const { lists: ofPeers = [], unlisted = [] } = (await sharing?.leftOnPeers?.(text)) ?? {};
  const { state } = engine;
  const urlAuthorOf = sharing?.urlAuthorOf ?? (() => undefined);
  const urlAuthors = [...sharedWebhooksOf(state.intent).values()].flatMap(({ secret }) => urlAuthorOf(secret)?.name ?? []);
  const own = (isExact ? [text] : actorsMeant(text, [...urlAuthors, ...recordedActors(state)], state)).map((actor) => {
    const items = leftBehind(state, actor, clock.now(), urlAuthorOf);
    return { actor, items: items.map((item) => encodeLeftItem(item, sharing?.origin.node)) };
  });
  const lists = [...own, ...ofPeers.filter(({ actor }) => !isExact || actor === text)];
  // An agent that has enrolled only at a peer takes the place of the same one here.
  const items = new Map(
    lists.flatMap((list) => list.items).map((item) => [JSON.stringify([item.kind, item.name, item.change, item.node]), item]),
  );
  return {
    actors: [...new Set(lists.map(({ actor }) => actor))],
    left_behind: [...items.values()],
    unconfirmed: [...new Set([...lagging, ...unlisted])],
  };
}
