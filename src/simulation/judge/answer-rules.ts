/** The laws that one answer must keep at one moment: 1, 2 and 5, and 6 for overrides, drains and domains. */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Address } from './addresses.ts';
import { mayBeWithheld } from './containers.ts';
import type { ExcuseOfLaw } from './exceptions.ts';
import { mayBeKept } from './illnesses/suspicions.ts';
import { regionOfNeighbours } from './latencies.ts';
import type { Results } from './laws.ts';
import { addressIn, clientText, mayWaitForPrimary, type SeenName, secondsText, settingOf, takeoverMs, type View } from './names.ts';

export interface Answer {
  readonly name: SeenName;
  readonly view: View;
  /** The addresses that must be healthy by now, and that nothing takes out. */
  readonly usable: readonly Address[];
  /** Those of them that can neither be ejected as outliers nor be reported by a peer. */
  readonly preferred: readonly Address[];
  /** The usable ones, and those of clusters that lack pods for a part of the name. */
  readonly serving: readonly Address[];
  /** The same, and those that a freeze or the takeover wait may hold back. */
  readonly working: readonly Address[];
  /** The answered addresses that the judge knows. */
  readonly answered: readonly Address[];
  readonly results: Results;
}

const waitMsOf = (name: SeenName): number => (mayWaitForPrimary(name) ? takeoverMs(name) : 0);

/** With weight 0, a person has kept a standby from becoming the primary. */
const canServe = (name: SeenName, { servingMs, weight }: Address): boolean => servingMs >= 0 && (weight > 0 || !mayWaitForPrimary(name));

export function answerFor(name: SeenName, view: View): Answer {
  const waitMs = waitMsOf(name);
  const working = view.allowed.filter((each) => canServe(name, each));
  // A freeze holds a server out that was out when it began.
  const serving = name.mayBeFrozen ? [] : working.filter(({ servingMs }) => servingMs >= waitMs);
  const usable = serving.filter(({ usableMs }) => usableMs >= waitMs);
  const preferred = usable.filter(({ suspicion, mayBeReported }) => !suspicion?.mayBeEjected && !mayBeReported);
  const answered = view.answered.flatMap((text) => addressIn(name, text) ?? []);
  return { name, view, usable, preferred, serving, working, answered, results: name.results };
}

export function checkAnswer(answer: Answer, dns: Configuration['dns']): void {
  checkAvailability(answer);
  checkIpv4(answer, dns);
  checkReturns(answer);
  checkFailures(answer);
  checkExclusions(answer);
  checkContainers(answer);
  checkDomain(answer, dns.default_ttl);
  noteRareStates(answer);
}

const workedText = ({ address, passingMs }: Address): string => `${address} has passed its checks for ${secondsText(passingMs)}`;

/** An overwatch finishes joining only when it answers as a peer does. Behind NAT, it cannot see its own server until a local check counts. */
const mayStillJoin = ({ addresses }: SeenName, { responses }: View): boolean =>
  responses.A.rcode === 'SERVFAIL' && addresses.some(({ host, hasPassed }) => host.checkedAt !== undefined && !hasPassed);

function excuseForNoAddress({ name, view, working }: Answer): ExcuseOfLaw<1> | undefined {
  if (view.mayBeUnlocated) return 'missing-database';
  const longestMs = Math.max(...working.map(({ servingMs }) => servingMs));
  if (longestMs < waitMsOf(name)) return 'takeover-wait';
  if (longestMs < waitMsOf(name) + name.now - name.unfrozenAt) return 'freeze';
  if (!mayWaitForPrimary(name)) return undefined;
  // A primary is answered until its standby takes over, unless it is an unconfirmed container, or its cluster has deleted it.
  const mayBeAwaited = ({ balancer, usableMs, settledMs }: Address): boolean =>
    balancer !== undefined && usableMs < 0 && settledMs <= takeoverMs(name);
  if (view.possible.some(mayBeAwaited)) return 'takeover-wait';
  const leavesGap = (each: Address): boolean =>
    mayBeWithheld(each) && (name.mayBeFrozen || (each.container?.steadyMs ?? 0) <= takeoverMs(name));
  return view.possible.some(leavesGap) ? 'unconfirmed-container' : undefined;
}

