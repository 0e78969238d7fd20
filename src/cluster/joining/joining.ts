/**
 * The time from a join until the overwatch is whole: it has the zone keys, and each of its answers has equalled that of a peer. Only then
 * does its address enter the NS records. Resolvers may query it earlier, at the address of an overwatch that it replaces.
 *
 *     a load-balanced name              a peer that is whole    response
 *     has equalled that of a peer       any                     the answer, for good
 *     has not yet                       responds                SERVFAIL, so resolvers ask that peer
 *     has not yet                       none, for 10 seconds    the answer: there may be no better one
 */

import type { Configured } from '../../commands/intent/intent-values.ts';
import { isSelf, type Self } from '../../commands/intent/member-entries.ts';
import type { AdoptPrimaries } from '../../commands/primaries/primary-commands.ts';
import type { Engine } from '../../engine/engine.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { families } from '../../projections/answers/address-family.ts';
import { arePrimariesApart, delaysFailback, primariesOfService, type RecordedPrimary } from '../../projections/answers/primaries.ts';
import { viewKey } from '../../projections/clients/client-views.ts';
import { changesSection } from '../../projections/intent/intent.ts';
import { hasJoinPending, type Member, membersOf } from '../../projections/intent/peers.ts';
import { isSigned, keysOf } from '../../projections/keys/key-rotation.ts';
import type { Facts } from '../../projections/problems/facts.ts';
import type { State } from '../../projections/state.ts';
import { primariesOfPeers } from '../health/primary-comparison.ts';
import type { Exchange } from '../peers/exchange.ts';
import type { Peer, Peers } from '../peers/operation.ts';
import type { PeerView } from '../peers/peer-links.ts';
import { hasEqualAnswers, servePeerAnswers } from './peer-answers.ts';

/** The services that get SERVFAIL, because this node may not know all their servers yet. */
export interface IncompleteServices {
  has(service: string): boolean;
  /** The listener receives the services for which `has` may have changed. */
  onChange(listener: (services: Iterable<string>) => void): void;
}

export interface Joining {
  readonly incomplete: IncompleteServices;
  /** Whether the member entry of this node marks it as joining. */
  isJoining(): boolean;
  /** Whether a name may get SERVFAIL for that reason. */
  isWithholding(): boolean;
  /** Compares with the peers once. Resolves to whether this node is whole. */
  compare(): Promise<boolean>;
  /** Whether all answers equal those of the peer now, also after the join. Undefined: it cannot tell. */
  answersLike(peer: Peer): Promise<boolean | undefined>;
  /** For a node that has lost data, before the peer confirms it. */
  adoptPrimaries(peer: Peer): Promise<void>;
  /** Ends the wait for answers, and returns the differences. Zone keys are still required. */
  acceptDifferences(): readonly string[];
  problem(): Facts['joining'];
}

const aloneAfterMs = 10_000;
/** Agents and first checks take a few seconds. */
const lateAfterMs = 60_000;
const noResponse = 'no peer that has completed its own join responds';

