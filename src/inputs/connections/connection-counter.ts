/**
 * Measures the connections of all backends of an agent. It polls each address and port every ten seconds, and every second while it
 * drains. A measurement describes the moment of its poll, and is complete after the checkers had time to announce their connections.
 *
 *     condition                                                        state
 *     the system cannot list sockets, or counting is disabled          unsupported
 *     the poll failed, or sockets were missed                          stale
 *     a UDP socket has the address and port                            not_visible
 *     no TCP listener has them                                         not_visible
 *     an announced check did not appear                                not_visible
 *     no check and no connection to the address has appeared yet       stale
 *     otherwise                                                        measured
 *
 * Every state but `measured` is a gap, which ends the quiet time.
 */

import type { Measurement } from '../../events/agents/connections.ts';
import type { OpenSocketWatch } from '../../native/select-tcp-info.ts';
import type { AddressWords, SocketProblem, SocketWatch, WatchedSocket } from '../../native/socket-watch.ts';
import type { Clock } from '../../platform/clock.ts';
import { type Endpoint, endpointText } from '../../projections/servers/endpoint.ts';
import { addressWordsOf, isSameAddress, isUnspecified, networkMatcher, receivesAt } from './client-networks.ts';
import { counterLimits } from './counter-limits.ts';
import { createEndpointCounter, type EndpointCounter } from './endpoint-counter.ts';

export const pollIntervals = { drainingMs: 1_000, otherMs: 10_000 } as const;
/** Connections in memory for all backends (I9). */
const connectionsMax = 500_000;

export interface CountedEndpoint extends Endpoint {
  readonly isDraining: boolean;
}

export interface ConnectionCounterOptions {
  readonly clock: Clock;
  readonly openWatch: OpenSocketWatch;
  /** Called every second. An endpoint may be listed several times. */
  readonly endpoints: () => readonly CountedEndpoint[];
  /** Called every second; the same list as long as nothing changes. */
  readonly ignoredNetworks: () => readonly string[];
  readonly measured: (measurements: readonly Measurement[]) => void;
}

export interface ConnectionCounter {
  /** A check has connected from this port. */
  announce(checker: string, endpoint: Endpoint, sourcePort: number): void;
  latest(endpoint: Endpoint): (EndpointCounter['excluded'] & { readonly measurement: Measurement }) | undefined;
  stop(): void;
}

interface Watched extends Endpoint {
  readonly words: AddressWords;
  readonly counter: EndpointCounter;
  /** The narrowest listener of the last poll, and of the running one. */
  listener: Listener;
  foundListener: Listener;
  hasListened: boolean;
  hasSeenAddress: boolean;
  polledAt: number;
  measurement: Measurement;
}

type Listener = 'own' | 'wildcard' | 'none';
type Problem = Pick<Measurement, 'state' | 'reason'>;

const tooMany: SocketProblem = {
  state: 'degraded',
  reason: `more than ${connectionsMax} connections`,
  remedy: 'wait until fewer are open',
};

