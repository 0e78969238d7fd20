/**
 * The checkpoint: the complete state of all projections at one moment, as one event. Applying it replaces the
 * previous state, so a log may begin with a checkpoint, and older events can be deleted. Its schema is that of an
 * event and stays readable in all later versions. Snapshots are caches of one program version and have their own
 * schema. A large checkpoint continues in `log.checkpoint_part` events, each in a batch of its own.
 *
 * A section has the name of the field of `State` that it restates (`projections/checkpoint.ts` ensures it). A new
 * section is optional and requires a new version of this event, because older checkpoints do not contain it.
 */

import { z } from 'zod';
import { address, network } from '../base/values/addresses.ts';
import { agentName, serviceName, sha256, timestamp } from '../base/values/scalars.ts';
import { keyStages } from '../base/values/vocabulary.ts';
import { agentPinned, mark } from './agents/agents.ts';
import { claimedBackend, claims, labelsChanged } from './agents/heartbeats.ts';
import { geoDatabaseFields, mappingFields } from './clients/geo.ts';
import { latencyGroup } from './clients/latency.ts';
import { restatedAliasTarget } from './configuration/alias-targets.ts';
import { fileChange } from './configuration/configuration.ts';
import {
  domainChanged,
  firstRecordChange,
  namedServerChange,
  recordChange,
  regionChanged,
  zoneChange,
} from './configuration/runtime-changes.ts';
import { defineEvent } from './define-event.ts';
import { actor } from './envelope-parts.ts';
import { firstCheckpoint } from './first-release.ts';
import { freezeStarted, serviceHolds } from './freezes/freezes.ts';
import { firstNameCheck, nameCheck, pendingCheck, validationRecorded, voteRecorded } from './health/health.ts';
import { comparison, firstComparison, secondComparison, serverRecord, thirdComparison } from './health/outliers.ts';
import { hostReportKind } from './health/own-host.ts';
import { intentChange } from './intent/intent.ts';
import { keyParts } from './keys/keys.ts';
import { clusterName, clusterReported, clusterUid, firstClusterName, reportProgress } from './kubernetes/clusters.ts';
import { firstMonitorResult, leaseGained, monitorDefined, monitorPaused } from './monitors/monitors.ts';
import { nameserversObserved, observedName } from './node/publishers.ts';
import { overrideSet } from './overrides/overrides.ts';
import { dnsNameFields, lookupPeer } from './servers/dns-names.ts';
import { serverRegistered } from './servers/servers.ts';
import { configuration } from './settings/configuration.ts';
import { addressDrained } from './traffic-moves/address-drains.ts';
import { drainMeasured } from './traffic-moves/drain-decay.ts';
import { viewTakeovers, waitingChoice } from './traffic-moves/primaries.ts';
import { abortFields, clockFields, drainFields, shiftFields } from './traffic-moves/traffic-moves.ts';

const position = z.int().positive();
const eventPosition = z.strictObject({ position, at: timestamp });
const positions = z.array(position);
const perFamily = <S extends z.ZodType>(of: S) => z.strictObject({ A: of, AAAA: of });

