/** A process on the simulated network. */
import type { Time } from '../../../platform/host/time.ts';
import type { Lifetime } from '../lifetime.ts';
import type { Connections } from './connections.ts';
import type { Links } from './links.ts';
import type { Names } from './names.ts';
import type { SimulatedSocket } from './socket.ts';
import type { Station } from './station.ts';
import type { Certificates } from './tls.ts';

/** What the sockets of one process use. */
export interface ProcessOnNetwork {
  readonly lifetime: Lifetime;
  readonly time: Time;
  /** Those that are open. */
  readonly sockets: Set<SimulatedSocket>;
  readonly station: Station;
  readonly links: Links;
  readonly connections: Connections;
  readonly certificates: Certificates;
  readonly names: Names;
}
