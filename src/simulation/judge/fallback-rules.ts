/**
 * The laws for an overwatch on which no server of a name passes: 3, and what 2 requires then. They compare the answer with the one from
 * before, so each answer has a memory. A change that people asked for clears it.
 */
import { durationMs } from '../../base/values/duration.ts';
import type { Address } from './addresses.ts';
import { type Answer, heldBy, heldByVotes, sharingAnswers } from './answer-rules.ts';
import { mayBeWithheld } from './containers.ts';
import type { ExcuseOfLaw } from './exceptions.ts';
import { mayBeKept } from './illnesses/suspicions.ts';
import { addressIn, clientText, type SeenName, secondsText, settingOf, settlesMs } from './names.ts';
import { isUntried } from './polls.ts';
import { agentReconnectsMs, type RuleContext, reaches, type Truth } from './truth.ts';

export interface FallbackMemory {
  /** The answered addresses of the last moment at which all was settled, without those that have had a fault of their own since. */
  kept: readonly string[];
  /** When an address that had passed was last answered. */
  servedAt: number;
  lastServed: readonly string[];
}

export const newFallbackMemory = (): FallbackMemory => ({ kept: [], servedAt: -1, lastServed: [] });

export interface Witnesses extends RuleContext {
  /** The same name on the other overwatches that run. */
  readonly others: readonly SeenName[];
}

/** An agent needs three checks and a heartbeat with its defaults. */
const agentReportsMs = 45_000;
const peerReportsMs = 30_000;

export function checkFallback(answer: Answer, memory: FallbackMemory, witnesses: Witnesses): void {
  const { name, view, answered } = answer;
  remember(answer, memory, witnesses);
  const policy = settingOf(name, (domain) => policyOf(witnesses.truth, domain));
  const isLastHealthy = policy === 'last_healthy';
  const listed = view.possible.filter(({ mayBeListed }) => mayBeListed);
  const mayStillServe = (each: Address): boolean => mayBeKept(each, []) && !isCutOffWithSibling(each, answer, memory);
  const haveAllFailed = listed.length > 0 && listed.every((each) => each.failingMs > each.leavesMs && !mayStillServe(each));
  // A cluster that only responds with 404 is answered under every policy, because the application may have changed.
  const hasNoneLeft = haveAllFailed && !listed.some(({ mayBeUp, balancer }) => mayBeUp || balancer?.isEmpty);
  const isKnown = memory.servedAt > name.changedAt;
  if (isKnown) checkDrained(answer, memory);
  if (isKnown && (isLastHealthy || name.isFrozen)) checkBlindness(answer, memory, hasNoneLeft, witnesses.truth);
  else if (isKnown && policy !== undefined) answer.results.excuses('blindness-keeps-answers', 'fallback-setting');
  // A server that only responds late serves clients better than no address, also with `failback: manual`.
  const mayBeLate = listed.some(({ suspicion, mayBeReached }) => suspicion?.mayRespond && mayBeReached);
  if (haveAllFailed && !mayBeLate && (policy === 'servfail' || policy === 'nodata')) checkNothingIsLeft(answer, listed);
  if (!isLastHealthy || name.mayBeFrozen) return;
  checkNewServers(answer, memory, witnesses);
  for (const address of view.possible) {
    const witness = hasNoneLeft ? witnessAgainst(address, answer, witnesses) : undefined;
    const better = answered.find((other) => other.family === address.family && isUndisputed(other, name, witnesses));
    const key = `${name.overwatch} ${name.service} ${view.client} ${address.address} is reported`;
    const forMs = witnesses.lasting(key, witness !== undefined && better !== undefined && answered.includes(address));
    if (witness === undefined || better === undefined) continue;
    const isAgent = witness === address.agent;
    if (address.brokenMs < better.failingMs) answer.results.reach(`blind with a failure that ${isAgent ? 'an agent' : 'a peer'} reports`);
    const reason = `${address.address} is answered${clientText(view)}, although ${witness} has found it dead for ${secondsText(forMs)}, and ${better.address} works`;
    answer.results.check('reported-failure-leaves', forMs > (isAgent ? agentReportsMs : peerReportsMs) && reason);
  }
}

/** An address that fell silent together with an unsuspected sibling has done no better than that sibling, whatever its earlier failures. */
function isCutOffWithSibling(own: Address, { name, view }: Answer, { kept }: FallbackMemory): boolean {
  const cutOff = view.allowed.filter(({ address, mayBeReached, mayBeOut }) => kept.includes(address) && !mayBeReached && !mayBeOut);
  const hasSibling = cutOff.some(({ family, suspicion }) => family === own.family && suspicion === undefined);
  return !name.mayBeFrozen && cutOff.includes(own) && hasSibling;
}

function policyOf({ configuration }: Truth, domain: NonNullable<SeenName['domains'][number]>): string {
  const isDefault = domain.fallback_cname === undefined && configuration.dns.return_last_healthy;
  return domain.when_all_unhealthy ?? (isDefault ? 'last_healthy' : 'servfail');
}

