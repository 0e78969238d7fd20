/** The peers of a running overwatch. They answer clients too, so a page about this node alone can mislead. */
import type { Explanation } from '../../history/explanation.ts';
import type { LiveNode } from '../sources/history-source.ts';
import { useDashboard } from './dashboard-context.ts';
import { Failure } from './elements.tsx';
import { useLoaded } from './loaded.ts';
import type { PeerAnswers } from './reservations.ts';

/** As `GET /api/v1/peers` returns it. */
interface Peer {
  readonly name: string;
  readonly fingerprint: string;
  readonly connection: 'connected' | 'unreachable' | 'outdated';
  readonly error: string | null;
}

const peersOf = async (node: LiveNode) => (await node.request<{ readonly peers: readonly Peer[] }>('GET', '/peers')).peers;

/** Undefined: not loaded yet, or the last attempt failed. Empty: an earlier moment, a recording, or a monitor node. */
function useOfPeers<T>(load: (node: LiveNode) => Promise<readonly T[]>, subject: string): readonly T[] | undefined {
  const { source, address, revision } = useDashboard();
  const node = address.at === undefined && source.live?.mode === 'overwatch' ? source.live : undefined;
  const { value, error } = useLoaded(async () => node && load(node), `${node !== undefined} ${subject}`, [revision]);
  if (node === undefined) return [];
  return error === undefined ? value : undefined;
}

export function PeerNotices() {
  const absent = useOfPeers(peersOf, 'peers')?.filter(({ connection }) => connection !== 'connected') ?? [];
  return (
    <>
      {absent.map(({ name, fingerprint, connection, error }) => (
        <Failure
          key={fingerprint}
          error={{
            message: `Peer ${name} ${connection === 'outdated' ? 'runs an earlier release' : `is unreachable: ${error}`}`,
            remedy: 'It may give its clients other answers than this page shows, and receives changes later.',
          }}
        />
      ))}
    </>
  );
}

export function usePeerAnswers(service: string): readonly PeerAnswers[] | undefined {
  async function read(node: LiveNode, { name, fingerprint, connection }: Peer): Promise<PeerAnswers> {
    if (connection !== 'connected') return { name, candidates: undefined, overrides: [] };
    const get = <T,>(path: string) => node.request<T>('GET', `/peers/${fingerprint}/read?path=${encodeURIComponent(path)}`);
    return Promise.all([
      get<Explanation>(`/services/${encodeURIComponent(service)}/answers`),
      get<Pick<PeerAnswers, 'overrides'>>('/overrides'),
    ]).then(
      ([{ candidates }, { overrides }]) => ({ name, candidates, overrides }),
      ({ reason }) => ({ name, candidates: reason === 'unknown-service' ? [] : undefined, overrides: [] }),
    );
  }
  return useOfPeers(async (node) => Promise.all((await peersOf(node)).map((peer) => read(node, peer))), service);
}
