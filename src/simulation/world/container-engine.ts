/**
 * The container engine of a simulated machine: a process that serves `engine-api.ts` at the socket of Docker. Each container is a server of
 * `servers.ts` at a fixed port, and has a health check. Containers outlive the process, as with `live-restore`.
 *
 *     the container     then                                        its state
 *     any               it is stopped                               stopped
 *     stopped           it starts                                   starting
 *     is not stopped    it is replaced, or the machine boots        starting
 *     is not stopped    a health check passes                       healthy
 *     healthy           three health checks fail                    unhealthy
 */
import { createServer } from 'node:http';
import { defaultEngineSocket } from '../../base/values/engine-address.ts';
import { joinHostPort } from '../../base/values/host-port.ts';
import { createEngineApi, type EngineApi, type EngineContainer } from './engine-api.ts';
import type { Machine } from './machine.ts';
import type { SimulatedProcess } from './process.ts';
import type { Endpoint, ServiceEndpoint } from './servers.ts';
import { stallProcess } from './stall-process.ts';
import type { World } from './world.ts';

type State = 'stopped' | 'starting' | 'healthy' | 'unhealthy';

/** Times are true times. */
export interface ContainerStatus {
  readonly state: State;
  readonly since: number;
  readonly engine: { readonly isRunning: boolean; readonly since: number };
}

/** Faults may overlap. Each returns the function that ends it. */
export interface ContainerEngine {
  /** Starts the process, unless it runs, is interrupted, or the machine is off. */
  start(): void;
  /** Ends the process. */
  interrupt(): () => void;
  /** The present process hangs or is slow. It counts as not running. */
  stall(delayMs?: number): () => void;
  stopContainer(server: Endpoint): () => void;
  /** As `docker compose up` with a new image. The successor has the same port, and refuses connections until the fault ends. */
  replaceContainer(server: Endpoint): () => void;
  /** Undefined: the server is no container of this engine. */
  statusOf(server: Endpoint): ContainerStatus | undefined;
}

interface Container {
  readonly server: Endpoint;
  readonly name: string;
  readonly services: readonly string[];
  generation: number;
  state: State;
  since: number;
  stops: number;
  failures: number;
}

const healthCheck = { intervalMs: 5_000, timeoutMs: 2_000, retries: 3 } as const;

const keyOf = ({ address, port }: Endpoint): string => joinHostPort(address, port);
const idOf = ({ name, generation }: Container): string => `${name}-${generation}`;

/** Backends with the same address and port are one container. All are healthy at first. */
export function createContainerEngine(
  { servers, now, scheduler }: World,
  machine: Machine,
  backends: readonly ServiceEndpoint[],
): ContainerEngine {
  const containers = containersOf(backends, now());
  const containerAt = (server: Endpoint): Container => containers.get(keyOf(server)) as Container;
  let running: { readonly child: SimulatedProcess; readonly api: EngineApi } | undefined;
  let since = now();
  let interruptions = 0;
  let stalls = 0;
  let hasLostPower = false;
  const isRunning = (): boolean => running !== undefined && stalls === 0;

  function change(container: Container, state: State, action: string): void {
    Object.assign(container, { state, since: now(), failures: 0 });
    const notify = running?.api.notify.bind(undefined, action, idOf(container)) ?? (() => {});
    if (stalls === 0) notify();
    else running?.child.lifetime.after(0, notify);
  }

  function checkHealth(container: Container): void {
    if (container.state === 'stopped') return;
    const { status, afterMs } = servers.respond(container.server, now());
    container.failures = status === 200 && afterMs < healthCheck.timeoutMs ? 0 : container.failures + 1;
    if (container.failures === 0 && container.state !== 'healthy') change(container, 'healthy', 'health_status: healthy');
    if (container.failures === healthCheck.retries && container.state === 'healthy')
      change(container, 'unhealthy', 'health_status: unhealthy');
  }

  function start(): void {
    if (running !== undefined || interruptions > 0 || !machine.isOn()) return;
    for (const container of containers.values()) if (hasLostPower && container.stops === 0) change(container, 'starting', 'start');
    const api = createEngineApi(() => Array.from(containers.values(), described));
    const child = machine.start(async ({ network, time }) => {
      network.adopt(createServer(api.respond), 'engine').listen({ path: defaultEngineSocket });
      for (;;) {
        await new Promise<void>((later) => time.setTimeout(later, healthCheck.intervalMs));
        for (const container of containers.values()) checkHealth(container);
      }
    });
    [running, since] = [{ child, api }, stalls > 0 ? since : now()];
    child.lifetime.onEnd((ending) => {
      [running, since, hasLostPower] = [undefined, stalls > 0 ? since : now(), ending === 'power-loss'];
    });
  }

  return {
    start,
    interrupt() {
      interruptions += 1;
      running?.child.kill();
      return () => {
        interruptions -= 1;
        start();
      };
    },
    stall(delayMs) {
      const resume = stallProcess(scheduler, running?.child, delayMs);
      if (isRunning()) since = now();
      stalls += 1;
      return () => {
        resume();
        stalls -= 1;
        if (isRunning()) since = now();
      };
    },
    stopContainer(server) {
      const container = containerAt(server);
      const listen = servers.disturb([server], { kind: 'down' });
      container.stops += 1;
      change(container, 'stopped', 'die');
      return () => {
        listen();
        container.stops -= 1;
        if (container.stops === 0) change(container, 'starting', 'start');
      };
    },
    replaceContainer(server) {
      const container = containerAt(server);
      change(container, 'stopped', 'destroy');
      container.generation += 1;
      if (container.stops === 0) change(container, 'starting', 'start');
      return servers.disturb([server], { kind: 'down' });
    },
    statusOf(server) {
      const container = containers.get(keyOf(server));
      return container && { state: container.state, since: container.since, engine: { isRunning: isRunning(), since } };
    },
  };
}

function containersOf(backends: readonly ServiceEndpoint[], since: number): ReadonlyMap<string, Container> {
  return new Map(
    Array.from(
      Map.groupBy(backends, (backend) => keyOf(backend)),
      ([key, own], index) => {
        const fixed = { server: own[0] as Endpoint, name: `app-${index + 1}`, services: own.map(({ service }) => service) };
        return [key, { ...fixed, generation: 1, state: 'healthy', since, stops: 0, failures: 0 }];
      },
    ),
  );
}

function described(container: Container): EngineContainer {
  const { name, services, state, server } = container;
  return {
    id: idOf(container),
    name,
    labels: { 'opengslb.service': services.join() },
    ...(state === 'stopped' ? { state: 'exited' } : { state: 'running', health: state }),
    binding: { HostIp: server.address, HostPort: String(server.port) },
  };
}
