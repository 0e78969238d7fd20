/**
 * Rejects a peer whose release is too old. Requests contain no version, so only the response to a comparison shows it.
 *
 *     the last comparison with the peer   requests to it      its requests
 *     showed a release that is too old    only comparisons    rejected, if a new comparison shows that again
 *     succeeded                           all                 served
 *     failed                              all                 served, because a peer behind NAT can only send requests
 *
 * So a version never outlasts the process that has reported it, and a peer is served from its first request after an upgrade.
 */
import { releaseRejection } from '../../base/oldest-release.ts';
import { OutdatedError, type Peer } from './operation.ts';
import type { PeerLinks } from './peer-links.ts';

export interface ReleaseCheck {
  /** Throws an `OutdatedError` if no request but a comparison may be sent to the peer. */
  beforeRequest(peer: Peer): void;
  /** Rejects with an `OutdatedError`, which the peer logs and shows in its status. */
  beforeResponse(peer: Peer): Promise<void>;
}

/** Throws unless the release of the peer works with this one. `version`: undefined if it has reported none. */
export function requireRelease(name: string, version: string | undefined): void {
  const rejection = releaseRejection(`the overwatch ${name}`, version);
  if (rejection !== undefined) throw new OutdatedError(`${rejection.error}: ${rejection.remedy}`);
}

/** `compare`: resolves when a comparison has ended, or is late. */
export function createReleaseCheck(links: Pick<PeerLinks, 'viewOf'>, compare: (peer: Peer) => Promise<unknown>): ReleaseCheck {
  function beforeRequest(peer: Peer): void {
    const { connection, error } = links.viewOf(peer);
    if (connection === 'outdated') throw new OutdatedError(String(error));
  }
  return {
    beforeRequest,
    async beforeResponse(peer) {
      if (links.viewOf(peer).connection !== 'outdated') return;
      await compare(peer);
      beforeRequest(peer);
    },
  };
}