export function startConnectionCounter(options: ConnectionCounterOptions): ConnectionCounter {
  const { clock, openWatch, measured } = options;
  let watched = new Map<string, Watched>();
  let byPort: ReadonlyMap<number, readonly Watched[]> = new Map();
  let watch: SocketWatch | SocketProblem | undefined;
  let ignored = { networks: [] as readonly string[], matches: networkMatcher([]) };
  let udp = { at: -Infinity, listeners: [] as Awaited<ReturnType<SocketWatch['udpListeners']>> };
  let [size, isFull, isStopped] = [0, false, false];
  /** Polls that wait for announcements. */
  const waiting: { readonly dueAt: number; readonly at: number; readonly problems: Map<Watched, Problem | undefined> }[] = [];
  let cancel = () => {};

  /** A connection to an address of no backend counts for those behind a wildcard listener: NAT may have replaced the address. */
  function found(socket: WatchedSocket): void {
    const ofPort = byPort.get(socket.localPort) ?? [];
    const own = ofPort.find(({ words }) => isSameAddress(words, socket.local));
    if (socket.state === 'listening') {
      for (const each of ofPort) if (each.foundListener === 'none' && receivesAt(socket.local, each.words)) each.foundListener = 'wildcard';
      if (own !== undefined) own.foundListener = 'own';
      return;
    }
    // A destroyed listener. A connection that the server has aborted keeps only its remote address, without the port.
    if (isUnspecified(socket.remote)) return;
    if (own !== undefined) own.hasSeenAddress = true;
    for (const { counter } of own === undefined ? ofPort.filter(({ listener }) => listener !== 'own') : [own]) {
      const before = counter.size();
      if (size >= connectionsMax && !counter.has(socket.id)) isFull = true;
      else counter.add(socket, ignored.matches(socket.remote), clock.now());
      size += counter.size() - before;
    }
  }

  /** Returns the endpoints that drain. */
  function update(now: number): ReadonlySet<Watched> {
    const networks = options.ignoredNetworks();
    if (networks !== ignored.networks) ignored = { networks, matches: networkMatcher(networks) };
    const [before, portsBefore] = [watched, byPort];
    const draining = new Set<Watched>();
    watched = new Map();
    for (const endpoint of options.endpoints()) {
      const key = endpointText(endpoint.address, endpoint.port);
      const each = watched.get(key) ?? before.get(key) ?? watchedOf(endpoint, now);
      watched.set(key, each);
      if (endpoint.isDraining) draining.add(each);
    }
    byPort = Map.groupBy(watched.values(), ({ port }) => port);
    const ports = [...byPort.keys()];
    if (ports.some((port) => !portsBefore.has(port))) {
      if (watch === undefined) watch = openWatch(ports, found);
      else if ('poll' in watch) watch.setPorts(ports);
    }
    return draining;
  }

  async function read(ports: readonly number[], now: number): Promise<SocketProblem | undefined> {
    if (watch === undefined || !('poll' in watch)) return watch;
    const problem = await watch.poll(ports);
    if (udp.at + pollIntervals.otherMs <= now) udp = { at: now, listeners: await watch.udpListeners() };
    return problem ?? (isFull ? tooMany : undefined);
  }

  async function poll(ports: readonly number[], at: number): Promise<void> {
    const polled = ports.flatMap((port) => byPort.get(port) ?? []);
    for (const each of polled) each.foundListener = 'none';
    const problem = await read(ports, at);
    isFull = false;
    // Lost announcements of the kernel may be about any port.
    if (problem !== undefined) for (const { counter } of watched.values()) counter.lost(clock.now());
    const problems = new Map<Watched, Problem | undefined>();
    for (const each of polled) {
      each.polledAt = at;
      if (problem === undefined || problem === tooMany) {
        each.listener = each.foundListener;
        each.hasListened ||= each.listener !== 'none';
        each.counter.polled(at);
      }
      const hasUdp = udp.listeners.some(({ local, localPort }) => localPort === each.port && receivesAt(local, each.words));
      problems.set(each, problemOf(each, problem, hasUdp));
      if (problems.get(each) !== undefined) each.counter.gap(clock.now());
    }
    waiting.push({ dueAt: clock.now() + counterLimits.graceMs, at, problems });
  }

  function complete(now: number): void {
    size = 0;
    for (const { counter } of watched.values()) {
      counter.settle(now);
      size += counter.size();
    }
    while (waiting[0] !== undefined && waiting[0].dueAt <= now) {
      const { at, problems } = waiting.shift() as (typeof waiting)[number];
      for (const [each, problem] of problems) {
        const { address, port } = each;
        const counts = each.counter.counts(at);
        each.measurement = { address, port, at, ...(problem ? { ...problem, counts: null } : { state: 'measured', reason: null, counts }) };
      }
      measured([...problems.keys()].map(({ measurement }) => measurement));
    }
  }

  async function tick(): Promise<void> {
    const now = clock.now();
    const draining = update(now);
    // Until the first check of an overwatch appears, so that a start does not take ten seconds longer.
    const isStarting = ({ counter }: Watched) => !counter.isConfirmed() && now < counter.since + startMs;
    // All slow ones together.
    const isSlowDue = [...watched.values()].some(({ polledAt }) => polledAt + pollIntervals.otherMs <= now);
    const due = [...watched.values()].filter((each) => isSlowDue || draining.has(each) || isStarting(each));
    if (due.length > 0) await poll([...new Set(due.map(({ port }) => port))], now);
    if (isStopped) return;
    complete(clock.now());
    cancel = clock.schedule(clock.now() + pollIntervals.drainingMs, () => void tick());
  }
  void tick();

  const get = ({ address, port }: Endpoint) => watched.get(endpointText(address, port));
  return {
    announce: (checker, endpoint, sourcePort) => get(endpoint)?.counter.announce(checker, sourcePort, clock.now()),
    latest(endpoint) {
      const each = get(endpoint);
      return each && { ...each.counter.excluded, measurement: each.measurement };
    },
    stop() {
      isStopped = true;
      cancel();
      if (watch !== undefined && 'poll' in watch) watch.close();
    },
  };
}

const startMs = 30_000;

function watchedOf({ address, port }: Endpoint, now: number): Watched {
  return {
    address,
    port,
    words: addressWordsOf(address),
    counter: createEndpointCounter(now),
    listener: 'none',
    foundListener: 'none',
    hasListened: false,
    hasSeenAddress: false,
    polledAt: -Infinity,
    measurement: { address, port, state: 'stale', reason: 'the first measurement is not complete yet', at: now, counts: null },
  };
}

const inNamespace = 'run the agent in the network namespace of the application';

function problemOf(each: Watched, problem: SocketProblem | undefined, hasUdp: boolean): Problem | undefined {
  const endpoint = endpointText(each.address, each.port);
  const notVisible = (reason: string): Problem => ({ state: 'not_visible', reason });
  if (problem !== undefined)
    return { state: problem.state === 'degraded' ? 'stale' : 'unsupported', reason: `${problem.reason}; ${problem.remedy}` };
  if (hasUdp)
    return notVisible(`${endpoint} receives UDP, such as DNS or HTTP/3, which has no connections; use the metrics of the application`);
  if (each.listener === 'none' && each.hasListened)
    return notVisible(
      `the application has stopped listening on ${endpoint}, and may still serve open connections; if it is shutting down, wait until its process has ended, otherwise start it again`,
    );
  if (each.listener === 'none')
    return notVisible(`nothing listens on ${endpoint} where the agent runs; start the application, or ${inNamespace}`);
  const checker = each.counter.missingChecker();
  if (checker !== undefined) {
    const nat = 'If NAT only changes the source ports of the checker, add its address to agent.connections.ignored_networks';
    return notVisible(
      `a check by ${checker} reached ${endpoint}, but no socket here, as with a published port of a container; ${inNamespace}. ${nat}`,
    );
  }
  if (!each.hasSeenAddress && !each.counter.hasSeenCheck())
    return { state: 'stale', reason: `no connection to ${endpoint} has appeared yet; wait for its next TCP or HTTP check` };
  return undefined;
}
