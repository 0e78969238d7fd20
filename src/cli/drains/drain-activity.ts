/**
 * Decides from successive measurements whether drained servers are idle. A pause between two connections must not pass for their end, so
 * the quiet time of a server is three times the longest pause that it has shown, and at least 10 s.
 *
 *     measurement of a server                            it is
 *     none, or an old one, or from before caches expired  not idle
 *     open connections                                    not idle
 *     quiet without a gap for less than its quiet time    not idle
 *     otherwise                                           idle
 */

import { endpointText } from '../../projections/servers/endpoint.ts';
import { type ServerConnections, serverText } from './drained-connections.ts';

const quietSecondsMin = 10;
const quietSecondsMax = 300;
const pausesInQuietTime = 3;
/** The longest period that the counts of networks cover. */
const networkSeconds = 120;
/** An older measurement says nothing about the present. */
const ageMsMax = 5_000;

export interface Activity {
  readonly isIdle: boolean;
  readonly newPerSecond: number;
  readonly open: number;
  /** Servers that are not idle, and all. Names that share an address and port count once. */
  readonly busy: number;
  readonly servers: number;
  /** Of the server that has most of its quiet time left. */
  readonly quiet: { readonly seconds: number; readonly required: number };
  /** Those without a current measurement, and for how long. */
  readonly unmeasured: readonly { readonly server: string; readonly reason: string | null; readonly forMs: number }[];
  /** Networks that connected after caches expired, and within the quiet time. Most connections first. */
  readonly coming: readonly string[];
  /** Networks with open connections, most first. */
  readonly holding: readonly string[];
  /** All networks that connected after caches expired, most connections first. */
  readonly late: readonly string[];
}

interface Watched {
  last: ServerConnections;
  pauseSeconds: number;
}

/** `quietSeconds`: undefined: by the pauses. The result takes each reading; times are those of `performance.now()`. */
export function createDrainActivity(
  quietSeconds: number | undefined,
): (servers: readonly ServerConnections[], now: number, cachesExpireAt: number) => Activity {
  const watched = new Map<string, Watched>();
  /** Of every server so far: one that is no longer listed is not idle. */
  const knownUntil = new Map<string, number>();
  const late = new Map<string, { count: number; comingUntil: number }>();
  const requiredOf = ({ pauseSeconds }: Watched) =>
    quietSeconds ?? Math.min(quietSecondsMax, Math.max(quietSecondsMin, Math.ceil(pausesInQuietTime * pauseSeconds)));

  function update(socket: Watched, server: ServerConnections, now: number, cachesExpireAt: number): void {
    const { last } = socket;
    socket.last = server;
    if (server.new_total === last.new_total) return;
    socket.pauseSeconds = Math.max(socket.pauseSeconds, (last.quiet_seconds ?? 0) + 1);
    if ((last.measuredAt ?? 0) < cachesExpireAt) return;
    for (const { network, new: count } of server.networks) {
      const added = count - (last.networks.find((each) => each.network === network)?.new ?? 0);
      if (added > 0) late.set(network, { count: added + (late.get(network)?.count ?? 0), comingUntil: now + 1_000 * requiredOf(socket) });
    }
  }

  return (servers, now, cachesExpireAt) => {
    const current = new Map<string, Watched>();
    const reasons = new Map<string, string | null>();
    for (const server of servers) {
      const { agent, address, port, measuredAt, ageMs, reason } = server;
      if (measuredAt !== undefined || !knownUntil.has(serverText(server)))
        knownUntil.set(serverText(server), measuredAt === undefined ? now : now - ageMs);
      reasons.set(serverText(server), ageMs <= ageMsMax ? '' : reason);
      const key = `${agent} ${endpointText(address, port)}`;
      if (measuredAt === undefined || current.has(key)) continue;
      const socket = watched.getOrInsertComputed(key, () => ({ last: server, pauseSeconds: usualPauseSeconds(server) }));
      update(socket, server, now, cachesExpireAt);
      current.set(key, socket);
    }
    const unmeasured = [...knownUntil].flatMap(([server, at]) =>
      reasons.get(server) === '' ? [] : [{ server, reason: reasons.get(server) ?? null, forMs: now - at }],
    );
    const holding = new Map<string, number>();
    let [newPerSecond, open, busy] = [0, 0, 0];
    let quiet: Activity['quiet'] | undefined;
    for (const socket of current.values()) {
      const { last } = socket;
      const [seconds, required] = [Math.floor(last.quiet_seconds ?? 0), requiredOf(socket)];
      if (quiet === undefined || required - seconds > quiet.required - quiet.seconds) quiet = { seconds, required };
      if (seconds < required || last.open !== 0 || (last.measuredAt ?? 0) < cachesExpireAt) busy += 1;
      newPerSecond += last.new_per_second ?? 0;
      open += last.open ?? 0;
      for (const each of last.networks) if (each.open > 0) holding.set(each.network, each.open + (holding.get(each.network) ?? 0));
    }
    const byCount = [...late].sort(([, a], [, b]) => b.count - a.count);
    return {
      isIdle: current.size > 0 && busy === 0 && unmeasured.length === 0,
      newPerSecond,
      open,
      busy,
      servers: current.size,
      quiet: quiet ?? { seconds: 0, required: quietSeconds ?? quietSecondsMin },
      unmeasured,
      coming: byCount.flatMap(([network, { comingUntil }]) => (comingUntil > now ? [network] : [])),
      holding: [...holding].sort(([, a], [, b]) => b - a).map(([network]) => network),
      late: byCount.map(([network]) => network),
    };
  };
}

/** Before the command: the mean pause of the slowest network that came more than once, or else of all connections. */
function usualPauseSeconds({ networks, measured_at: measuredAt, counting_since: since }: ServerConnections): number {
  const seconds = Math.min(networkSeconds, (Date.parse(measuredAt ?? '') - Date.parse(since ?? '')) / 1_000 || 0);
  const counts = networks.map((network) => network.new).filter((count) => count > 0);
  const repeated = counts.filter((count) => count > 1);
  return counts.length === 0 ? 0 : seconds / (repeated.length === 0 ? counts.length : Math.min(...repeated));
}
