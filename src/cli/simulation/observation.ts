/** What a simulation knows about a service on one overwatch: the truth about its servers beside the node's answer. Guarantees compare both. */

import { getOrCreate } from '../../base/maps.ts';
import type { SetOverride } from '../../commands/command.ts';
import type { Family } from '../../projections/answers/address-family.ts';
import type { FamilyAnswer, ServiceAnswer } from '../../projections/answers/answers.ts';
import { checkSettingsOf, thresholdsOf } from '../../projections/health/check-settings.ts';
import type { EffectiveStatus } from '../../projections/servers/effective-status.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { Server } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { PublishedZone } from './publishing/published-zone.ts';
import type { ScenarioAgent } from './scenario-agent.ts';
import type { ScenarioOverwatch } from './scenario-overwatch.ts';
import type { Condition, Endpoint, ServiceEndpoint } from './world/servers.ts';
import type { World } from './world/world.ts';

export interface ObservedServer {
  readonly address: string;
  readonly port: number;
  /** As the health checks of this overwatch can see it, and for how long without a change. */
  readonly condition: Condition;
  readonly forMs: number;
  /** For how long it has failed for every overwatch that reaches it; 0: it works. */
  readonly brokenForMs: number;
  /** Time after which a failed server has left the answers, and a working one is in them again. */
  readonly leavesWithinMs: number;
  readonly returnsWithinMs: number;
  readonly status: EffectiveStatus;
  /** For how long the answer has had healthy servers, and not this one. */
  readonly absentForMs: number;
  /** For how long its agent has drained it and was connected to this overwatch; 0: it does not drain, or is not connected. */
  readonly drainedForMs: number;
  /** The newest override that this overwatch accepted from a person. Undefined: there was none. */
  readonly override: ObservedOverride | undefined;
}

export interface ObservedOverride extends Pick<SetOverride, 'action' | 'expiresInMs'> {
  readonly setAt: number;
  readonly clearedAt: number | undefined;
}

export interface ObservedService {
  /** True time. */
  readonly now: number;
  readonly overwatch: string;
  readonly answer: ServiceAnswer;
  readonly servers: readonly ObservedServer[];
  /** The addresses of the name in the published zone. Undefined: it is not published, no overwatch could write for long, or this one reaches no server. */
  readonly published: readonly string[] | undefined;
  /** Servers that the overwatch does not have, although no failure has lasted since `quietMs`. */
  readonly missing: readonly string[];
  readonly quietMs: number;
  /** Of the domain on this overwatch, and in the file that was applied last. Undefined: they are equal, or none was. */
  readonly wrongTtl: { readonly active: number | undefined; readonly applied: number } | undefined;
}

/** Time for the response of a server and the turn of the engine. */
const marginMs = 1_000;

function limitsOf({ configuration }: State, server: Server): Pick<ObservedServer, 'leavesWithinMs' | 'returnsWithinMs'> {
  if (configuration === undefined) return { leavesWithinMs: Infinity, returnsWithinMs: Infinity };
  const { intervalMs, timeoutMs } = checkSettingsOf(configuration, server);
  const { failure, success } = thresholdsOf(configuration, server);
  const within = (results: number) => results * intervalMs + timeoutMs + marginMs;
  // A check that began before a server worked again can still fail.
  return { leavesWithinMs: within(failure), returnsWithinMs: within(success + 1) };
}

export interface Observer {
  /** Call it after each change of servers, of the network and of nodes. */
  update(): void;
  overrideSet(overwatch: string, command: SetOverride): void;
  overrideCleared(overwatch: string, command: Pick<SetOverride, 'service' | 'address' | 'port'>): void;
  /** Undefined: the overwatch does not run, or does not have the service. */
  observe(overwatch: ScenarioOverwatch, service: string): ObservedService | undefined;
}

export interface ObserverOptions {
  readonly world: World;
  readonly overwatches: readonly ScenarioOverwatch[];
  readonly zone: PublishedZone | undefined;
  readonly agents: readonly ScenarioAgent[];
  readonly endpoints: readonly ServiceEndpoint[];
  /** Whether a step lasts at present. */
  readonly isDisturbed: () => boolean;
  readonly appliedTtl: () => number | undefined;
}

/** The lease of a writer that was cut off expires, another overwatch gets it, and compares the zone. */
const takeoverMs = 90_000;

interface SeenCondition {
  readonly condition: Condition;
  readonly since: number;
}

