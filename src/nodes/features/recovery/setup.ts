/**
 * Finds out whether the node has lost data, and follows its way back (`cluster/recovery/data-status.ts`). The exchange of intent and key sync
 * fetch the data; the answer table withholds what the node cannot know.
 */
import type { Channel } from '../../../cluster/peers/channel.ts';
import type { Peer } from '../../../cluster/peers/operation.ts';
import { type DataStatus, needsConfirmation, statusAfterSync, statusAtStart } from '../../../cluster/recovery/data-status.ts';
import { readMembership, restoreIdentity } from '../../../cluster/recovery/membership-record.ts';
import { readMark, writeMark } from '../../../engine/backup/unconfirmed-mark.ts';
import { type Clock, pause } from '../../../platform/clock.ts';
import { isReaderToken } from '../../../projections/agents/reader-tokens.ts';
import { peerSettings } from '../../../projections/intent/peers.ts';
import type { State } from '../../../projections/state.ts';
import type { Node } from '../../node.ts';
import { keepRecord } from '../../overwatch/membership-keeper.ts';
import { recoveryRoutes } from './routes.ts';

export interface Recovery {
  status(): DataStatus;
  /** Called after each change of the status. `isAlone`: a person has made it. */
  onChange(listener: (isAlone: boolean) => void): void;
  /** Call when the node is configured, before the exchange of intent begins. */
  meetPeers(channel: Channel): Promise<void>;
  /** This node has merged all intent of the peer. */
  synced(peer: Peer, ofPeer: DataStatus): void;
  /** Lets peers confirm the node. */
  start(conditions: Conditions): void;
}

interface Conditions {
  /** Resolves to whether the keys of the peer were fetched. */
  fetchKeys(peer: Peer): Promise<boolean>;
  /** Whether all answers equal those of the peer. Undefined: it cannot tell. */
  answersLike(peer: Peer): Promise<boolean | undefined>;
  /** Peers share no automatic failovers, so the log was their only record. */
  adoptPrimaries(peer: Peer): Promise<void>;
  /** Whether the servers have been checked. */
  isChecked(): boolean;
  /** Whether DNS answers with the current state. */
  isPublished(): boolean;
}

/** A recovering node waits this long for the first checks of its servers. */
const firstChecksMsMax = 10_000;
/** Agents enroll again after their next heartbeat, by default within ten seconds. The wait if no peer can show whether all have. */
const agentsMs = 15_000;
/** The wait while the answers of the peer differ, which may be right for its site. */
const differencesMsMax = 60_000;
/** Many names take seconds to compare, and the next comparison waits several times as long. */
const comparisonPause = { minMs: 500, factor: 4 };
const pollMs = 100;
/** A backup may be older than all peers. They connect every three seconds, and are then rejected as unknown. */
const unknownPeersMs = 10_000;

const remedy = 'start a peer, or repair the network to it; only if all are lost for good, run "opengslb peers begin-alone"';

