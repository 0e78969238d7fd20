/** The notifications of a monitor node: connects the notifier with state, secrets and lease. */
import { restoreSecrets } from '../../../configuration/secrets.ts';
import type { Engine } from '../../../engine/engine.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { type Notifier, type NotifierOptions, startNotifier } from '../../../notifications/notifier.ts';
import type { WebhookSettings } from '../../../notifications/webhook.ts';
import type { Node } from '../../node.ts';
import type { DatacenterLease } from './datacenter-lease.ts';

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
    webhooks: webhooksOf(engine, (text) => restoreSecrets(text, node.secrets.current)),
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

/** The webhooks of the active configuration, with their secrets. */
function webhooksOf({ state }: Pick<Engine, 'state'>, restore: (text: string) => string): () => readonly WebhookSettings[] {
  let known: Configuration['webhooks'] | undefined;
  let complete: readonly WebhookSettings[] = [];
  return () => {
    const webhooks = state.configuration?.configuration.webhooks ?? [];
    if (webhooks === known) return complete;
    known = webhooks;
    complete = webhooks.map(({ secret, ...webhook }) => ({
      ...webhook,
      url: restore(webhook.url),
      ...(secret !== undefined && { secret: restore(secret) }),
    }));
    return complete;
  };
}
