/**
 * Decides whether the networks of a group, such as a provider, agree on their nearest regions. Each network has one vote, however many
 * connections it has. Two regions are compared only on the networks that were measured to both regions. A network votes for the region that
 * is nearer by the margin of latencies.ts. A region *prevails* over another region if it has enough votes, and at least four votes for each
 * opposing vote.
 *
 *     the region                                                  is next in the order
 *     prevails over none of the others                            no
 *     loses to another region                                     no
 *     splits the votes with another region                        no: the group disagrees with itself
 *     would move many networks that are nearer to their region    no: the compared networks are a remote part of the group
 *     would move most networks from the region that they get      only if it prevails over that region on these networks
 *     would move some networks from the region that they get      unless these networks object
 *     otherwise                                                   yes; among several, the region that was in the order before
 *
 * A region that was already in the order needs less support. Each network that does not vote against that region counts as a vote in
 * favour, and two votes for each opposing vote are enough. So noise does not move a provider back and forth. Neither do false values from
 * one of the two agents of a region.
 *
 * Exploration measures most networks only once, by one agent. Such measurements vote too. But a change of the order is accepted only as far
 * as the change still holds when the measurements of any single agent are left out.
 */
import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import { type CountedLatency, isClearlyLower, latencyLimits } from './latencies.ts';
import type { LatencyGroup } from './latency-groups.ts';

export interface Voter {
  readonly latencies: readonly CountedLatency[];
  /** The region that it gets without this group. Undefined: none in particular, or one without servers. */
  readonly place: string | undefined;
}

export interface GroupOrder extends Pick<LatencyGroup, 'regions'> {
  readonly evidence: NonNullable<LatencyGroup['evidence']>;
}

/** Votes that a region needs: the square root of an eighth of the measured networks, within these limits. */
export const votesMin = 3;
const votesMax = 8;

export function votesNeeded(networks: number): number {
  let votes = votesMin;
  while (votes < votesMax && 8 * votes * votes < networks) votes += 1;
  return votes;
}

/** Of one region against another. */
export interface Votes {
  /** The networks that were measured to both regions. */
  compared: number;
  wins: number;
  losses: number;
}

export const latencyTo = ({ latencies }: Voter, wanted: string | undefined): CountedLatency | undefined =>
  latencies.find(({ region }) => region === wanted);

/** `otherOf`: the region to compare with. */
export function votesOf(voters: readonly Voter[], region: string, otherOf: (voter: Voter) => string | undefined): Votes {
  const votes = { compared: 0, wins: 0, losses: 0 };
  for (const voter of voters) {
    const own = latencyTo(voter, region);
    const other = own && latencyTo(voter, otherOf(voter));
    if (own === undefined || other === undefined) continue;
    votes.compared += 1;
    if (isClearlyLower(own.rttUs, other.lowUs)) votes.wins += 1;
    if (isClearlyLower(other.rttUs, own.lowUs)) votes.losses += 1;
  }
  return votes;
}

const oddsOf = (isIncumbent: boolean): number => (isIncumbent ? 2 : 4);

function prevails({ compared, wins, losses }: Votes, needed: number, isIncumbent: boolean): boolean {
  if (isIncumbent) return compared - losses >= Math.max(Math.min(needed, votesMin), oddsOf(true) * losses);
  return wins >= Math.max(needed, compared / 4) && wins >= oddsOf(false) * losses;
}

/** The condition of `prevails` that the votes for a new region do not meet, in words. */
export function unmetCondition({ compared, wins, losses }: Votes, needed: number): string | undefined {
  if (wins < needed) return `${needed} votes`;
  if (wins < compared / 4) return 'the votes of a quarter of them';
  return wins < oddsOf(false) * losses ? `${oddsOf(false)} votes for each vote against it` : undefined;
}

/** A single network is an exception, which keeps its own result. */
const objects = ({ wins, losses }: Votes, isIncumbent: boolean): boolean => losses > 1 && wins < oddsOf(isIncumbent) * losses;

export function isSplit(votes: Votes, isIncumbent = false): boolean {
  return objects(votes, isIncumbent) && objects({ ...votes, wins: votes.losses, losses: votes.wins }, isIncumbent);
}

/**
 * Counts the networks that are unlikely to gain from the region: they were not measured to the region, and their present latency is
 * below `lowUs`. One exploring answer to a regional resolver measures only a part of a provider.
 */
function countAlreadyNearer(moved: readonly Voter[], region: string, lowUs: number): number {
  const isNearer = (voter: Voter) => isClearlyLower(latencyTo(voter, voter.place)?.rttUs ?? Infinity, lowUs);
  return moved.filter((voter) => latencyTo(voter, region) === undefined && isNearer(voter)).length;
}

/** Undefined: the group decides nothing. `before`: its previous order. `around`: a first region that needs no confirmation. */
export function* groupOrderOf(voters: readonly Voter[], before: readonly string[] = [], around?: string): Steps<GroupOrder | undefined> {
  const order = yield* orderOf(voters, before, votesNeeded(voters.length));
  let regions = order?.regions ?? [];
  if (isSame(regions, before) || (around !== undefined && regions[0] === around && before.length === 0)) return order;
  let kept: GroupOrder | undefined;
  for (const agent of soleAgentsOf(voters)) {
    const others = yield* orderOf(yield* withoutAgent(voters, agent), before, 1);
    const differs = regions.findIndex((region, index) => region !== others?.regions[index]);
    if (differs !== -1) regions = regions.slice(0, differs);
    if (others !== undefined && others.regions[0] === before[0]) kept ??= { ...others, regions: [...before] };
  }
  return order === undefined || regions.length === 0 ? kept : { ...order, regions };
}

