/** The section `regions`: static servers, and the clients that belong to a region. */
import { z } from 'zod';
import { addressBesideName } from '../../base/values/addresses.ts';
import { redaction } from '../../base/values/redaction.ts';
import { domainName, port, serviceName } from '../../base/values/scalars.ts';
import { healthCheck } from './health-check.ts';

const staticServer = z.strictObject({
  /** Address in DNS answers: an IP address. Each server has either `address` or `dns_name`. */
  address: addressBesideName.optional(),
  /**
   * DNS name whose addresses are the servers, such as that of a cloud load balancer. The node resolves it regularly and checks each
   * address by itself.
   */
  dns_name: domainName.optional(),
  /**
   * For a `dns_name`: whether clients receive its addresses, or a CNAME to it, as a CDN requires. Its addresses are checked in both cases.
   * Default `addresses`.
   */
  answer: z.enum(['addresses', 'cname']).optional(),
  /** Port of the health checks. DNS answers contain only the address. */
  port: port.default(80),
  /** Share of the answers under `weighted`; 0 drains the server. The addresses of a `dns_name` share it. */
  weight: z.int().nonnegative().default(100),
  /** Name that this server serves. */
  service: serviceName,
  /** Host header and TLS server name of its health checks. Default: `dns_name`, else the address. */
  host: z.string().min(1).optional(),
  /** Health check settings that take precedence over the region's. */
  health_check: healthCheck.optional(),
});

const capacityExpected = 'expected a whole number from 1 on, or a percentage of the weight such as 150%';

export const region = z.strictObject({
  /** Name of the region, as the `regions` of a load-balanced name list it. Unique. */
  name: z.string().min(1).max(100),
  /** Static servers. Agents and the API may add others. */
  servers: z.array(staticServer).default([]),
  /** Default health check settings of the servers in this region. */
  health_check: healthCheck.default({}),
  /**
   * Share of the region where an algorithm uses several, whatever the number of its healthy servers; 0: only if no other is available.
   * With `overflow` or `capacity`, also its load. Default: the weights of its servers together.
   */
  weight: z.int().min(0).max(1_000_000_000).optional(),
  /**
   * Load that the region can carry while all its servers are healthy: in the unit of `weight`, or relative to it, such as `150%`. For
   * `overflow`, `min_healthy_share` and `opengslb readiness`. Default `100%`; readiness then does not judge the load.
   */
  capacity: z
    .union(
      [
        z.int(capacityExpected).min(1).max(1_000_000_000),
        z
          .string()
          .regex(/^[1-9]\d{0,5}%$/, capacityExpected)
          .register(redaction, { as: 'kept' }),
      ],
      capacityExpected,
    )
    .optional(),
  /** Countries whose clients belong to this region, in ISO 3166 alpha-2. Requires `overwatch.geolocation.database_path`. */
  countries: z
    .array(z.string().length(2, 'expected a country code of two letters, such as DE').register(redaction, { as: 'kept' }).toUpperCase())
    .default([]),
  /** Continents whose clients belong to this region, except for countries that another region lists. */
  continents: z
    .array(
      z
        .string()
        .toUpperCase()
        .pipe(z.enum(['AF', 'AN', 'AS', 'EU', 'NA', 'OC', 'SA'])),
    )
    .default([]),
  /**
   * States or provinces whose clients belong to this region, whichever region lists their country. In ISO 3166-2, such as `US-CA`, or with
   * the English name if the database has no codes: `US-California`. Requires a city database.
   */
  subdivisions: z
    .array(
      z
        .string()
        .regex(/^[A-Za-z]{2}-\S.{0,99}$/, 'expected a country and its subdivision, such as US-CA or US-California')
        .register(redaction, { as: 'kept' }),
    )
    .optional(),
  /** Numbers of autonomous systems whose clients belong to this region, wherever they are. Requires a database with such numbers. */
  asns: z.array(z.int().min(1).max(4_294_967_295)).optional(),
  /** Regions whose servers the clients of this region may receive, with every routing algorithm. Default: all. */
  allowed_regions: z.array(z.string()).min(1).optional(),
  /**
   * `geolocation` and `learned_latency`: regions that answer for the clients of this region while it has no available server, in this
   * order. Default: by distance, if `coordinates` are known, else `overwatch.geolocation.default_region`.
   */
  nearest: z.array(z.string()).min(1).optional(),
  /** Latitude and longitude in degrees, such as `[52.5, 13.4]`. With a city database, clients that no region lists get the nearest one. */
  coordinates: z
    .tuple([z.number().min(-90).max(90), z.number().min(-180).max(180)], 'expected latitude and longitude, such as [52.5, 13.4]')
    .optional(),
});
export type Region = z.output<typeof region>;
