/** The part of a host that examines servers and connections. The simulated world answers from its own servers instead. */
import { type OpenSocketWatch, openTcpInfo, selectSocketWatch } from '../native/select-tcp-info.ts';
import type { TcpInfo, TcpInfoOptions } from '../native/tcp-info.ts';
import type { Check } from './health/check.ts';
import { createChecks } from './health/checks/check-kinds.ts';
import { type CheckConnection, subscribeToCheckConnections } from './health/connection/check-connections.ts';
import type { TlsContexts } from './health/connection/tls-contexts.ts';
import { createThreadedChecks, type ThreadedChecks, type ThreadedChecksOptions } from './health/threaded/threaded-checks.ts';

export interface Probes {
  /** Health checks that run in the calling thread. Without `tlsContexts`, the TLS files are read anew. */
  readonly checks: (tlsContexts?: TlsContexts) => Check;
  /** Health checks of many servers. */
  readonly threadedChecks: (options: ThreadedChecksOptions) => ThreadedChecks;
  /** Calls the listener with each connection that a check opens. Returns a function that ends the subscription. */
  readonly onCheckConnection: (listener: (connection: CheckConnection) => void) => () => void;
  /** The round-trip times of the connections of clients. */
  readonly tcpInfo: (options: TcpInfoOptions) => Promise<TcpInfo>;
  /** The open connections of backends. */
  readonly socketWatch: () => Promise<OpenSocketWatch>;
}

export const machineProbes: Probes = {
  checks: createChecks,
  threadedChecks: createThreadedChecks,
  onCheckConnection: subscribeToCheckConnections,
  tcpInfo: openTcpInfo,
  socketWatch: selectSocketWatch,
};
