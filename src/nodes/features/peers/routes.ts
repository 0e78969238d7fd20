/** The peers of this overwatch. */
import { z } from 'zod';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import type { Channel } from '../../../cluster/peers/channel.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import type { PeerView } from '../../../cluster/peers/peer-links.ts';

export const peerPath = z.strictObject({ peer: z.string().min(1).max(300).describe('Name, URL or fingerprint.') });

const peerSchema = z.strictObject({
  name: z.string().describe('Its URL until it has responded.'),
  url: z.string(),
  fingerprint: z.string().describe('Of its current certificate.'),
  connection: z.enum(['connected', 'unreachable', 'outdated']).describe('`outdated`: it runs a release that exchanges no intent.'),
  error: z.string().nullable(),
  removed_this_node: z.boolean().describe('Whether this node was removed, as reported by any peer.'),
  synced_at: isoTime.nullable().describe('When both last had the same changes; null: not since the start.'),
  clock_offset_ms: z.int().nullable().describe('Its clock minus that of this node.'),
});

const listAnswer = z.strictObject({
  node: z.string(),
  fingerprint: z.string().nullable().describe('null: this node has no peers, and no port for them.'),
  identity_problem: z.string().nullable().describe('With its remedy, if a copy of this node is running.'),
  peers: z.array(peerSchema),
  generated_at: isoTime,
});

function encodePeer({ peer, name, connection, error, hasRemovedThisNode, syncedAt, clockOffsetMs }: PeerView): z.output<typeof peerSchema> {
  return {
    name,
    url: peer.url,
    fingerprint: peer.currentFingerprint(),
    connection,
    error,
    removed_this_node: hasRemovedThisNode,
    synced_at: syncedAt === null ? null : formatTime(syncedAt),
    clock_offset_ms: clockOffsetMs,
  };
}

export function peerRoutes(
  api: Api,
  { log, generatedAt }: RouteContext,
  {
    channel,
    exchange,
    identityProblem,
  }: { readonly channel: Channel; readonly exchange: Exchange; readonly identityProblem: () => string | null },
): void {
  api.get('/peers', { config: viewerAccess, schema: routeSchema('List the peers of this overwatch', noQuery, listAnswer) }, () => ({
    node: log.node,
    peers: exchange.views().map(encodePeer),
    fingerprint: channel.fingerprint(),
    identity_problem: identityProblem(),
    generated_at: generatedAt(),
  }));
}

/** Throws unless exactly one peer has this name, URL or fingerprint. */
export function findPeer(exchange: Exchange, wanted: string): PeerView {
  const found = exchange.views().filter(({ name, peer }) => [name, peer.url, peer.fingerprint, peer.currentFingerprint()].includes(wanted));
  if (found.length === 1) return found[0] as PeerView;
  const error = found.length === 0 ? `there is no peer ${wanted}` : `${found.length} peers have the name ${wanted}`;
  throw new ApiError('unknown-peer', error, 'GET /api/v1/peers lists their names and fingerprints');
}