function checkAvailability(answer: Answer): void {
  const { name, view, serving, results } = answer;
  const working = serving[0] ?? (view.mayBeUnlocated ? view.possible : view.allowed).find((each) => canServe(name, each));
  if (working === undefined || mayStillJoin(name, view)) return;
  if (results.excuses('answer-while-available', excuseForNoAddress(answer))) return;
  const reason = `no address${clientText(view)} (${view.responses.A.rcode}), although ${workedText(working)}`;
  results.check('answer-while-available', view.answered.length === 0 && reason);
}

const isInRegionWithoutIpv4 = ({ listed }: SeenName, { regions }: Address): boolean =>
  !listed.some((each) => each.family === 'A' && each.regions.some((region) => regions.includes(region)));

export const hasIpv6Primary = ({ name, answered }: Answer): boolean =>
  mayWaitForPrimary(name) && answered.some((each) => isInRegionWithoutIpv4(name, each));

/** With `ipv4_first`, an IPv6 address does not make a name available. */
function checkIpv4(answer: Answer, { address_families: byDefault }: Configuration['dns']): void {
  const { name, view, serving, results } = answer;
  const working = serving.find(({ family }) => family === 'A');
  if (working === undefined || settingOf(name, (domain) => domain.address_families ?? byDefault) !== 'ipv4_first') return;
  if (mayStillJoin(name, view) || results.excuses('answer-while-available', excuseForNoAddress(answer))) return;
  if (mayWaitForPrimary(name)) return void results.excuses('answer-while-available', hasIpv6Primary(answer) && 'ipv6-primary');
  const { selected, hasCname } = view.responses.A;
  const reason = `no IPv4 address${clientText(view)}, although ${workedText(working)}`;
  results.check('answer-while-available', !hasCname && selected.length < view.selections && reason);
}

/** Those of these addresses that the selections of the client must include, if they are in use. */
export function sharingAnswers(name: SeenName, view: View, addresses: readonly Address[]): readonly Address[] {
  const isSpread = ({ routing_algorithm: algorithm, overflow, slow_start: ramp }: Domain): boolean =>
    (algorithm === 'round-robin' || algorithm === 'weighted') && overflow !== 'proportional' && ramp === '0s';
  const hasRegionWeights = [...name.used.keys()].some(({ kind, values }) => kind === 'region' && values.some(hasWeight));
  if (name.mayBeShifted || hasRegionWeights || settingOf(name, isSpread) !== true) return [];
  const total = name.addresses.reduce((sum, { weight }) => sum + Math.max(weight, 100), 0);
  return addresses.filter(({ weight }) => weight * view.selections >= 3 * total);
}

/** With the other algorithms, a healthy server need not be answered. */
function checkReturns({ name, view, preferred, working, answered, results }: Answer): void {
  if (name.mayBeShifted || mayStillJoin(name, view) || settingOf(name, ({ slow_start: ramp }) => ramp) !== '0s') return;
  const algorithm = settingOf(name, (domain) => (domain.overflow === 'proportional' ? 'overflow' : domain.routing_algorithm));
  const report = (missing: Address | undefined): void => {
    const reason = missing && `${missing.address} is not answered${clientText(view)}, although ${workedText(missing)}`;
    results.check(missing?.agent === undefined ? 'working-server-returns' : 'servers-return', reason);
  };
  const excuse = working.length > 0 && name.mayBeFrozen && 'freeze';
  if (algorithm === 'round-robin' || algorithm === 'weighted') {
    if (results.excuses('working-server-returns', excuse)) return;
    const expected = sharingAnswers(name, view, preferred);
    if (expected.some(({ agent }) => agent !== undefined)) results.reach('servers-return');
    if (expected.length > 0) report(expected.find((address) => !answered.includes(address)));
  }
  const order = settingOf(name, ({ regions, min_healthy_share: share = 0 }) => (share > 0 ? undefined : regions.join(' ')))?.split(' ');
  if (algorithm !== 'failover' || settingOf(name, ({ failback }) => failback) !== 'auto' || order === undefined) return;
  if (results.excuses('working-server-returns', excuse)) return;
  const ranksOf = ({ regions }: Address): readonly number[] => regions.map((region) => order.indexOf(region));
  const lastRank = Math.max(...answered.flatMap((each) => (each.isListed && each.family === 'A' ? Math.min(...ranksOf(each)) : [])));
  const isSkipped = (one: Address): boolean => one.family === 'A' && one.weight > 0 && Math.max(...ranksOf(one)) < lastRank;
  if (preferred.length > 0) report(preferred.find(isSkipped));
}