/** Before agents were added. */
const version1 = {
  /** The checkpoint before this one; null: this is the first. */
  previous: eventPosition.nullable(),
  /** null: no configuration was applied. */
  configuration: z.strictObject({ ...eventPosition.shape, digest: sha256, configuration }).nullable(),
  /** In display order. */
  registry: z.array(
    z.strictObject({
      ...serverRegistered.data.shape,
      /** The event that registered it. */
      position,
      registeredAt: timestamp,
      updatedAt: timestamp,
    }),
  ),
  health: z.array(
    z.strictObject({
      status: z.enum(['healthy', 'unhealthy', 'unknown']),
      since: timestamp,
      /** Positions of the check results that led to this status, and of later ones that contradict it. */
      decidedBy: positions,
      against: positions,
      /** Number of consecutive equal results. */
      run: z.int().positive(),
      /** The newest result, and where and when it was recorded. */
      last: validationRecorded.data,
      lastAt: timestamp,
      lastPosition: position,
      lastOkAt: timestamp.nullable(),
      /** Omitted: never, or unknown. */
      lastOkPosition: position.optional(),
      /** Time of the last failed check; omitted: never. */
      lastFailedAt: timestamp.optional(),
      lastError: validationRecorded.data.shape.error,
      confirmed: z.boolean().optional(),
      /** Omitted: vantage points repeat no failed check. */
      repeated: z
        .strictObject({
          ok: z.boolean(),
          run: z.int().nonnegative(),
          undecidedSince: timestamp.nullable(),
          votes: voteRecorded.data.shape.votes,
        })
        .optional(),
      /** The failed checks that votes in `decidedBy` and `against` are about. Omitted: these contain no votes. */
      votedChecks: z.array(z.strictObject({ vote: position, check: position })).optional(),
    }),
  ),
  overrides: z.array(
    z.strictObject({ ...overrideSet.data.shape, ...eventPosition.shape, actor: actor.optional(), agent: agentName.optional() }),
  ),
  /** Idempotency keys of executed commands, until they expire. */
  executedCommands: z.array(z.strictObject({ key: z.string(), digest: z.string(), first: position, last: position, until: timestamp })),
  failoverStates: z.array(
    z.strictObject({
      service: serviceName,
      lastHealthy: perFamily(z.array(address)),
      primary: perFamily(address.nullable()),
      /** Since when another server is answered instead of the primary; omitted: none. */
      takeoverSince: perFamily(timestamp.nullable()).optional(),
      /** The same for clients that may receive servers of some regions only. */
      views: z
        .array(
          z.strictObject({
            allowed: z.array(z.string()),
            lastHealthy: perFamily(z.array(address)),
            primary: perFamily(address.nullable()),
            takeoverSince: perFamily(timestamp.nullable()),
          }),
        )
        .optional(),
      dueAt: timestamp.nullable(),
    }),
  ),
  /** When the answer of each name may last have changed. */
  changedAt: z.array(z.strictObject({ service: serviceName, at: timestamp })),
};

const version2 = {
  ...version1,
  /** Time of the last event that showed the node running. */
  livedAt: timestamp.optional(),
  /** How many names have servers of each family, and the position of its newest successful check; 0: none. */
  reach: perFamily(z.strictObject({ services: z.int().nonnegative(), lastSuccess: z.int().nonnegative() })).optional(),
  /** Until when resolvers may cache records of earlier configurations. */
  keptUntil: z
    .strictObject({
      dnskey: timestamp,
      records: timestamp,
      answers: z.array(z.strictObject({ service: serviceName, until: timestamp })).optional(),
    })
    .optional(),
  trust: z
    .array(
      z.strictObject({
        ...agentPinned.data.shape,
        position,
        pinnedAt: timestamp,
        revokedAt: timestamp.nullable(),
        revokedBecause: z.string().nullable(),
        /** Fingerprints that are permanently rejected. */
        past: z.array(sha256),
        ...mark,
      }),
    )
    .optional(),
  liveness: z
    .array(
      z.strictObject({
        agent: agentName,
        heardAt: timestamp,
        position,
        intervalMs: z.int().positive(),
        limitMs: z.int().positive(),
        until: timestamp.nullable(),
        staleSince: timestamp.nullable(),
        /** The last event before it was stale; omitted: not stale, or unknown. */
        stalePosition: position.optional(),
        left: z.boolean(),
        graced: z.boolean(),
      }),
    )
    .optional(),
  claims: z
    .array(
      z.strictObject({
        agent: agentName,
        ...claims.shape,
        ...eventPosition.shape,
        backends: z.array(z.strictObject({ ...claimedBackend.shape, since: timestamp, position })),
        /** Omitted: no restart of a container is recorded. */
        restartedAt: timestamp.optional(),
      }),
    )
    .optional(),
  agentDrains: z
    .array(z.strictObject({ service: serviceName, endpoint: z.string(), agent: agentName, reason: z.string(), ...eventPosition.shape }))
    .optional(),
  weightReductions: z
    .array(
      z.strictObject({
        agent: agentName,
        tenths: z.int().min(0).max(10),
        bad: z.array(z.enum(['cpu', 'memory', 'errorRate'])),
        sinks: z.boolean(),
        stepMs: z.int().nonnegative(),
        nextAt: timestamp.nullable(),
        since: timestamp,
        position,
      }),
    )
    .optional(),
  keys: z
    .array(
      z.strictObject({
        ...keyParts,
        stage: z.enum(keyStages),
        createdAt: timestamp,
        position,
        since: timestamp,
        until: timestamp.nullable(),
        from: z.string(),
      }),
    )
    .optional(),
  geoMappings: z.array(z.strictObject({ ...mappingFields, ...eventPosition.shape })).optional(),
};

