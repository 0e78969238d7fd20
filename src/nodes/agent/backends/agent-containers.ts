/**
 * The containers of this host, as the agent uses them: their backends, their restarts, and what the status contains about each. Without
 * `agent.docker` there are none.
 */

import { durationMs } from '../../../base/values/duration.ts';
import type { MessageOf } from '../../../cluster/identity/agent-messages.ts';
import type { ContainerRestart } from '../../../events/agents/heartbeats.ts';
import type { Container } from '../../../inputs/discovery/docker/container.ts';
import { type ContainerProblem, isEnabledByLabels } from '../../../inputs/discovery/docker/container-backends.ts';
import { type ContainerWatch, watchContainers } from '../../../inputs/discovery/docker/container-watch.ts';
import { type NameClaims, withLost } from '../../../inputs/discovery/docker/derived-names.ts';
import { createEngineClient } from '../../../inputs/discovery/docker/engine-client.ts';
import { createRestarter, mayRestart, type Restarter } from '../../../inputs/discovery/docker/restart-unhealthy.ts';
import { onlyDefine } from '../../../inputs/labels/label-middlewares.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { AgentSettings } from '../agent-settings.ts';
import type { AgentStatus } from '../control/control-messages.ts';
import { type DiscoveredBackend, type DiscoveredContainer, discoverBackends } from './discovered-backends.ts';
import { watchedKeyOf } from './watched-backends.ts';

type Unserved = MessageOf<'unserved'>['backends'];

export interface AgentContainers {
  backends(): readonly DiscoveredBackend[];
  /** False until the engine has listed its containers once. */
  areListed(): boolean;
  /** Whether the health of the containers is current. */
  isEngineReachable(): boolean;
  /** The newest restarts, oldest first. */
  restarts(): readonly ContainerRestart[];
  /** Number of restarts since the start of the agent. */
  restartsTotal(): number;
  /** Records which services of containers this overwatch does not have. */
  setUnknown(overwatch: string, services: readonly string[]): void;
  /** Adds the project to these derived names, which an application on another host had first. */
  contest(names: readonly string[]): void;
  /** Records which backends this overwatch sends no requests to because of their labels. */
  readonly setUnserved: (overwatch: string, backends: Unserved) => void;
  /** Undefined: `agent.docker` is not set. */
  status(): AgentStatus['docker'];
  /** Applies changed settings, without a call of `changed`. Resolves when the containers are known. */
  apply(settings: AgentSettings): Promise<void>;
  /** Resolves when the containers are known, or the engine is unreachable. */
  readonly ready: Promise<void>;
  stop(): Promise<void>;
}

export interface AgentContainersOptions {
  readonly settings: AgentSettings;
  /** Default: they are not stored. */
  readonly nameClaims?: NameClaims;
  /** The Tailscale address of this host; undefined: none, or not known yet. `apply` uses a changed one. */
  readonly hostAddress: () => string | undefined;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  /** Called when a container, or the reachability of the engine, changed. */
  readonly changed: () => void;
}

interface Connection {
  readonly socket: string;
  readonly watch: ContainerWatch;
  readonly restarter: Restarter;
}

