/** The notifications of an overwatch: connects the notifier with state, peers and the file of what was sent. */

import { join } from 'node:path';
import type { z } from 'zod';
import { durationMs } from '../../../base/values/duration.ts';
import { ownAddressesOf } from '../../../inputs/health/servers/own-address.ts';
import { type CauseNotifierOptions, createCauseNotifier } from '../../../outputs/notifications/cause-notifier.ts';
import { groupWaitMs } from '../../../outputs/notifications/cause-recipient.ts';
import { storedCauses } from '../../../outputs/notifications/cause-records.ts';
import { dashboardUrlOf } from '../../../outputs/notifications/dashboard-url.ts';
import { createHeartbeats } from '../../../outputs/notifications/heartbeats.ts';
import { hearsNoPeer, keysOfOwnHost } from '../../../outputs/notifications/isolation.ts';
import { storedDeliveries } from '../../../outputs/notifications/last-deliveries.ts';
import { openSentMessages, type SentMessages, storedMessages } from '../../../outputs/notifications/sent-messages.ts';
import { withSharedWebhooks } from '../../../outputs/notifications/shared-webhooks.ts';
import { watchTakeovers } from '../../../outputs/notifications/untold-takeovers.ts';
import { createFileWriter } from '../../../platform/host/background-files.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { keepDamaged } from '../../../platform/synced-files.ts';
import { isNamedAfterAddress } from '../../../projections/hosts/host-labels.ts';
import { hostRegions } from '../../../projections/hosts/host-regions.ts';
import { hostsOf, type NamedHost } from '../../../projections/hosts/hosts.ts';
import type { ServedZone } from '../../../projections/provider/served-zone.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { compareWithRestart } from '../../restart-invariant.ts';
import { webhookMetrics, webhookRoutes, webhooksOf } from '../../webhooks.ts';
import type { NodeAvailability } from '../availability/setup.ts';
import type { NodePeers } from '../peers/setup.ts';
import { sharedWebhookRoutes } from './routes.ts';

/** A server that stays unknown delays recoveries after a start for at most this time. */
const uninformedMsMax = 300_000;
const hostsKeptMs = 60_000;

interface NotificationSources extends Pick<CauseNotifierOptions, 'situation' | 'offMs'> {
  readonly isReady: () => boolean;
  readonly served: () => ServedZone | undefined;
  /** Whether DNS answers too. */
  readonly isServing: () => boolean;
}

export function setupNotifications(
  node: Node,
  { channel, secrets }: Pick<NodePeers, 'channel' | 'secrets'>,
  { priceOf, gaps }: Pick<NodeAvailability, 'priceOf' | 'gaps'>,
  { isReady, isServing, served, ...sources }: NotificationSources,
): {
  readonly facts: FactSources<'webhooks'>;
  readonly messagesSince: SentMessages['since'];
} {
  const { engine, world, logger, version } = node;
  const { clock, random, log } = world;
  const startedAt = clock.now();
  const ofFile = webhooksOf(node);
  const webhooks = () => withSharedWebhooks(ofFile(), engine.state.intent, secrets);
  const messages = openSentMessages(channel, openFile(node, 'messages', storedMessages, 'missing from the timeline'));
  const hostAt = followHosts(node);
  const hostOf = (word: string) =>
    isNamedAfterAddress(word)
      ? hostRegions(engine.state).get(word)
      : [hostAt(word)].find((host) => host?.overwatch !== undefined || host?.agents.length)?.name;
  const machineOf = (address: string) => hostAt(address)?.name;
  const file = openFile(node, 'deliveries', storedDeliveries, 'missed by the heartbeat');
  const heartbeats = createHeartbeats(node.host, { webhooks, isReady: isServing, channel, file, clock, logger, version });
  const takeovers = watchTakeovers(engine.state);
  const sender = createCauseNotifier(node.host, {
    ...openFile(node, 'notifications', storedCauses, 'repeated'),
    onSent: messages.record,
    node: log.node,
    channel,
    clock,
    random,
    logger,
    version,
    ...sources,
    ...heartbeats.hooks,
    hostOf,
    machineOf,
    takeovers: () =>
      takeovers().filter(({ from, to }) => {
        const records = served()?.names.get(from.service);
        return records === undefined || (records.addresses.includes(to) && !records.isHarmful);
      }),
    dashboard: () => dashboardUrlOf((engine.state.configuration ?? node).configuration.api),
    priceOf,
    gaps,
    zones: () => engine.state.configuration?.zones ?? [],
    isAlone: () => hearsNoPeer(channel),
    keysOfHost: () => keysOfOwnHost(engine.state, ownAddressesOf(node.host.network, engine.state.configuration?.configuration), machineOf),
    isInformed: () => isReady() || clock.now() - startedAt > uninformedMsMax,
    waits() {
      const { configuration } = engine.state.configuration ?? node;
      const { notifications } = configuration.overwatch;
      return {
        groupMs: groupWaitMs(configuration),
        peerMs: durationMs(notifications?.peer_wait ?? '10s'),
        holdMs: durationMs(notifications?.resolve_wait ?? '30s'),
      };
    },
  });
  const notifier = heartbeats.around(sender);
  /** The secret of a webhook that a peer has just added may still be on its way. */
  const test: typeof notifier.test = async (name) => {
    if (webhooks().some((each) => each.name === name && each.lacksSecrets)) await secrets.exchange();
    return notifier.test(name);
  };
  const isShared = (name: string) => !ofFile().some((own) => own.name === name);
  node.onStart(sender.start, notifier.stop);
  compareWithRestart(node, 'webhooks', notifier.settings, () => withSharedWebhooks(webhooksOf(node)(), engine.state.intent, secrets));
  node.routes((api, context) => {
    webhookRoutes(api, { ...notifier, test }, isShared);
    sharedWebhookRoutes(api, context, secrets, webhooks);
  });
  node.metrics((exposition) => webhookMetrics(exposition, notifier.webhooks));
  return { facts: { webhooks: notifier.webhooks }, messagesSince: messages.since };
}

/** Finding the hosts visits all servers, and a lasting problem asks every two seconds. */
function followHosts({ engine, world: { clock } }: Node): (address: string) => NamedHost | undefined {
  let known = { at: -Infinity, hosts: new Map<string, NamedHost>() };
  return (address) => {
    if (clock.now() - known.at > hostsKeptMs)
      known = { at: clock.now(), hosts: new Map(hostsOf(engine.state).flatMap((host) => host.addresses.map((each) => [each, host]))) };
    return known.hosts.get(address);
  };
}

/** A message that is repeated is better than none, so neither a damaged file nor a full or hung disk stops the notifications. */
function openFile<Stored>({ host: { files }, folder, logger, onStop }: Node, name: string, schema: z.ZodType<Stored>, harm: string) {
  const path = join(folder, `${name}.json`);
  const writer = createFileWriter(files, path, (reason) => logger.warn({ reason }, `${name} cannot be stored, some may be ${harm}`));
  onStop(writer.flush);
  function read(): Stored | undefined {
    try {
      return schema.parse(parseJson(files.readFileSync(path, 'utf8')));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      logger.warn({ kept: keepDamaged(files, path) }, `stored ${name} are damaged, some are ${harm}`);
      return undefined;
    }
  }
  return { stored: read(), store: (stored: Stored) => writer.write(JSON.stringify(stored)) };
}
