/** Reconciles the servers of Kubernetes clusters after everything but their reports that the placements depend on. */
import { isRejection } from '../../commands/command.ts';
import type { Runtime } from '../../engine/runtime.ts';
import type { Event } from '../../events/event.ts';
import { changesConfiguration } from '../../projections/configuration/runtime-changes.ts';
import { changesSection } from '../../projections/intent/intent.ts';

const retryMs = 1_000;
const envelope = { command: { kind: 'reconcileClusters' }, actor: { kind: 'system', name: 'overwatch' } } as const;

function mayChangePlacements(event: Event): boolean {
  if (event.type === 'dns_name.resolved' || event.type === 'agent.revoked' || event.type === 'agent.forgotten') return true;
  // The address or the name that it had may be free now.
  if (event.type === 'server.deregistered' || event.type === 'domain.removed') return event.actor?.kind !== 'agent';
  return changesConfiguration(event) || changesSection(event, 'cluster') || changesSection(event, 'server');
}

export function followClusters(node: Pick<Runtime, 'engine' | 'world' | 'onChange' | 'onStart' | 'onStop'>): void {
  const { engine, world } = node;
  let cancel: (() => void) | undefined;
  let isRunning = false;

  function reconcileAfter(ms: number): void {
    if (!isRunning || !engine.state.intent.has('cluster')) return;
    cancel ??= world.clock.schedule(world.clock.now() + ms, async () => {
      cancel = undefined;
      if (isRejection(await engine.execute(envelope, { mayBuffer: true }))) reconcileAfter(retryMs);
    });
  }

  node.onChange(({ cause }) => {
    if ('event' in cause && mayChangePlacements(cause.event)) reconcileAfter(0);
  });
  node.onStart(() => {
    isRunning = true;
    reconcileAfter(0);
  });
  node.onStop(() => {
    isRunning = false;
    cancel?.();
  });
}
