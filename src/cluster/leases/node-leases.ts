/** The leases of a node: one store for all, and an event for each term that begins or ends. */
import { createHash } from 'node:crypto';
import { durationMs } from '../../base/values/duration.ts';
import type { Engine } from '../../engine/engine.ts';
import type { Runtime } from '../../engine/runtime.ts';
import type { World } from '../../engine/world.ts';
import type { Host } from '../../platform/host/host.ts';
import { type LeaseKeeper, type LeaseKeeperOptions, startLeaseKeeper } from './lease-keeper.ts';
import { isProvisional, type LeaseStore, type Term } from './lease-store.ts';
import { type LeaseSettings, openLeaseStore } from './open-lease-store.ts';

/** What leases need of a node. */
export interface LeasingNode extends Pick<Runtime, 'configuration' | 'folder' | 'logger' | 'redactionKey' | 'onStop'> {
  readonly engine: Pick<Engine, 'state' | 'observe'>;
  readonly world: Pick<World, 'clock' | 'random'> & { readonly log: Pick<World['log'], 'node'> };
}

interface HoldOptions extends Pick<LeaseKeeperOptions, 'onGained' | 'onLost' | 'worksWithoutStore'> {
  /** Default: that of the node. */
  readonly store?: LeaseKeeperOptions['store'];
}

export interface NodeLeases {
  readonly store: LeaseStore;
  /** Name of this node in all leases. */
  readonly holder: string;
  readonly ttlMs: number;
  /** The last term of this node for a lease, if no event ended it. */
  lastTerm(lease: string): Term | undefined;
  /** Resolves after the first answer of the store, or when it is unreachable. The caller stops the keeper. */
  hold(lease: string, options: HoldOptions): Promise<LeaseKeeper>;
}

export function openNodeLeases(host: Host, node: LeasingNode, settings: LeaseSettings): NodeLeases {
  const { engine, world, folder, logger } = node;
  const holder = holderName(node);
  const ttlMs = durationMs(settings.ttl);
  const termOf = (lease: string) => {
    const last = engine.state.leases.get(lease);
    return last && { term: { lease, holder, token: last.token, beganAt: last.beganAt }, isHeld: last.isHeld };
  };
  const last = [...engine.state.leases.keys()].flatMap((lease) => termOf(lease)?.term ?? []).filter((term) => !isProvisional(term));
  const store = openLeaseStore(host, settings, { clock: world.clock, folder, last, logger });
  node.onStop(() => store.close());
  const lastTerm = (lease: string) => {
    const last = termOf(lease);
    return last?.isHeld === true ? last.term : undefined;
  };
  return {
    store,
    holder,
    ttlMs,
    lastTerm,
    hold(lease, { onGained, onLost, ...options }) {
      const term = lastTerm(lease);
      return startLeaseKeeper({
        clock: world.clock,
        random: world.random,
        store,
        lease,
        holder,
        ttlMs,
        logger,
        ...(term !== undefined && { lastTerm: term }),
        ...options,
        onGained(term) {
          engine.observe({ type: 'lease.gained', data: { lease, token: term.token, beganAt: term.beganAt } });
          if (isProvisional(term)) logger.warn({ lease, reason: 'its holder may have failed with the store' }, 'working without the lease');
          // Operators of UptimeOAgent search for this message.
          else logger.info({ token: term.token }, `Acquired lock for ${lease}`);
          onGained(term);
        },
        onLost(term, reason) {
          engine.observe({ type: 'lease.lost', data: { lease, token: term.token, reason } });
          if (!isProvisional(term)) logger.info({ lease, reason }, 'lease lost');
          onLost(term, reason);
        },
      });
    },
  };
}

/** Unique even if two nodes have the same name: both would hold the lease. */
export function holderName({ world: { log }, redactionKey }: LeasingNode): string {
  return `${log.node} (${createHash('sha256').update(redactionKey).digest('hex').slice(0, 8)})`;
}