function soleAgentsOf(voters: readonly Voter[]): ReadonlySet<string> {
  const agents = new Set<string>();
  for (const { latencies } of voters) for (const { soleAgent } of latencies) if (soleAgent !== undefined) agents.add(soleAgent);
  return agents;
}

function* withoutAgent(voters: readonly Voter[], agent: string): Steps<readonly Voter[]> {
  const isOther = ({ soleAgent }: CountedLatency) => soleAgent !== agent;
  yield;
  return voters.map((voter) =>
    voter.latencies.every(isOther) ? voter : { place: voter.place, latencies: voter.latencies.filter(isOther) },
  );
}

function* orderOf(voters: readonly Voter[], before: readonly string[], needed: number): Steps<GroupOrder | undefined> {
  const comparable = voters.filter(({ latencies }) => latencies.length > 1);
  if (comparable.length < Math.min(needed, votesMin)) return undefined;
  const pairs = yield* votesOfPairs(comparable);
  const regions: string[] = [];
  let rest = [...pairs.keys()].sort();
  const votes = (region: string, other: string) => pairs.get(region)?.get(other) as Votes;

  /** Implements the truth table above. */
  function canBeNext(region: string): boolean {
    const others = rest.filter((other) => other !== region);
    const isIncumbent = region === before[regions.length];
    if (!others.some((other) => prevails(votes(region, other), needed, isIncumbent))) return false;
    if (others.some((other) => prevails(votes(other, region), needed, false) || isSplit(votes(region, other), isIncumbent))) return false;
    const moved = voters.filter(({ place }) => place !== undefined && place !== region && !regions.includes(place));
    // One of two agents can raise `rttUs`, which must not end the previous order.
    const lowUs = quantileTo(comparable, region, 0.1, isIncumbent ? 'lowUs' : 'rttUs') ?? 0;
    if ((oddsOf(isIncumbent) + 1) * countAlreadyNearer(moved, region, lowUs) > moved.length) return false;
    const ofMoved = votesOf(moved, region, ({ place }) => place);
    return 2 * moved.length >= voters.length ? prevails(ofMoved, needed, isIncumbent) : !objects(ofMoved, isIncumbent);
  }

  while (regions.length < latencyLimits.regionsMax) {
    const candidates: string[] = [];
    for (const region of rest) {
      if (canBeNext(region)) candidates.push(region);
      yield;
    }
    const next = candidates.find((region) => region === before[regions.length]) ?? candidates[0];
    if (next === undefined) break;
    regions.push(next);
    rest = rest.filter((region) => region !== next);
  }
  const [first] = regions;
  return first === undefined ? undefined : { regions, evidence: evidenceOf(comparable, first, pairs.get(first) as RegionVotes) };
}

/** By the other region. */
type RegionVotes = ReadonlyMap<string, Votes>;

export function* votesOfPairs(voters: readonly Voter[]): Steps<ReadonlyMap<string, RegionVotes>> {
  const pairs = new Map<string, Map<string, Votes>>();
  for (const { latencies } of voters) for (const { region } of latencies) if (!pairs.has(region)) pairs.set(region, new Map());
  for (const [region, ofRegion] of pairs) {
    for (const other of pairs.keys()) {
      if (other === region) continue;
      const votes = votesOf(voters, region, () => other);
      yield void ofRegion.set(other, votes);
    }
  }
  return pairs;
}

/** Against the region that most networks leave, or else against the one over which it wins the most networks. */
function evidenceOf(voters: readonly Voter[], region: string, votes: RegionVotes): GroupOrder['evidence'] {
  const ranked = Array.from(votes, ([other, { compared, wins }]) => {
    const leaving = wins === 0 ? 0 : voters.filter(({ place }) => place === other).length;
    return { other, compared, wins, leaving };
  });
  ranked.sort((a, b) => b.leaving - a.leaving || b.wins - a.wins || b.compared - a.compared);
  const { other, compared, wins } = ranked[0]!;
  const both = voters.filter((voter) => latencyTo(voter, region) !== undefined && latencyTo(voter, other) !== undefined);
  return { other, compared, agreeing: wins, rttUs: medianTo(both, region) ?? 0, otherRttUs: medianTo(both, other) ?? 0 };
}

/** Over the networks that were measured to the region; undefined: there are none. */
export const medianTo = (voters: readonly Voter[], region: string | undefined): number | undefined =>
  quantileTo(voters, region, 0.5, 'rttUs');

function quantileTo(voters: readonly Voter[], region: string | undefined, share: number, value: 'rttUs' | 'lowUs'): number | undefined {
  const values = new Int32Array(voters.length);
  let count = 0;
  for (const voter of voters) {
    const latency = latencyTo(voter, region);
    if (latency !== undefined) values[count++] = latency[value];
  }
  return values.subarray(0, count).sort()[Math.floor(share * count)];
}
