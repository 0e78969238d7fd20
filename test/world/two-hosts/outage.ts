/**
 * Computes clients from recorded answers. Two real resolvers have two phases of the TTL, so their figures vary by a whole TTL between runs.
 * The computed resolvers have all phases. Each asks when the TTL of its own answer expires, and takes any nameserver that responds, or asks again in the
 * next tick. Its clients divide evenly among the addresses of the answer, and try no second address.
 */
export const tickMs = 500;
export const ttlSeconds = 30;

export interface Response {
  readonly addresses: readonly string[];
  readonly ttl: number;
}

/** The response of each nameserver that has responded in a tick. */
export type Answers = readonly Response[];

/** For each tick, the share of the clients that use each address. The shares are complete from one TTL after the first tick. */
export function sharesOf(ticks: readonly Answers[]): readonly ReadonlyMap<string, number>[] {
  const ticksOf = (seconds: number) => (seconds * 1_000) / tickMs;
  const ttlTicks = ticksOf(ttlSeconds);
  const shares = ticks.map(() => new Map<string, number>());
  const asking = ticks.map((_, tick): number => (tick < ttlTicks ? 1 / ttlTicks : 0));
  ticks.forEach((answers, tick) => {
    const resolvers = asking[tick] ?? 0;
    if (answers.length === 0) asking[tick + 1] = (asking[tick + 1] ?? 0) + resolvers;
    for (const { addresses, ttl } of answers) {
      const next = tick + ticksOf(ttl);
      asking[next] = (asking[next] ?? 0) + resolvers / answers.length;
      const part = resolvers / answers.length / addresses.length;
      for (const share of shares.slice(tick, next)) for (const address of addresses) share.set(address, (share.get(address) ?? 0) + part);
    }
  });
  return shares;
}

/** The seconds of outage for an average client from a tick on. `works`: whether a request to the address succeeded in the tick. */
export function outageSecondsOf(ticks: readonly Answers[], from: number, works: (address: string, tick: number) => boolean): number {
  const served = sharesOf(ticks)
    .flatMap((shares, tick) => (tick < from ? [] : [...shares].filter(([address]) => works(address, tick))))
    .reduce((sum, [, share]) => sum + share, 0);
  return (Math.max(0, ticks.length - from - served) * tickMs) / 1_000;
}
