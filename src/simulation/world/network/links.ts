/** The links between simulated machines: who has an address, how long a packet takes, and whether it gets through. */
import { getOrCreate } from '../../../base/maps.ts';
import { seededRandom } from '../seeded-random.ts';
import { isLoopbackAddress, type Place, type Station, type Traffic } from './station.ts';

export interface Cut {
  /** Names of machines, addresses, or `address:port` of servers. */
  readonly from: string | readonly string[];
  readonly to: string | readonly string[];
  /** Default: all traffic. */
  readonly only?: Traffic | undefined;
  /** Packets from `to` still reach `from`. */
  readonly oneWay?: boolean | undefined;
}

export interface Links {
  add(station: Station): void;
  /** For an address or the name of a machine. Loopback addresses are those of `seenFrom`. */
  placeOf(address: string, seenFrom?: Station): Place;
  latencyMs(from: Place, to: Place): number;
  /** In this direction. */
  passes(from: Place, to: Place, traffic: Traffic | undefined): boolean;
  cut(cut: Cut): () => void;
}

const latencyMsMax = 20;

export function createLinks(seed: number): Links {
  const stations = new Map<string, Station>();
  const latencies = new Map<string, number>();
  const cuts = new Set<Cut & { readonly from: readonly string[]; readonly to: readonly string[] }>();
  const isAmong = ({ station, address, endpoint = address }: Place, names: readonly string[]) =>
    names.includes(address) || names.includes(endpoint) || (station !== undefined && names.includes(station.name));
  const isLocal = (from: Place, to: Place) => from.station !== undefined && from.station === to.station;

  return {
    add(station) {
      for (const key of [station.name, ...station.addresses]) stations.set(key, station);
    },
    placeOf: (address, seenFrom) => ({ address, station: isLoopbackAddress(address) ? seenFrom : stations.get(address) }),
    latencyMs(from, to) {
      if (isLocal(from, to)) return 1;
      const [one, other] = [from.station?.name ?? from.address, to.station?.name ?? to.address];
      const pair = one < other ? `${one} ${other}` : `${other} ${one}`;
      return getOrCreate(latencies, pair, () => 1 + Math.floor(seededRandom(seed, `latency ${pair}`)() * latencyMsMax));
    },
    passes(from, to, traffic) {
      if (from.station?.isOn === false || to.station?.isOn === false) return false;
      if (isLocal(from, to)) return true;
      for (const cut of cuts) {
        if (cut.only !== undefined && cut.only !== traffic) continue;
        if (isAmong(from, cut.from) && isAmong(to, cut.to)) return false;
        if (cut.oneWay !== true && isAmong(to, cut.from) && isAmong(from, cut.to)) return false;
      }
      return true;
    },
    cut(given) {
      const cut = { ...given, from: [given.from].flat(), to: [given.to].flat() };
      cuts.add(cut);
      return () => void cuts.delete(cut);
    },
  };
}
