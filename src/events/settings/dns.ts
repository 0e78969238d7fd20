/** The section `dns`: the DNS server. */
import { z } from 'zod';
import { domainName, serviceName } from '../../base/values/scalars.ts';
import { addressFamilies, cidr, emailAddress, listenAddresses, path, retiredSwitch, ttlSeconds } from './fields.ts';
import { zone } from './zones.ts';

/** The format is not validated here: events contain a digest in its place. */
const cookieSecret = z.string({ error: 'expected 16 bytes as 32 hexadecimal digits; make them with: openssl rand -hex 16' });

/** The part before the `@` becomes one label of a name (RFC 1035 section 8). */
const fitsSoa = (mailbox: string): boolean => mailbox.length <= 253 && /^(?!\.)[^@]{1,63}(?<!\.)@/.test(mailbox);

const acmeKey = z.strictObject({
  /** Name of the key, as the client sends it. At most 100 characters. */
  name: domainName,
  /** Default `hmac-sha256`. */
  algorithm: z.enum(['hmac-sha256', 'hmac-sha384', 'hmac-sha512']).optional(),
  /** At least 16 random bytes in base64. */
  secret: z.string().min(1),
  /** Names whose `_acme-challenge` record the key may set. `*.NAME` permits NAME and all names below it. */
  names: z.array(serviceName).min(1),
  /** The client of this key uses only this overwatch: `join` does not copy the key, and `status --all` does not compare it. Default `false`. */
  local: z.boolean().optional(),
});

export const dns = z.strictObject({
  /**
   * Address on which DNS is served over UDP and TCP, or a list of them. An address that the machine does not have yet is served when it
   * appears.
   */
  listen_address: listenAddresses.default(':53'),
  /** Default TTL in seconds. */
  default_ttl: ttlSeconds.default(60),
  /** TTL in seconds of SOA, NS and nameserver address records. */
  apex_ttl: ttlSeconds.default(3600),
  /** Contact in the SOA record of each zone, such as `dns@example.com`. Some registries test that it receives mail. Default `hostmaster@ZONE`. */
  soa_mailbox: emailAddress
    .refine(fitsSoa, 'expected at most 63 characters before the @, without a dot at either end, and 253 in all')
    .optional(),
  /** `when_all_unhealthy: last_healthy` for every name that has neither this setting nor a `fallback_cname`. `init` writes `true`. */
  return_last_healthy: z.boolean().default(false),
  return_drained: retiredSwitch,
  /**
   * `together`: A and AAAA lead to the same region, and a region without the family gives NODATA. `independent`: each family selects
   * among the regions that have it, for clients that have only IPv6. `ipv4_first`: like `together`, but A comes from another region instead
   * of NODATA, except with `failback: manual`. Default `ipv4_first`.
   */
  address_families: addressFamilies.optional(),
  /** Zones that this node is authoritative for. Default: each name is its own zone. */
  zones: z.array(zone).default([]),
  /** Networks whose private addresses [ALIAS records](reference/moving-a-zone.md#alias-records) may publish. Default: none. */
  alias_networks: z.array(cidr).max(1_000).optional(),
  /** Number of DNS worker threads. `0`: cores - 1, from 1 to 8. CPU quotas of containers count. */
  workers: z.int().min(0).max(256).default(0),
  /** TSIG keys of ACME clients, which set challenges by dynamic updates (RFC 2136). See `docs/certificates.md`. */
  acme_keys: z.array(acmeKey).max(1_000).optional(),
  /** DNS cookies (RFC 7873), by which a client proves its address. */
  cookies: z
    .strictObject({
      /**
       * Secret of the server cookies: 16 bytes as 32 hexadecimal digits. Overwatches that answer at one address, such as anycast, need the
       * same. Default: a random one in `secrets/dns-cookies.key`.
       */
      secret: cookieSecret.optional(),
      /** The secret before it was replaced. Its cookies are accepted too. */
      previous_secret: cookieSecret.optional(),
    })
    .prefault({}),
  /** Whether a query with the NSID option (RFC 5001), as of `dig +nsid`, gets the name of this node. Any client can ask. Default `false`. */
  nsid: z.boolean().optional(),
  /** Limits for responses over UDP, against attacks with forged client addresses. See `docs/dns.md`. */
  rate_limit: z
    .strictObject({
      /** What happens beyond the limits. `report`: metrics and log. `enforce`: clients get truncated responses, and repeat the query over TCP. Default: `enforce`, but `report` for private and loopback sources. */
      mode: z.enum(['off', 'report', 'enforce']).optional(),
      /** Identical responses a second to one client network (IPv4 /24, IPv6 /56), for each DNS worker. */
      responses_per_second: z.int().min(1).max(1_000_000_000).default(200),
      /** All responses a second to one client network, for each DNS worker. */
      network_responses_per_second: z.int().min(1).max(1_000_000_000).default(10_000),
    })
    .prefault({}),
  /** Sampled query log. Each line contains what is needed to explain the answer; see `docs/dns.md`. */
  query_log: z
    .strictObject({
      /** Whether the query log is written. */
      enabled: z.boolean().default(false),
      /** Share of the queries that are logged. */
      sample: z.number().gt(0).max(1).default(0.01),
    })
    .prefault({}),
  /** Sends responses to a dnstap receiver on this host. Left out: none are sent. */
  dnstap: z
    .strictObject({
      /** Unix socket of the receiver, such as `fstrm_capture`. */
      socket: path,
      /** Share of the responses that are sent. */
      sample: z.number().gt(0).max(1).default(1),
    })
    .optional(),
});
