/**
 * Bounds the votes of overwatches on each address of a name with `failback: manual`. An address that fails here
 * is kept if at least half of the votes are for it. Lossy links and recent changes make votes uncertain, so each side has a range.
 */
import type { Address, Poll } from './addresses.ts';
import type { NameContext } from './observe-addresses.ts';

/** `cast`: for certain. */
interface Ballot {
  readonly cast: 'for' | 'against' | undefined;
  readonly mayBeFor: boolean;
  readonly mayBeAgainst: boolean;
}

/** The waits of `docs/reference/failover.md`. */
export const waitsMs = { silent: 14_000, unreliable: 60_000, disputed: 120_000 } as const;
/** A vote stands until the next request to its peer has failed. */
const voteStandsMs = 30_000;
const reconnectsMs = 5_000;
/** Over a worse link, the retransmissions of TCP can leave a peer silent for the whole wait. */
const toleratedByVotes = { lossShare: 0.2, delayMs: 1_000 } as const;

export function withPolls(context: NameContext, addresses: readonly Address[], before: readonly Address[]): readonly Address[] {
  const { arePeers, overwatches } = context.truth;
  const hasVotes = arePeers && overwatches.length > 1;
  if (!hasVotes) return addresses;
  const peers = overwatches.filter((peer) => peer !== context.overwatch).map((peer) => contactWith(context, peer));
  const earlier = new Map(before.map(({ address, poll }) => [address, poll]));
  return addresses.map((each) => ({ ...each, poll: pollOf(each, addresses, peers, context.truth.now(), earlier.get(each.address)) }));
}

interface Contact {
  /** As the peer saw them last. Undefined: it has lost its log. */
  readonly addresses: readonly Address[] | undefined;
  readonly isHeard: boolean;
  /** -1: it may be heard. */
  readonly silentMs: number;
  readonly waitMs: number;
}

function contactWith({ truth, links, lasting, overwatch, service, lastSeenBy }: NameContext, peer: string): Contact {
  const since = truth.runningSince(peer);
  const isConnected = since !== undefined && truth.areConnected(peer, overwatch);
  const key = `${overwatch} ${truth.runningSince(overwatch)} ${service} ${peer}`;
  const silentMs = lasting(`${key} is silent`, !isConnected);
  const isHeard = lasting(`${key} votes`, isConnected && truth.isReliable(peer, overwatch, toleratedByVotes)) > reconnectsMs;
  const contact = { addresses: lastSeenBy(peer), isHeard, silentMs };
  if (isConnected && !truth.isReliable(peer, overwatch)) return { ...contact, waitMs: waitsMs.unreliable };
  return { ...contact, waitMs: silentMs > waitsMs.silent || links(peer, overwatch) > reconnectsMs ? 0 : waitsMs.silent };
}

function pollOf(own: Address, all: readonly Address[], peers: readonly Contact[], now: number, before: Poll | undefined): Poll {
  const ofPeers = peers.map((peer) => ballotOfPeer(peer, own.address));
  const ballots = [...ofPeers, ballotAfterFailure(own, all)];
  const count = (counts: (ballot: Ballot) => boolean): number => ballots.filter(counts).length;
  const works = { min: count(({ cast }) => cast === 'for'), max: count(({ mayBeFor }) => mayBeFor) };
  const fails = { min: count(({ cast }) => cast === 'against'), max: count(({ mayBeAgainst }) => mayBeAgainst) };
  const mayBeKept = works.max > 0 && works.max >= fails.min;
  const isKept = own.workingMs >= 0 && works.min > 0 && works.min >= fails.max;
  const mayBeDisputed = own.sight !== 'works' && (mayBeKept || before?.mayBeDisputed === true);
  const waits = peers.map(({ waitMs }) => (waitMs > 0 && mayBeDisputed ? waitsMs.disputed : waitMs));
  return {
    isKept,
    mayBeDisputed,
    isTied: isKept && works.max === fails.min,
    mayBeTied: mayBeKept && fails.max > 0 && works.min <= fails.max,
    isSeconded: ofPeers.some(({ cast }) => cast === 'against'),
    mayHaveVoters: peers.some(({ silentMs }) => silentMs < voteStandsMs),
    keptAt: mayBeKept ? now : (before?.keptAt ?? -Infinity),
    waitMs: Math.max(own.sight === 'fails' && !mayBeKept ? (before?.waitMs ?? 0) : 0, ...waits),
  };
}

function isBlind({ family }: Address, all: readonly Address[]): boolean {
  const isLost = ({ mayBeReached, failingMs, intervalMs, timeoutMs }: Address): boolean =>
    !mayBeReached && failingMs > intervalMs + timeoutMs;
  return all.every((each) => each.family !== family || !each.mayBeListed || isLost(each));
}

function ballotAfterFailure(own: Address, all: readonly Address[]): Ballot {
  const hasSight = all.some((each) => each !== own && each.family === own.family && each.passingMs > each.returnsMs);
  return { cast: hasSight ? 'against' : undefined, mayBeFor: false, mayBeAgainst: !isBlind(own, all) };
}

function ballotOfPeer({ addresses = [], isHeard, silentMs }: Contact, address: string): Ballot {
  const theirs = addresses.find((each) => each.address === address);
  const [mayBeFor, mayStand] = [silentMs < 0 && theirs?.sight !== 'fails', silentMs < voteStandsMs];
  if (theirs === undefined) return { cast: undefined, mayBeFor, mayBeAgainst: mayStand };
  // A success on its own host proves nothing, so the peer abstains.
  if (theirs.host.isInside && theirs.passingMs > theirs.returnsMs) return { cast: undefined, mayBeFor: false, mayBeAgainst: false };
  if (theirs.passingMs > theirs.returnsMs) return { cast: isHeard ? 'for' : undefined, mayBeFor, mayBeAgainst: false };
  const { cast, mayBeAgainst } = ballotAfterFailure(theirs, addresses);
  return { cast: isHeard && theirs.isListed && !mayBeFor ? cast : undefined, mayBeFor, mayBeAgainst: mayStand && mayBeAgainst };
}

/** A vote for an address counts as a passed check. */
export const isUntried = ({ mayHavePassed, mayBeUp, poll }: Address): boolean =>
  !mayHavePassed && !mayBeUp && (poll?.keptAt ?? -Infinity) === -Infinity;