const hasWeight = (region: unknown): boolean => Object(region).weight !== undefined;

export const heldBy = (name: SeenName, { mayBeUp }: Address): ExcuseOfLaw<2> | false =>
  mayBeUp ? 'up-override' : name.mayBeFrozen && 'freeze';

/** The exception by which an address may still be healthy, although it has failed the checks of this overwatch for `leavesMs`. */
export function heldByVotes(now: number, { poll, failingMs, timeoutMs }: Address, leavesMs: number): ExcuseOfLaw<2> | false {
  if (poll === undefined) return false;
  if (now - poll.keptAt <= leavesMs + timeoutMs) return 'outvoted';
  return Math.min(failingMs, now - poll.keptAt) <= leavesMs + timeoutMs + poll.waitMs && 'missing-vote';
}

/** A standby takes over both families, after the wait that begins when IPv4 of the primary fails. */
function awaitsTakeover(name: SeenName, { family, regions }: Address): boolean {
  const hasJustFailed = ({ failingMs, leavesMs }: Address): boolean => failingMs >= 0 && failingMs <= leavesMs + takeoverMs(name);
  const isOwnIpv4 = (each: Address): boolean => each.family === 'A' && regions.includes(each.regions[0] as string);
  return family === 'AAAA' && mayWaitForPrimary(name) && name.addresses.some((each) => isOwnIpv4(each) && hasJustFailed(each));
}

/** A standby that has failed too waits only from the moment at which votes no longer keep the primary, so the two waits add up. */
const waitsAfterVotes = (name: SeenName, failed: Address, standby: Address): boolean =>
  standby.passingMs < failed.failingMs && heldByVotes(name.now, failed, failed.leavesMs + takeoverMs(name)) !== false;

/** If IPv4 of a standby returns during the wait of an IPv6 address, the wait begins again: IPv4 of the primary may be about to return too. */
function waitsAgainForIpv4({ name, view, serving }: Answer, failed: Address, standby: Address): boolean {
  const hasJustReturned = ({ family, passingMs, returnsMs }: Address): boolean =>
    family === 'A' && passingMs >= 0 && passingMs <= returnsMs + takeoverMs(name) && standby.servingMs - passingMs <= takeoverMs(name);
  const isIpv6Alone = failed.family === 'AAAA' && serving.every(({ family }) => family === 'AAAA');
  return mayWaitForPrimary(name) && isIpv6Alone && view.possible.some(hasJustReturned);
}

/** Votes had kept another standby, and are missing now. All overwatches must select the same one, so the takeover waits for them. */
const awaitsVotesOnStandby = ({ name: { now }, view }: Answer): boolean =>
  view.allowed.some((each) => each.poll?.mayBeDisputed && each.poll.keptAt < now && heldByVotes(now, each, each.leavesMs));

/** A standby is checked once more before it takes over. */
const replacedWithinMs = (name: SeenName, { leavesMs, intervalMs, timeoutMs }: Address): number =>
  leavesMs + (mayWaitForPrimary(name) ? intervalMs + timeoutMs : 0);

function excuseForFailed(answer: Answer, failed: Address, better: Address): ExcuseOfLaw<2> | false {
  const { name, serving } = answer;
  if (better.family !== failed.family) return 'separate-families';
  const held = heldBy(name, failed) || heldByVotes(name.now, failed, replacedWithinMs(name, failed));
  const beginsLate = awaitsTakeover(name, failed) || waitsAfterVotes(name, failed, better) || waitsAgainForIpv4(answer, failed, better);
  return held || ((!serving.includes(better) || beginsLate) && 'takeover-wait') || (awaitsVotesOnStandby(answer) && 'missing-vote');
}

function checkFailures(answer: Answer): void {
  const { name, view, serving, working, answered, results } = answer;
  for (const address of view.possible.filter((each) => each.failingMs > replacedWithinMs(name, each) && !mayBeKept(each, view.allowed))) {
    const better = [...serving, ...working].find(({ family }) => family === address.family) ?? working[0];
    if (better === undefined || results.excuses('failed-server-leaves', excuseForFailed(answer, address, better))) continue;
    const reason = `${address.address} is answered${clientText(view)}, although it has failed for ${secondsText(address.failingMs)} and ${workedText(better)}`;
    results.check('failed-server-leaves', answered.includes(address) && reason);
  }
}