const version3 = {
  ...version2,
  latencies: z
    .array(
      z.strictObject({
        network,
        agents: z.array(z.strictObject({ agent: agentName, rttUs: z.int(), samples: z.int(), at: timestamp })),
        regions: z.array(z.strictObject({ region: z.string(), rttUs: z.int() })),
      }),
    )
    .optional(),
  geoDatabase: z.strictObject({ ...geoDatabaseFields, ...eventPosition.shape }).optional(),
};

const tally = z.strictObject({
  status: z.enum(['healthy', 'unhealthy', 'unknown']),
  since: timestamp,
  decidedBy: positions,
  against: positions,
  run: z.int().nonnegative(),
  /** Whether the newest result was a success. */
  ok: z.boolean(),
  /** Reason of the newest failure. */
  reason: z.string().nullable(),
});

const version4 = {
  ...version3,
  monitors: z
    .array(
      z.strictObject({
        ...monitorDefined.data.shape,
        position,
        definedAt: timestamp,
        availability: tally,
        speed: tally,
        /** The newest result, without the response. */
        last: firstMonitorResult.omit({ monitor: true, response: true }).nullable(),
        lastPosition: z.int().nonnegative(),
        scheduledUntil: timestamp,
        missed: z.int().nonnegative(),
      }),
    )
    .optional(),
  /** The last term of this node for each lease. */
  leases: z.array(z.strictObject({ ...leaseGained.data.shape, isHeld: z.boolean() })).optional(),
  dnsNames: z.array(z.strictObject({ ...dnsNameFields, ...eventPosition.shape })).optional(),
  /** Latencies of servers by health checks, for names with the algorithm `latency`. */
  serverLatencies: z
    .array(
      z.strictObject({
        service: serviceName,
        endpoint: z.string(),
        averageUs: z.int(),
        samples: z.int(),
        /** Older checkpoints only, instead of `slowerThan`. They are ignored: servers are selected again. */
        isSlower: z.boolean().optional(),
        slowerInViews: z.array(z.string()).optional(),
        /** By view, the latency of the fastest server that was selected instead. */
        slowerThan: z.record(z.string(), z.int()).optional(),
      }),
    )
    .optional(),
};

const version5 = {
  ...version4,
  /** Names that agents added. */
  discovered: z
    .array(z.strictObject({ service: serviceName, behind: serviceName, ...eventPosition.shape, unusedSince: timestamp.nullable() }))
    .optional(),
  cordons: z.array(z.strictObject({ agent: agentName, reason: z.string(), actor: actor.optional(), ...eventPosition.shape })).optional(),
};

const version6 = {
  ...version5,
  /** Names and regions that were changed at run time. */
  runtimeChanges: z
    .strictObject({
      domains: z.array(z.strictObject({ ...domainChanged.data.shape, ...eventPosition.shape })),
      regions: z.array(z.strictObject({ ...regionChanged.data.shape, ...eventPosition.shape })),
    })
    .optional(),
};

