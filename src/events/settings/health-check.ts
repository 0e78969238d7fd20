/** Settings of the health checks of servers, and of the backends of agents. */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { healthCheckTypes } from '../../base/values/check-types.ts';
import { monitoredRecordTypes } from '../../base/values/monitor-url.ts';
import { redaction } from '../../base/values/redaction.ts';
import { domainName, duration, httpHeaders, port, statusRange } from '../../base/values/scalars.ts';
import { conditionSettings } from './conditions.ts';
import { connectionFields, nodeConnectionMask } from './connection.ts';

/** Number of check results that change a health status. */
export const threshold = z.int().min(1).max(100);

export const onlyOnAgents = 'only an agent runs a command as a check, from agent.backends of its own file';

const singleCheck = z.strictObject({
  /**
   * Type of the check: an HTTP request (`http`, `https` with TLS), a TCP connection, a ping (`icmp`), a DNS query, a MySQL login, or a
   * gRPC health request (`grpc`, `grpcs` with TLS). Default `http`.
   */
  type: z.enum(healthCheckTypes, { error: ({ input }) => (input === 'command' ? onlyOnAgents : undefined) }).optional(),
  /** Address that is checked, if it is not the one in DNS answers. Default: the server's address. */
  address: address.optional(),
  /** Interval between checks. Default `overwatch.validation.check_interval`, on an agent `5s`. At least 100ms. */
  interval: duration(100).optional(),
  /**
   * Interval after a result that contradicts the status, and for about one interval after retries have removed the server. Default
   * `overwatch.validation.retry_interval`, on an agent `1s`. At least 100ms.
   */
  retry_interval: duration(100).optional(),
  /**
   * Timeout of a check. Default `overwatch.validation.check_timeout`, on an agent `2s`, or `interval` if that is shorter. At least 10ms, at
   * most `interval`.
   */
  timeout: duration(10).optional(),
  /** http and https: requested path. Default `/health`. */
  path: z
    .string()
    .overwrite((text) => text.replace(/(?![ -~])[\p{L}\p{M}\p{N}]/gu, encodeURIComponent))
    .regex(/^\/[\x21-\x7e]*$/, 'expected a path that starts with /; percent-encode spaces and symbols outside ASCII, as in %20')
    .register(redaction, { as: 'pseudonym' })
    .optional(),
  /**
   * http, https and gRPC: Host header and TLS server name, or `none` for the address. Default: the server's `host`, else
   * [the name](health-checks.md#set-the-host); for a wildcard, the address.
   */
  host: z.string().min(1).optional(),
  /**
   * Failures until a healthy server is unhealthy; they accumulate until `success_threshold` successes in a row. Default
   * `overwatch.validation.failure_threshold`, on an agent `3`.
   */
  failure_threshold: threshold.optional(),
  /** Successes in a row until an unhealthy server is healthy. Default `overwatch.validation.success_threshold`, on an agent `2`. */
  success_threshold: threshold.optional(),
  /** http and https: status codes that count as success, `204` or `200-299`. Default `["200-299"]`. */
  expected_status: z.array(statusRange).min(1).optional(),
  ...conditionSettings.shape,
  /** http and https: request method. Default `GET`. */
  method: z.enum(['GET', 'HEAD', 'POST', 'OPTIONS']).optional(),
  /** http, https and gRPC: request headers. Every value is treated as a secret. */
  headers: httpHeaders.optional(),
  ...connectionFields,
  /** Version of the PROXY protocol header that is sent first, for servers that require one. Default: none is sent. */
  proxy_protocol: z.enum(['v1', 'v2']).optional(),
  /** gRPC: service name in the health request. Default: the server as a whole. */
  grpc_service: z
    .string()
    .regex(/^[\x21-\x7e]{1,127}$/, 'expected a gRPC service name such as shop.v1.Orders')
    .register(redaction, { as: 'pseudonym' })
    .optional(),
  /** mysql: user of the login, without a password. It does not need to exist: a rejected login is a success too. Default `opengslb`. */
  mysql_user: z
    .string()
    .regex(/^[\x21-\x7e]{1,80}$/, 'expected a user name without spaces')
    .register(redaction, { as: 'word' })
    .optional(),
  /** dns: name that is queried. Required for this type. */
  query_name: domainName.optional(),
  /** dns: type of the query. The answer must have a record of this type. Default `A`. */
  query_type: z.enum(monitoredRecordTypes).optional(),
  /** dns: records that the answer must contain, as `dig +short` prints them. Default: any record. */
  expected_records: z.array(z.string().min(1).max(1_000)).max(20).optional(),
  command: z.never(onlyOnAgents).optional(),
});

