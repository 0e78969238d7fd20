/**
 * Follows the containers of an engine. Events only report that something may have changed: the container is then inspected. All containers
 * are compared after each connection, and every 30 seconds, so a missed event or an engine that hangs has no lasting effect. While the
 * engine is unreachable, the containers stay as they were last seen.
 *
 *     connecting --answer--> following --stream ends, request fails, timeout--> waiting --0.5 s, 1 s .. 30 s--> connecting
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { backoffMs } from '../../../platform/backoff.ts';
import type { Clock } from '../../../platform/clock.ts';
import { type Container, inspectedContainer } from './container.ts';
import { type EngineClient, engineLimits } from './engine-client.ts';
import { EngineError } from './engine-error.ts';

export interface ContainerWatch {
  /** Containers that are not stopped, ordered by name. */
  list(): readonly Container[];
  /** Why the engine is unreachable; null: it is reachable; undefined: not known yet. */
  problem(): EngineError | null | undefined;
  /** Inspects the container again. */
  refresh(id: string): void;
  /** Resolves after the first comparison or failure, and at the latest after ten seconds. */
  readonly ready: Promise<void>;
  /** Resolves when the last request has ended; `changed` is not called any more. */
  stop(): Promise<void>;
}

export interface ContainerWatchOptions {
  readonly engine: EngineClient;
  readonly clock: Clock;
  /** Whether the labels make the container relevant. */
  readonly isRelevant: (container: Pick<Container, 'labels'>) => boolean;
  /** Called when a container or the reachability of the engine changed. */
  readonly changed: () => void;
}

const compareIntervalMs = 30_000;
const backoff = { firstMs: 500, maxMs: 30_000 };
/** The agent reports its other backends although the engine hangs. */
const readyMaxMs = 10_000;
/** More waiting containers are covered by one comparison. */
const waitingMax = 100;

const listed = z.array(z.object({ Id: z.string().min(1), Labels: z.record(z.string(), z.string()).nullish() }));
const engineEvent = z.object({
  Type: z.string().optional(),
  Action: z.string().optional(),
  Actor: z.object({ ID: z.string().optional(), Attributes: z.record(z.string(), z.string()).nullish() }).optional(),
});

