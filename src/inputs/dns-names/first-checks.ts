/**
 * Checks the new addresses of a DNS name before they replace the known ones. An unchecked server is not answered, so a healthy name would
 * otherwise fail over until the first result.
 *
 *     the name in a service          its new addresses
 *     has no healthy address         are recorded at once
 *     has one, and they pass         are recorded with that result, and are healthy from the start
 *     has one, and they do not       are recorded without a result after `attemptsMax` failures or `waitMsMax`, and checked as any new server
 */

import { isPublicName, sharedAddressProblem } from '../../commands/servers/public-names.ts';
import type { Clock } from '../../platform/clock.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { isValidationEnabled } from '../../projections/health/check-settings.ts';
import { healthyServerOfName } from '../../projections/servers/inherited-state.ts';
import { serverOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { Check } from '../health/check.ts';
import { createHealthChecker } from '../health/health-checker.ts';
import { countedTargetOf, withPlainRequests } from '../health/name-checks.ts';
import { nameErrorsOf } from '../health/servers/name-results.ts';
import { targetBuilder } from '../health/servers/scheduled-checks.ts';
import type { ScheduledCheck, ServerCheckResult } from '../health/shared-checks.ts';

const limits = { attemptsMax: 3, retryMs: 1_000, waitMsMax: 30_000, concurrentMax: 64 } as const;

/** The checks of the servers that these addresses would add to services in which the name is healthy. */
export function firstChecksOf(
  state: State,
  dnsName: string,
  addresses: readonly string[],
  secrets: ReadonlyMap<string, string>,
): readonly ScheduledCheck[] {
  const { configuration: active, dnsNames, registry } = state;
  const added = addresses.filter((address) => dnsNames.get(dnsName)?.addresses.includes(address) === false);
  if (added.length === 0 || active === undefined || !isValidationEnabled(active)) return [];
  const build = targetBuilder(active, secrets);
  return [...active.named.values()].flat().flatMap((named) => {
    const { service, dns_name: name, port, isShared } = named;
    const healthy = name === dnsName ? healthyServerOfName(state, { service, dnsName, port }) : undefined;
    if (healthy === undefined) return [];
    return added
      .filter((address) => serverOf(registry, service, address, port) === undefined)
      .filter((address) => !isShared || sharedAddressProblem(active, address, isPublicName(state, named)) === undefined)
      .map((address) => build({ ...healthy.server, address }))
      .map((target) => ({ ...target, check: countedTargetOf(target.check, nameErrorsOf(state, healthy.server)) }));
  });
}

/** Resolves with the successful results, also when `signal` cancels the checks. Never rejects. */
export async function runFirstChecks(
  targets: readonly ScheduledCheck[],
  { clock, checks, signal }: { readonly clock: Clock; readonly checks: Check; readonly signal: AbortSignal },
): Promise<readonly ServerCheckResult[]> {
  const passed: ServerCheckResult[] = [];
  const open = new Map(
    targets.map((target) => [backendKey(target), { target: { ...target, intervalMs: limits.retryMs, retries: undefined }, failures: 0 }]),
  );
  const { promise: finished, resolve } = Promise.withResolvers<void>();
  const finish = (): void => resolve();
  const checkOpen = () => (open.size === 0 ? finish() : checker.setChecks(Array.from(open.values(), ({ target }) => target)));
  const checker = createHealthChecker({
    clock,
    checks: withPlainRequests(checks),
    maxConcurrent: limits.concurrentMax,
    record(results) {
      for (const result of results) {
        const attempts = open.get(backendKey(result));
        if (attempts === undefined) continue;
        if (result.ok) passed.push(result);
        else attempts.failures += 1;
        if (result.ok || attempts.failures === limits.attemptsMax) open.delete(backendKey(result));
      }
      queueMicrotask(checkOpen);
    },
  });
  const cancelTimer = clock.schedule(clock.now() + limits.waitMsMax, finish);
  signal.addEventListener('abort', finish);
  checkOpen();
  await finished;
  cancelTimer();
  signal.removeEventListener('abort', finish);
  await checker.stop();
  return passed;
}
