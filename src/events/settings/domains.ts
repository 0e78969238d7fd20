/** The section `domains`: load-balanced names and their routing. */
import { z } from 'zod';
import { domainName, duration, serviceName } from '../../base/values/scalars.ts';
import { addressFamilies, ttlSeconds } from './fields.ts';
import { healthCheck } from './health-check.ts';

/** Spellings that the original accepts for each algorithm, and names of `sticky` in other products. */
const algorithmAliases: Readonly<Record<string, string>> = {
  roundrobin: 'round-robin',
  rr: 'round-robin',
  weight: 'weighted',
  'active-standby': 'failover',
  activestandby: 'failover',
  geo: 'geolocation',
  'learned-latency': 'learned_latency',
  'ip-hash': 'sticky',
  'source-hash': 'sticky',
};

export const routingAlgorithm = z
  .string()
  .transform((text) => algorithmAliases[text.toLowerCase()] ?? text.toLowerCase())
  .pipe(z.enum(['round-robin', 'weighted', 'failover', 'geolocation', 'sticky', 'latency', 'learned_latency']));
export type RoutingAlgorithm = z.output<typeof routingAlgorithm>;

/** The answer when no server is healthy, draining or unknown. */
const fallbackPolicy = z.enum(['servfail', 'nodata', 'last_healthy', 'all']);

const answersExpected = 'expected single, all or a number from 1 to 16';

export const latencyConfig = z.strictObject({
  /** Share of the newest measurement in the average. */
  smoothing_factor: z.number().gt(0).max(1).default(0.3),
  /** Latency in milliseconds above which a server is not selected while another one is available. */
  max_latency_ms: z.int().positive().default(500),
  /** Measurements that are needed before a server's average counts. Until then it is selected like the fastest ones. */
  min_samples: z.int().positive().default(3),
});

export const domain = z.strictObject({
  /** DNS name that clients query. Unique. */
  name: serviceName,
  /**
   * Other names with the same answers, such as the zone itself, where a CNAME is not possible. Unique. Servers, overrides and the API use
   * `name`.
   */
  aliases: z.array(serviceName).min(1).max(100).optional(),
  /**
   * For a wildcard such as `*.example.com` whose servers are reverse proxies: whether agents may add names below it. DNS answers for
   * them with the proxies, and Traefik gets their servers. They share the wildcard's regions and agent token. Default: false.
   */
  discover: z.boolean().optional(),
  /**
   * The wildcard above this name whose servers are reverse proxies for it. DNS answers with the proxies; the servers of this name are
   * for Traefik only.
   */
  behind: serviceName.optional(),
  /** Routing algorithm that selects among the healthy servers. */
  routing_algorithm: routingAlgorithm.default('round-robin'),
  /** Regions whose servers answer for this name. `failover` uses them in this order. */
  regions: z.array(z.string()).min(1),
  /** TTL of the answers in seconds. Default `dns.default_ttl`. */
  ttl: ttlSeconds.optional(),
  /** Number of addresses in one answer. `all`: up to 64; of more than 64 servers, 64 in turn. */
  answers: z.union([z.enum(['single', 'all']), z.int(answersExpected).min(1).max(16)], answersExpected).default('single'),
  /** Answer when no server is known to work. Default `servfail`, or `last_healthy` if `dns.return_last_healthy` is true. */
  when_all_unhealthy: fallbackPolicy.optional(),
  /**
   * Target of a CNAME that clients receive instead of SERVFAIL or NODATA when no server is left, such as a status page. It is not checked.
   * Clients with `allowed_regions` never receive it. With it, `dns.return_last_healthy` does not apply.
   */
  fallback_cname: domainName.optional(),
  /**
   * `failover`: whether one server answers until it fails, or all servers of a region share the load until the region has none left.
   */
  failover_between: z.enum(['servers', 'regions']).default('servers'),
  /**
   * Share of a region's weight that must be healthy, from 0 to 1. Below it, clients use the next region that reaches it and has at least
   * as much healthy capacity. For `geolocation`, `learned_latency` and `failover`. Default 0.
   */
  min_healthy_share: z.number().min(0).max(1).optional(),
  /**
   * `proportional`: a weakened region keeps the share of its clients that its healthy `capacity` can carry, and the excess moves to the
   * next regions that have room. Not for `latency`, or `failover` between servers. Default `none`.
   */
  overflow: z.enum(['none', 'proportional']).optional(),
  /** Whether A and AAAA lead to the same region. Default `dns.address_families`. */
  address_families: addressFamilies.optional(),
  /**
   * `failover`: when a recovered server becomes primary again: at once, after `failback_delay`, or manually. After an outage of all
   * servers the earlier primary continues. To fail back under `manual`, run `opengslb failover`.
   */
  failback: z.enum(['auto', 'delay', 'manual']).default('auto'),
  /** Delay before a recovered server takes over under `failback: delay`. */
  failback_delay: duration(0).default('5m'),
  /** Time in which the weight of a recovered server rises to its full value. `0s`: at once. */
  slow_start: duration(0).default('0s'),
  /** Settings of the `latency` algorithm. */
  latency_config: latencyConfig.optional(),
  /** Health check of the servers of this name. Each setting replaces that of the region, and a server's own replaces both. */
  health_check: healthCheck.optional(),
  /** `false` exempts this name from `overwatch.validation.outlier_detection`, so that only the thresholds of its checks decide. */
  outlier_detection: z.boolean().optional(),
  /** Whether the status page shows its name, status and history to everyone. Names below a wildcard do not inherit it. Default: no. */
  public: z.boolean().optional(),
});
export type Domain = z.output<typeof domain>;