const suspended = z.string().optional();
const version7 = {
  ...version6,
  /** With the reason why a change does not apply. */
  runtimeChanges: z
    .strictObject({
      domains: z.array(z.strictObject({ ...domainChanged.data.shape, ...eventPosition.shape, suspended })),
      regions: z.array(z.strictObject({ ...regionChanged.data.shape, ...eventPosition.shape, suspended })),
    })
    .optional(),
};

const version8 = {
  ...version7,
  /** The version of the program at its last start; omitted: unknown. */
  version: z.string().optional(),
};

const version9 = {
  ...version8,
  monitors: z
    .array(
      version4.monitors.unwrap().element.extend({
        latest: z
          .strictObject({
            status: z.enum(['up', 'degraded', 'down', 'unknown']),
            since: timestamp,
            certificateExpiresAt: timestamp.nullable(),
            notRun: z.strictObject({ checks: z.int().min(1), at: timestamp, reason: z.string() }).nullable(),
          })
          .optional(),
        pause: monitorPaused.data.omit({ monitor: true }).extend({ by: z.string().nullable() }).optional(),
      }),
    )
    .optional(),
  runtimeChanges: version7.runtimeChanges
    .unwrap()
    .extend({ records: z.array(z.strictObject({ ...firstRecordChange.shape, ...eventPosition.shape, suspended })).optional() })
    .optional(),
  regionDrains: z.array(z.strictObject({ ...drainFields, to: z.literal([0, 1]), actor: actor.optional(), position })).optional(),
  shifts: z
    .array(
      z.strictObject({
        ...shiftFields,
        actor: actor.optional(),
        position,
        aborted: z.strictObject({ ...abortFields, ...eventPosition.shape }).optional(),
      }),
    )
    .optional(),
  labels: z.array(labelsChanged.data).optional(),
  measuredDrains: z.array(drainMeasured.data.extend({ at: timestamp })).optional(),
  /** The entries that won, by change. */
  intent: z.array(intentChange).optional(),
  history: z.strictObject({ clock: z.int(), changes: z.array(intentChange.extend({ count: z.int(), position })) }).optional(),
};

/** Addresses that were declared safe to stop, and when that ended. */
const stopped = z.array(z.strictObject({ address, endedAt: timestamp.nullable() })).optional();

/** The addresses of the answering tiers. */
const answered = z.array(address).optional();

const enteredLatency = z.strictObject({ region: z.string(), rttUs: z.int(), samples: z.int(), at: timestamp });

const version10 = {
  ...version9,
  failoverStates: z.array(
    version9.failoverStates.element.extend({
      stopped,
      choice: waitingChoice.optional(),
      answered,
      views: z.array(version9.failoverStates.element.shape.views.unwrap().element.extend({ answered })).optional(),
    }),
  ),
  runtimeChanges: version9.runtimeChanges
    .unwrap()
    .extend({ zones: z.array(z.strictObject({ ...zoneChange.shape, ...eventPosition.shape, suspended })).optional() })
    .optional(),
  overrides: z.array(version9.overrides.element.extend({ outSince: timestamp.optional() })),
  regionDrains: z.array(version9.regionDrains.unwrap().element.extend({ outSince: timestamp.optional() })).optional(),
  agentDrains: z.array(version9.agentDrains.unwrap().element.extend({ failingSince: timestamp.optional() })).optional(),
  shifts: z
    .array(
      version9.shifts.unwrap().element.extend({
        clock: z.strictObject({ ...clockFields, at: timestamp, pausedFor: z.string().nullable() }).optional(),
        stopped,
      }),
    )
    .optional(),
  latencies: z.array(version3.latencies.unwrap().element.extend({ entered: z.array(enteredLatency).optional() })).optional(),
  /** The servers whose old health check still counts. */
  pendingChecks: z.array(pendingCheck).optional(),
  /** Removed servers that are answered until the first check of their successors. */
  replacedServers: version1.registry.optional(),
  addressDrains: z.array(addressDrained.data.extend({ actor: actor.optional(), ...eventPosition.shape })).optional(),
  freezes: z.array(freezeStarted.data.extend({ actor: actor.optional(), ...eventPosition.shape })).optional(),
  holds: z.array(serviceHolds.extend(eventPosition.shape)).optional(),
  discovered: z.array(version9.discovered.unwrap().element.extend({ isDerived: z.literal(true).optional() })).optional(),
  clusterNames: z.array(firstClusterName.extend({ agent: agentName })).optional(),
  clusterStatuses: z
    .array(clusterReported.data.pick({ agent: true, isListed: true, problems: true }).extend({ since: timestamp }))
    .optional(),
  /** The number of `log.checkpoint_part` events that follow, with the other elements of its lists. Omitted: it is complete. */
  parts: z.int().positive().optional(),
};

