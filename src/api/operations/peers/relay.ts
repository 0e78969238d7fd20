/** Reads the API of a peer through this node. */

import { z } from 'zod';
import { peerPath } from '../fields.ts';
import { readOperation } from '../operation.ts';

/** Not what streams, leaves the API, or is relayed again. */
function isReadable(text: string): boolean {
  const { pathname } = new URL(`http://peer/api/v1${text}`);
  return (
    pathname.startsWith('/api/v1/') && /^\/[a-z-]+(?:[/?]|$)/.test(text) && !/^\/api\/v1\/(?:peers\/|bundle|events\/stream)/.test(pathname)
  );
}

export const path = z.string().max(4_000).refine(isReadable, 'expected the path of a route after /api/v1, such as /overrides');

export const readPeer = readOperation({
  path: '/peers/:peer/read',
  summary: 'Read a route of a peer through this node',
  takesTurns: true,
  params: peerPath,
  query: z.strictObject({ path: path.describe('The route after /api/v1, with its query.') }),
  responses: { 200: z.unknown().describe('The response of the peer.') },
});
