/**
 * Finds the peers that answer DNS with an old state. Silence on the channel proves nothing, because a peer behind a cut still follows its
 * own checks. So the DNS workers of an unreachable peer are asked for the pulse of their main thread (`dns/compiled/pulse.ts`).
 *
 *     its DNS                                    the peer
 *     sends no pulse in three rounds in a row    is dead, paused or out of reach: not stuck
 *     sends a pulse that changes                 works alone: not stuck
 *     sends the same pulse in five rounds        is stuck
 *
 * Rounds are counted instead of time, so neither a wrong clock nor a pause of either node accuses a peer.
 */
import type { StuckPeer } from '../../projections/problems/facts.ts';
import type { Peer } from './operation.ts';
import type { PeerView } from './peer-links.ts';

/** The time between two pulses, and between two rounds. */
export const pulseEveryMs = 5_000;
const equalRoundsMin = 5;
const silentRoundsMax = 2;

interface Sighting {
  readonly pulse: string;
  readonly since: number;
  readonly equalRounds: number;
  readonly silentRounds: number;
}

interface StuckPeersParts {
  readonly views: () => readonly PeerView[];
  /** Undefined: the peer sends none. */
  readonly readPulse: (peer: Peer) => Promise<string | undefined>;
  readonly now: () => number;
}

export function watchPulses({ views, readPulse, now }: StuckPeersParts): { round(): Promise<void>; stuck(): readonly StuckPeer[] } {
  let sightings = new Map<Peer, Sighting | undefined>();
  const unreachable = () => views().filter(({ connection, hasRemovedThisNode }) => connection === 'unreachable' && !hasRemovedThisNode);
  return {
    async round() {
      const asked = unreachable().map(async ({ peer }) => [peer, nextSighting(sightings.get(peer), await readPulse(peer), now())] as const);
      sightings = new Map(await Promise.all(asked));
    },
    stuck: () =>
      unreachable().flatMap(({ peer, name }) => {
        const sighting = sightings.get(peer);
        return sighting !== undefined && sighting.equalRounds >= equalRoundsMin ? { name, since: sighting.since } : [];
      }),
  };
}

function nextSighting(last: Sighting | undefined, pulse: string | undefined, now: number): Sighting | undefined {
  if (pulse === undefined)
    return last && last.silentRounds < silentRoundsMax ? { ...last, silentRounds: last.silentRounds + 1 } : undefined;
  if (pulse !== last?.pulse) return { pulse, since: now, equalRounds: 1, silentRounds: 0 };
  return { ...last, equalRounds: last.equalRounds + 1, silentRounds: 0 };
}