/** Connects immediately. */
export function watchContainers({ engine, clock, isRelevant, changed }: ContainerWatchOptions): ContainerWatch {
  let containers: ReadonlyMap<string, Container> = new Map();
  let problem: EngineError | null | undefined;
  const waiting = new Set<string>();
  let isComparisonDue = false;
  let working: Promise<void> | undefined;
  let following: Promise<void> = Promise.resolve();
  let connection = new AbortController();
  let retries = 0;
  let cancelTimer = () => {};
  let isStopped = false;
  /** Of a container that the engine describes in an unknown form, in the latest comparison. */
  let invalid: EngineError | null = null;
  let becameReady = () => {};
  const ready = new Promise<void>((resolve) => {
    becameReady = resolve;
  });
  const cancelReadyTimer = clock.schedule(clock.now() + readyMaxMs, becameReady);

  function connect(): void {
    connection = new AbortController();
    following = follow(connection);
  }

  async function follow(own: AbortController): Promise<void> {
    const query = { filters: JSON.stringify({ type: ['container', 'network'] }) };
    const request = { path: '/events', query, signal: own.signal, timeoutMs: engineLimits.timeoutMs };
    try {
      // The comparison starts after the stream, so nothing happens unnoticed between them.
      for await (const event of engine.lines(request, engineEvent, compare)) receive(event);
      const remedy = 'wait for the engine to start again, or check its log';
      throw new EngineError('engine-connection-lost', `the container engine at ${engine.socket} closed the connection`, remedy);
    } catch (error) {
      fail(own, error as EngineError);
    }
  }

  function receive({ Type: type, Action: action = '', Actor: actor }: z.output<typeof engineEvent>): void {
    // Health checks run in containers, and cause most events.
    if (action.startsWith('exec_')) return;
    const id = type === 'network' ? actor?.Attributes?.container : actor?.ID;
    if (id === undefined) return;
    refresh(id);
    // Containers in its network have its addresses and ports.
    for (const [other, { networkOwnerId }] of containers) if (networkOwnerId === id) refresh(other);
  }

  function refresh(id: string): void {
    waiting.add(id);
    if (waiting.size > waitingMax) isComparisonDue = true;
    work();
  }

  function compare(): void {
    isComparisonDue = true;
    work();
  }

  function work(): void {
    if (isStopped || connection.signal.aborted) return;
    const own = connection;
    working ??= update()
      .catch((error) => fail(own, error as EngineError))
      .finally(() => {
        working = undefined;
        if (waiting.size > 0 || isComparisonDue) work();
      });
  }

  async function update(): Promise<void> {
    while (waiting.size > 0 || isComparisonDue) {
      if (isComparisonDue) await compareAll();
      for (const id of waiting) {
        waiting.delete(id);
        const found = await inspect(id);
        const next = new Map(containers);
        next.delete(id);
        if (found !== undefined) next.set(found.id, found);
        replace(next);
      }
    }
  }

  async function compareAll(): Promise<void> {
    isComparisonDue = false;
    invalid = null;
    waiting.clear();
    const all = await engine.request({ path: '/containers/json', signal: connection.signal }, listed);
    const next = new Map<string, Container>();
    for (const { Id: id, Labels: labels } of all) {
      const found = isRelevant({ labels: labels ?? {} }) ? await inspect(id) : undefined;
      if (found !== undefined) next.set(id, found);
    }
    replace(next, invalid);
    cancelTimer();
    cancelTimer = clock.schedule(clock.now() + compareIntervalMs, () => {
      // An engine that accepts connections and soon closes them is not contacted twice a second for ever.
      retries = 0;
      compare();
    });
    becameReady();
  }

  /** Undefined: it has stopped, or is not relevant. */
  async function inspect(id: string): Promise<Container | undefined> {
    const before = containers.get(id);
    try {
      const path = `/containers/${encodeURIComponent(id)}/json`;
      const inspected = await engine.request({ path, signal: connection.signal }, inspectedContainer);
      if (!isRelevant(inspected) || !['running', 'paused', 'restarting'].includes(inspected.state)) return undefined;
      const container = await withNetworkOwner(inspected);
      // The output of a failing health check may differ each time, and would be a change for every overwatch.
      const isSameFailure = before?.health === 'unhealthy' && container.health === 'unhealthy' && before.lastCheck !== null;
      return isSameFailure ? { ...container, lastCheck: before.lastCheck } : container;
    } catch (error) {
      const { status = 0, code } = error as EngineError;
      if (status === 404) return undefined;
      // A container that the engine cannot describe must not hide the others.
      if (code === 'engine-answer-invalid') invalid = error as EngineError;
      if (status >= 500 || code === 'engine-answer-invalid') return before;
      throw error;
    }
  }

  async function withNetworkOwner(container: Container): Promise<Container> {
    if (container.networkOwnerId === undefined) return container;
    const path = `/containers/${encodeURIComponent(container.networkOwnerId)}/json`;
    const { name, ports, udpPorts, isOnHostNetwork, networks } = await engine.request(
      { path, signal: connection.signal },
      inspectedContainer,
    );
    return { ...container, networkOwner: { name, ports, ...(udpPorts && { udpPorts }), isOnHostNetwork, networks } };
  }

  function replace(next: ReadonlyMap<string, Container>, nextProblem = problem): void {
    if (isStopped) return;
    const isSame =
      isDeepStrictEqual(next, containers) && nextProblem?.message === problem?.message && (nextProblem === null) === (problem === null);
    containers = next;
    problem = nextProblem;
    if (!isSame) changed();
  }

  /** Ends the connection, and connects again later. */
  function fail(own: AbortController, error: EngineError): void {
    if (isStopped || own.signal.aborted) return;
    own.abort();
    replace(containers, error);
    becameReady();
    cancelTimer();
    cancelTimer = clock.schedule(clock.now() + backoffMs(backoff, retries++), connect);
  }

  connect();
  return {
    list: () => [...containers.values()].sort((one, other) => one.name.localeCompare(other.name, 'en')),
    problem: () => problem,
    refresh,
    ready,
    async stop() {
      isStopped = true;
      cancelTimer();
      cancelReadyTimer();
      connection.abort();
      await Promise.all([following, working]);
    },
  };
}
