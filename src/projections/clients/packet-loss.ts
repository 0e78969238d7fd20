/**
 * Finds the regions whose clients lose packets, from the TCP segments that their servers sent and retransmitted. A bad uplink affects most
 * client networks of one region, and a bad client network affects all regions. So the rule counts networks, never connections or
 * segments, and compares the regions. Any client can cause retransmissions, so no DNS answer may depend on the result.
 *
 *     a network, in one region                                    counts as
 *     was sent fewer than 10 segments                             not measured
 *     needed at least 2 retransmissions, and 3 % of its segments  lossy
 *     otherwise                                                   clean
 *
 * A network that is lossy in another region too, and clean in none, has a fault of its own. The next table ignores such networks:
 *
 *     a region                                                    is affected
 *     has fewer than 5 lossy networks, or more clean than lossy   no
 *     is the only one with 5 measured networks                    yes
 *     has over twice the lossy share of another such region       yes
 *     otherwise                                                   no: clients lose packets everywhere
 */

export interface Segments {
  readonly sent: number;
  readonly retransmitted: number;
}

/** By the hash of the client network. */
export type SegmentsByNetwork = ReadonlyMap<number, Segments>;

export interface NetworkCounts {
  readonly region: string;
  readonly measured: number;
  readonly lossy: number;
}

export interface RegionLoss extends NetworkCounts {
  readonly isAffected: boolean;
  /** The other region with the lowest share of lossy networks. Undefined: no other region has enough measured networks. */
  readonly best: NetworkCounts | undefined;
}

const segmentsMin = 10;
/** One retransmission can be a probe for a late acknowledgement. */
const retransmittedMin = 2;
/** Low, because a later acknowledgement replaces a lost one: loss towards the server causes far fewer retransmissions than it drops packets. */
const retransmittedShareMin = 0.03;
const networksMin = 5;

export function regionLosses(regions: ReadonlyMap<string, SegmentsByNetwork>): readonly RegionLoss[] {
  const judged = Array.from(regions, ([region, networks]) => judgeNetworks(region, networks));
  const cleanSomewhere = new Set(judged.flatMap(({ clean }) => clean));
  const lossyRegions = new Map<number, number>();
  for (const network of judged.flatMap(({ lossy }) => lossy)) lossyRegions.set(network, (lossyRegions.get(network) ?? 0) + 1);
  const comparable = judged.flatMap(({ counts }) => (counts.measured >= networksMin ? counts : [])).sort((a, b) => shareOf(a) - shareOf(b));

  return judged.map(({ counts, lossy, clean }) => {
    const unexplained = lossy.filter((network) => lossyRegions.get(network) === 1 || cleanSomewhere.has(network)).length;
    const best = comparable.find((other) => other !== counts);
    const isWidespread = unexplained >= networksMin && unexplained >= clean.length;
    return { ...counts, best, isAffected: isWidespread && (best === undefined || shareOf(counts) > 2 * shareOf(best)) };
  });
}

function judgeNetworks(region: string, networks: SegmentsByNetwork) {
  const lossy: number[] = [];
  const clean: number[] = [];
  for (const [network, { sent, retransmitted }] of networks) {
    if (sent < segmentsMin) continue;
    const isLossy = retransmitted >= retransmittedMin && retransmitted / sent >= retransmittedShareMin;
    (isLossy ? lossy : clean).push(network);
  }
  const counts: NetworkCounts = { region, measured: lossy.length + clean.length, lossy: lossy.length };
  return { counts, lossy, clean };
}

const shareOf = ({ lossy, measured }: NetworkCounts): number => lossy / measured;
