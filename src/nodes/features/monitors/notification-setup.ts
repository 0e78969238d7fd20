/** The notifications of a monitor node: connects the notifier with state, secrets and lease. */

import type { DatacenterLease } from '../../../inputs/monitors/datacenter-lease.ts';
import { type Notifier, type NotifierOptions, startNotifier } from '../../../outputs/notifications/monitor-notifier.ts';
import type { Node } from '../../node.ts';
import { webhooksOf } from '../../webhooks.ts';

export interface NotificationOptions extends Pick<NotifierOptions, 'datacenter' | 'isInMaintenance'> {
  readonly lease: DatacenterLease;
}

export function sendNotifications(node: Node, { lease, ...options }: NotificationOptions): Notifier {
  const { engine, world, logger, version } = node;
  const notifier = startNotifier({
    ...options,
    logger,
    version,
    clock: world.clock,
    random: world.random,
    monitors: engine.state.monitors,
    webhooks: webhooksOf(node),
    lease: {
      ...lease,
      token() {
        const status = lease.status();
        return status.state === 'holder' ? status.term.token : undefined;
      },
    },
  });
  node.onStop(() => notifier.stop());
  return notifier;
}