export function openAgentContainers(host: Host, options: AgentContainersOptions): AgentContainers {
  const { settings: initial, nameClaims = { all: [] }, hostAddress, clock, logger, changed } = options;
  let settings = initial;
  let connection: Connection | undefined;
  /** Also one that a reload opens. */
  const open = new Set<Connection>();
  let restartsTotal = 0;
  let found: readonly DiscoveredContainer[] = [];
  const unknown = new Map<string, readonly string[]>();
  const unserved = new Map<string, Unserved>();
  const logProblems = createProblemLog(logger, clock);

  function connect({ docker }: AgentSettings): Connection | undefined {
    if (docker === undefined) return undefined;
    const { socket } = docker;
    const engine = createEngineClient(host, socket);
    const limits = () => limitsOf(settings);
    const restarted = (id: string) => {
      restartsTotal += 1;
      watch.refresh(id);
      changed();
    };
    const restarter = createRestarter({ engine, clock, logger, limits, restarted });
    const isRelevant = (container: Pick<Container, 'labels'>) => isEnabledByLabels(container) || mayRestart(container);
    const update = () => {
      discover();
      // The backend drains before the container restarts.
      changed();
      restarter.update(watch.list());
    };
    const watch = watchContainers({ engine, clock, isRelevant, changed: update });
    const opened = { socket, watch, restarter };
    open.add(opened);
    return opened;
  }

  function discover(): void {
    found = discoverBackends((connection?.watch.list() ?? []).filter(isEnabledByLabels), settings, hostAddress(), nameClaims);
    logProblems(connection, found, problemsOf);
  }

  function problemsOf({ backends, problems }: DiscoveredContainer): readonly ContainerProblem[] {
    const missing = backends.flatMap(({ service }) => {
      const overwatches = [...unknown].flatMap(([overwatch, services]) => (services.includes(service) ? [overwatch] : []));
      if (overwatches.length === 0) return [];
      const remedy = 'add the name and its agent token there, or a wildcard above it with "discover: true"';
      return [{ reason: `${overwatches.join(', ')} has no name ${service}`, remedy }];
    });
    const labelled = new Set(backends.filter(({ labels }) => !onlyDefine(labels)).map(watchedKeyOf));
    const refused = [...unserved.values()].flat().filter((backend) => labelled.has(watchedKeyOf(backend)));
    const distinct = new Map(refused.map((problem) => [problem.reason, problem]));
    return [...problems, ...missing, ...distinct.values()];
  }

  async function close(closed: Connection): Promise<void> {
    open.delete(closed);
    await Promise.all([closed.watch.stop(), closed.restarter.stop()]);
  }

  connection = connect(initial);
  return {
    backends: () => found.flatMap(({ backends }) => backends),
    areListed: () => connection?.watch.isListed() ?? true,
    isEngineReachable: () => connection?.watch.problem() === null,
    restarts: () => connection?.restarter.restarts() ?? [],
    restartsTotal: () => restartsTotal,
    setUnknown(overwatch, services) {
      unknown.set(overwatch, services);
      logProblems(connection, found, problemsOf);
    },
    contest(names) {
      const backends = found.flatMap((container) => container.backends).filter(({ service }) => names.includes(service));
      nameClaims.all = withLost(
        nameClaims.all,
        backends.flatMap(({ derived }) => derived ?? []),
      );
      discover();
      changed();
    },
    setUnserved(overwatch, backends) {
      unserved.set(overwatch, backends);
      if (backends.length > 0) logProblems(connection, found, problemsOf);
    },
    status: () => (connection === undefined ? undefined : statusOf(connection, found, problemsOf)),
    async apply(next) {
      const before = connection;
      if (before?.socket !== next.docker?.socket) {
        const opened = connect(next);
        // The containers of the previous engine stay until those of the new one are known.
        await opened?.watch.ready;
        connection = opened;
        if (before !== undefined) await close(before);
      }
      settings = next;
      discover();
    },
    ready: connection?.watch.ready ?? Promise.resolve(),
    stop: async () => void (await Promise.all([...open].map(close))),
  };
}

function limitsOf({ docker }: AgentSettings) {
  const { max = 0, window = '1h', backoff = '30s' } = docker?.restarts ?? {};
  return { max, windowMs: durationMs(window), backoffMs: durationMs(backoff) };
}

type ProblemsOf = (container: DiscoveredContainer) => readonly ContainerProblem[];

/** A container that restarts again and again has its problems only in between. */
const loggedAgainMs = 600_000;

/** Logs each problem once, until it has ended for ten minutes. */
function createProblemLog(logger: AgentContainersOptions['logger'], clock: Clock) {
  /** When each was last found. */
  const logged = new Map<string, number>();
  let engineProblem: string | null | undefined;
  return (connection: Connection | undefined, found: readonly DiscoveredContainer[], problemsOf: ProblemsOf) => {
    const problem = connection?.watch.problem();
    if (connection !== undefined && problem !== undefined && (problem?.message ?? null) !== engineProblem) {
      engineProblem = problem?.message ?? null;
      const { socket } = connection;
      if (problem === null) logger.info({ socket }, 'container engine connected');
      else logger.warn({ socket, reason: problem.message, remedy: problem.remedy }, 'container engine unreachable');
    }
    const now = clock.now();
    for (const one of found) {
      for (const { reason, remedy } of problemsOf(one)) {
        const key = `${one.container.id} ${reason}`;
        if (!logged.has(key)) logger.warn({ container: one.container.name, reason, remedy }, 'container is not a backend');
        logged.set(key, now);
      }
    }
    for (const [key, at] of logged) if (now - at > loggedAgainMs) logged.delete(key);
  };
}

function statusOf(
  { socket, watch, restarter }: Connection,
  found: readonly DiscoveredContainer[],
  problemsOf: ProblemsOf,
): AgentStatus['docker'] {
  const problem = watch.problem();
  const byId = new Map(found.map((one) => [one.container.id, one]));
  return {
    socket,
    problem: problem ? `${problem.message}; ${problem.remedy}` : null,
    containers: watch.list().map((container) => {
      const { id, name, state, health } = container;
      const one = byId.get(id);
      const restarts = restarter.statusOf(id);
      return {
        name,
        state,
        health,
        backends: (one?.backends ?? []).map(({ service, address, port }) => ({ service, address, port })),
        problems: one === undefined ? [] : problemsOf(one).map(({ reason, remedy }) => ({ reason, remedy })),
        restarts: mayRestart(container) ? { count: restarts.count, exhausted: restarts.isExhausted } : null,
      };
    }),
  };
}