function remember({ name, view, answered, usable, preferred }: Answer, memory: FallbackMemory, witnesses: Witnesses): void {
  const isSettled = ({ passingMs, failingMs, mayBeListed }: Address): boolean =>
    !mayBeListed || Math.max(passingMs, failingMs) > settlesMs(name);
  const passing = answered.filter(({ usableMs, weight }) => usableMs >= 0 && weight > 0).map(({ address }) => address);
  if (passing.length > 0) {
    memory.servedAt = name.now;
    memory.lastServed = passing;
  }
  // A server that is removed and added again begins without results.
  const isStillKnown = (each: Address | undefined): boolean => (each?.agent === undefined ? each?.isListed : each.mayBeListed) === true;
  memory.lastServed = memory.lastServed.filter((text) => isStillKnown(addressIn(name, text)));
  // A hold may begin or end at any moment. Only where all servers share the answers does that leave the others as they are.
  const hasSuspect = view.possible.some(({ suspicion, sight }) => suspicion?.mayBeEjected && sight !== 'fails');
  const lasting = hasSuspect
    ? passing.filter((text) => sharingAnswers(name, view, preferred).some(({ address }) => address === text))
    : passing;
  if (view.possible.some(({ sight, mayBeListed }) => mayBeListed && sight !== 'fails'))
    memory.kept = usable.length + passing.length > 0 && view.possible.every(isSettled) ? lasting : [];
  const kept = memory.kept.map((text) => addressIn(name, text) as Address);
  const disputed = new Set(kept.filter((each) => !isUndisputed(each, name, witnesses)));
  // IPv6 leaves a region together with IPv4.
  const left = new Set([...disputed].flatMap(({ family, regions }) => (family === 'A' ? regions : [])));
  const follows = ({ family, regions }: Address): boolean => family === 'AAAA' && regions.some((region) => left.has(region));
  // With `sticky`, the first address of a client selects its further ones, unless all are answered and have one family.
  const isMixed = new Set(view.possible.map(({ family }) => family)).size > 1;
  const isSelected = settingOf(name, (domain) => domain.routing_algorithm === 'sticky' && (domain.answers !== 'all' || isMixed)) === true;
  // With overflow, a reported failure takes capacity, which changes the shares of the other servers. A freeze ignores the report.
  const isReassigned = (isSelected || (overflows(name) && !name.isFrozen)) && disputed.size > 0;
  memory.kept = kept.filter((each) => !isReassigned && !disputed.has(each) && !follows(each)).map(({ address }) => address);
}

/** A drained address may be stopped once another has replaced it, so it must not return when that one fails. */
function checkDrained({ name, view, answered, results }: Answer, { lastServed }: FallbackMemory): void {
  const back = answered.find(
    ({ outBy, family }) => outBy === 'drain' && lastServed.some((text) => addressIn(name, text)?.family === family),
  );
  results.check('person-decides', back && `${back.address} is answered again${clientText(view)}, although a person drained it`);
}

function checkNothingIsLeft({ name, view, answered, results }: Answer, listed: readonly Address[]): void {
  const excuse = listed
    .map((each) => heldBy(name, each) || heldByVotes(name.now, each, each.leavesMs) || (each.balancer?.isEmpty && 'cluster-404'))
    .find(Boolean);
  if (results.excuses('failed-server-leaves', excuse)) return;
  if (listed.some(({ suspicion }) => suspicion?.mayBeEjected)) results.reach('all servers die after failing in part');
  const failed = answered.find(({ mayBeListed }) => mayBeListed);
  const reason = failed && `${failed.address} is answered${clientText(view)}, although it has failed for ${secondsText(failed.failingMs)}`;
  results.check('failed-server-leaves', reason);
}

/** `latency`, `min_healthy_share` and shifts select by health itself, so their answers only must not become empty. */
function checkBlindness(answer: Answer, { kept, servedAt }: FallbackMemory, hasNoneLeft: boolean, truth: Truth): void {
  const { name, view, results } = answer;
  const isEmpty = view.answered.length === 0;
  const isWithheld = isEmpty && view.possible.some((each) => mayBeWithheld(each, name.now - servedAt));
  const emptyText = `no address${clientText(view)} (${view.responses.A.rcode}) after the checks failed`;
  if (!results.excuses('blindness-keeps-answers', isWithheld && 'unconfirmed-container'))
    results.check('blindness-keeps-answers', isEmpty && emptyText);
  const selectsByHealth = settingOf(name, (domain) => domain.routing_algorithm === 'latency' || (domain.min_healthy_share ?? 0) > 0);
  if (!hasNoneLeft || kept.length === 0 || selectsByHealth === undefined) return;
  if (results.excuses('blindness-keeps-answers', (selectsByHealth || name.mayBeShifted) && 'selection-by-health')) return;
  const blindMs = Math.min(...kept.map((text) => (addressIn(name, text) as Address).failingMs));
  const hasAgent = kept.some((text) => addressIn(name, text)?.agent !== undefined);
  const removeAfterMs = durationMs(truth.configuration.overwatch.stale.remove_after);
  if (hasAgent && blindMs > removeAfterMs) results.reach('blind for longer than stale.remove_after');
  if (name.isFrozen) results.reach('blind under a freeze');
  // The judge observes once a second, so the failures count from just after a start.
  if (name.now - (truth.runningSince(name.overwatch) ?? 0) <= blindMs + 1_000) results.reach('restart while blind');
  const missing = kept.filter((text) => !view.answered.includes(text));
  const lost = missing.find((text) => excuseForLost(answer, kept, text) === undefined) ?? missing[0];
  if (lost !== undefined && results.excuses('blindness-keeps-answers', excuseForLost(answer, kept, lost))) return;
  const reason = `${lost} works, and is no longer answered${clientText(view)} after ${secondsText(blindMs)} in which no server passed a check`;
  results.check('blindness-keeps-answers', lost !== undefined && reason);
}

