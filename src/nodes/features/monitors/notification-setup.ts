/** The notifications of a monitor node: connects the notifier with state, secrets and the store of the lease. */

import { join } from 'node:path';
import { z } from 'zod';
import { leaseStoreOf } from '../../../cluster/leases/open-lease-store.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { DatacenterLease } from '../../../inputs/monitors/datacenter-lease.ts';
import type { SharedValues } from '../../../inputs/monitors/shared-values.ts';
import type { ExportStatistics } from '../../../outputs/exporters/log-follower.ts';
import { createHeartbeats } from '../../../outputs/notifications/heartbeats.ts';
import { digestOfParts } from '../../../outputs/notifications/monitors/monitor-changes.ts';
import { type NotifierOptions, startNotifier } from '../../../outputs/notifications/monitors/monitor-notifier.ts';
import type { Notifier } from '../../../outputs/notifications/notifier.ts';
import type { Node } from '../../node.ts';
import { webhooksOf } from '../../webhooks.ts';

export interface NotificationOptions extends Pick<NotifierOptions, 'isInMaintenance'> {
  readonly lease: DatacenterLease;
  readonly shared: SharedValues;
  readonly exports: () => readonly ExportStatistics[];
  readonly settings: NonNullable<Configuration['monitor']>;
}

export function sendNotifications(node: Node, { lease, shared, exports, settings, isInMaintenance }: NotificationOptions): Notifier {
  const { engine, world, folder, logger, version } = node;
  const handed = shared.table('notified', z.string());
  // A standby sends no messages, so its heartbeat would hide a revoked URL.
  const isReady = () => 'term' in lease.status();
  const heartbeats = createHeartbeats(node.host, { webhooks: webhooksOf(node), isReady, clock: world.clock, logger, version });
  const sender = startNotifier(node.host, {
    datacenter: settings.datacenter,
    isInMaintenance,
    logger,
    version,
    clock: world.clock,
    random: world.random,
    monitors: engine.state.monitors,
    ...heartbeats.hooks,
    lease,
    databaseFailure: () => databaseFailureOf(lease.failure(), exports()),
    handovers: {
      list: handed.list,
      add: (text) => handed.update(digestOfParts([text]), () => text),
      remove: (name) => handed.update(name, () => undefined),
    },
    file: leaseStoreOf({ ...node.configuration, ...settings.lease }) === 'local' ? undefined : join(folder, 'notified.json'),
  });
  const notifier = heartbeats.around(sender);
  node.onStop(() => notifier.stop());
  return notifier;
}

function databaseFailureOf(ofLease: string | undefined, exports: readonly ExportStatistics[]): string | undefined {
  if (ofLease !== undefined) return `checks go on, but the store of the lease fails: ${ofLease}`;
  const failing = exports.find(({ error }) => error !== undefined);
  return failing && `checks go on, but the export of ${failing.exporter} fails: ${failing.error}`;
}
