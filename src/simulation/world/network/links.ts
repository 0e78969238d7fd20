/** The links between simulated machines: who has an address, how long a packet takes, and whether it gets through. */
import { seededRandom } from '../seeded-random.ts';
import { isLoopbackAddress, type Place, type Station, type Traffic } from './station.ts';

/** The packets that a fault affects. Those within one machine are never among them. */
export interface Path {
  /** Names of machines, addresses, or `address:port` of servers. */
  readonly from: string | readonly string[];
  /** Default: all others, which is the whole uplink of `from`. */
  readonly to?: string | readonly string[] | undefined;
  /** Default: all traffic. */
  readonly only?: Traffic | undefined;
  /** Packets from `to` to `from` are not affected. */
  readonly oneWay?: boolean | undefined;
}

/** What happens to each packet on a path, in each direction. */
export interface Degradation {
  /** From 0 to 1. */
  readonly lossShare?: number;
  readonly delayMs?: number;
}

/** The degradations of both directions together. */
export interface RoundTrip {
  /** The sum of the shares, so 0.2 for a link that loses 10 % in each direction. */
  readonly lossShare: number;
  readonly delayMs: number;
}

export interface Links {
  add(station: Station): void;
  /** For an address or the name of a machine. Loopback addresses, and a local address behind NAT, are those of `seenFrom`. */
  placeOf(address: string, seenFrom?: Station): Place;
  /** In this direction, with the delay of slow links. */
  latencyMs(from: Place, to: Place, traffic?: Traffic): number;
  /** Whether no cut stops packets in this direction. */
  passes(from: Place, to: Place, traffic: Traffic | undefined): boolean;
  /** Draws whether a lossy link loses one packet. */
  drops(from: Place, to: Place, traffic: Traffic | undefined): boolean;
  roundTripOf(one: Place, other: Place, traffic: Traffic | undefined): RoundTrip;
  cut(path: Path): () => void;
  degrade(path: Path, degradation: Degradation): () => void;
}

const latencyMsMax = 20;

const isLocal = (from: Place, to: Place): boolean => from.station !== undefined && from.station === to.station;
const totalDelayMs = (all: readonly Degradation[]): number => all.reduce((sum, { delayMs = 0 }) => sum + delayMs, 0);

function isAmong({ station, address, endpoint }: Place, names: Path['to']): boolean {
  const isOwn = (name: string): boolean => name === address || name === endpoint || name === station?.name;
  return names === undefined || (typeof names === 'string' ? isOwn(names) : names.some(isOwn));
}

function isOnPath(path: Path, from: Place, to: Place, traffic: Traffic | undefined): boolean {
  if (isLocal(from, to) || (path.only !== undefined && path.only !== traffic)) return false;
  const leads = (one: Place, other: Place): boolean => isAmong(one, path.from) && isAmong(other, path.to);
  return leads(from, to) || (path.oneWay !== true && leads(to, from));
}

function addFault<Fault>(faults: Set<Fault>, fault: Fault): () => void {
  faults.add(fault);
  return () => void faults.delete(fault);
}

export function createLinks(seed: number): Links {
  const stations = new Map<string, Station>();
  const latencies = new Map<string, number>();
  const cuts = new Set<Path>();
  const degraded = new Set<Path & Degradation>();
  const random = seededRandom(seed, 'lost packets');
  const degradationsOf = (from: Place, to: Place, traffic: Traffic | undefined): readonly Degradation[] =>
    degraded.size === 0 ? [] : [...degraded].filter((path) => isOnPath(path, from, to, traffic));

  return {
    add(station) {
      const { name, addresses, natAddress } = station;
      for (const key of [name, ...addresses.with(0, natAddress ?? (addresses[0] as string))]) stations.set(key, station);
    },
    placeOf(address, seenFrom) {
      const isOwn = isLoopbackAddress(address) || (seenFrom?.natAddress !== undefined && address === seenFrom.addresses[0]);
      return { address, station: isOwn ? seenFrom : stations.get(address) };
    },
    latencyMs(from, to, traffic) {
      if (isLocal(from, to)) return 1;
      const [one, other] = [from.station?.name ?? from.address, to.station?.name ?? to.address];
      const pair = one < other ? `${one} ${other}` : `${other} ${one}`;
      const usualMs = latencies.getOrInsertComputed(pair, () => 1 + Math.floor(seededRandom(seed, `latency ${pair}`)() * latencyMsMax));
      return usualMs + totalDelayMs(degradationsOf(from, to, traffic));
    },
    passes(from, to, traffic) {
      if (from.station?.isOn === false || to.station?.isOn === false) return false;
      if (isLocal(from, to) && to.address === to.station?.natAddress) return false;
      for (const cut of cuts) if (isOnPath(cut, from, to, traffic)) return false;
      return true;
    },
    drops: (from, to, traffic) => degradationsOf(from, to, traffic).some(({ lossShare = 0 }) => random() < lossShare),
    roundTripOf(one, other, traffic) {
      const all = [...degradationsOf(one, other, traffic), ...degradationsOf(other, one, traffic)];
      return { lossShare: all.reduce((sum, { lossShare = 0 }) => sum + lossShare, 0), delayMs: totalDelayMs(all) };
    },
    cut: (path) => addFault(cuts, { ...path }),
    degrade: (path, degradation) => addFault(degraded, { ...path, ...degradation }),
  };
}