function excuseForLost({ name, view }: Answer, kept: readonly string[], lost: string): ExcuseOfLaw<3> | undefined {
  if (mayBeWithheld(addressIn(name, lost) as Address)) return 'unconfirmed-container';
  const endsOverflow = overflows(name) && !name.isFrozen && settingOf(name, (domain) => domain.failback) === 'manual';
  if (endsOverflow && !withoutOverflow(kept, name, view).includes(lost)) return 'blind-overflow';
  // With both families, `sticky` gives a client the addresses of one region, and the fallback can return a family.
  const isInOneRegion = name.algorithm === 'sticky' && name.addresses.some(({ family }) => family === 'AAAA');
  return isInOneRegion && kept.some((text) => view.answered.includes(text)) ? 'sticky-region' : undefined;
}

function overflows(name: SeenName): boolean {
  return settingOf(name, (domain) => domain.overflow) === 'proportional';
}

/** With `failback: manual`, only the region of a primary that is not healthy is answered. That region must keep all its addresses. */
function withoutOverflow(kept: readonly string[], name: SeenName, { answered }: Answer['view']): readonly string[] {
  const regionsOf = (text: string): readonly string[] => addressIn(name, text)?.regions ?? [];
  const remaining = new Set(answered.flatMap(regionsOf));
  const inRemaining = kept.filter((text) => regionsOf(text).some((region) => remaining.has(region)));
  return inRemaining.length > 0 ? inRemaining : kept;
}

/** A new server that has never passed must not take the place of one that was answered and still works. */
function checkNewServers({ name, view, answered, results }: Answer, { lastServed, servedAt }: FallbackMemory, witnesses: Witnesses): void {
  for (const address of view.possible.filter(isUntried)) {
    const isBetter = (other: Address): boolean =>
      lastServed.includes(other.address) && other.family === address.family && !other.mayBeOut && other.isListed;
    const better = view.allowed.find(
      (other) => isBetter(other) && !mayBeWithheld(other, name.now - servedAt) && isUndisputed(other, name, witnesses),
    );
    if (better === undefined) continue;
    const reason = `${address.address} is answered${clientText(view)}, although it has never passed a check, and ${better.address} has`;
    results.check('new-server-waits', answered.includes(address) && reason);
  }
}

/** Whether it works, and no agent or peer can have found otherwise. A peer that reaches no server of the name is no witness. */
function isUndisputed(address: Address, name: SeenName, { truth, others }: Witnesses): boolean {
  const { agent, endpoints, workingMs } = address;
  if (address.container !== undefined && !address.isListed) return false;
  if (workingMs < settlesMs(name) + (agent === undefined ? 0 : agentReportsMs)) return false;
  if (agent !== undefined && !endpoints.every((server) => reaches(truth, agent, server))) return false;
  return others.every((other) => {
    const isBlind = other.addresses.every(({ failingMs, leavesMs, mayBeListed }) => !mayBeListed || failingMs > leavesMs);
    const own = addressIn(other, address.address);
    const losesSight = other.addresses.every(({ sight }) => sight === 'fails');
    return isBlind || losesSight || own === undefined || own.passingMs > own.returnsMs;
  });
}

/** An agent or peer that this overwatch hears, and that has found the address dead. */
function witnessAgainst(
  { address, agent, container, brokenMs, leavesMs }: Address,
  { name }: Answer,
  { links, others }: Witnesses,
): string | undefined {
  if (brokenMs <= leavesMs) return undefined;
  const isHeard = agent !== undefined && links(agent, name.overwatch) > agentReconnectsMs && addressIn(name, address)?.isListed;
  if (isHeard || container?.isReported) return agent;
  return others.find((other) => {
    const own = addressIn(other, address);
    const seesOne = other.addresses.some(({ passingMs, returnsMs }) => passingMs > returnsMs);
    return links(other.overwatch, name.overwatch) >= 0 && seesOne && own?.isListed && own.failingMs > own.leavesMs && !other.mayBeFrozen;
  })?.overwatch;
}
