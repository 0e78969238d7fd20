/** The connections of one address and port, as an agent measures and reports them. They are never recorded in the log. */

/** `stale`: the latest measurement is incomplete, and the next one may work. */
export const measurementStates = ['measured', 'not_visible', 'unsupported', 'stale'] as const;

export const connectionNetworksMax = 8;

export interface ConnectionCounts {
  /** Connections of clients since `countingSince`. */
  readonly newTotal: number;
  readonly countingSince: number;
  /** Since the previous measurement. */
  readonly newPerSecond: number;
  /** Time before the measurement without a new connection, and without a gap. */
  readonly quietMs: number;
  readonly open: number;
  /** Whether a check of an overwatch has appeared, which shows that traffic from outside is not redirected. */
  readonly isConfirmed: boolean;
  /** `new`: in the last one to two minutes. */
  readonly networks: readonly { readonly network: string; readonly new: number; readonly open: number }[];
}

export interface Measurement {
  readonly address: string;
  readonly port: number;
  readonly state: (typeof measurementStates)[number];
  /** With the remedy; null: measured. */
  readonly reason: string | null;
  /** By the clock of the agent. */
  readonly at: number;
  /** Null: not measured. */
  readonly counts: ConnectionCounts | null;
}
