/**
 * Laws 2 and 7 where the checks of one overwatch do not show what clients get, but its peers or a witness can know.
 *
 *     the situation                                                      on the overwatch                  guarantee
 *     its host is closed to clients, and a connected peer has noticed    the host is not answered          closed-host-leaves
 *     its host is closed to all peers, and one has noticed               `status` has a problem            closed-host-is-reported
 *     it has just started, and a connected peer has found a server dead  the server is not answered        known-failure-stays-out
 *     its own server is down, and another host is cut off from it        its own is not the only answer    cut-off-host-is-answered
 *     the uplink of one host loses packets                               that host is not answered         lossy-host-leaves
 */
import type { Address } from '../addresses.ts';
import { heldBy } from '../answer-rules.ts';
import type { ExcuseOfLaw } from '../exceptions.ts';
import type { Witnesses } from '../fallback-rules.ts';
import { mayLackCapacity, mayLeave } from '../illnesses/illness-rules.ts';
import { detectsOutliers, disturbancesOf, isSteady, troubleMs } from '../illnesses/suspicions.ts';
import { type Expectation, type LightFacts, problemOf, type ShownProblem } from '../light-rules.ts';
import { addressIn, clientText, lastingFor, mayWaitForPrimary, type SeenName, secondsText, settlesMs, type View } from '../names.ts';
import type { RuleContext } from '../truth.ts';
import { askedWithinMs, isOpenToClients } from './reports.ts';

/** With less loss, checks may pass by chance. With more, the other hosts may seem dead. These are the sums of both directions. */
const lossShares = { min: 0.5, max: 0.8 } as const;
const lossNoticedMs = 120_000;
/** By chance, the other host can fail so many checks in a row that it is dead for a moment. */
const lossyAnsweredMsMax = 60_000;

const isInUse = (each: Address): boolean =>
  each.isListed && !each.mayBeOut && each.weight > 0 && each.agent === undefined && each.balancer === undefined && !each.isInherited;

const excuseFor = (name: SeenName, address: Address): ExcuseOfLaw<2> | false =>
  mayWaitForPrimary(name) ? 'manual-primary' : heldBy(name, address);

/** A connected peer at which the address fails while another server passes. */
function peerAgainst({ truth, links, others }: Witnesses, name: SeenName, { address, family }: Address): SeenName | undefined {
  return others.find((other) => {
    const theirs = addressIn(other, address);
    const hasSight = other.addresses.some((each) => each.family === family && isSteady(each));
    const hasFailed = theirs?.isListed && theirs.failingMs > theirs.leavesMs && theirs.suspicion?.mayRespond !== true;
    const isHeard = links(other.overwatch, name.overwatch) >= 0 && !truth.hasFullDisk(other.overwatch);
    return isHeard && hasSight && hasFailed && !other.mayBeFrozen && name.now - other.changedAt > settlesMs(other);
  });
}

/** A server on another machine that certainly takes the clients. */
function betterThan({ truth }: Witnesses, { allowed }: View, { family, host }: Address): Address | undefined {
  const isElsewhere = (each: Address): boolean => host.overwatch === undefined || each.host.overwatch !== host.overwatch;
  const isOpen = (each: Address): boolean => each.endpoints.every((server) => isOpenToClients(truth, server));
  return allowed.find((each) => each.family === family && isElsewhere(each) && isInUse(each) && isSteady(each) && isOpen(each));
}

function* checkClosedHost(context: Witnesses, name: SeenName, own: Address): Generator<Expectation> {
  const { truth, lasting } = context;
  const { overwatch, results } = name;
  const isClosedTo = (peer: string): boolean => own.endpoints.every((server) => truth.roundTripTo(peer, server) === undefined);
  const peer = peerAgainst(context, name, own);
  // A peer that has never reached the host may be behind a standing firewall rule.
  const isKnown = peer !== undefined && addressIn(peer, own.address)?.hasPassed === true;
  const isClosed = isKnown && truth.overwatches.every((each) => each === overwatch || isClosedTo(each));
  const isClean = own.usableMs >= 0 && !own.suspicion?.mayBeHeld;
  const excuse = excuseFor(name, own) || (mayLackCapacity(name, name.addresses, own, name.addresses.filter(isSteady)) && 'small-standby');
  for (const view of name.views) {
    const better = betterThan(context, view, own);
    const forMs = lasting(`${own.address} is closed for ${view.client} ${excuse}`, isClosed && isClean && better !== undefined);
    if (forMs <= askedWithinMs + own.leavesMs) continue;
    const reason = `${peer?.overwatch} has not reached ${own.address} for ${secondsText(forMs)}, and ${better?.address} works`;
    const isMeant = (each: ShownProblem): boolean => each.severity !== 'notice' && JSON.stringify(each).includes(own.address);
    if (excuse !== 'manual-primary' && excuse !== 'small-standby')
      yield problemOf(name, { guarantee: 'closed-host-is-reported', afterMs: 0, excuse }, `no peer reaches ${own.address}`, isMeant);
    if (own.endpoints.some((server) => truth.clientTripTo(server) !== undefined) || results.excuses('closed-host-leaves', excuse)) continue;
    results.check('closed-host-leaves', view.answered.includes(own.address) && `it answers a host that no client reaches: ${reason}`);
  }
}