function checkExclusions({ name, view, usable, answered, results }: Answer): void {
  for (const address of name.addresses) {
    const { outBy, family } = address;
    // A drain of the last servers leaves them in the answers.
    if (outBy === undefined || (outBy !== 'down' && !usable.some((other) => other.family === family && other.weight > 0))) continue;
    const how = { down: 'a person set it down', drain: 'a person drained it', agent: 'its agent drains it' }[outBy];
    const reason = answered.includes(address) && `${address.address} is answered${clientText(view)}, although ${how}`;
    results.check(outBy === 'agent' ? 'drain-arrives' : 'person-decides', reason);
  }
  const forbidden = answered.find((address) => address.isListed && !view.possible.includes(address));
  if (view.isRestricted) results.check('person-decides', forbidden && `${forbidden.address} is answered${clientText(view)}`);
}

/** Another container may have the address by now, so no fallback may answer it. */
function checkContainers({ name, view, answered, results }: Answer): void {
  for (const address of view.possible) {
    const why = address.container?.staysOut;
    if (why === undefined || results.excuses('failed-server-leaves', heldBy(name, address))) continue;
    const reason = `${address.address} is answered${clientText(view)}, although its container is ${why}`;
    results.check('failed-server-leaves', answered.includes(address) && reason);
  }
}

/** The manual promises this TTL while a check of an answered address fails. */
const shortTtlSeconds = 5;

function checkDomain({ name, view, answered, results }: Answer, defaultTtl: number): void {
  const { rcode } = view.responses.A;
  if (name.exists) results.check('existing-name-is-not-denied', ['NXDOMAIN', 'REFUSED'].includes(rcode) && `the response is ${rcode}`);
  const ttls = name.domains.map((domain) => domain && (domain.ttl ?? defaultTtl));
  const ttl = view.responses.A.ttlSeconds ?? view.responses.AAAA.ttlSeconds;
  const isByFile = [...name.used.keys()].every(({ kind, change }) => kind !== 'domain' || change.isFile);
  const guarantee = isByFile ? 'last-file-holds' : 'later-change-wins';
  const mayBeShort = ttl === shortTtlSeconds && name.addresses.some(({ passingMs, returnsMs }) => passingMs <= returnsMs);
  if (ttl !== undefined && !ttls.some((each) => each === undefined || (mayBeShort && each > ttl)))
    results.check(guarantee, !ttls.includes(ttl) && `the TTL is ${ttl}, although the last change has ${ttls.join(' or ')}`);
  const foreign = view.responses.A.hasCname ? undefined : view.answered.find((text) => addressIn(name, text) === undefined);
  results.check('person-decides', foreign && `${foreign} is answered, although nobody has given it to the name`);
  // A removed server stays until its successors have passed a check.
  if (name.listed.length === 0 || name.listed.some(({ passingMs, returnsMs }) => passingMs <= returnsMs)) return;
  const removed = answered.find(({ mayBeListed }) => !mayBeListed);
  results.check(guarantee, removed && `${removed.address} is answered, although it was removed`);
}

function noteRareStates({ name, view, usable, answered, results }: Answer): void {
  if (view.isRestricted && view.answered.length === 0) results.reach('restricted clients without a server');
  if (view.responses.A.hasCname) results.reach('fallback CNAME');
  if (usable.some(({ container }) => container?.hasEngine === false)) results.reach('container outlives its engine');
  // The client gets only the region that its neighbours prefer, although its own region, or any other if it has none, has a working server.
  const preferred = regionOfNeighbours(name.latencies, view.client);
  if (preferred === undefined || name.mayBeShifted || view.regions.includes(preferred) || answered.length === 0) return;
  const isServed = (own: string | undefined): boolean =>
    usable.some(({ regions, weight }) => (own === undefined ? regions[0] !== preferred : regions[0] === own) && weight > 0);
  if (view.regions.every(isServed) && answered.every(({ regions }) => regions[0] === preferred))
    results.reach('a latency group decided an answer');
}