/** `isComplete`: whether this node has all its data. */
export function openJoining(node: Runtime, channel: Peers, exchange: Exchange, self: () => Self, isComplete: () => boolean): Joining {
  const state = node.engine.state as Configured;
  const { clock } = node.world;
  const differencesFrom = servePeerAnswers(node.host.time, state, channel, exchange, isComplete);
  const listeners: ((services: Iterable<string>) => void)[] = [];
  const equalled = new Set<string>();
  const since = clock.now();
  const isMarked = (): boolean => membersOf(state).some((member) => isSelf(member, self()) && hasJoinPending(member));
  let joining = isMarked();
  let isAccepted = false;
  let isAlone = false;
  let respondedAt = since;
  let differences: readonly string[] = ['its answers were not compared yet'];

  const isWithholding = (): boolean => joining && !isAccepted && !isAlone;
  const publish = (services: Iterable<string>): void => listeners.forEach((listener) => void listener(services));
  function update(change: () => void): void {
    const before = isWithholding();
    change();
    if (isWithholding() !== before) publish([...state.configuration.domains.keys()]);
  }

  const viewsOf = (peer: Peer): readonly PeerView[] => exchange.views().filter((view) => view.peer === peer);
  const missingKeys = (): readonly string[] =>
    [...state.configuration.zones].flatMap((zone) =>
      isSigned(state, zone) && keysOf(state, zone).length === 0 ? [`the key of ${zone} has not arrived`] : [],
    );

  /** Overwatches with files of their own can all be joining at once, and then have nothing to compare with. */
  async function compareAnswers(): Promise<readonly string[]> {
    const whole = membersOf(state).filter((member) => !isSelf(member, self()) && !hasJoinPending(member));
    if (whole.length === 0 || isAccepted) return [];
    const services = [...state.configuration.domains.keys()];
    // Before a name is answered: equal addresses say nothing about its primary.
    const connected = exchange.views().filter((view) => view.connection === 'connected' && isAmong(whole, view));
    await adoptPrimariesOf(connected, node.engine, 'joining');
    const found = await differencesFrom((view) => isAmong(whole, view));
    if (found !== undefined) respondedAt = clock.now();
    update(() => (isAlone = clock.now() - respondedAt >= aloneAfterMs));
    if (found === undefined) return [noResponse];
    const equal = services.filter((service) => !equalled.has(service) && !found.has(service));
    for (const service of equal) equalled.add(service);
    publish(equal);
    return [...found].flatMap(([service, text]) => (equalled.has(service) ? [] : [text]));
  }

  node.onChange(({ cause }) => {
    if ('event' in cause && changesSection(cause.event, 'peer')) update(() => (joining = isMarked()));
  });
  return {
    incomplete: { has: (service) => isWithholding() && !equalled.has(service), onChange: (listener) => void listeners.push(listener) },
    isJoining: () => joining,
    isWithholding,
    async compare() {
      differences = await compareAnswers();
      return differences.length === 0 && missingKeys().length === 0 && isComplete();
    },
    answersLike: (peer) => hasEqualAnswers(node.host.time, state, viewsOf(peer)[0]),
    adoptPrimaries: (peer) => adoptPrimariesOf(viewsOf(peer), node.engine, 'recovering'),
    acceptDifferences() {
      const accepted = joining && !isAccepted ? differences : [];
      update(() => (isAccepted ||= joining));
      return accepted;
    },
    problem: () => (joining ? { waitsFor: [...missingKeys(), ...differences], since, isLate: clock.now() - since >= lateAfterMs } : null),
  };
}

const isAmong = (members: readonly Member[], { peer }: PeerView): boolean =>
  members.some(({ fingerprint }) => fingerprint === peer.fingerprint);

/** An overwatch that joins or has lost data has missed failovers, so it takes the primaries of the peer that has run longest. */
async function adoptPrimariesOf(peers: readonly PeerView[], engine: Engine, cause: AdoptPrimaries['cause']): Promise<void> {
  const [oldest] = [...(await primariesOfPeers(peers, []))].sort((a, b) => b.runningMs - a.runningMs);
  const primaries = [...(oldest?.byService.values() ?? [])].filter((views) => views.some((view) => isMissing(engine.state, view))).flat();
  if (oldest === undefined || primaries.length === 0) return;
  await engine.execute(
    { actor: { kind: 'system', name: 'peer' }, command: { kind: 'adoptPrimaries', peer: oldest.node, cause, primaries } },
    { mayBuffer: true },
  );
}

/**
 * Whether this node has the view, and neither has these primaries nor waits for them. Each family counts, because a node that reaches only
 * IPv6 would otherwise select the IPv4 server that happens to pass a check first.
 */
function isMissing(state: State, theirs: RecordedPrimary): boolean {
  const { service, allowed } = theirs;
  const waiting = state.failoverStates.get(service)?.choice?.primaries ?? [];
  const views = [...waiting, ...primariesOfService(state, service)].filter((view) => viewKey(view.allowed) === viewKey(allowed));
  const [own] = views;
  const domain = state.configuration?.domains.get(service);
  if (own === undefined || domain === undefined || !delaysFailback(domain)) return false;
  const lacksFamily = families.some((family) => theirs[family] !== null && views.every((view) => view[family] === null));
  return lacksFamily || arePrimariesApart(state, service, own, theirs);
}
