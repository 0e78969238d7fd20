/**
 * The containers of an engine as they were last seen. It inspects those that may have changed, one after another. The engine may hang for a
 * single container, so a slow inspection continues beside the others. Only the first list waits for all: a gap would deregister a server.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { type Clock, settlesWithin } from '../../../platform/clock.ts';
import { type Container, inspectedContainer, portRelayLabel } from './container.ts';
import type { EngineClient } from './engine-client.ts';
import type { EngineError } from './engine-error.ts';

export interface ContainerInventory {
  /** Containers that are not stopped, by id. */
  containers(): ReadonlyMap<string, Container>;
  /** Whether a comparison has been completed. */
  readonly isListed: () => boolean;
  /** Null: none; undefined: not known yet. */
  readonly problem: () => EngineError | null | undefined;
  /** Keeps the containers. The next comparison replaces the problem. */
  setProblem(error: EngineError): void;
  /** Inspects the container again. */
  readonly refresh: (id: string) => void;
  /** Lists and inspects all containers again. */
  readonly compare: () => void;
  /** Returns the work in progress, if any. `changed` is not called any more. */
  stop(): Promise<void> | undefined;
}

interface InspectorOptions {
  readonly engine: EngineClient;
  readonly isRelevant: (container: Pick<Container, 'labels'>) => boolean;
  /** Of the latest connection to the engine. No work starts while it is aborted. */
  readonly signal: () => AbortSignal;
}

export interface ContainerInventoryOptions extends InspectorOptions {
  readonly clock: Clock;
  /** Called when a container or the problem changed. */
  readonly changed: () => void;
  /** Called after each complete comparison. */
  readonly compared: () => void;
  /** `signal`: of the connection on which the failed work began. */
  readonly failed: (signal: AbortSignal, error: EngineError) => void;
}

/** More waiting containers are covered by one comparison. */
const waitingMax = 100;
const slowMs = 1_000;

const listed = z.array(z.object({ Id: z.string().min(1), Labels: z.record(z.string(), z.string()).nullish() }));

export function createContainerInventory(options: ContainerInventoryOptions): ContainerInventory {
  const { engine, clock, isRelevant, signal, changed, compared, failed } = options;
  let containers: ReadonlyMap<string, Container> = new Map();
  let problem: EngineError | null | undefined;
  const waiting = new Set<string>();
  /** The containers with a slow inspection, and whether each may have changed since that began. */
  const slow = new Map<string, boolean>();
  let isComparisonDue = false;
  let working: Promise<void> | undefined;
  let isStopped = false;
  let isListed = false;
  /** Of a container that the engine describes in an unknown form, in the latest comparison. */
  let invalid: EngineError | null = null;
  const inspect = createInspector(options, (error) => (invalid = error));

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
    if (isStopped || signal().aborted) return;
    const own = signal();
    working ??= update()
      .catch((error) => failed(own, error as EngineError))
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
        const found = await inspectUnlessSlow(id);
        if (found !== 'slow') replaceOne(id, found);
      }
    }
  }

  async function inspectUnlessSlow(id: string): Promise<Container | undefined | 'slow'> {
    if (slow.has(id)) slow.set(id, true);
    else {
      const inspecting = inspect(id, containers.get(id));
      if (!isListed || (await settlesWithin(clock, slowMs, inspecting))) return inspecting;
      void finishSlow(id, inspecting, signal());
    }
    return 'slow';
  }

  async function finishSlow(id: string, inspecting: Promise<Container | undefined>, own: AbortSignal): Promise<void> {
    slow.set(id, false);
    await inspecting.then(
      (found) => replaceOne(id, found),
      (error: EngineError) => (error.code === 'engine-timeout' ? replace(containers, error) : failed(own, error)),
    );
    const isOutdated = slow.get(id);
    slow.delete(id);
    if (isOutdated) refresh(id);
  }

  function replaceOne(id: string, found: Container | undefined): void {
    const next = new Map(containers);
    next.delete(id);
    if (found !== undefined) next.set(found.id, found);
    replace(next);
  }

  async function compareAll(): Promise<void> {
    isComparisonDue = false;
    invalid = null;
    waiting.clear();
    const own = signal();
    const all = await engine.request({ path: '/containers/json', signal: own }, listed);
    for (const id of slow.keys()) slow.set(id, true);
    const results = new Map<string, Container | undefined | 'slow'>();
    for (const { Id: id, Labels: labels } of all) if (isRelevant({ labels: labels ?? {} })) results.set(id, await inspectUnlessSlow(id));
    const next = new Map<string, Container>();
    for (const [id, result] of results) {
      const found = result === 'slow' ? containers.get(id) : result;
      if (found !== undefined) next.set(id, found);
    }
    // The last response may arrive after its connection was lost. It must not end the problem, nor the wait for the next connection.
    own.throwIfAborted();
    isListed = true;
    replace(next, slow.size > 0 && problem?.code === 'engine-timeout' ? problem : invalid);
    compared();
  }

  function replace(next: ReadonlyMap<string, Container>, nextProblem = problem): void {
    if (isStopped) return;
    const isSame =
      isDeepStrictEqual(next, containers) && nextProblem?.message === problem?.message && (nextProblem === null) === (problem === null);
    containers = next;
    problem = nextProblem;
    if (!isSame) changed();
  }

  return {
    containers: () => containers,
    isListed: () => isListed,
    problem: () => problem,
    setProblem: (error) => replace(containers, error),
    refresh,
    compare,
    stop() {
      isStopped = true;
      return working;
    },
  };
}

/** `before`: as it was last seen. Undefined: it has stopped, or is not relevant. */
type Inspect = (id: string, before: Container | undefined) => Promise<Container | undefined>;

/** `onInvalid`: called for a container that the engine describes in an unknown form. */
function createInspector({ engine, isRelevant, signal }: InspectorOptions, onInvalid: (error: EngineError) => void): Inspect {
  async function inspect(id: string, before: Container | undefined): Promise<Container | undefined> {
    try {
      const path = `/containers/${encodeURIComponent(id)}/json`;
      const inspected = await engine.request({ path, signal: signal() }, inspectedContainer);
      if (!isRelevant(inspected) || !['running', 'paused', 'restarting'].includes(inspected.state)) return undefined;
      const container = await withNetworkOwner(inspected);
      // The output of a failing health check may differ each time, and would be a change for every overwatch.
      const isSameFailure = before?.health === 'unhealthy' && container.health === 'unhealthy' && before.lastCheck !== null;
      return isSameFailure ? { ...container, lastCheck: before.lastCheck } : container;
    } catch (error) {
      const { status = 0, code } = error as EngineError;
      if (status === 404) return undefined;
      // A container that the engine cannot describe must not hide the others.
      if (code === 'engine-answer-invalid') onInvalid(error as EngineError);
      if (status >= 500 || code === 'engine-answer-invalid') return before;
      throw error;
    }
  }

  async function withNetworkOwner(container: Container): Promise<Container> {
    if (container.networkOwnerId === undefined) return container;
    const path = `/containers/${encodeURIComponent(container.networkOwnerId)}/json`;
    const owner = await engine.request({ path, signal: signal() }, inspectedContainer).catch((error) => {
      // A container outlives its relay, and then has no published ports.
      if ((error as EngineError).status !== 404 || !(portRelayLabel in container.labels)) throw error;
    });
    if (owner === undefined) return container;
    const { name, ports, udpPorts, isOnHostNetwork, networks } = owner;
    return { ...container, networkOwner: { name, ports, ...(udpPorts && { udpPorts }), isOnHostNetwork, networks } };
  }

  return inspect;
}