export function createObserver(options: ObserverOptions): Observer {
  const { world, overwatches, zone, agents, endpoints, isDisturbed, appliedTtl } = options;
  const { now, servers, network } = world;
  const reachesServers = ({ name }: ScenarioOverwatch) => servers.all.some((server) => network.reachesServer(name, server));
  /** overwatch -> timeout and endpoint -> condition */
  const seen = new Map<string, Map<string, SeenCondition>>();
  const byEndpoint = new Map(servers.all.map((server) => [endpointText(server.address, server.port), server]));
  const overrides = new Map<string, ObservedOverride>();
  /** Since when an overwatch can write the published zone. */
  let writableSince = zone === undefined ? Infinity : now();
  let quietSince = now();
  /** `overwatch agent` -> since when the agent drains and is connected. */
  const drains = new Map<string, number>();
  /** Beginnings of conditions that last. */
  const beginnings = new Map<string, number>();
  const durationMs = (condition: string, lasts: boolean) => {
    if (!lasts) beginnings.delete(condition);
    return lasts ? now() - getOrCreate(beginnings, condition, now) : 0;
  };
  const isWritable = () => {
    // An overwatch that reaches no server leaves the lease to another one.
    const roles = overwatches
      .filter(({ isRunning }) => isRunning)
      .map((overwatch) => (reachesServers(overwatch) ? zone?.roleOf(overwatch.name) : 'standby'));
    return roles.includes('writer') && !roles.includes('blocked');
  };
  const overrideKey = (overwatch: string, { service, address }: Pick<SetOverride, 'service' | 'address'>) =>
    `${overwatch} ${service} ${address}`;

  function conditionOf(overwatch: ScenarioOverwatch, server: Endpoint, timeoutMs: number): SeenCondition {
    const conditions = getOrCreate(seen, overwatch.name, () => new Map<string, SeenCondition>());
    return getOrCreate(conditions, `${timeoutMs} ${endpointText(server.address, server.port)}`, () => ({
      condition: currentCondition(overwatch, server, timeoutMs),
      since: now(),
    }));
  }
  function currentCondition(overwatch: ScenarioOverwatch, server: Endpoint, timeoutMs: number): Condition {
    return network.reachesServer(overwatch.name, server) ? servers.conditionOf(server, timeoutMs) : 'fails';
  }

  return {
    update() {
      quietSince = now();
      for (const agent of agents) {
        for (const { name, isRunning } of overwatches) {
          const key = `${name} ${agent.name}`;
          const isDrained = isRunning && agent.isDraining && network.isOpen(agent.name, name, 'gossip');
          if (!isDrained) drains.delete(key);
          else if (!drains.has(key)) drains.set(key, now());
        }
      }
      if (!isWritable()) writableSince = Infinity;
      else if (writableSince === Infinity) writableSince = now();
      for (const overwatch of overwatches) {
        const conditions = seen.get(overwatch.name);
        for (const [key, { condition }] of conditions ?? []) {
          const [timeoutMs = '', endpoint = ''] = key.split(' ');
          const server = byEndpoint.get(endpoint);
          const current = server === undefined ? condition : currentCondition(overwatch, server, Number(timeoutMs));
          if (current !== condition) conditions?.set(key, { condition: current, since: now() });
        }
      }
    },
    overrideSet(overwatch, command) {
      const { action, expiresInMs } = command;
      overrides.set(overrideKey(overwatch, command), { action, expiresInMs, setAt: now(), clearedAt: undefined });
    },
    overrideCleared(overwatch, command) {
      const key = overrideKey(overwatch, command);
      const override = overrides.get(key);
      if (override !== undefined) overrides.set(key, { ...override, clearedAt: now() });
    },
    observe(overwatch, service) {
      const { name, state, startedAt, clockJumpedAt } = overwatch;
      const answer = overwatch.answerOf(service);
      if (state === undefined || answer === undefined) return undefined;
      const answered = new Set(observedFamilies.flatMap((family) => answeredAddresses(answer.families[family])));
      // While no server is healthy, the fallback of the writer may differ from that of this overwatch.
      const isHealthy = answer.families.A?.tier === 'healthy';
      const observed = answer.candidates
        .flatMap((candidate) => candidate.servers)
        .map(({ server, effectiveStatus: status }): ObservedServer => {
          const { address, port } = server;
          const timeoutMs = state.configuration === undefined ? 0 : checkSettingsOf(state.configuration, server).timeoutMs;
          const { condition, since } = conditionOf(overwatch, server, timeoutMs);
          const forMs = now() - Math.max(since, startedAt);
          const set = overrides.get(overrideKey(name, { service, address }));
          // A start with another system clock changes the remaining time of all overrides.
          const override = set?.expiresInMs != null && set.setAt < clockJumpedAt ? undefined : set;
          const drainedForMs = now() - (drains.get(`${name} ${server.agent}`) ?? now());
          const endpoint = endpointText(address, port);
          const brokenForMs = durationMs(`${timeoutMs} ${endpoint} fails`, servers.conditionOf(server, timeoutMs) === 'fails');
          const absentForMs = durationMs(`${name} ${service} has no ${endpoint}`, isHealthy && !answered.has(address));
          return { address, port, condition, forMs, brokenForMs, absentForMs, drainedForMs, ...limitsOf(state, server), status, override };
        });
      // An overwatch that is cut off does not know since when a server has failed.
      const isJudge = now() - writableSince > takeoverMs && reachesServers(overwatch);
      const published = isJudge ? zone?.addressesOf(service) : undefined;
      const missing = endpoints.filter(
        (endpoint) =>
          endpoint.service === service && !observed.some(({ address, port }) => address === endpoint.address && port === endpoint.port),
      );
      const [active, applied] = [state.configuration?.domains.get(service)?.ttl, appliedTtl()];
      return {
        now: now(),
        overwatch: name,
        answer,
        servers: observed,
        published,
        missing: missing.map(({ address, port }) => endpointText(address, port)),
        quietMs: isDisturbed() ? 0 : now() - quietSince,
        wrongTtl: applied === undefined || applied === active ? undefined : { active, applied },
      };
    },
  };
}

/** All addresses that clients can receive from an answer, for one family. */
export function answeredAddresses(answer: FamilyAnswer | undefined): readonly string[] {
  return answer?.answerSet.variants.flatMap(({ addresses }) => addresses) ?? [];
}

export const observedFamilies: readonly Family[] = ['A', 'AAAA'];
