/** Asks each peer what an actor has left behind only there: overrides for one node, and the agents that have enrolled there. */
import { z } from 'zod';
import { encodeLeftItem, type LeftBehindSources, type LeftByActor } from '../../../api/left-behind.ts';
import { leftBehindSchema } from '../../../api/operations/api-tokens.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import { type Operation, type Peers, unanswered } from '../../../cluster/peers/operation.ts';
import type { PeerView } from '../../../cluster/peers/peer-links.ts';
import type { SharedSecrets } from '../../../cluster/peers/shared-secrets.ts';
import type { Sharing } from '../../../cluster/peers/sharing.ts';
import { urlAuthorIn } from '../../../outputs/notifications/shared-webhooks.ts';
import { actorsMeant, recordedActors } from '../../../projections/intent/actors.ts';
import { leftBehind } from '../../../projections/intent/left-behind.ts';
import type { Node } from '../../node.ts';

const list: Operation<{ readonly text: string }, { readonly lists: readonly LeftByActor[] }> = {
  path: '/v1/left-behind',
  request: z.object({ text: z.string() }),
  response: z.object({ lists: z.array(z.object({ actor: z.string(), items: z.array(z.object(leftBehindSchema.element.shape)) })) }),
  requestBytesMax: 4 * 1024,
  responseBytesMax: 16 * 1024 * 1024,
};

const timeoutMs = 2_000;

export function serveLeftBehind(
  { engine, world }: Node,
  { channel, exchange, origin }: Pick<Sharing, 'origin'> & { readonly channel: Peers; readonly exchange: Exchange },
  secrets: SharedSecrets,
): LeftBehindSources {
  const urlAuthorOf = (digest: string) => urlAuthorIn(secrets, digest);
  channel.serve(list, ({ text }) => {
    const { state } = engine;
    const lists = [...actorsMeant(text, recordedActors(state), state)].map((actor) => {
      const own = leftBehind(state, actor, world.clock.now(), urlAuthorOf).filter(({ isOfNode }) => isOfNode);
      return { actor, items: own.map((item) => encodeLeftItem(item, origin.node)) };
    });
    return { lists };
  });
  return {
    urlAuthorOf,
    async leftOnPeers(text) {
      const ask = async ({ peer, name }: PeerView) => ({ name, ...(await peer.request(list, { text }, timeoutMs).catch(unanswered)) });
      const peers = await Promise.all(exchange.views().map(ask));
      return {
        lists: peers.flatMap(({ lists = [] }) => lists),
        unlisted: peers.flatMap(({ name, lists }) => (lists === undefined ? name : [])),
      };
    },
  };
}
