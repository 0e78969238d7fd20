/** Shares the intent of operators with other overwatches, and gives other features the channel to them. */

import { join } from 'node:path';
import type { LeftBehindSources } from '../../../api/left-behind.ts';
import { startCatchUp } from '../../../cluster/peers/catch-up.ts';
import { type Channel, openChannel } from '../../../cluster/peers/channel.ts';
import type { Publishing } from '../../../cluster/peers/confirmations.ts';
import { createExchange, type Exchange } from '../../../cluster/peers/exchange.ts';
import { createResumer } from '../../../cluster/peers/resume-suspended.ts';
import { openSharedSecrets, type SharedSecrets } from '../../../cluster/peers/shared-secrets.ts';
import type { Sharing } from '../../../cluster/peers/sharing.ts';
import { needsConfirmation } from '../../../cluster/recovery/data-status.ts';
import { openFirstMerge } from '../../../migrations/first-merge.ts';
import { sharedTokenOf } from '../../../outputs/publishers/provider-token.ts';
import { isRaiseDue } from '../../../projections/intent/serials.ts';
import type { Node } from '../../node.ts';
import type { Recovery } from '../recovery/setup.ts';
import { changeRoutes } from './change-routes.ts';
import { serveLeftBehind } from './left-behind-routes.ts';
import { type Membership, setupMembership } from './membership-setup.ts';
import { openRelay } from './relay-routes.ts';
import { peerRoutes } from './routes.ts';
import { syncRoutes } from './sync-routes.ts';

export interface NodePeers extends Sharing, Membership, LeftBehindSources {
  readonly channel: Channel;
  readonly exchange: Exchange;
  readonly secrets: SharedSecrets;
  /** Await it before the first signatures. */
  readonly hasPeerTime: Promise<void>;
  /** Opens the port, after all features have registered their operations. Returns when DNS may open. */
  open(publishing: Publishing): Promise<void>;
}

/** `isUpgrade`: see `predatesIntent`. */
export async function setupPeers(node: Node, isUpgrade: boolean, recovery: Recovery): Promise<NodePeers> {
  const { engine, world, logger, origin } = node;
  const { state } = engine;
  const { clock } = world;
  const channel = openChannel(node.host, { state, clock, secrets: join(node.folder, 'secrets'), node: origin.node, logger });
  node.onStop(channel.close);
  await recovery.meetPeers(channel);
  const actor = { kind: 'system', name: 'overwatch' } as const;
  const raiseSerials = () => engine.execute({ actor, origin, command: { kind: 'raiseSerials' } }, { mayBuffer: true });
  const firstMerge = await openFirstMerge(node.host.time, { engine, log: world.log, clock, channel, origin, logger }, isUpgrade);
  node.onStop(firstMerge.stop);
  let publishing: Publishing | undefined;
  const exchange = createExchange({
    engine,
    clock,
    channel,
    node: origin.node,
    logger,
    beforeMerge: firstMerge.beforeMerge,
    recovery,
    isPublished: () => publishing?.isPublished() ?? true,
    servesKeys: (zone) => publishing?.servesKeys(zone) ?? true,
    namesLeft: () => publishing?.namesLeft() ?? 0,
  });
  channel.setReleaseCheck(exchange.releaseCheck);
  node.onChange(exchange.listener);
  node.onStop(exchange.stop);

  const ofFile = () => node.secrets.current;
  const secrets = openSharedSecrets(node.host, {
    engine,
    clock,
    channel,
    origin,
    confirm: exchange.confirm,
    files: node.secretFiles,
    ofFile,
  });
  node.onChange(secrets.listener);
  secrets.start();
  node.onStop(secrets.stop);

  const resumer = createResumer(engine, clock);
  node.onChange(resumer.listener);
  await resumer.resume();

  if (isRaiseDue(state)) await raiseSerials();
  node.onChange(({ cause }) => void ('event' in cause && cause.event.type === 'configuration.applied' && raiseSerials()));

  const { caughtUp, hasPeerTime, mayAnswer } = startCatchUp(node.host.time, exchange, isUpgrade, clock.trust?.isPlausible() ?? true);
  const { confirm, propagate, unconfirmedPeers, unrecorded } = exchange;
  const sharing = {
    origin,
    caughtUp,
    confirm,
    propagate,
    unconfirmedPeers,
    unrecorded,
    peers: exchange.views,
    fetchSettings: exchange.fetchSettings,
    isPublished: exchange.isPublished,
    channel,
    exchange,
  };
  const peers: NodePeers = {
    ...sharing,
    secrets,
    hasPeerTime,
    ...serveLeftBehind(node, sharing, secrets),
    ...setupMembership(
      node,
      { ...sharing, agentToken: secrets.agentToken, providerToken: () => sharedTokenOf(state, secrets) },
      () => !needsConfirmation(recovery.status()),
    ),
    async open(ofAnswers) {
      publishing = ofAnswers;
      await channel.listen();
      const caughtUpForDns = mayAnswer(recovery.status() === 'new' && node.configuration.overwatch.nameserver_address !== undefined);
      firstMerge.start();
      await caughtUpForDns;
    },
  };
  node.routes((api, context) => peerRoutes(api, context, peers));
  node.routes(changeRoutes);
  node.routes((api, context) => syncRoutes(api, context, { exchange, beforeMerge: firstMerge.beforeMerge, raiseSerials }));
  node.routes(openRelay(node.host.randomness, channel, exchange, node.configuration.api.enabled));
  return peers;
}