/** When a family had a healthy address again, while that keeps others among the last healthy ones. */
const regainedAt = perFamily(timestamp.nullable()).optional();

const primaryPlace = z.strictObject({ address, region: z.string(), cluster: agentName }).optional();
const deletedPrimary = z.strictObject({
  service: serviceName,
  allowed: z.array(z.string()).readonly().optional(),
  choice: z.string(),
  awaited: primaryPlace,
  lost: primaryPlace,
});

const holder = z.strictObject({
  uid: clusterUid,
  since: timestamp,
  displaced: z.array(sha256).readonly(),
  overruled: clusterUid.optional(),
});

const version11 = {
  ...version10,
  health: z.array(
    version10.health.element.extend({
      /** Of a cluster's server: the status with which it passed before, and since when it responds with 404. */
      notFound: z.strictObject({ earlierStatus: z.int(), since: timestamp.nullable() }).optional(),
      /** The last report of peers about a load balancer that the checks bypass. */
      outside: z.strictObject({ fails: z.array(z.string()), ...eventPosition.shape }).optional(),
    }),
  ),
  runtimeChanges: version10.runtimeChanges
    .unwrap()
    .extend({
      records: z.array(z.strictObject({ ...recordChange.shape, ...eventPosition.shape, suspended })).optional(),
      servers: z.array(z.strictObject({ ...namedServerChange.shape, ...eventPosition.shape, suspended })).optional(),
    })
    .optional(),
  aliasTargets: z.array(restatedAliasTarget).optional(),
  emptiedAt: version1.changedAt.optional(),
  latencies: z
    .array(version10.latencies.unwrap().element.extend({ early: version3.latencies.unwrap().element.shape.agents.optional() }))
    .optional(),
  latencyGroups: z.array(latencyGroup.extend({ at: timestamp })).optional(),
  clusterNames: z.array(clusterName.extend({ agent: agentName })).optional(),
  discovered: z.array(version10.discovered.unwrap().element.extend({ yields: z.literal(true).optional() })).optional(),
  /** The primaries of names with `failback: manual` that their clusters have deleted. */
  deletedPrimaries: z.array(deletedPrimary).optional(),
  trust: z.array(version10.trust.unwrap().element.extend({ holder: holder.optional() })).optional(),
  clusterStatuses: z.array(version10.clusterStatuses.unwrap().element.extend({ progress: reportProgress.optional() })).optional(),
  /** Servers that resolvers may still cache. */
  removedServers: z
    .array(serverRegistered.data.pick({ service: true, address: true, port: true, region: true, agent: true }).extend({ until: timestamp }))
    .optional(),
  /** The same for the addresses of static records. */
  removedRecords: z.array(z.strictObject({ address, until: timestamp })).optional(),
  failoverStates: z.array(
    version10.failoverStates.element.extend({
      regainedAt,
      views: z.array(version10.failoverStates.element.shape.views.unwrap().element.extend({ regainedAt })).optional(),
      /** What peers reported while no server passed the checks of this node. */
      reports: z
        .array(z.strictObject({ address, ok: z.boolean(), peers: z.array(z.string()), position, endedAt: timestamp.nullable() }))
        .optional(),
    }),
  ),
};

