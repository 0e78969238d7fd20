/**
 * Events reported by agents: heartbeats, measurements, claims about their backends, and leaves. They contain no
 * conclusions: a claim is not a health status, and a missing heartbeat is not an event.
 */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { agentName, port, serviceName, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { firstHeartbeatReceived } from '../first-release.ts';
import { mark } from './agents.ts';

/** Maximum number of backends for one agent. */
export const claimedBackendsMax = 1_000;

/** Limits of the labels for Traefik of one container. */
export const containerLabelsMax = { count: 200, bytes: 16_384 } as const;

const measured = z.number().nonnegative().nullable();

/** Host measurements of an agent; null: not available. In the order of an export, so that a compiled reader accepts them. */
const signals = z.strictObject({
  /** CPU usage in percent. */
  cpu: measured,
  /** Status changes from healthy to unhealthy per minute, for one of its backends. */
  errorRate: measured,
  /** Memory usage in percent. */
  memory: measured,
});
export type Signals = z.output<typeof signals>;

/** Weight reduction starts at `threshold` and ends at `leave` or below. */
const threshold = z.strictObject({ threshold: z.number().nonnegative(), leave: z.number().nonnegative(), bleedMs: z.int().nonnegative() });
const predictivePolicy = z.strictObject({ cpu: threshold, memory: threshold, errorRate: threshold });
export type PredictivePolicy = z.output<typeof predictivePolicy>;

/**
 * The reason of a drain that is a failure: an overwatch cannot repeat a command, so its own checks do not overrule it.
 * Stored events contain the text, so it must never change.
 */
export const commandCheckFails = 'a health check with a command fails on its agent';

/** Follows the reason of a drain during which that check fails. Must never change. */
export const andCommandCheckFails = `; ${commandCheckFails}`;

export const claimedBackend = z.strictObject({
  service: serviceName,
  address,
  port,
  /** Share of the answers under `weighted`; 0 counts as draining. */
  weight: z.int().nonnegative(),
  /** Result of the agent's own health checks. */
  healthy: z.boolean(),
  /** Reason of the drain; null: not draining. */
  draining: z.string().min(1).max(1_000).nullable(),
});
export type ClaimedBackend = z.output<typeof claimedBackend>;

/** Maximum number of entries in the lists of `hostDescription`. */
export const hostDescriptionMax = { addresses: 8, capabilities: 32, restarts: 16 } as const;

/** A container that the agent restarted because it was unhealthy. */
const containerRestart = z.strictObject({
  container: z.string().min(1).max(128),
  reason: z.string().min(1).max(512),
  /** Time of the restart, by the clock of the agent. */
  at: timestamp,
});
export type ContainerRestart = z.output<typeof containerRestart>;

/** The host of an agent. */
export const hostDescription = z.strictObject({
  /** Addresses at which clients reach the host. */
  publicAddresses: z.array(address).max(hostDescriptionMax.addresses),
  /** Address at which other hosts reach its containers, such as its Tailscale address; null: unknown. */
  privateAddress: address.nullable(),
  /** From 0 to 100: the host with the highest priority becomes the leader. */
  priority: z.int().min(0).max(100),
  /** Free labels, such as `gpu`. */
  capabilities: z.array(z.string().min(1).max(64)).max(hostDescriptionMax.capabilities),
  /** The newest restarts of containers. Each becomes an event once. */
  restarts: z.array(containerRestart).max(hostDescriptionMax.restarts),
});
export type HostDescription = z.output<typeof hostDescription>;

/**
 * The capability `opengslb.containers=N` says that the last N claimed backends are containers. Must never change.
 */
export const containersCapability = 'opengslb.containers=';

export function containerCountOf({ capabilities }: Pick<HostDescription, 'capabilities'>): number {
  return Number(capabilities.find((name) => name.startsWith(containersCapability))?.slice(containersCapability.length)) || 0;
}

/**
 * The capability `opengslb.containers=unknown-after-N` says that the agent claims N fixed backends, and does not know its containers yet.
 * Must never change.
 */
export const unknownContainersCapability = `${containersCapability}unknown-after-`;

/** Returns that N; undefined: the agent knows its containers. */
export function fixedCountOf(host: Pick<HostDescription, 'capabilities'> | undefined): number | undefined {
  const found = host?.capabilities.find((name) => name.startsWith(unknownContainersCapability));
  return found === undefined ? undefined : Number(found.slice(unknownContainersCapability.length)) || 0;
}

/**
 * The capability `opengslb.exposed=PORT:NAME` says that the container of the backends with this port publishes it at a public address.
 * Must never change.
 */
export const exposedCapability = 'opengslb.exposed=';

export interface ExposedContainer {
  readonly container: string;
  readonly port: number;
}

export function exposedContainersOf({ capabilities }: Pick<HostDescription, 'capabilities'>): readonly ExposedContainer[] {
  return capabilities.flatMap((name) => {
    const [, port, container] = (name.startsWith(exposedCapability) && /=(\d+):(.+)/.exec(name)) || [];
    return container === undefined ? [] : { container, port: Number(port) };
  });
}

/**
 * The capability `opengslb.timeouts=0,3` says that the agent fails or drains the claimed backends with these indexes only because a check
 * has timed out. A long list continues in further capabilities. Must never change.
 */
export const timeoutsCapability = 'opengslb.timeouts=';

export function timedOutIndexesOf({ capabilities }: Pick<HostDescription, 'capabilities'>): readonly number[] {
  const lists = capabilities.filter((name) => name.startsWith(timeoutsCapability));
  return lists.flatMap((name) => name.match(/\d+/g) ?? []).map(Number);
}

/** All claims of an agent; they replace its previous claims. */
export const claims = z.strictObject({
  /** Number of missed intervals after which the claims expire. */
  missedThreshold: z.int().min(1).max(1_000),
  /** How its signals reduce weights; absent: no weight reduction. */
  predictive: predictivePolicy.optional(),
  backends: z.array(claimedBackend).max(claimedBackendsMax),
  /** Absent: the agent does not describe its host. */
  host: hostDescription.optional(),
});
export type AgentClaims = z.output<typeof claims>;

/** One heartbeat. Unchanged fields are omitted. */
const heartbeat = z.strictObject({
  agent: agentName,
  ...mark,
  /** Latest time of the next heartbeat. */
  intervalMs: z.int().min(1).max(86_400_000),
  signals: signals.optional(),
  claims: claims.optional(),
});
export type Heartbeat = z.output<typeof heartbeat>;

export const heartbeatReceived = defineEvent({
  type: 'heartbeat.received',
  code: 45,
  meaning: 'Authenticated heartbeats of agents. Heartbeats without changes are batched into one event.',
  data: z.strictObject({ heartbeats: z.array(heartbeat).min(1).max(10_000) }),
  rows: { heartbeats: heartbeat },
  earlier: firstHeartbeatReceived,
});

const drained = { agent: agentName, service: serviceName, address, port, reason: z.string().min(1).max(1_000) };

export const containerRestarted = defineEvent({
  type: 'container.restarted',
  code: 79,
  meaning: 'An agent restarted an unhealthy container.',
  data: z.strictObject({ agent: agentName, ...containerRestart.shape }),
});

const labelledBackend = z.strictObject({
  service: serviceName,
  address,
  port,
  /** As `name=value`, with a keyed digest in place of each value that may be a secret. Empty: it has none. */
  labels: z.array(z.string().min(1).max(containerLabelsMax.bytes)).max(containerLabelsMax.count),
  /** Set if no label states the load-balanced name. It has that name without a project, and the Compose project. */
  derived: z.strictObject({ name: serviceName, project: z.string().min(1).max(255).nullable() }).optional(),
});
export type LabelledBackend = z.output<typeof labelledBackend>;

export const labelsChanged = defineEvent({
  type: 'labels.changed',
  code: 120,
  meaning: 'The containers behind these backends of an agent have other labels for Traefik, or another Compose project.',
  data: z.strictObject({ agent: agentName, backends: z.array(labelledBackend).min(1).max(claimedBackendsMax) }),
});

export const drainStarted = defineEvent({
  type: 'drain.started',
  code: 46,
  meaning: 'An agent started to drain this backend.',
  data: z.strictObject(drained),
});

export const drainEnded = defineEvent({
  type: 'drain.ended',
  code: 47,
  meaning: 'An agent ended the drain of this backend.',
  data: z.strictObject(drained),
});

/** How the reasons begin with which an agent drains a container until it works. Overwatches match on them, so they must not change. */
export const containerFailures = {
  starting: 'the container is starting',
  unhealthy: 'the container is unhealthy',
  check: 'health check of the container failed',
  request: 'request to the container failed',
  closed: 'the container does not listen',
} as const;
