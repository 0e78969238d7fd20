/** What the run of the constellation demo reports while it runs. */
import type { DemoErrorCode } from '../demo-error.ts';
import type { HostName } from './hosts.ts';
import type { FailoverSummary, TimedSituation } from './summary.ts';

/** What was found on this machine. */
export interface Programs {
  readonly leaseStore: string;
  readonly proxy: string;
  /** null: none, so no records are published. */
  readonly nameserver: string | null;
  /** Whether each host has a network of its own, or only an address on loopback. */
  readonly hasNetworks: boolean;
}

export type ConstellationEvent =
  | { readonly kind: 'step'; readonly action: string }
  /** `missing`: the result that was not observed; null: the step is complete. */
  | { readonly kind: 'step-ended'; readonly missing: string | null }
  | { readonly kind: 'started'; readonly programs: Programs }
  | { readonly kind: 'killed'; readonly host: HostName }
  | { readonly kind: 'situation'; readonly situation: TimedSituation };

export type ConstellationMessage =
  | ConstellationEvent
  | { readonly kind: 'ended'; readonly summary: ConstellationSummary }
  /** A `DemoError`. */
  | { readonly kind: 'failed'; readonly code: DemoErrorCode; readonly message: string; readonly remedy: string };

export interface ConstellationSummary {
  /** A remaining host leads, and all requests succeed without the killed host. */
  readonly ok: boolean;
  /** The missing result; null: it is complete. */
  readonly missing: string | null;
  readonly programs: Programs;
  /** null: the hosts were not ready, so none was killed. */
  readonly failover: FailoverSummary | null;
}
