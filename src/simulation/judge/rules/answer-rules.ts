/**
 * Laws 1 and 2 at rest. The evidence about an address has four grades: it passes, it responds, it is silent, or it fails. The evidence of
 * linked peers and agents counts where the overwatch cannot know better.
 *
 *     beside an answered address that fails for clients    the answer                    guarantee
 *     (none is answered) another one passes                has an address                answer-while-available
 *     another one passes, and this one does not            lacks this one                failed-server-leaves
 *     the same on a peer, for the host of the overwatch    lacks this one                closed-host-leaves
 *     the same on a peer or agent, and none passes here    lacks this one                reported-failure-leaves
 *     another one responds, and this one does worse        has an address that works     failed-server-leaves
 *     another host is cut off, and its own one fails       has an address that works     cut-off-host-is-answered
 */
import { type Address, isInUse, isUsable, passes } from '../addresses.ts';
import type { ExcuseOfLaw } from '../exceptions.ts';
import type { Results } from '../laws.ts';
import { addressIn, answerText, clientText, mayBeManual, type SeenName, settingOf, type View } from '../names.ts';
import { isFailure } from '../sights.ts';
import type { Sources } from '../sources.ts';

export interface Answer extends Sources {
  readonly name: SeenName;
  readonly view: View;
  /** The name on the overwatches that are linked to this one. */
  readonly peers: readonly SeenName[];
  readonly results: Results;
}

export function checkAnswer(answer: Answer): void {
  checkAvailability(answer);
  for (const address of answer.view.possible.filter(({ mayBeListed, fate }) => mayBeListed && fate === 'fails')) {
    checkFailed(answer, address);
    checkReported(answer, address);
  }
  checkBestGuess(answer);
  checkNothingIsLeft(answer);
}

const workedText = ({ address }: Address): string => `${address} works and passes its checks`;

/** A freeze holds a server out that was out when it began. With the weight 0, a person keeps a standby from becoming the primary. */
function checkAvailability({ truth, name, view, results }: Answer): void {
  const canServe = (each: Address): boolean =>
    each.isListed && passes(each) && (!each.mayBeOut || (each.balancer?.isPartlyReady === true && name.changedAt === -Infinity));
  const working = view.allowed.filter((each) => canServe(each) && (each.weight > 0 || !mayBeManual(name)));
  const [first] = working;
  if (first === undefined) return;
  const excuse = (view.mayBeUnlocated && 'missing-database') || (name.mayBeFrozen && 'freeze');
  const isServed = view.texts.length > 0;
  if (!isServed && results.excuses('answer-while-available', excuse)) return;
  results.check('answer-while-available', !isServed && `${answerText(view)}${clientText(view)}, although ${workedText(first)}`);
  const ipv4 = working.find(({ family }) => family === 'A');
  if (ipv4 === undefined || settingOf(name, (each) => each.address_families ?? truth.configuration.dns.address_families) !== 'ipv4_first')
    return;
  const { selected, hasCname } = view.responses.A;
  const isMissing = !hasCname && selected.length < view.selections;
  if (isMissing && results.excuses('answer-while-available', excuse || (mayBeManual(name) && 'ipv6-primary'))) return;
  results.check('answer-while-available', isMissing && `no IPv4 address${clientText(view)}, although ${workedText(ipv4)}`);
}

/** An overwatch may rank its own host low if a peer does not reach it. With a manual primary, peers may vote against a standby. */
function isUndisputed({ name, peers }: Pick<Answer, 'name' | 'peers'>, { address, host }: Address): boolean {
  return (host !== name.overwatch && !mayBeManual(name)) || peers.every((peer) => addressIn(peer, address)?.sight === 'passes');
}

const heldBy = ({ mayBeFrozen }: SeenName, { mayBeUp }: Address): ExcuseOfLaw<2> | false =>
  mayBeUp ? 'up-override' : mayBeFrozen && 'freeze';

