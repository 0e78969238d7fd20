/** Common types and limits of all health checks. A check never throws: every failure is a result. */

import type { DataOf } from '../../events/event.ts';
import type { Parts, RequestSettings } from '../../projections/health/check-settings.ts';

/** All settings of one check, with defaults applied. `monitorTarget` builds those of a monitor. */
export interface CheckTarget extends Omit<RequestSettings, 'parts' | 'warpContainer' | 'traceUrl'> {
  /** IP address, IPv4 or IPv6 without brackets. For a monitor also a name. */
  readonly address: string;
  /** Whether `address` may be a name. Default: for a monitor. */
  readonly resolvesName?: boolean;
  /** 0 for icmp. */
  readonly port: number;
  /** Present for several checks only, which run instead of this one: `combined-check.ts`. */
  readonly parts?: Parts<CheckTarget>;
  /** For type `tcp` only: the server must keep the connection open for this time, or send a byte. */
  readonly holdMs?: number;
  /** With TLS: so many checks in a row may resume a session (`tls-resumption.ts`). */
  readonly resumptionsMax?: number;
  /** Set for one run: the session to offer, or null. The result then contains the next one. */
  readonly offeredSession?: string | null;
  /** With TLS: whether the result of a full handshake contains `certificate`. */
  readonly reportsCertificate?: true;
  /** Present for type `warp` only. */
  readonly warp?: WarpTarget;
  /** Present for monitors only. Without it, no name is resolved, no redirect followed, and the body read only if a condition requires it. */
  readonly monitor?: MonitorTarget;
}

export interface WarpTarget {
  /** Name or id of the gateway container. */
  readonly container: string;
  readonly traceUrl: string;
  /** Socket of the container engine. */
  readonly socket: string;
}

export interface MonitorTarget {
  /** Request body. */
  readonly body?: string;
  /** Maximum number of redirects that are followed. 0: a redirect is a response like any other. */
  readonly redirects: number;
  /** Whether the body is read only as far as the conditions need it. */
  readonly endsEarly?: boolean;
  /** Whether the result contains headers and the first 64 KiB of the body. */
  readonly includesResponse: boolean;
  /** Whether it contains the headers in any case, without secrets. */
  readonly includesHeaders?: boolean;
}

/** Result of a check: the data of `validation.recorded` without the backend. */
export interface CheckResult {
  readonly ok: boolean;
  /** HTTP status; null if there was no response. */
  readonly status: number | null;
  /** Reason of the failure, as a short sentence; null on success. */
  readonly error: string | null;
  /** Whole microseconds of each phase; null if it was not reached. A failed phase contains the time until the failure. */
  readonly dnsUs: number | null;
  readonly connectUs: number | null;
  readonly tlsUs: number | null;
  readonly firstByteUs: number | null;
  /** Sum of the phases, plus reading the body if a condition requires it. */
  readonly totalUs: number;
}

export interface Measured extends CheckResult {
  /** The process was stalled for much of the timeout, so the failure may not be the server's. */
  readonly isStalled?: boolean;
  /** Of several checks: this machine lacked a resource for a part that decides. */
  readonly lacksResources?: true;
  /** Of several checks: the `error` of each. */
  readonly partErrors?: readonly (string | null)[];
  /** The check started so much later than it was requested, because its thread was busy or failed. Short waits are left out. */
  readonly waitedMs?: number;
  /** Set with `waitedMs` if a thread hung or crashed meanwhile. */
  readonly hasThreadFailed?: true;
  /** Only if the target has `offeredSession`. It contains keys, and must not be recorded. */
  readonly session?: TlsSession;
  /** Only if the target has `reportsCertificate`. */
  readonly certificate?: SeenCertificate;
}

/** Of the path from a server to its authority, the certificate that expires first. */
export interface SeenCertificate {
  readonly name: string;
  readonly from: number;
  readonly until: number;
}

export interface TlsSession {
  /** As Latin-1. */
  readonly bytes: string;
  /** Whether the connection was resumed, and therefore showed no certificate. */
  readonly isResumed: boolean;
}

/** Everything that a check finds out: the data of `monitor.checked` without monitor, times and lease. */
export type FullResult = Measured & Omit<DataOf<'monitor.checked'>, 'monitor' | 'scheduledAt' | 'startedAt' | 'token'>;

/** The part that `validation.recorded` has. */
export function resultOf({ ok, status, error, dnsUs, connectUs, tlsUs, firstByteUs, totalUs }: CheckResult): CheckResult {
  return { ok, status, error, dnsUs, connectUs, tlsUs, firstByteUs, totalUs };
}

/** Runs one check. `signal` aborts it, which counts as a failure. The signal is used again: a check removes its listeners when it ends. */
export type Check = (target: CheckTarget, signal: AbortSignal) => Promise<FullResult>;

/** A connection that a successful check has left open. It has one check at a time, and a failure closes it. */
export interface KeptConnection {
  /** Repeats the check, with a quarter of its timeout. Undefined: the connection was closed meanwhile. */
  check(signal: AbortSignal): Promise<FullResult | undefined>;
  close(): void;
}

/** Runs one HTTPS check with a full handshake, and keeps its connection if that is possible. */
export type KeepingCheck = (
  target: CheckTarget,
  signal: AbortSignal,
) => Promise<{ readonly result: FullResult; readonly connection?: KeptConnection }>;

/** All limits of health checks (I9). They bound the cost of any response that a server can send. */
export const checkLimits = {
  /** Size of status line and headers; a longer response fails the check. */
  headerBytesMax: 65_536,
  /** Informational responses (1xx) before the final one, and the bytes of everything before it; more of them fail the check. */
  informationalMax: 16,
  bytesBeforeResponseMax: 131_072,
  /** Bytes of the body that a result contains. */
  bodyBytesMax: 65_536,
  /** Bytes of the body that are kept for patterns and JSON, and the time for each such condition. */
  keptBytesMax: 1_048_576,
  conditionMsMax: 500,
  /** Size of the body at which a check stops reading and searching. That alone is no failure: a large file is no outage. */
  transferBytesMax: 10_485_760,
  /** Size of the body of a redirect at which the rest is not read. */
  redirectBytesMax: 65_536,
  /** Size of a reply of a proxy, or of one before STARTTLS. */
  replyBytesMax: 16_384,
  /** Addresses of a name that are tried. */
  addressesMax: 8,
  /** Bytes that are read and discarded after the result is known, so that the connection closes without a reset; and the time for it. */
  restBytesMax: 1_048_576,
  restMsMax: 250,
  /** Length of a failure reason, as `validation.recorded` allows it. */
  errorCharactersMax: 200,
  /** Length of the expected text in a failure reason. */
  quotedCharactersMax: 60,
  /** Maximum delay of `setTimeout`. */
  timeoutMsMax: 2 ** 31 - 1,
} as const;
