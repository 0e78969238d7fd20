/** Decides when changed claims are sent: at once, except before the links have started, and while a new service waits for its enrollment. */

import type { Claims } from '../../../cluster/identity/agent-messages.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { AgentReport } from './agent-report.ts';

export interface ClaimPublisher {
  /** Sends the current claims, and later each change. */
  start(send: (claims: Claims) => void): void;
  /** Call it when the report may have changed. */
  readonly publish: () => void;
  /** Holds changes back until `endWait`, at most for two seconds. */
  waitForEnrollment(): void;
  endWait(): void;
  /** Cancels the timer of a wait. */
  stop(): void;
}

/** Longest wait of claims about a new service for an enrollment. */
const enrollmentWaitMs = 2_000;

/** `onSent` is called after each change that was sent. */
export function createClaimPublisher(
  clock: Clock,
  report: () => Pick<AgentReport, 'claims' | 'badSignals'>,
  onSent: () => void,
): ClaimPublisher {
  let send: ((claims: Claims) => void) | undefined;
  let published = '';
  /** Set while claims about a new service wait for its enrollment. */
  let cancelWait: (() => void) | undefined;

  function publish(): void {
    if (send === undefined || cancelWait !== undefined) return;
    const claims = report().claims();
    // Every message contains the signals; only a change between good and bad triggers a message.
    const current = JSON.stringify([claims, [...report().badSignals()]]);
    if (current === published) return;
    published = current;
    send(claims);
    onSent();
  }

  function endWait(): void {
    cancelWait?.();
    cancelWait = undefined;
    publish();
  }

  return {
    start(sendClaims) {
      send = sendClaims;
      publish();
    },
    publish,
    waitForEnrollment() {
      cancelWait?.();
      cancelWait = clock.schedule(clock.now() + enrollmentWaitMs, endWait);
    },
    endWait,
    stop: () => cancelWait?.(),
  };
}
