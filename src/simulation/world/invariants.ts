/** Runs the costly checks of a simulated node. */
import type { NodeHost } from '../../nodes/node-host.ts';
import type { Lifetime } from './lifetime.ts';

const pauseMsMin = 20_000;
/** A check may replay the whole log. Pauses that grow with the uptime keep the cost of all checks in proportion to it. */
const pauseShareOfUptime = 0.5;
/** A command needs this time to reach the peers. */
const afterStepMs = 1_500;

export function checkingInvariants(
  lifetime: Lifetime,
  onBreach: (breach: string) => void,
  stepListeners: Set<() => void>,
  isDiskHung: () => boolean,
): NodeHost['addInvariant'] {
  return (statement, invariant, { readsLog = false } = {}) => {
    async function check(): Promise<void> {
      if (readsLog && isDiskHung()) return;
      const differences = (await invariant()) ?? [];
      if (readsLog && isDiskHung()) return;
      if (!lifetime.isEnded() && differences.length > 0) onBreach(`${statement}, but: ${differences.slice(0, 10).join('; ')}`);
    }
    function checkAfter(uptimeMs: number): void {
      const pauseMs = Math.max(pauseMsMin, pauseShareOfUptime * uptimeMs);
      lifetime.after(pauseMs, () => void check().then(() => checkAfter(uptimeMs + pauseMs)));
    }
    checkAfter(0);
    if (readsLog) return;
    const onStep = (): void => void lifetime.after(afterStepMs, () => void check());
    stepListeners.add(onStep);
    lifetime.onEnd(() => void stepListeners.delete(onStep));
  };
}