const version12 = {
  ...version11,
  aliasTargets: z.array(restatedAliasTarget.extend({ peer: lookupPeer })).optional(),
  takeovers: z.array(viewTakeovers).optional(),
  serverRecords: z.array(serverRecord).optional(),
  comparisons: z.array(firstComparison).optional(),
};

const version13 = {
  ...version12,
  health: z.array(
    version12.health.element.extend({
      /** With `kind`, the report is about a host, and not about a load balancer. */
      outside: version12.health.element.shape.outside
        .unwrap()
        .extend({ kind: hostReportKind.optional(), error: z.string().optional() })
        .optional(),
      inside: z.strictObject({ peer: z.string().optional(), error: z.string().optional() }).optional(),
    }),
  ),
  comparisons: z.array(secondComparison).optional(),
};

const version14 = {
  ...version13,
  comparisons: z.array(thirdComparison).optional(),
  observedZones: z
    .array(
      nameserversObserved.data
        .pick({ publisher: true, nameservers: true })
        .extend({ names: z.array(observedName.extend({ at: timestamp })) }),
    )
    .optional(),
};

const version15 = {
  ...version14,
  fileChanges: z.array(fileChange).optional(),
  nameChecks: z.array(firstNameCheck).optional(),
  overrides: z.array(version14.overrides.element.extend({ followsSince: z.number().optional() })),
  addressDrains: z.array(version14.addressDrains.unwrap().element.extend({ moved: z.array(serviceName).optional() })).optional(),
  failoverStates: z.array(
    version14.failoverStates.element.extend({ withdrawn: z.array(z.strictObject({ address, at: timestamp })).optional() }),
  ),
  monitors: z.array(version14.monitors.unwrap().element.extend({ isRenewalOverdue: z.literal(true).optional() })).optional(),
};

const version16 = { ...version15, comparisons: z.array(comparison).optional() };

const version17 = {
  ...version16,
  health: z.array(
    version16.health.element.extend({
      brief: z.strictObject({ since: timestamp, unbrokenSince: timestamp.nullable() }).optional(),
      respondedAgo: z.int().nonnegative().optional(),
    }),
  ),
  nameChecks: z.array(nameCheck).optional(),
};

/** The section of a field of the state. That of the frozen services has its name from before the holds of outliers. */
export type SectionOf<Field> = Field extends 'frozenServices' ? 'holds' : Field & keyof typeof version17;
export const sectionOf = <Field extends string>(field: Field): SectionOf<Field> =>
  (field === 'frozenServices' ? 'holds' : field) as SectionOf<Field>;

export const logCheckpoint = defineEvent({
  type: 'log.checkpoint',
  code: 8,
  meaning: 'The complete state at this time. Replay can start here, so older events can be deleted.',
  data: z.strictObject(version17),
  older: [
    version1,
    version2,
    version3,
    version4,
    version5,
    version6,
    version7,
    version8,
    version9,
    version10,
    version11,
    version12,
    version13,
    version14,
    version15,
    version16,
  ].map((fields) => ({
    data: z.strictObject(fields),
    upcast: (data: never) => data,
  })),
  earlier: firstCheckpoint,
});

export const logCheckpointPart = defineEvent({
  type: 'log.checkpoint_part',
  code: 14,
  meaning: 'Further elements of a list in the checkpoint before it. The checkpoint counts only with its last part.',
  data: z.strictObject({
    /** From 1 to `parts`. */
    part: z.int().positive(),
    parts: z.int().positive(),
    /** The fields and indexes that lead to the list. */
    path: z.array(z.union([z.string(), z.int().nonnegative()])),
    /** In the layout of the checkpoint's version: an `upcast` that changes elements has to convert these too. */
    elements: z.array(z.unknown()),
  }),
});
