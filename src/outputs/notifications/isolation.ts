/**
 * An overwatch that hears no peer cannot tell whether their site is down or its own uplink. The connection to a webhook tells them apart.
 *
 *     the overwatch                                       a message about a new failure
 *     hears no peer, and connects to the webhook          is sent with the second connection, so the peers are asked once more
 *     hears no peer, and cannot connect: it is cut off    is replaced by one that says so, unless a peer has reported its host
 *     hears a peer again, or connects again               waits until each of its servers has failed a check that began 10 s later
 */

import type { Peer, Peers } from '../../cluster/peers/operation.ts';
import type { HostOf } from '../../projections/hosts/host-labels.ts';
import { allServers } from '../../projections/servers/registry.ts';
import { keysOfServer } from '../../projections/situation/factors.ts';
import type { State } from '../../projections/state.ts';
import type { Pending } from './cause-changes.ts';
import type { Incident } from './incidents.ts';
import type { SentCause, SentCauses } from './sent-causes.ts';

/** Peers compare their intent every 3 s. */
const silentMsMin = 4_500;
/** Peers, the webhook and the checked servers do not return at the same moment, because each route and neighbour entry recovers by itself. */
const settleMs = 10_000;
/** A request to the peers that began before the uplink returned has ended after this time. */
const askedMs = 3_000;
/** For failures that no check confirms. Agents try again within this time. */
const reconnectMs = 35_000;
/** A rare check delays no message for longer. */
const waitMsMax = 300_000;

/** A host that refuses a connection can be reached. */
export function isReached(peer: Peer): boolean {
  const { silentMs, isRefusing } = peer.contact();
  return isRefusing || silentMs <= silentMsMin;
}

export function hearsNoPeer(channel: Peers): boolean {
  return channel.peers().length > 0 && !channel.peers().some(isReached);
}

/**
 * The keys and topics under which peers report the servers on the host of this overwatch. An alert that blames a change has the key of that
 * change, so only its topics name the host. `own`: the addresses of that host.
 */
export function keysOfOwnHost({ registry }: State, own: ReadonlySet<string>, machineOf: HostOf): readonly string[] {
  const servers = allServers(registry).filter(({ address }) => own.has(address));
  return servers.flatMap((server) => [...keysOfServer(server), machineOf(server.address) ?? server.address]);
}

/** A change, or the updates of a message in that form. */
export type Claim = Pick<Pending, 'kind' | 'key' | 'level' | 'before'>;

/** Of one webhook. */
export interface Isolation {
  observe(isAlone: boolean, now: number, keysOfHost?: () => readonly string[]): void;
  /** That the overwatch was cut off, until the webhook has been told. */
  incidents(): readonly Incident[];
  /** `checkedAt`: since when all servers of the cause have failed a check. Undefined: no check decides. */
  mustWait(change: Claim, checkedAt: () => number | undefined, now: number): boolean;
  /** Call it when the connection is open. Returns whether the message may be sent. */
  connected(changes: readonly Claim[], begunAt: number, now: number): boolean;
  noteUnreachable(begunAt: number): void;
  /** Call it if another message tells what has happened meanwhile. */
  forget(): void;
}

/** The key of a problem of the node itself has an `@`. */
const blamesOthers = ({ kind, key, level, before }: Claim): boolean =>
  level > (before?.level ?? 0) && kind !== 'view' && !key.includes('@');

export function createIsolation(node: string, sent: SentCauses): Isolation {
  const key = `view:${node}:cut-off`;
  let [isAlone, hasConnected] = [false, false];
  let [aloneAt, heardAgainAt, cutOffAt, withheldAt] = [-Infinity, -Infinity, -Infinity, -Infinity];
  let cutOffSince: number | undefined;
  /** The records that this node had when it last heard a peer. */
  let sentBefore: SentCauses = new Map();
  function isToldByPeer(ofHost: ReadonlySet<string>): boolean {
    const isNew = (record: SentCause) => record.level > (sentBefore.get(record.key)?.level ?? 0);
    return sent.values().some((record) => isNew(record) && [record.key, ...(record.topics ?? [])].some((each) => ofHost.has(each)));
  }
  const needsPeers = (change: Claim) => blamesOthers(change) || (change.key === key && change.level > 0);
  return {
    observe(hearsNone, now, keysOfHost) {
      if (hearsNone && !isAlone) sentBefore = new Map(sent);
      // A busy process looks seldom, so the cut may have lasted until this look.
      if (!hearsNone && isAlone) heardAgainAt = now;
      isAlone = hearsNone;
      hasConnected &&= now - aloneAt < reconnectMs;
      if (isAlone) aloneAt = now;
      if (isAlone && cutOffSince !== undefined) cutOffAt = now;
      if ((sent.get(key)?.level ?? 0) > 0) cutOffSince = undefined;
      if (!isAlone && cutOffSince !== undefined && isToldByPeer(new Set(keysOfHost?.()))) cutOffSince = undefined;
    },
    incidents() {
      if (cutOffSince === undefined) return [];
      const describe = () => ({
        subject: `overwatch ${node}`,
        title: `overwatch ${node} was cut off from the network for a while`,
        effect: 'Visitors may not have reached its host meanwhile.',
        advice: 'Check the network of that host if this happens again.',
        details: 'it reached neither a peer nor this webhook, so it checks again before it reports failures',
      });
      return [{ key, kind: 'view', event: 'overwatch_blind', level: 1, since: cutOffSince, graceMs: 0, names: [], topics: [], describe }];
    },
    mustWait(change, checkedAt, now) {
      if (needsPeers(change) && now - withheldAt <= askedMs) return true;
      if (!blamesOthers(change)) return false;
      const doubtedUntil = (isAlone ? cutOffAt : heardAgainAt) + settleMs;
      if (now - doubtedUntil > waitMsMax) return false;
      const at = checkedAt();
      return at === undefined ? now - cutOffAt <= reconnectMs : at <= doubtedUntil;
    },
    connected(changes, begunAt, now) {
      hasConnected = aloneAt >= begunAt && !hasConnected && changes.some(needsPeers);
      if (hasConnected) withheldAt = now;
      return !hasConnected;
    },
    forget() {
      cutOffSince = undefined;
    },
    noteUnreachable(begunAt) {
      if (aloneAt >= begunAt) cutOffSince ??= begunAt;
    },
  };
}