/** The peers that may still be heard may vote for a manual primary. */
function mayBeOutvoted({ truth, name }: Answer, { address }: Address): boolean {
  const mayReach = (peer: string): boolean =>
    truth.mayBeLinked(peer, name.overwatch) && truth.roundTripTo(peer, { address, port: 80 }) !== undefined;
  const isRefused = truth.disturbancesOf({ address, port: 80 }).some(({ kind }) => kind === 'down' || kind === 'restarting');
  return mayBeManual(name) && !isRefused && !truth.isOff(address) && truth.overwatches.some(mayReach);
}

/** An overwatch without a route for IPv6 follows its peers. Returns an IPv6 address that passes on all of them, if the other one fails on all. */
function betterForPeers(answer: Answer, failed: Address): Address | undefined {
  const { truth, name, view, peers } = answer;
  const hasNoRoute = failed.family === 'AAAA' && truth.faults().some((step) => step.no_ipv6 === name.overwatch);
  if (!hasNoRoute || peers.length < truth.overwatches.length - 1 || witnessAgainst(answer, failed) === undefined) return undefined;
  const sightsOf = ({ address }: Address) => peers.map((peer) => addressIn(peer, address)?.sight ?? 'unsteady');
  if (!sightsOf(failed).every(isFailure)) return undefined;
  const isPlain = (each: Address): boolean => each.isOriginal && each.agent === undefined && each.balancer === undefined;
  return view.allowed.find(
    (each) =>
      each.family === 'AAAA' &&
      isPlain(each) &&
      isInUse(each) &&
      each.fate === 'works' &&
      sightsOf(each).every((sight) => sight === 'passes'),
  );
}

function checkFailed(answer: Answer, failed: Address): void {
  const { name, view, results } = answer;
  const reason = `${failed.address} is answered${clientText(view)}, although it fails`;
  // Another container may have the address by now, so no fallback may answer it.
  if (failed.container === 'stopped' && !results.excuses('failed-server-leaves', heldBy(name, failed)))
    results.check('failed-server-leaves', view.answered.includes(failed) && `${reason}, and its container is stopped`);
  if (!isFailure(failed.sight) || view.mayBeUnlocated) return;
  const usable = view.allowed.filter((each) => isUsable(each) && isUndisputed(answer, each));
  const better = usable.find(({ family }) => family === failed.family) ?? betterForPeers(answer, failed);
  if (usable.length === 0 && better === undefined) return;
  const excuse = better === undefined ? 'separate-families' : heldBy(name, failed) || (mayBeOutvoted(answer, failed) && 'outvoted');
  if (better === undefined || excuse) return void results.excuses('failed-server-leaves', excuse);
  results.check('failed-server-leaves', view.answered.includes(failed) && `${reason}, and ${workedText(better)}`);
}

/** A peer that finds the address dead, and another server of its family working. */
export function witnessAgainst({ truth, peers }: Pick<Answer, 'truth' | 'peers'>, { address, family }: Address): SeenName | undefined {
  return peers.find((peer) => {
    const theirs = addressIn(peer, address);
    const hasSight = peer.listed.some((each) => each.family === family && isUsable(each));
    return theirs?.isListed && isFailure(theirs.sight) && hasSight && !peer.mayBeFrozen && !truth.hasDiskFault(peer.overwatch);
  });
}

