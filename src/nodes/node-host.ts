/** The host of a node: that of every program, and the parts that only nodes load. */
import type { DnsWorkers } from '../dns/server/dns-workers.ts';
import type { HostWithLogs } from '../engine/log/log-storage.ts';
import type { Probes } from '../inputs/probes.ts';

/** Returns how the invariant is broken, in sentences. Undefined: it cannot be checked at this moment. */
type Invariant = () => Promise<readonly string[] | undefined> | readonly string[] | undefined;

export interface NodeHost extends HostWithLogs {
  readonly probes: Probes;
  /** Adds a check that is too costly for production. The simulated world repeats it. */
  readonly addInvariant: (statement: string, invariant: Invariant, options?: { readonly readsLog?: boolean }) => void;
  /** `configured`: `dns.workers`. */
  readonly startDnsWorkers: (configured: number) => Promise<DnsWorkers>;
}
