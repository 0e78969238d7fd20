/** Describes events and deadlines as sentences, for timelines and explanations. */

import { assertNever } from '../../base/assert-never.ts';
import { formatTime } from '../../base/format-time.ts';
import { durationText } from '../../base/values/duration.ts';
import { commandCheckFails, type Heartbeat } from '../../events/agents/heartbeats.ts';
import type { Event } from '../../events/event.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import { renamingOf } from '../agents/contested-names.ts';
import type { RuntimeChangeEvent } from '../configuration/runtime-changes.ts';
import { editsIn } from '../configuration/runtime-changes.ts';
import type { Deadline } from '../deadlines.ts';
import { votesText } from '../health/votes.ts';
import { isRequested } from '../intent/intent.ts';
import { endpointText, targetText } from '../servers/endpoint.ts';
import type { Server } from '../servers/registry.ts';
import { drainSubjectIn, regionText } from '../traffic-moves/traffic-moves.ts';
import { describeMove } from './traffic-moves.ts';

/** The subject of a sentence: a service, or one of its servers. */
export type Concern = Pick<Server, 'service'> & Partial<Pick<Server, 'address' | 'port' | 'agent'>>;

/** One sentence without a full stop; short enough for a line. Of the heartbeats of an event, it describes those that concern `about`. */
export function describeEvent(event: Event, about?: Concern): string {
  const by = event.actor === undefined ? '' : ` by ${event.actor.kind} ${event.actor.name}`;
  switch (event.type) {
    case 'node.started':
      return `the node started (version ${event.data.version})`;
    case 'node.stopped':
      return `the node stopped: ${event.data.reason}`;
    case 'node.attested':
      return 'the node recorded its current answers';
    case 'primaries.recorded':
      return 'the node recorded the primaries of its failover services';
    case 'node.stalled':
      return `the node stalled for ${durationText(event.data.forMs)}`;
    case 'clock.stepped': {
      const { fromMs, toMs } = event.data;
      return `the system clock stepped ${toMs > fromMs ? 'forward' : 'back'} by ${durationText(Math.abs(toMs - fromMs))}`;
    }
    case 'log.gap':
      return `${event.data.dropped.reduce((sum, { repetitions, lost }) => sum + repetitions + lost, 0)} observations were dropped`;
    case 'export.gap':
      return `${event.data.to - event.data.from + 1} events were deleted before their export (${event.data.exporter})`;
    case 'log.checkpoint':
      return 'checkpoint: the whole state was recorded';
    case 'configuration.applied':
      return `configuration ${event.data.digest.slice(0, 12)} applied${by}`;
    case 'server.registered': {
      const { address, port, source, dns_name: dnsName } = event.data;
      return `server ${endpointText(address, port)} registered (${dnsName === undefined ? source : `address of ${dnsName}`})`;
    }
    case 'server.updated':
      return `server ${endpointText(event.data.address, event.data.port)} updated${by}`;
    case 'server.deregistered':
      return `server ${endpointText(event.data.address, event.data.port)} deregistered${by}`;
    case 'dns_name.resolved': {
      const { name, addresses } = event.data;
      const shown = addresses.length > 3 ? [...addresses.slice(0, 3), `${addresses.length - 3} more`] : addresses;
      return `${name} resolves to ${shown.join(', ')}`;
    }
    case 'validation.recorded': {
      const { address, port, ok, error, totalUs } = event.data;
      const result = ok ? `succeeded in ${(totalUs / 1000).toFixed(1)} ms` : `failed: ${error}`;
      return `check of ${endpointText(address, port)} ${result}`;
    }
    case 'vote.recorded': {
      const { address, port, votes } = event.data;
      return `check of ${endpointText(address, port)} failed here; ${votesText(votes) || 'no site repeated it'}`;
    }
    case 'override.set': {
      const { address, port, action, reason } = event.data;
      return `override ${action} on ${targetText(address, port)} set${by}: ${reason}`;
    }
    case 'override.cleared': {
      const { address, port, reason } = event.data;
      return `override on ${targetText(address, port)} cleared${by}${reason === null ? '' : `: ${reason}`}`;
    }
    case 'agent.pinned': {
      const { agent, services, legacy } = event.data;
      return `agent ${agent} ${legacy ? 'accepted without authentication' : 'pinned'} for ${services.join(', ')}`;
    }
    case 'agent.rotated':
      return `agent ${event.data.agent} replaced its certificate`;
    case 'agent.revoked':
      return `agent ${event.data.agent} revoked${by}: ${event.data.reason}`;
    case 'agent.forgotten':
      return `agent ${event.data.agent} forgotten${by}: ${event.data.reason}`;
    case 'agent.rejected': {
      const { agent, reason, address, count } = event.data;
      return `agent ${agent} rejected${address === null ? '' : ` (${address})`}: ${reason}${count === 1 ? '' : `, ${count} times`}`;
    }
    case 'agent.left':
      return `agent ${event.data.agent} left`;
    case 'agent.cordoned':
      return `agent ${event.data.agent} cordoned${by}: ${event.data.reason}`;
    case 'agent.uncordoned':
      return `agent ${event.data.agent} uncordoned${by}: ${event.data.reason}`;
    case 'region.drained':
    case 'region.undrained':
    case 'shift.started':
    case 'shift.ended':
    case 'shift.aborted':
      return describeMove(event, by);
    case 'heartbeat.received':
      return heartbeatsSentence(about === undefined ? event.data.heartbeats : heartbeatsAbout(event.data.heartbeats, about));
    case 'drain.started': {
      const { agent, address, port, reason } = event.data;
      if (reason === commandCheckFails) return `check with a command of ${endpointText(address, port)} failed on agent ${agent}`;
      return `agent ${agent} started to drain ${endpointText(address, port)}: ${reason}`;
    }
    case 'drain.ended': {
      const { agent, address, port, reason } = event.data;
      if (reason === commandCheckFails) return `check with a command of ${endpointText(address, port)} no longer fails on agent ${agent}`;
      return `agent ${agent} ended the drain of ${endpointText(address, port)}`;
    }
    case 'labels.changed': {
      const { agent, backends } = event.data;
      const renaming = backends.map(renamingOf).find(Boolean);
      const why = renaming === undefined ? '' : `; ${renaming}`;
      return `agent ${agent} changed the labels of ${servicesText([...new Set(backends.map(({ service }) => service))])}${why}`;
    }
    case 'container.restarted': {
      const { agent, container, reason } = event.data;
      return `agent ${agent} restarted the container ${container}: ${reason}`;
    }
    case 'gossip_key.rotated': {
      const { action, fingerprint, keys } = event.data;
      return `gossip key ${fingerprint} ${action}${by}: ${keys.length === 1 ? `${keys[0]} is the only key` : `${keys.length} keys, ${keys[0]} encrypts`}`;
    }
    case 'key.generated': {
      const { zone, keyTag, successorOf } = event.data;
      return `key ${keyTag} of ${zone} generated${by}${successorOf === null ? '' : `, successor of ${successorOf}`}`;
    }
    case 'key.stage_entered': {
      const { zone, keyTag, stage, evidence } = event.data;
      return `key ${keyTag} of ${zone} is ${stage}${by}: ${evidence}`;
    }
    case 'key.imported':
      return `key ${event.data.keyTag} of ${event.data.zone} imported from ${event.data.from}`;
    case 'key.removed':
      return `key ${event.data.keyTag} of ${event.data.zone} removed${by}: ${event.data.reason}`;
    case 'key.refused':
      return `key ${event.data.keyTag} of ${event.data.zone} from ${event.data.from} rejected: ${event.data.reason}`;
    case 'geo_mapping.set':
      return `clients of ${event.data.cidr} mapped to ${event.data.region}${by}${event.data.comment === null ? '' : `: ${event.data.comment}`}`;
    case 'geo_mapping.removed':
      return `mapping of clients of ${event.data.cidr} removed${by}`;
    case 'latency.reported': {
      const { agent, networks } = event.data;
      const [first] = networks as [(typeof networks)[number]];
      const others = networks.length === 1 ? '' : `, and ${networks.length - 1} more`;
      return `agent ${agent} measured ${(first.rttUs / 1_000).toFixed(1)} ms to ${first.network}${others}`;
    }
    case 'geo_database.loaded':
      return `country database ${event.data.type} of ${formatTime(event.data.builtAt).slice(0, 10)} loaded`;
    case 'monitor.defined':
      return `monitor ${event.data.settings.id} defined by the ${event.data.source}`;
    case 'monitor.removed':
      return `monitor ${event.data.monitor} removed`;
    case 'monitor.checked': {
      const { monitor, ok, error, totalUs } = event.data;
      return `check of monitor ${monitor} ${ok ? `succeeded in ${(totalUs / 1_000).toFixed(1)} ms` : `failed: ${error}`}`;
    }
    case 'monitor.missed': {
      const { monitor, checks, reason } = event.data;
      return `${checks === 1 ? 'a check' : `${checks} checks`} of monitor ${monitor} missed: ${reason}`;
    }
    case 'monitor.paused':
      return `monitor ${event.data.monitor} paused until ${formatTime(event.data.until)}${by}: ${event.data.reason}`;
    case 'monitor.resumed':
      return `monitor ${event.data.monitor} resumed${by}`;
    case 'monitor.outdated':
      return `monitor ${event.data.monitor} is unknown: another node has held the lease`;
    case 'lease.gained':
      return `lease ${event.data.lease} acquired (token ${event.data.token})`;
    case 'lease.lost':
      return `lease ${event.data.lease} lost: ${event.data.reason}`;
    case 'drain.measured': {
      const { service, ttlSeconds, p50Ms, p95Ms, p99Ms } = event.data;
      const figures = Object.entries({ 50: p50Ms, 95: p95Ms, 99: p99Ms }).flatMap(([percent, ms]) =>
        ms === null ? [] : [`${percent} % after ${Math.ceil(ms / 1_000)} s`],
      );
      return `clients left drained servers of ${service}: ${figures.join(', ') || 'fewer than half'} (TTL ${ttlSeconds} s)`;
    }
    case 'records.published': {
      const { publisher, changes } = event.data;
      const [first] = changes as [(typeof changes)[number]];
      const others = changes.length === 1 ? '' : `, and ${changes.length - 1} more`;
      return `${publisher}: ${first.name} ${first.type} changed to ${first.after.join(', ') || 'none'}${others}`;
    }
    case 'domain.discovered': {
      const { agent, behind, services } = event.data;
      return `agent ${agent} added ${servicesText(services)} behind ${behind}`;
    }
    case 'domain.removed':
      return `${servicesText(event.data.services)} removed${by}`;
    case 'domain.changed':
    case 'region.changed': {
      const { name, settings } = event.data;
      return `${subjectOf(event)} ${name} ${settings === null ? 'removed' : 'changed'}${by}`;
    }
    case 'domain.reset':
    case 'region.reset': {
      const { name, reason } = event.data;
      return `change of ${subjectOf(event)} ${name} ended${reason === null ? by : `: ${reason}`}`;
    }
    case 'domain.suspended':
    case 'region.suspended':
      return `change of ${subjectOf(event)} ${event.data.name} suspended: ${event.data.reason}`;
    case 'configuration.changed': {
      const names = editsIn(event).map(({ name }) => name);
      return `${servicesText(names)} changed${by}`;
    }
    case 'intent.changed':
      return `${changeText(event.data.change)} accepted${by}`;
    case 'intent.merged': {
      const { from, changes } = event.data;
      const [only] = changes;
      if (only === undefined || changes.length > 1) return `${changes.length} changes received from ${from}`;
      return `${changeText(only)} of ${only.node} received${from === only.node ? '' : ` from ${from}`}`;
    }
    default:
      return assertNever(event);
  }
}

