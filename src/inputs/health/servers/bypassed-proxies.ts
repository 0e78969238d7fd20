/**
 * A check that a start has kept may lack the login of its proxy. It then opens a direct connection, and sends nothing. The node may have
 * no direct route to the server, so a failure counts only after such a connection has succeeded. Until then the server keeps its status.
 */
import { backendKey } from '../../../projections/agents/claims.ts';
import type { CheckTarget } from '../check.ts';
import type { ScheduledCheck, ServerCheckResult, SharedCheck } from '../shared-checks.ts';
import { lacksSecrets } from './plain-secrets.ts';

/** `scheduled` is without its other lost secrets already. Returns the same object if it lacks nothing. */
export function withoutLostProxy(scheduled: ScheduledCheck): ScheduledCheck {
  return lacksSecrets(scheduled.check) ? { ...scheduled, check: direct(scheduled.check), bypassesProxy: true } : scheduled;
}

function direct({ proxy: _proxy, noProxy: _noProxy, parts, ...check }: CheckTarget): CheckTarget {
  return { ...check, type: 'tcp', ...(parts && { parts: { ...parts, checks: parts.checks.map(direct) } }) };
}

/** Returns a function that selects the results of one run which say something about their servers. */
export function bypassedResultFilter(): (results: readonly ServerCheckResult[], check: SharedCheck) => readonly ServerCheckResult[] {
  const reached = new Set<string>();
  return (results, { key, backends }) => {
    const bypassing = backends.filter(({ target }) => target.bypassesProxy);
    if (bypassing.length > 0 && results[0]?.ok) reached.add(key);
    if (bypassing.length === 0 || reached.has(key)) return results;
    const unproven = new Set(bypassing.map((backend) => backend.key));
    return results.filter((result) => !unproven.has(backendKey(result)));
  };
}
