/** The section `agent`. */
import { z } from 'zod';
import { address, network } from '../../base/values/addresses.ts';
import { redaction } from '../../base/values/redaction.ts';
import { duration, port, serviceName } from '../../base/values/scalars.ts';
import { docker, host } from './discovery.ts';
import { gossipKey, gossipPreset, listenAddress, path, reachableAddress, token } from './fields.ts';
import { backendCheck } from './health-check.ts';

const percent = z.number().min(0).max(100);
/** Duration of a full weight reduction, and of the recovery after it. */
const bleedDuration = duration(0).default('30s');

export const agent = z.strictObject({
  /** Identity of this agent. */
  identity: z.strictObject({
    /** Name of this agent. Unique among the agents of an overwatch. Default: the name in its certificate, else the host name. */
    agent_id: z
      .string()
      .regex(/^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,126}[A-Za-z0-9])?$/, 'expected 1 to 128 letters, digits, dots, dashes or underscores')
      .register(redaction, { as: 'pseudonym' })
      .optional(),
    /** Token of every name that `tokens` does not list. It is proven and never sent. */
    service_token: token.optional(),
    /** A token for each load-balanced name, for an agent with backends of several names. They are proven and never sent. */
    tokens: z.record(serviceName, token).default({}),
    /** Region of its backends. */
    region: z.string().default(''),
    /** Certificate file; created if missing. */
    cert_path: path.default('/var/lib/opengslb/agent.crt'),
    /** Private key file; created together with the certificate. */
    key_path: path.default('/var/lib/opengslb/agent.key'),
  }),
  /** Description of this host for overwatches. Left out: it is not described. */
  host: host.optional(),
  /** Containers that become backends by their labels. Left out: none. */
  docker: docker.optional(),
  /** Applications on this host that the agent checks and reports. */
  backends: z
    .array(
      z.strictObject({
        /** The load-balanced name that this backend serves. */
        service: serviceName,
        /** Address in DNS answers and of the health checks: an IP address, never a name. */
        address,
        port,
        /** Share of the answers under `weighted`; 0 drains the backend. */
        weight: z.int().nonnegative().default(100),
        /** Health check that the agent runs locally: by default every 5s, with a timeout of 2s. */
        health_check: backendCheck.prefault({}),
      }),
    )
    .default([]),
  /** Predictive signals. They reduce the weight of this host's backends before health checks fail. */
  predictive: z
    .strictObject({
      /** Whether predictive signals are sent. */
      enabled: z.boolean().default(false),
      /** Interval between measurements. */
      check_interval: duration(100).default('10s'),
      /** CPU utilization in percent. */
      cpu: z
        .strictObject({
          /** Value from which weights are reduced. */
          threshold: percent.default(90),
          /** Value at or below which weights recover. Default: nine tenths of `threshold`. */
          leave_threshold: percent.optional(),
          bleed_duration: bleedDuration,
        })
        .prefault({}),
      /** Memory utilization in percent. */
      memory: z
        .strictObject({
          /** Value from which weights are reduced. */
          threshold: percent.default(85),
          /** Value at or below which weights recover. Default: nine tenths of `threshold`. */
          leave_threshold: percent.optional(),
          bleed_duration: bleedDuration,
        })
        .prefault({}),
      /** Changes of backends from healthy to unhealthy per minute. A backend that stays unhealthy counts once. */
      error_rate: z
        .strictObject({
          /** Value from which weights are reduced. */
          threshold: z.number().nonnegative().default(10),
          /** Value at or below which weights recover. Default: nine tenths of `threshold`. */
          leave_threshold: z.number().nonnegative().optional(),
          /** Period over which failures are counted. */
          window: duration(1000).default('60s'),
          bleed_duration: bleedDuration,
        })
        .prefault({}),
    })
    .prefault({}),
  /** Connection to the overwatches. */
  gossip: z.strictObject({
    /** Listen address, UDP and TCP. */
    bind_address: listenAddress.default('0.0.0.0:7946'),
    /** Address that overwatches use, if it differs from the listen address (NAT, containers). Default: detected. */
    advertise_address: reachableAddress.optional(),
    /** Encryption key: 32 bytes in base64, the same on every member. */
    encryption_key: gossipKey,
    /** Gossip addresses of overwatches. The agent reports to them and to their peers. Default: the hosts that `tailscale` selects. */
    overwatch_nodes: z.array(reachableAddress).min(1).optional(),
    /** Timing preset, the same as on the overwatches: `lan`, `wan` or `local`. */
    preset: gossipPreset.default('lan'),
  }),
  /**
   * File that drains every backend while it exists. Its first line is the reason. Left out: only `opengslb drain` and the stop of the
   * agent drain backends.
   */
  drain_file: path.optional(),
  /**
   * Duration of the drain before the agent stops. Default: twice the longest TTL that an overwatch reported, else 60s; `0s` if no
   * overwatch accepts the agent.
   */
  drain_timeout: duration(0).optional(),
  /** Unix socket for `opengslb drain on`, `opengslb drain off` and `opengslb agent status` on this host. Default: `agent.sock` in `state_dir`. */
  control_socket: path.optional(),
  /** Folder for persistent state: the boot number and the pinned certificates. */
  state_dir: path.default('/var/lib/opengslb/agent'),
  /** Heartbeats to the overwatches. */
  heartbeat: z
    .strictObject({
      /** Interval between heartbeats. */
      interval: duration(1000).default('10s'),
      /** Missed heartbeats after which the overwatch marks the agent stale. */
      missed_threshold: z.int().min(1).max(1000).default(3),
    })
    .prefault({}),
  /** Counts of new and open connections of each backend, read from the kernel. */
  connections: z
    .strictObject({
      /** Whether they are counted. Default: true. A change applies at the next start. */
      enabled: z.boolean().optional(),
      /** Networks whose connections do not count, such as those of external monitors. Clients in them do not count either. */
      ignored_networks: z.array(network).max(256).optional(),
    })
    .optional(),
  /** Access logs of the web servers on this host. Overwatches move clients away from a server whose pages fail. Left out: none. */
  access_logs: z
    .array(
      z.strictObject({
        /** File in the common or combined format, or with the JSON lines of Caddy or Traefik. */
        path,
        /** Names that are one site, and for which the lines without a host name count. Default: the only name of this host. */
        names: z.array(serviceName).min(1).max(64).optional(),
      }),
    )
    .max(64)
    .optional(),
  /** Round-trip times of client connections, read from the kernel. */
  latency_learning: z
    .strictObject({
      /** Whether they are measured and sent. */
      enabled: z.boolean().default(false),
      /** Interval between reads of the open connections. */
      poll_interval: duration(100).default('10s'),
      /** Minimum age of an open connection whose round-trip time counts. Closed connections count at any age. */
      min_connection_age: duration(0).default('5s'),
      /** Prefix length by which IPv4 clients are grouped. Longer ones could identify a single client. */
      ipv4_prefix: z.int().min(8).max(28).default(24),
      /** Prefix length by which IPv6 clients are grouped. Longer ones could identify a single client. */
      ipv6_prefix: z.int().min(16).max(64).default(48),
      /** Share of the newest measurement in the average. */
      ewma_alpha: z.number().gt(0).max(1).default(0.3),
      /** Maximum number of networks; the oldest are removed first. */
      max_subnets: z.int().positive().max(1_000_000).default(100_000),
      /** Time after which a network without measurements is removed. */
      subnet_ttl: duration(1000).default('168h'),
      /** Measurements that a network needs for a result of its own. Fewer count only together with other networks of its provider. */
      min_samples: z.int().positive().default(5),
      /** Interval between reports of changed networks. */
      report_interval: duration(1000).default('30s'),
    })
    .prefault({}),
});
