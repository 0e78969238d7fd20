/**
 * Caches the views that status, dashboard, notifications and metrics read. A *view* is a pure function of the state, either for one service
 * or for all services ("the views of all" in the table). A view is computed when it is first read, and is kept until a change outdates it.
 * So a kept view always equals a freshly computed view (I13). Without `follow`, the views describe one moment and are not updated.
 * A cache with a lifetime would instead show a green light for a name that has failed.
 *
 *     the change                                  outdates, beside the services whose answers may have changed
 *     a check result that repeats the last one    nothing
 *     a further heartbeat, or reported latencies  nothing
 *     the result of a closer look                 nothing
 *     a report of a cluster                       its names, and the views of all
 *     the addresses of a DNS name                 the names of clusters that have DNS names, and the views of all
 *     a shared change that names primaries        their services, and the views of all
 *     a comparison of the servers of a service    that service, and the views of all
 *     another event about a service               that service, and the views of all
 *     the certificate of an agent                 its services, and the views of all
 *     any other event or deadline                 the views of all
 *
 * A view must therefore contain nothing that a repeated result or a heartbeat changes, such as their times and positions.
 */

import type { Steps } from '../base/steps.ts';
import type { DataOf, Event } from '../events/event.ts';
import { serversOfAgent } from './agents/claims.ts';
import { servicesOf } from './configuration/configuration.ts';
import type { Deadline } from './deadlines.ts';
import { type BackendHealth, healthOf } from './health/health.ts';
import { serviceOfPrimary } from './intent/primary-entries.ts';
import { observationOf } from './servers/read-sources.ts';
import { serverOf } from './servers/registry.ts';
import type { State } from './state.ts';

/** It is kept only for a configured service, because no change names the others. */
export type ServiceView<T> = (state: State, service: string) => T;

type Services = readonly string[];
type Cause = { readonly event: Event } | { readonly deadline: Deadline };

export interface KeptViews {
  readonly state: State;
  /** Increases whenever the views of all services are outdated. */
  readonly revision: number;
  of<T>(view: ServiceView<T>, service: string): T;
  /** Computes the view of each configured service that lacks it, so that `of` takes no time. */
  complete(view: ServiceView<unknown>): Steps<void>;
  ofAll<T>(view: (views: KeptViews) => T): T;
  /** Call it after each change, before anything reads a view. */
  follow(change: { readonly cause: Cause; readonly services: Services }): void;
}

const none: Services = [];
/** A change during `complete` may outdate thousands of views, which its reader must not compute in one step. */
const passesMax = 3;

export function createKeptViews(state: State): KeptViews {
  const byService = new Map<ServiceView<unknown>, Map<string, unknown>>();
  const ofAll = new Map<unknown, unknown>();
  /** The revision at which the last pass over all services began. */
  const completeAt = new Map<ServiceView<unknown>, number>();
  const isRepeated = followRepetitions(state);
  let revision = 0;
  const keptOf = (view: ServiceView<unknown>) => byService.getOrInsertComputed(view, () => new Map<string, unknown>());

  function of<T>(view: ServiceView<T>, service: string): T {
    const kept = keptOf(view);
    const known = kept.get(service);
    if (known !== undefined) return known as T;
    const computed = view(state, service);
    if (state.configuration?.domains.has(service)) kept.set(service, computed);
    return computed;
  }

  const views: KeptViews = {
    state,
    get revision() {
      return revision;
    },
    of,
    *complete(view) {
      const kept = keptOf(view);
      for (let pass = 0; pass < passesMax && completeAt.get(view) !== revision; pass += 1) {
        const begun = revision;
        for (const service of servicesOf(state.configuration)) if (!kept.has(service)) yield void of(view, service);
        completeAt.set(view, begun);
      }
    },
    ofAll: <T>(view: (views: KeptViews) => T) => ofAll.getOrInsertComputed(view, () => view(views)) as T,
    follow({ cause, services }) {
      const isQuiet = isRepeated(cause);
      if (isQuiet && services.length === 0) return;
      revision += 1;
      if (ofAll.size > 0) ofAll.clear();
      const others = isQuiet ? none : subjectsOf(state, cause);
      for (const kept of byService.values()) for (const names of [services, others]) for (const name of names) kept.delete(name);
    },
  };
  return views;
}

/** Returns a function that tells whether a change, which has been applied, is one of the first two rows of the table. */
function followRepetitions(state: State): (cause: Cause) => boolean {
  const isRepeatedResult = followResults(state);
  const present = new Set<string>();
  return (cause) => {
    if ('deadline' in cause) {
      if (cause.deadline.kind === 'agent-stale') present.delete(cause.deadline.key);
      return false;
    }
    const { type, data } = cause.event;
    if (type === 'validation.recorded') return isRepeatedResult(data);
    if (type === 'agent.left' || type === 'agent.revoked' || type === 'agent.forgotten') present.delete(data.agent);
    if (type !== 'heartbeat.received') return type === 'latency.reported' || type === 'latency.sampled' || type === 'look.recorded';
    const { size } = present;
    for (const { agent } of data.heartbeats) if (state.liveness.get(agent)?.staleSince === null) present.add(agent);
    return present.size === size;
  };
}

/** Returns a function that tells whether a result, which has been applied, only confirms a status and its error. */
function followResults(state: State): (result: DataOf<'validation.recorded'>) => boolean {
  const errors = new WeakMap<BackendHealth, string | null>();
  return ({ service, address, port }) => {
    const health = healthOf(state.health, service, address, port);
    if (health === undefined) return false;
    const { status, run, last, lastError, outside } = health;
    if (!last.ok) {
      const before = errors.get(health);
      errors.set(health, lastError);
      return status === 'unhealthy' && run > 1 && before === lastError;
    }
    if (status !== 'healthy' || run === 1) return false;
    // The time of the last success tells the cause if the server fails for its agent or for peers.
    if (state.trust.size === 0 && outside === undefined) return true;
    const server = serverOf(state.registry, service, address, port);
    return server !== undefined && observationOf(state, server).operational === 'working';
  };
}

function subjectsOf(state: State, cause: Cause): Services {
  if ('deadline' in cause) return cause.deadline.kind === 'comparison-due' ? [cause.deadline.key] : none;
  const { type, data } = cause.event;
  if (type === 'cluster.reported') return [...data.removed, ...data.names.map(({ name }) => name)];
  if (type === 'name_check.tried') return data.services;
  if (type === 'dns_name.resolved') {
    const reports = [...state.clusterNames.values()].flatMap((names) => [...names.values()]);
    return reports.filter(({ dnsNames, spares = [] }) => dnsNames.length + spares.length > 0).map(({ name }) => name);
  }
  if (type === 'intent.changed' || type === 'intent.merged') {
    const changes = type === 'intent.changed' ? [data.change] : data.changes;
    return changes.flatMap(({ entries }) => entries.flatMap((entry) => serviceOfPrimary(entry) ?? []));
  }
  if ('service' in data && typeof data.service === 'string') return [data.service];
  if (type === 'agent.pinned' || type === 'agent.rotated') return serversOfAgent(state, data.agent).map(({ service }) => service);
  return none;
}