/** Checks of one server, in all its groups together. */
export const partsMax = 8;

/** The schedule and all that decides about secrets are the same for all parts. */
const singlePart = singleCheck
  .omit({
    interval: true,
    retry_interval: true,
    timeout: true,
    failure_threshold: true,
    success_threshold: true,
    headers: true,
    ...nodeConnectionMask,
  })
  .extend({
    name: z
      .string()
      .regex(/^[a-zA-Z][\w.-]{0,14}$/, 'expected a name of up to 15 letters, digits, dots and hyphens, such as database')
      .register(redaction, { as: 'word' })
      .optional(),
    port: port.optional(),
  });

/** The settings that combine several checks; see `projections/health/check-parts.ts`. */
function groupOf<Part extends z.ZodType>(part: Part) {
  const parts = z.array(part).min(1).max(partsMax).optional();
  return { all: parts, any: parts, at_least: z.int().min(1).max(partsMax).optional(), of: parts };
}

const tooDeep = z.never('groups of checks are nested too deeply: a group may contain groups, but those only single checks').optional();

/** `part`: the settings of a single one. A part may be a group of single ones. */
function groupsOf<Shape extends z.ZodRawShape>(part: z.ZodObject<Shape, z.core.$strict>) {
  return groupOf(part.extend(groupOf(part.extend({ all: tooDeep, any: tooDeep, of: tooDeep }))));
}

const groups = groupsOf(singlePart);

/**
 * Health check settings of a server. Missing ones are taken from `overwatch.validation`, then from the defaults named here
 * (see `projections/health/check-settings.ts`).
 */
export const healthCheck = singleCheck.extend({
  /**
   * [Several checks](health-checks.md#several-checks-for-one-server) that must all succeed. Each has a `name`, an `address`, a `port`
   * and settings of its own, and inherits the others.
   */
  all: groups.all,
  /** The same, of which one must succeed. */
  any: groups.any,
  /** Number of the checks in `of` that must succeed. */
  at_least: groups.at_least,
  /** Several checks, as in `all`, of which `at_least` must succeed. */
  of: groups.of,
});
export type HealthCheck = z.output<typeof healthCheck>;

/** `warp` and `command` run programs on the host, so they are not available to overwatches, whose API and agents can add servers. */
const ofAgents = {
  /**
   * Type of the check, as for servers; or `warp`: a gateway container sends its traffic through Cloudflare WARP; or `command`: a program
   * exits with 0. Default `http`.
   */
  type: z.enum([...healthCheckTypes, 'warp', 'command']).optional(),
  /** command: a program and its arguments, which an agent runs without a shell. */
  command: z
    .array(
      z
        .string()
        .regex(/^[^\0]*$/, 'expected a text without a null character')
        .register(redaction, { as: 'pseudonym' }),
    )
    .min(1)
    .max(100)
    .optional(),
  /** warp: name of the gateway container, in the engine of `agent.docker.socket`. It needs `curl` or `wget`. Default `warp-nat-gateway`. */
  warp_container: z
    .string()
    .regex(/^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,127}$/, 'expected the name of a container')
    .register(redaction, { as: 'pseudonym' })
    .optional(),
  /** warp: page that returns how the request arrived. Default `https://www.cloudflare.com/cdn-cgi/trace`. */
  trace_url: z
    .url({ protocol: /^https?$/, error: 'expected a URL such as https://www.cloudflare.com/cdn-cgi/trace' })
    .max(300)
    .optional(),
};

/** Local checks cost little, and an agent is there to report a failure first. */
export const backendCheck = healthCheck.extend({
  ...ofAgents,
  ...groupsOf(singlePart.extend(ofAgents)),
  interval: duration(100).default('5s'),
});
export type BackendCheck = z.output<typeof backendCheck>;
