/** Previews the effect of events on answers, on a copy of the affected services. */
import type { Event, NewEvent } from '../events/event.ts';
import { answerOf, type ServiceAnswer } from './answers.ts';
import { claimedServers } from './claims.ts';
import { noDeadlines } from './deadlines.ts';
import { evolve, servicesChangedBy } from './evolve.ts';
import { servicesByRegion } from './geo-mappings.ts';
import type { BackendHealth } from './health.ts';
import { copyOfServers, serversOf } from './registry.ts';
import { changesConfiguration } from './runtime-changes.ts';
import type { State } from './state.ts';

/** The answer of a service without and with the events; undefined if the configuration does not contain the service. */
export interface AnswerChange {
  readonly service: string;
  readonly before: ServiceAnswer | undefined;
  readonly after: ServiceAnswer | undefined;
}

/** The changes that these events would cause. The state is not changed. */
export function preview(state: State, events: readonly NewEvent[]): readonly AnswerChange[] {
  return [...previewEach(state, events)];
}

/** The same, one service per step. The state must not change before the last step. */
export function* previewEach(state: State, events: readonly NewEvent[]): Generator<AnswerChange, void> {
  const services = [...affectedServices(state, events)];
  if (services.length === 0) return;
  const copy = copyOfServices(state, services, affectedAgents(state, services, events));
  for (const { request: _idempotencyKey, ...event } of events) {
    evolve(copy, { position: copy.position + 1, at: copy.at, node: '', v: 0, ...event } as Event);
  }
  for (const service of services) yield { service, before: answerOf(state, service), after: answerOf(copy, service) };
}

function affectedServices(state: State, events: readonly NewEvent[]): Set<string> {
  const services = new Set<string>();
  for (const event of events) {
    const { type, data } = event;
    if (changesConfiguration(event)) {
      const { position, at } = state;
      for (const service of servicesChangedBy(state, { ...event, position, at })) services.add(service);
    } else if ('service' in data) services.add(data.service);
    if (type === 'domain.discovered' || type === 'domain.removed') for (const service of data.services) services.add(service);
    if (type === 'heartbeat.received') {
      for (const { agent, claims } of data.heartbeats) {
        addServicesOf(state, agent, services);
        for (const { service } of claims?.backends ?? []) services.add(service);
      }
    }
    if (type === 'geo_mapping.set' || type === 'geo_mapping.removed' || type === 'geo_database.loaded')
      for (const service of servicesByRegion(state)) services.add(service);
    if (type === 'agent.revoked' || type === 'agent.left' || type === 'agent.cordoned' || type === 'agent.uncordoned')
      addServicesOf(state, data.agent, services);
    if (type === 'node.started') for (const agent of state.liveness.keys()) addServicesOf(state, agent, services);
  }
  return services;
}

function addServicesOf({ claims, registry }: State, agent: string, services: Set<string>): void {
  for (const { service } of claimedServers(claims, registry, agent)) services.add(service);
}

/** The agents that are assigned to servers of these services, and those whose claims are among the events. */
function affectedAgents(state: State, services: readonly string[], events: readonly NewEvent[]): Set<string> {
  const agents = new Set<string>();
  // Without any agents there is nothing to copy.
  if ([state.trust, state.liveness, state.claims, state.weightReductions].some(({ size }) => size > 0)) {
    for (const service of services) {
      for (const { agent } of serversOf(state.registry, service)) if (agent !== undefined) agents.add(agent);
    }
  }
  for (const { type, data } of events) {
    if ('agent' in data && data.agent !== undefined) agents.add(data.agent);
    if (type === 'heartbeat.received') for (const { agent } of data.heartbeats) agents.add(agent);
  }
  return agents;
}

/**
 * A state with these services only, which shares no data that projections change in place. Data that is only replaced
 * is shared: a service may have thousands of servers, and every command is previewed.
 */
function copyOfServices(state: State, services: readonly string[], agents: ReadonlySet<string>): State {
  const some = <V>(from: ReadonlyMap<string, V>, keys: Iterable<string>, copy: (value: V) => V): Map<string, V> => {
    const copies = new Map<string, V>();
    if (from.size === 0) return copies;
    for (const key of keys) {
      const value = from.get(key);
      if (value !== undefined) copies.set(key, copy(value));
    }
    return copies;
  };
  const only = <V>(from: ReadonlyMap<string, V>, copy: (value: V) => V) => some(from, services, copy);
  const ofAgents = <V>(from: ReadonlyMap<string, V>, copy: (value: V) => V) => some(from, agents, copy);
  return {
    position: state.position,
    at: state.at,
    livedAt: state.livedAt,
    checkpoint: state.checkpoint,
    version: state.version,
    attested: state.attested,
    configuration: state.configuration,
    keptUntil: state.keptUntil,
    registry: only(state.registry, copyOfServers),
    dnsNames: new Map(state.dnsNames),
    health: only(state.health, copyOfHealth),
    reach: state.reach,
    overrides: only(state.overrides, (overrides) => new Map(overrides)),
    trust: ofAgents(state.trust, (pin) => ({ ...pin })),
    liveness: ofAgents(state.liveness, (liveness) => ({ ...liveness })),
    claims: ofAgents(state.claims, (claims) => claims),
    cordons: new Map(state.cordons),
    discovered: new Map(state.discovered),
    runtimeChanges: state.runtimeChanges,
    agentDrains: only(state.agentDrains, (drains) => new Map(drains)),
    weightReductions: ofAgents(state.weightReductions, (reduction) => reduction),
    // DNSSEC keys do not affect answers.
    keys: new Map(),
    geoMappings: state.geoMappings,
    geoDatabase: state.geoDatabase,
    // Latencies select among the answers, and do not change them.
    latencies: new Map(),
    // Monitors do not affect answers.
    monitors: new Map(),
    leases: new Map(),
    serverLatencies: only(state.serverLatencies, (latencies) => new Map(latencies)),
    executedCommands: new Map(),
    failoverStates: only(state.failoverStates, (failoverState) => failoverState),
    changedAt: new Map(),
    deadlines: noDeadlines(),
  };
}

function copyOfHealth(backends: ReadonlyMap<string, BackendHealth>): Map<string, BackendHealth> {
  return new Map([...backends].map(([key, backend]) => [key, { ...backend, against: [...backend.against] }]));
}
