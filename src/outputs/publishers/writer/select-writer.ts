/**
 * Selects the overwatch that writes the zone at the provider. Each one applies this rule to what it knows (`known-peer.ts`), without terms.
 *
 *     the peer                                                   counts as
 *     is dead, or has stopped                                    gone
 *     has ended a silence in the last 10 s, without a union      awaited
 *     has sent a message in the last 5 s                         present
 *     is silent, and was cut off in the last five minutes        present, by its last note
 *     is silent otherwise, or has sent nothing since the start   awaited
 *
 *     situation                                                  writer
 *     this overwatch is unready or stopped                       the best of the present peers, if one is fit
 *     a present peer is fitter, or as fit and first by name      that peer; but of failing ones, each keeps trying
 *     a peer is awaited                                          none yet
 *     otherwise                                                  this overwatch
 *
 * The union applies until five minutes after a peer was last cut off from this overwatch or from a present peer.
 */
import { isSilent, type KnownPeer } from './known-peer.ts';
import { type Fitness, fitnesses, type PeerNote } from './peer-note.ts';

export interface Contender {
  readonly name: string;
  readonly fitness: Fitness;
}

export interface Union {
  /** `cut-off`: the peers are alive and silent. `contact`: they were, less than five minutes ago. `reported`: they know of such a peer. */
  readonly reason: 'cut-off' | 'contact' | 'reported';
  readonly peers: readonly string[];
}

export interface Selection {
  /** `waiting`: no overwatch is known to write. */
  readonly role: 'writer' | 'standby' | 'waiting';
  /** The name of the writer, also if it is this overwatch. */
  readonly writer: string | undefined;
  /** The silent peers that may be dead or cut off. */
  readonly awaited: readonly string[];
  readonly union: Union | undefined;
  /** Those of the present peers. */
  readonly notes: readonly PeerNote[];
}

/** The checks of `add` that began during a silence have ended by then, and new ones have passed. A write before would drop a working host. */
const recheckMs = 10_000;

const orderOf = ({ fitness }: Contender): number => fitnesses.indexOf(fitness);
const namesOf = (peers: readonly KnownPeer[]): readonly string[] => peers.map(({ name }) => name);

export function selectWriter(own: Contender, peers: readonly KnownPeer[], now: number): Selection {
  const living = peers.filter(({ life }) => life !== 'dead');
  const present = living.flatMap((peer) => {
    const isPresent = peer.life === 'alive' && ((!isSilent(peer, now) && now - peer.returnedAt >= recheckMs) || now < peer.unionUntil);
    return isPresent && peer.note !== undefined ? { ...peer, note: peer.note, fitness: peer.note.fitness } : [];
  });
  const awaited = namesOf(living).filter((name) => !present.some((peer) => peer.name === name));
  const known = { awaited, union: unionOf(peers, present, now), notes: present.map(({ note }) => note) };
  const [best] = [own, ...present]
    .filter(({ fitness }) => fitness !== 'unready' && fitness !== 'stopped')
    .sort((one, other) => orderOf(one) - orderOf(other) || (one.name < other.name ? -1 : 1));
  const isOwnTurn = best === own || (best?.fitness === 'failing' && own.fitness === 'failing');
  if (best !== undefined && !isOwnTurn) return { ...known, role: 'standby', writer: best.name };
  if (best === undefined || awaited.length > 0) return { ...known, role: 'waiting', writer: undefined };
  return { ...known, role: 'writer', writer: own.name };
}

function unionOf(peers: readonly KnownPeer[], present: readonly KnownPeer[], now: number): Union | undefined {
  const reasons: readonly Union[] = [
    { reason: 'cut-off', peers: namesOf(present.filter((peer) => isSilent(peer, now))) },
    { reason: 'contact', peers: namesOf(peers.filter(({ unionUntil }) => now < unionUntil)) },
    { reason: 'reported', peers: namesOf(present.filter(({ note }) => note?.hasUnion)) },
  ];
  return reasons.find((each) => each.peers.length > 0);
}
