/** The peers of this overwatch. */
import type { z } from 'zod';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { listPeers, type peerSchema } from '../../../api/operations/peers/peers.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { Channel } from '../../../cluster/peers/channel.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import type { PeerView } from '../../../cluster/peers/peer-links.ts';

function encodePeer({
  peer,
  name,
  connection,
  error,
  hasRemovedThisNode,
  isLogWritable,
  syncedAt,
  clockOffsetMs,
}: PeerView): z.output<typeof peerSchema> {
  return {
    name,
    url: peer.url,
    fingerprint: peer.currentFingerprint(),
    connection,
    error,
    removed_this_node: hasRemovedThisNode,
    log_writable: isLogWritable,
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
  serve(api, listPeers, () => ({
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
