/** The peers of a running overwatch. They answer clients too, so a page about this node alone can mislead. */
import type { LiveNode } from '../sources/history-source.ts';
import { useDashboard } from './dashboard-context.ts';
import { PageLink } from './elements.tsx';
import { useLoaded } from './loaded.ts';
import { type Peer, peersOf, readerOf } from './overwatch-comparison.ts';
import type { PeerAnswers } from './reservations.ts';

/** Undefined: not loaded yet, or the last attempt failed. Empty: an earlier moment, a recording, or a monitor node. */
function useOfPeers<T>(load: (node: LiveNode) => Promise<readonly T[]>, subject: string): readonly T[] | undefined {
  const { source, address, revision } = useDashboard();
  const node = address.at === undefined && source.live?.mode === 'overwatch' ? source.live : undefined;
  const { value, error } = useLoaded(async () => node && load(node), `${node !== undefined} ${subject}`, [revision]);
  if (node === undefined) return [];
  return error === undefined ? value : undefined;
}

export function PeerNotices() {
  const { address } = useDashboard();
  const absent = useOfPeers(peersOf, 'peers')?.filter(({ connection }) => connection !== 'connected') ?? [];
  if (absent.length === 0 || address.page === 'overwatches') return null;
  const texts = absent.map(({ name, connection }) => `${name} ${connection === 'outdated' ? 'needs an upgrade' : 'is unreachable'}`);
  return (
    <p class="failure recomputed" role="alert">
      <strong>Peer {texts.join(', peer ')}.</strong> Clients may receive other answers than this page shows.{' '}
      <PageLink to={{ page: 'overwatches' }} text="Compare overwatches" />
    </p>
  );
}

export function usePeerAnswers(service: string): readonly PeerAnswers[] | undefined {
  async function read(node: LiveNode, peer: Peer): Promise<PeerAnswers> {
    const { name, connection } = peer;
    if (connection !== 'connected') return { name, candidates: undefined, overrides: [] };
    const call = readerOf(node, peer);
    return Promise.all([call('GET /services/:service/answers', { params: { service } }), call('GET /overrides')]).then(
      ([{ candidates }, { overrides }]) => ({ name, candidates, overrides }),
      ({ reason }) => ({ name, candidates: reason === 'unknown-service' ? [] : undefined, overrides: [] }),
    );
  }
  return useOfPeers(async (node) => Promise.all((await peersOf(node)).map((peer) => read(node, peer))), service);
}
