/**
 * Runs the sample of a trial (`commands/trial/trial.ts`), each check once, with the code and the secrets of scheduled checks. A check has
 * no result if it is still waiting or running at the end, or if this machine lacks a resource.
 */

import { isCrowded, trialLimits } from '../../../commands/trial/trial.ts';
import type { TryChecks } from '../../../engine/tried-commands.ts';
import { hasWaited, isOfStatus } from '../../../events/health/check-errors.ts';
import type { Host } from '../../../platform/host/host.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { NameChecks } from '../../../projections/state.ts';
import type { ActiveSecrets } from '../../configuration/reload/reload.ts';
import { replacePathSecrets } from '../../secrets/text-secrets.ts';
import { type Check, type CheckResult, type CheckTarget, type FullResult, resultOf } from '../check.ts';
import { ranWithoutResources, runCheck } from '../checks/combined-check.ts';
import { discardedMax, slotOutcomeOf } from '../health-checker.ts';
import { countedTargetOf, tryByName, withPlainRequests } from '../name-checks.ts';
import { createSlots, type Ticket } from '../scheduling/concurrency.ts';
import { nameErrorsOf } from './name-results.ts';
import { checkBehindNat, natOf } from './own-address.ts';
import { targetBuilder } from './scheduled-checks.ts';

const limits = {
  /** A longer timeout is shortened, so that the response arrives before the 10 s at which the command line gives up. */
  timeoutMsMax: 5_000,
  /** A crowded trial may take its longest timeout, at least `timeoutMsMin`, and `graceMs` for the last checks to close their connections. */
  timeoutMsMin: 400,
  graceMs: 400,
  /** Any other trial may take this long, so that a busy host can repeat the checks that it has stalled. */
  durationMsMax: 8_000,
} as const;

interface TrialCheck {
  readonly target: CheckTarget;
  readonly run: (ticket: Ticket<TrialCheck>) => Promise<void>;
  readonly abort: AbortController;
  /** Failures while the process was stalled. */
  discarded: number;
}

/** `newChecks` is called for each trial, which therefore reads the current TLS files. */
export function createTrialChecks(
  { time, network }: Pick<Host, 'time' | 'network'>,
  secrets: ActiveSecrets,
  newChecks: () => Check,
  nameChecks: () => NameChecks = () => new Map(),
): TryChecks {
  const slots = createSlots<TrialCheck>(trialLimits.concurrentMax, ({ target }) => endpointText(target.address, target.port), 1);

  function startTimer(ms: number, fire: () => void): () => void {
    const timer = time.setTimeout(fire, ms);
    return () => time.clear(timer);
  }

  /** A check by name that has never passed must not reject a change, so the plain request counts too. */
  async function runEither(checks: Check, target: CheckTarget, server: Server, signal: AbortSignal): Promise<FullResult> {
    const errorOf = nameErrorsOf({ nameChecks: nameChecks() }, server);
    const counted = countedTargetOf(target, errorOf);
    if (counted === target) return runCheck(withPlainRequests(checks), target, signal);
    return (await tryByName(target, counted, { checks, startTimer, errorOf, signal })).result;
  }

  function dispatch(): void {
    for (let ticket = slots.take(); ticket !== undefined; ticket = slots.take()) void ticket.item.run(ticket);
  }

  return async (configuration, sample, signal, measured) => {
    const nat = natOf(network, configuration.configuration);
    // No peer knows the new server yet, so the local address counts without one.
    const { check: checks } = checkBehindNat(
      newChecks(),
      () => nat,
      () => 'no-alternative',
    );
    const build = targetBuilder(configuration, secrets.current);
    const results = new Map<string, string | null>();
    let open = sample.length;
    const { promise: finished, resolve } = Promise.withResolvers<void>();
    const finish = (): void => resolve();
    const items = sample.map(({ server, request }): TrialCheck => {
      const { check } = build(server);
      async function run(ticket: Ticket<TrialCheck>): Promise<void> {
        const { item } = ticket;
        const result = await runEither(checks, item.target, server, item.abort.signal);
        slots.free(ticket, slotOutcomeOf(result, item.target));
        if (item.abort.signal.aborted) return dispatch();
        if (!result.ok && result.isStalled && item.discarded++ < discardedMax) slots.wait({ ...ticket });
        else {
          const counts = !ranWithoutResources(result, check);
          // A missing permission for ICMP does not pass by itself, and its error has the remedy.
          if (counts || check.type === 'icmp') results.set(request, errorOf(result, check));
          // A scheduled check may wait longer, and has stricter rules for the local address.
          const isAsScheduled = server.address !== nat?.publicAddress && !isCutShort(result, check);
          if (counts && isAsScheduled) measured?.set(request, resultOf(result));
          if (--open === 0) finish();
        }
        dispatch();
      }
      return { target: withShortTimeout(check), run, abort: new AbortController(), discarded: 0 };
    });
    const timeoutMs = Math.max(limits.timeoutMsMin, ...items.map(({ target }) => target.timeoutMs));
    // After a stall, the timer fires before the responses in the kernel's buffers are read.
    let cancelTimer = startTimer(isCrowded(sample) ? timeoutMs : limits.durationMsMax - limits.graceMs, () => {
      cancelTimer = startTimer(limits.graceMs, finish);
    });
    signal.addEventListener('abort', finish);
    // Concurrent trials take turns.
    for (const [dueAt, item] of items.entries()) slots.wait({ item, lane: 'other', dueAt, isUrgent: false });
    dispatch();
    await finished;
    cancelTimer();
    signal.removeEventListener('abort', finish);
    for (const item of items) slots.leave(item);
    for (const item of items) item.abort.abort('the trial has ended');
    dispatch();
    return results;
  };
}

function withShortTimeout({ parts, ...target }: CheckTarget): CheckTarget {
  const timeoutMs = Math.min(target.timeoutMs, limits.timeoutMsMax);
  return { ...target, timeoutMs, ...(parts !== undefined && { parts: { ...parts, checks: parts.checks.map(withShortTimeout) } }) };
}

const isCutShort = ({ error }: CheckResult, { timeoutMs }: CheckTarget): boolean =>
  timeoutMs > limits.timeoutMsMax && hasWaited(error, limits.timeoutMsMax);

/** With the path, which may be the mistake, but without its parameters and the parts that may be secrets. */
function errorOf(result: CheckResult, target: CheckTarget): string | null {
  const [{ error, status }, { type, path, parts }] = [result, target];
  if (error === null) return null;
  if (isCutShort(result, target)) return `${error}, the longest wait of a trial`;
  if (status === null || parts !== undefined || type.startsWith('grpc')) return error;
  const place = ` for ${replacePathSecrets(path, () => '***').split('?')[0]}`;
  const head = `status ${status}`;
  return isOfStatus(error, status) ? `${head}${place}${error.slice(head.length)}` : `${error}${place}`;
}
