/** Errors that end the demo: a stable code for each cause, a message and a remedy. */
import { CodedError } from '../base/program-error.ts';

export type DemoErrorCode =
  /** An address that the demo needs is not on this machine. */
  | 'address-missing'
  /** No port was free on all the addresses. */
  | 'no-free-port'
  /** A child process ended or did not become ready. */
  | 'child-failed'
  /** No server for leases is installed. */
  | 'lease-store-missing'
  /** The overwatch rejected a request. */
  | 'rejected'
  /** The demo was stopped by a signal. */
  | 'interrupted';

export class DemoError extends CodedError<DemoErrorCode> {}

export function throwIfInterrupted(signal: AbortSignal): void {
  if (signal.aborted) throw new DemoError('interrupted', 'demo interrupted', 'run it again to see all steps');
}