function checkStart(context: Witnesses, name: SeenName, dead: Address): void {
  const { truth, links } = context;
  const { overwatch, now, results } = name;
  const sinceStartMs = now - (truth.runningSince(overwatch) ?? 0);
  const isNew = sinceStartMs <= dead.leavesMs && !truth.wasPaused(overwatch) && !truth.hasFullDisk(overwatch);
  const peer = isNew && dead.brokenMs >= 0 ? peerAgainst(context, name, dead) : undefined;
  if (peer === undefined) return;
  // The start waits only for peers that were connected and certain by then.
  const theirs = addressIn(peer, dead.address) as Address;
  const wasKnown = theirs.failingMs > theirs.leavesMs + sinceStartMs + 1_000 && links(peer.overwatch, overwatch) >= sinceStartMs - 1_000;
  for (const view of wasKnown ? name.views : []) {
    const better = betterThan(context, view, dead);
    if (better === undefined || results.excuses('known-failure-stays-out', excuseFor(name, dead))) continue;
    const reason = `${dead.address} is answered${clientText(view)} after the start, although ${peer.overwatch} has found it dead, and ${better.address} works`;
    results.check('known-failure-stays-out', view.answered.includes(dead.address) && reason);
  }
}

function checkCutOffHost(context: Witnesses, name: SeenName, own: Address, other: Address): void {
  const { truth, lasting } = context;
  const { overwatch, results } = name;
  const peer = other.host.overwatch;
  if (peer === undefined || peer === overwatch || other.family !== own.family) return;
  const isSilent = truth.arePeers && truth.runningSince(peer) !== undefined && !truth.areConnected(peer, overwatch);
  const silentMs = lasting(`${other.address} ${own.address} is silent`, isSilent);
  const cutMs = lasting(`${other.address} ${own.address} is cut off`, !other.mayBeReached);
  const watchedMs = lasting(`${other.address} ${own.address} has worked`, other.workingMs >= 0 && isInUse(other));
  const isCutOff = silentMs === cutMs && cutMs > other.leavesMs + 2 * askedWithinMs && watchedMs > cutMs + settlesMs(name);
  const isDown = own.endpoints.every((server) => truth.disturbancesOf(server).some(({ kind }) => kind === 'down'));
  if (!isCutOff || !isDown || own.mayBePinged || own.failingMs <= own.leavesMs + askedWithinMs || !other.hasPassed) return;
  if ([own, other].some(({ suspicion }) => suspicion?.mayBeHeld) || name.addresses.some(({ sight }) => sight !== 'fails')) return;
  for (const view of name.views.filter(({ allowed }) => allowed.includes(other))) {
    if (results.excuses('cut-off-host-is-answered', excuseFor(name, own))) continue;
    const reason = `it answers only ${own.address}${clientText(view)}, which is down, although ${other.address} is only cut off from it`;
    results.check('cut-off-host-is-answered', String(view.responses[own.family].data) === own.address && reason);
  }
}

function checkLossyHost(context: Witnesses, name: SeenName, lossy: Address): void {
  const { truth, lasting } = context;
  const { overwatch, listed, results } = name;
  const owner = lossy.host.overwatch;
  if (owner === undefined) return;
  const trip = truth.clientTripTo(lossy.endpoints[0] as Address['endpoints'][number]);
  const isLossy = trip !== undefined && trip.delayMs === 0 && trip.lossShare >= lossShares.min && trip.lossShare <= lossShares.max;
  // Each path has the loss of this uplink, or none.
  const isAsExpected = (each: Address): boolean =>
    each.endpoints.every((server) => {
      const own = truth.roundTripTo(overwatch, server);
      const lossShare = (overwatch === owner) === (each.host.overwatch === owner) ? 0 : trip?.lossShare;
      const isWell = truth.disturbancesOf(server).length === 0 && (each.host.overwatch === owner || isOpenToClients(truth, server));
      return isWell && isInUse(each) && !each.mayBeUp && own?.delayMs === 0 && own.lossShare === lossShare;
    });
  const isWatched = name.domains.every((domain) => detectsOutliers(truth, domain)) && !truth.hasFullDisk(overwatch);
  const calmMs = lasting(`${lossy.address} is undisturbed`, isWatched && listed.every((each) => disturbancesOf(truth, each).length === 0));
  const forMs = lasting(`${lossy.address} is lossy`, isLossy && isWatched && listed.every(isAsExpected));
  const witnesses = truth.witnessTripsOf(owner);
  const hasWitness = witnesses.length > 0 && witnesses.every((each) => each?.lossShare === trip?.lossShare);
  const excuse = excuseFor(name, lossy) || (overwatch === owner && !hasWitness && 'no-witness');
  for (const view of name.views) {
    const siblings = view.allowed.filter((each) => each.family === lossy.family && each.host.overwatch !== owner && each.isListed);
    const isDue = forMs > lossNoticedMs && calmMs > forMs + troubleMs && siblings.length > 0 && mayLeave(name, view, lossy, siblings);
    const answeredMs = lasting(`${lossy.address} is lossy for ${view.client}`, isDue && !excuse && view.answered.includes(lossy.address));
    if (!isDue || results.excuses('lossy-host-leaves', excuse)) continue;
    const reason = `${lossy.address} is answered${clientText(view)}, although its uplink has lost packets for ${secondsText(forMs)}`;
    results.check('lossy-host-leaves', answeredMs > lossyAnsweredMsMax && reason);
  }
}

export function checkHosts(sources: RuleContext, names: readonly SeenName[]): LightFacts {
  const expectations: Expectation[] = [];
  for (const name of names) {
    const others = names.filter((other) => other !== name && other.service === name.service);
    const context = { ...sources, others, lasting: lastingFor(sources.truth, sources.lasting, name) };
    for (const address of name.addresses.filter(isInUse)) {
      checkStart(context, name, address);
      checkLossyHost(context, name, address);
      if (!address.host.isInside) continue;
      expectations.push(...checkClosedHost(context, name, address));
      for (const other of name.addresses) checkCutOffHost(context, name, address, other);
    }
  }
  return { expectations };
}
