/** A pool is one name with its servers, routing and checks. It shares no region and no address with another pool. */
import { createDraws } from './draws.ts';

export interface PoolServer {
  readonly address: string;
  readonly port: number;
  /** From 0 on, without gaps. */
  readonly region: number;
  readonly weight: number;
  readonly usualMs: number;
  readonly jitterMs: number;
  /** Its capacity, relative to that of an average server with the same load. */
  readonly strength: number;
}

export interface Pool {
  readonly seed: number;
  readonly servers: readonly PoolServer[];
  readonly routing: (typeof routings)[number];
  readonly answers: 1 | 'all';
  readonly ttlSeconds: number;
  readonly intervalSeconds: number;
  readonly timeoutMs: number;
  readonly overwatches: number;
  readonly hasAgents: boolean;
}

/** `standby-region` is `failover` between regions. */
const routings = ['round-robin', 'weighted', 'failover', 'standby-region', 'latency', 'sticky', 'geolocation', 'learned_latency'] as const;

/** From this rate on, a pool gets no further overwatch: a few seeds would take most of the time of a run. */
const busyChecksPerSecond = 3;

export const isByLocation = ({ routing }: Pick<Pool, 'routing'>): boolean => routing === 'geolocation' || routing === 'learned_latency';
export const serviceOf = ({ seed }: Pool): string => `pool-${seed}.example.com`;
export const regionsOf = ({ servers }: Pool): readonly number[] => [...new Set(servers.map(({ region }) => region))];
export const addressOf = (seed: number, index: number): string => `10.${octetsOf(seed)}.${index + 1}`;
/** The first three bytes of the network of the region's clients. */
export const clientNetworkOf = ({ seed }: Pool, region: number): string => `${20 + region}.${octetsOf(seed)}`;

const octetsOf = (seed: number): string => `${(seed >> 8) & 255}.${seed & 255}`;

/** Small pools and the common routings are more frequent. */
export function drawPool(seed: number, serversMin = 2): Pool {
  const draw = createDraws(seed, 'pool');
  const routing = draw.oneOf([...routings, 'round-robin', 'round-robin', 'weighted', 'standby-region'] as const);
  const count = Math.max(serversMin, draw.oneOf([2, 2, 2, 3, 3, 4, 4, 5, 6, 8, draw.whole(7, 12), draw.whole(13, 20)]));
  const regionsMin = routing === 'standby-region' || isByLocation({ routing }) ? 2 : 1;
  const distancesMs = Array.from({ length: Math.min(count, draw.whole(regionsMin, 3)) }, () => draw.scaled(1, 250));
  const intervalSeconds = draw.oneOf([1, 2, 3, 5, 5, 5, 5, 10, 10, 15, 30, 30]);
  const servers = Array.from({ length: count }, (_, index): PoolServer => {
    const region = Math.floor((index * distancesMs.length) / count);
    const usualMs = Math.round(distancesMs[region]! + draw.scaled(1, 30));
    return {
      address: addressOf(seed, index),
      port: 80,
      region,
      weight: routing === 'weighted' || routing === 'sticky' ? draw.oneOf([50, 100, 100, 150, 200]) : 100,
      usualMs,
      jitterMs: Math.round(1 + usualMs * draw.between(0.02, 0.2)),
      strength: draw.between(0.85, 1.15),
    };
  });
  return {
    seed,
    servers,
    routing,
    answers: routing !== 'failover' && draw.chance(0.4) ? 'all' : 1,
    ttlSeconds: draw.oneOf([5, 10, 30, 30, 30, 60]),
    intervalSeconds,
    timeoutMs: Math.min(900 * intervalSeconds, draw.oneOf([2_000, 2_000, 4_000, 5_000])),
    overwatches: Math.min(draw.oneOf([1, 1, 2, 2, 3]), Math.ceil((busyChecksPerSecond * intervalSeconds) / count)),
    hasAgents: draw.chance(0.3),
  };
}