function checkReported(answer: Answer, failed: Address): void {
  const { history, name, view, peers, results } = answer;
  const peer = witnessAgainst(answer, failed);
  const isOther = (each: Address): boolean => each.family === failed.family && isInUse(each) && each.fate === 'works' && !each.container;
  const excuse = mayBeManual(name) ? 'manual-primary' : heldBy(name, failed);
  const isAnswered = view.answered.includes(failed);
  if (failed.host === name.overwatch && failed.sight === 'passes' && peer !== undefined) {
    const better = view.allowed.find((each) => isOther(each) && passes(each) && each.host !== failed.host);
    const isClosed = peers.every((each) => isFailure(addressIn(each, failed.address)?.sight ?? 'passes'));
    const hasReached = history.hasWholePast(peer.overwatch) && failed.isOriginal;
    if (better === undefined || !isClosed) return;
    if (results.excuses('closed-host-leaves', excuse || (name.mayLackCapacity && 'small-standby') || (!hasReached && 'never-reached')))
      return;
    const reason = `it answers its own host ${failed.address}, although neither clients nor ${peer.overwatch} reach it, and ${workedText(better)}`;
    results.check('closed-host-leaves', isAnswered && reason);
  }
  const isBlind = name.listed.every(({ sight }) => sight === 'silent');
  const witness = failed.agentSight === 'fails' ? failed.agent : peer?.overwatch;
  const isConfirmed = (each: Address): boolean =>
    each.agentSight === 'passes' || peers.some((other) => addressIn(other, each.address)?.sight === 'passes');
  const better = view.allowed.find((each) => isOther(each) && each.isOriginal && isConfirmed(each));
  if (
    !isBlind ||
    witness === undefined ||
    better === undefined ||
    name.fallback !== 'last_healthy' ||
    !history.hasWholePast(name.overwatch)
  )
    return;
  if (results.excuses('reported-failure-leaves', excuse)) return;
  results.reach(`blind with a failure that ${witness === failed.agent ? 'an agent' : 'a peer'} reports`);
  const reason = `${failed.address} is answered${clientText(view)}, although ${witness} finds it dead, and ${better.address} works`;
  results.check('reported-failure-leaves', isAnswered && reason);
}

/** No server passes, and the fallback has addresses. It must not have only such as are known to be worse than one that works. */
function checkBestGuess({ truth, history, name, view, results }: Answer): void {
  const { answered, allowed } = view;
  const [failed] = answered;
  if (failed === undefined || name.listed.some(({ sight }) => sight === 'passes' || sight === 'unsteady')) return;
  const hasServed = (each: Address): boolean =>
    isInUse(each) &&
    each.fate === 'works' &&
    each.family === failed.family &&
    each.isOriginal &&
    !each.container &&
    history.hasWholePast(name.overwatch);
  const isLost = answered.every(({ fate, sight }) => fate === 'fails' && isFailure(sight));
  const excuse = mayBeManual(name) ? 'manual-primary' : heldBy(name, failed);
  const reason = (better: Address, how: string): string =>
    `it answers only ${answerText(view)}${clientText(view)}, which fails, although ${better.address} ${how}`;
  const responding = allowed.find((each) => hasServed(each) && each.sight === 'responds');
  if (responding !== undefined && !results.excuses('failed-server-leaves', excuse))
    results.check('failed-server-leaves', isLost && reason(responding, 'works and responds to its checks'));
  const isCutOff = ({ host, sight }: Address): boolean =>
    host !== undefined && host !== name.overwatch && sight === 'silent' && truth.arePeers && !truth.mayBeLinked(host, name.overwatch);
  const cutOff = allowed.find((each) => hasServed(each) && isCutOff(each) && !history.hasFailed(name.service, each.address));
  const ownFails = name.listed.some(({ host, sight }) => host === name.overwatch && sight === 'fails');
  if (cutOff === undefined || !ownFails || results.excuses('cut-off-host-is-answered', excuse)) return;
  results.check('cut-off-host-is-answered', answered.every(({ sight }) => sight === 'fails') && reason(cutOff, 'is only cut off from it'));
}

function checkNothingIsLeft({ name, view, results }: Answer): void {
  const { listed, fallback } = name;
  if (listed.length === 0 || (fallback !== 'servfail' && fallback !== 'nodata') || !listed.every(({ sight }) => sight === 'fails')) return;
  if (results.excuses('failed-server-leaves', listed.map((each) => heldBy(name, each)).find(Boolean))) return;
  const failed = view.answered.find(({ mayBeListed }) => mayBeListed);
  results.check(
    'failed-server-leaves',
    failed && `${failed.address} is answered${clientText(view)}, although all servers fail, and the name has no fallback`,
  );
}