/** Call before the node is configured. Throws if a lost log cannot be marked: the next start would take it for a complete one. */
export function setupRecovery(node: Node): Recovery {
  const { engine, folder, logger } = node;
  const { clock, log } = node.world;
  const record = readMembership(node.host.files, folder, log.node, logger);
  const files = record === undefined ? [] : restoreIdentity(node.host.files, folder, record);
  if (files.length > 0) logger.warn({ files }, 'identity restored from membership record');
  const isEmpty = engine.state.configuration === undefined;
  let status = statusAtStart({
    isEmpty,
    position: log.end.position,
    recordedPosition: record?.position,
    marked: readMark(node.host.files, folder),
  });
  if (status === 'recovering') writeMark(node.host.files, folder, status);
  const listeners: Parameters<Recovery['onChange']>[0][] = [];
  const confirming = new Set<Peer>();
  let conditions: Conditions | undefined;
  let isStopped = false;
  node.onStop(() => void (isStopped = true));

  function mark(): void {
    try {
      writeMark(node.host.files, folder, needsConfirmation(status) ? status : undefined);
    } catch (error) {
      logger.warn({ err: error, status }, 'cannot store data status');
    }
  }

  function change(next: DataStatus, by: string, isAlone = false): void {
    if (next === status || isStopped) return;
    if (needsConfirmation(status)) logger.info({ from: status, to: next, by }, 'data status changed');
    status = next;
    mark();
    for (const listener of listeners) listener(isAlone);
  }

  async function confirm(peer: Peer, ofPeer: DataStatus, given: Conditions): Promise<void> {
    const { fetchKeys, answersLike, adoptPrimaries, isChecked } = given;
    if (!(await fetchKeys(peer))) return;
    const isOver = (): boolean => status !== 'recovering' || isStopped;
    if (mayHaveAgents(engine.state)) await untilAgentsReported(clock, isOver, () => answersLike(peer));
    await untilOrAfter(clock, () => isOver() || isChecked(), firstChecksMsMax);
    if (!isStopped && statusAfterSync(status, ofPeer) !== status) await adoptPrimaries(peer);
    change(statusAfterSync(status, ofPeer), peer.name ?? peer.url);
  }

  /** A restored node without peers is complete, unless an overwatch that it does not know contacts it. */
  function awaitUnknownPeers(channel: Channel): void {
    const isAlone = (): boolean => channel.peers().length === 0 && channel.unknownPeerRequests() === 0;
    const end = (): void => void (isAlone() && change('complete', 'absence of peers'));
    if (peerSettings(node.configuration.overwatch).listenAddress === undefined) end();
    else node.onStart(() => node.onStop(clock.schedule(clock.now() + unknownPeersMs, end)));
  }

  node.routes((api) => recoveryRoutes(api, { status: () => status, beginAlone: (actor) => change('complete', actor, true) }));
  return {
    status: () => status,
    onChange: (listener) => void listeners.push(listener),
    async meetPeers(channel) {
      if (record !== undefined && needsConfirmation(status)) {
        const command = { kind: 'mergeIntent', from: log.node, changes: record.members } as const;
        await engine.execute({ actor: { kind: 'system', name: 'overwatch' }, command }, { mayBuffer: true });
      }
      const hasPeers = channel.peers().length > 0;
      if (status === 'new' && !hasPeers) status = 'complete';
      if (status === 'restored' && !hasPeers) awaitUnknownPeers(channel);
      if (status === 'recovering') logger.error({ remedy }, 'log lost, answering SERVFAIL until recovered');
      if (status === 'restored' && hasPeers) logger.warn({ remedy }, 'older data, denying no name until confirmed');
      mark();
      await keepRecord(node, record !== undefined);
    },
    synced(peer, ofPeer) {
      const next = statusAfterSync(status, ofPeer);
      if (status === 'new') return change(next, peer.url);
      if (next === status || conditions === undefined || confirming.has(peer)) return;
      confirming.add(peer);
      void confirm(peer, ofPeer, conditions).finally(() => confirming.delete(peer));
    },
    start(given) {
      conditions = given;
      let isAnswering = status !== 'recovering';
      node.readiness('dns', () => (isAnswering ||= status !== 'recovering' && given.isPublished()));
    },
  };
}

function mayHaveAgents({ configuration, intent }: State): boolean {
  const { gossip, agent_tokens: tokens = {} } = configuration?.configuration.overwatch ?? {};
  const names = [...(intent.get('agent-token')?.keys() ?? []), ...Object.keys(tokens)];
  return gossip !== undefined && !names.every(isReaderToken);
}

async function untilAgentsReported(clock: Clock, isOver: () => boolean, compare: () => Promise<boolean | undefined>): Promise<void> {
  const begun = clock.now();
  while (!isOver()) {
    const askedAt = clock.now();
    const isEqual = await compare();
    if (isEqual || clock.now() - begun >= (isEqual === undefined ? agentsMs : differencesMsMax)) return;
    await untilOrAfter(clock, isOver, Math.max(comparisonPause.minMs, comparisonPause.factor * (clock.now() - askedAt)));
  }
}

async function untilOrAfter(clock: Clock, holds: () => boolean, ms: number): Promise<void> {
  const end = clock.now() + ms;
  while (!holds() && clock.now() < end) await pause(clock, pollMs);
}