const changeText = ({ id, entries }: IntentChange) => (entries.some(isRequested) ? `change ${id}` : 'new SOA serial');

const subjectOf = ({ type }: RuntimeChangeEvent) => type.slice(0, type.indexOf('.'));

function servicesText(services: readonly string[]): string {
  return services.length > 3 ? `${services.slice(0, 3).join(', ')}, ${services.length - 3} more` : services.join(', ');
}

/** All of them if none is known to concern it. */
function heartbeatsAbout(heartbeats: readonly Heartbeat[], { service, address, port, agent }: Concern): readonly Heartbeat[] {
  const concerning = heartbeats.flatMap((heartbeat) => {
    if (agent !== undefined && heartbeat.agent !== agent) return [];
    const { claims } = heartbeat;
    const backends = claims?.backends.filter(
      (backend) => backend.service === service && (address === undefined || (backend.address === address && backend.port === port)),
    );
    if (claims !== undefined && backends?.length) return [{ ...heartbeat, claims: { ...claims, backends } }];
    return agent === undefined ? [] : [heartbeat];
  });
  return concerning.length === 0 ? heartbeats : concerning;
}

/** Describes the heartbeat of one agent, or the number of heartbeats of several. */
function heartbeatsSentence(heartbeats: readonly Heartbeat[]): string {
  const [first, ...others] = heartbeats as [Heartbeat, ...Heartbeat[]];
  if (others.length > 0) return `${heartbeats.length} agents sent heartbeats`;
  const { agent, claims } = first;
  if (claims === undefined) return `agent ${agent} sent a heartbeat`;
  const backendTexts = claims.backends.map(
    ({ address, port, healthy }) => `${endpointText(address, port)} ${healthy ? 'healthy' : 'unhealthy'}`,
  );
  const shown = backendTexts.length > 3 ? [...backendTexts.slice(0, 3), `${backendTexts.length - 3} more`] : backendTexts;
  return `agent ${agent} reports ${shown.length === 0 ? 'no backends' : shown.join(', ')}`;
}

export function describeDeadline({ kind, key }: Deadline): string {
  switch (kind) {
    case 'override-expires': {
      const [, authority, target] = key.split(' ');
      return `the ${authority} override on ${target} expired`;
    }
    case 'answer-due':
      return 'a failback or slow start step was due';
    case 'agent-stale':
      return `agent ${key} is stale: it sent no heartbeat in time`;
    case 'weight-step':
      return `weight reduction of agent ${key} changed by a tenth`;
    case 'drain-step':
      return `the drain or return of ${regionText(drainSubjectIn(key))} reached a step or its end`;
    case 'shift-step':
      return `the shift of ${key} reached a step or its expiry`;
    case 'key-due':
      return `the next key rotation step of ${key} was due`;
    case 'idempotency-key-expires':
      return `the idempotency key ${key} expired`;
    default:
      return assertNever(kind);
  }
}
