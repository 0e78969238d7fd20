/** The claims and signals in the message `heartbeat`. */
import { containerLabelsMax, hostDescriptionMax } from '../../events/agents/heartbeats.ts';
import { identityLimits } from './limits.ts';
import { address, boolean, decimal, integer, listOf, nullable, optional, service, text, wireRecord } from './wire-fields.ts';

const { reasonBytesMax, backendsMax } = identityLimits;

/** A percentage, or a rate. */
const amount = decimal(1e9);
const durationMs = integer(0, identityLimits.intervalMsMax);

/** Weight reduction starts at `threshold`, takes `bleedMs`, and ends at `leave` or below. */
const bleeding = wireRecord({ threshold: amount, leave: amount, bleedMs: durationMs });

const backend = wireRecord(
  {
    service,
    address,
    port: integer(1, 65_535),
    weight: integer(0, identityLimits.weightMax),
    healthy: boolean,
    /** Reason of the drain; null: not draining. */
    draining: nullable(text(1, reasonBytesMax)),
  },
  /** See `labelledBackend` in `events/agents/heartbeats.ts`. */
  {
    labels: optional(listOf(text(1, containerLabelsMax.bytes), containerLabelsMax.count)),
    derived: optional(wireRecord({ name: service, project: nullable(text(1, 255)) })),
  },
);

const restart = wireRecord({
  container: text(1, 128),
  reason: text(1, reasonBytesMax),
  at: integer(0, Number.MAX_SAFE_INTEGER),
});

/** See `hostDescription` in `events/agents/heartbeats.ts`. */
const host = wireRecord({
  publicAddresses: listOf(address, hostDescriptionMax.addresses),
  privateAddress: nullable(address),
  priority: integer(0, 100),
  capabilities: listOf(text(1, 64), hostDescriptionMax.capabilities),
  restarts: listOf(restart, hostDescriptionMax.restarts),
});

/** Complete claims of the agent about its backends; a backend that is missing is no longer claimed. */
export const claims = wireRecord(
  {
    missedThreshold: integer(1, 1_000),
    /** Null: signals do not reduce weights. */
    predictive: nullable(wireRecord({ cpu: bleeding, memory: bleeding, errorRate: bleeding })),
    backends: listOf(backend, backendsMax),
  },
  /** Null: the agent does not describe its host. */
  { host: nullable(host) },
);

/** In percent, percent, and failures of backends per minute; null: not measurable. */
export const signals = wireRecord({ cpu: nullable(amount), memory: nullable(amount), errorRate: nullable(amount) });
