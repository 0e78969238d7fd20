/** Runs the costly checks of a simulated node. A broken one rejects a promise that nothing awaits, which ends the simulation as a bug would. */
import assert from 'node:assert/strict';
import type { Invariant, NodeHost } from '../../../nodes/node-host.ts';
import type { Lifetime } from './lifetime.ts';

const pauseMsMin = 20_000;
/** A check may replay the whole log. Pauses that grow with the uptime keep the cost of all checks in proportion to it. */
const pauseShareOfUptime = 0.5;

export function checkingInvariants(lifetime: Lifetime, machine: string): NodeHost['addInvariant'] {
  function checkAfter(uptimeMs: number, statement: string, invariant: Invariant): void {
    const pauseMs = Math.max(pauseMsMin, pauseShareOfUptime * uptimeMs);
    lifetime.after(pauseMs, async () => {
      const differences = (await invariant()) ?? [];
      assert(lifetime.isEnded() || differences.length === 0, `on ${machine}, ${statement}, but: ${differences.slice(0, 10).join('; ')}`);
      checkAfter(uptimeMs + pauseMs, statement, invariant);
    });
  }
  return (statement, invariant) => checkAfter(0, statement, invariant);
}
