/**
 * Laws 1, 2 and 7 for the errors in access logs. Errors are *plain* while nine networks have had one within half a minute.
 *
 *     of the servers of a name                        then                                        guarantee
 *     one has plain errors, all others are steady     it leaves, and again after each return      failing-pages-leave
 *     any has plain errors                            `status` has a problem                      failing-pages-are-reported
 *     only harmless steps have happened               no answer changes, and there is no alarm    harmless-errors-move-nothing
 *     besides, the pages of all fail alike            clients move at most once and back          common-errors-move-once
 */
import { durationMs } from '../../../base/values/duration.ts';
import { allServers, type Step } from '../../scenario.ts';
import { addressOfLog } from '../../visits/log-steps.ts';
import { lostShareOf, sparesChecks } from '../../world/servers.ts';
import type { Address } from '../addresses.ts';
import { sharingAnswers } from '../answer-rules.ts';
import { mayBeWithheld } from '../containers.ts';
import { type Expectation, noAlarmOf, problemOf, type ShownProblem, type Watch } from '../light-rules.ts';
import { byOverwatch, clientText, lastingFor, mayWaitForPrimary, type SeenName, secondsText, settingOf, type View } from '../names.ts';
import type { RuleContext, StepPeriod, Truth } from '../truth.ts';
import { isRead } from './harm-rules.ts';
import { mayLeave } from './illness-rules.ts';
import { detectsOutliers, disturbancesOf, isSteady } from './suspicions.ts';

const plain = { networks: 9, withinMs: 30_000, share: 0.2 } as const;
const sharedFrom = { networks: 6, withinMs: 20_000 } as const;
const harmless = { share: 0.01, restartMs: 3_000, limitUse: 0.8 } as const;
/** After a restart, closer looks may trip a rate limit for this time. */
const limitFoundMs = 150_000;
/** Without visitors, nobody can know whether the pages still fail, so an alert need not last longer. */
const unvisitedMs = 120_000;
const alarmCheckedEveryMs = 60_000;
const errorsCode = 'server-errors';
const isOfPages = ({ code }: ShownProblem): boolean => code === errorsCode || code === 'server-outlier';

/** The answers that a client had before the first step, and how often they have changed since. */
interface Course {
  readonly first: string;
  readonly isShared: boolean;
  last: string;
  moves: number;
}

export const hasPlainErrors = (truth: Truth, { service }: SeenName, { address, family }: Address): boolean =>
  family === 'A' && (truth.logAt(address)?.failingNetworks(service, plain.withinMs) ?? 0) >= plain.networks;

function* checkFailingPages(context: RuleContext, name: SeenName, ill: Address, hasOneName: boolean): Generator<Expectation> {
  const { truth, lasting } = context;
  const log = truth.logAt(ill.address);
  if (log === undefined) return;
  const [only, ...others] = disturbancesOf(truth, ill);
  const { share = 0, as = 'error' } = only?.kind === 'failing-pages' && others.length === 0 ? only : {};
  const isCounted = as === 'error' ? share >= plain.share : as === 'hang' && share === 1;
  const noticedMs = as === 'error' && share >= 0.5 ? 30_000 : 60_000;
  const isInUse = ill.usableMs >= 0 && !ill.mayBeUp && !mayBeWithheld(ill) && !name.mayBeFrozen && !truth.hasFullDisk(name.overwatch);
  const isKnown = isRead(truth, lasting, name, ill) && isCounted && isInUse && ill.passingMs > 2 * plain.withinMs;
  const isPlain = isKnown && hasPlainErrors(truth, name, ill);
  const reason = `${Math.round(100 * share)} % of the pages of ${ill.address} fail`;
  const isAnswered = name.views[0]?.answered.includes(ill.address);
  // The report must also outlast the errors of a server that has left since they began.
  const [failsMs, awayMs] = [lasting(`${ill.address} fails pages`, isCounted), lasting(`${ill.address} is away`, !isAnswered)];
  const hasLeft = isKnown && awayMs >= 0 && awayMs < failsMs && ill.suspicion?.mayBeHeld === true;
  const dueMs = lasting(`${ill.address} has had plain errors`, isPlain || hasLeft);
  const terms = { guarantee: 'failing-pages-are-reported', afterMs: noticedMs, isHarmless: log.failedAgoMs() > unvisitedMs } as const;
  if (dueMs >= 0 && log.failingNetworks(name.service, dueMs + 1_000) >= plain.networks) yield problemOf(name, terms, reason, isOfPages);
  const siblings = name.addresses.filter((each) => each !== ill && each.family === ill.family && each.mayBeListed);
  const areWell = siblings.every((each) => isSteady(each) && disturbancesOf(truth, each).length === 0);
  const mayMove =
    name.domains.every((domain) => detectsOutliers(truth, domain)) && !mayWaitForPrimary(name) && (log.hasNames || hasOneName);
  for (const view of name.views) {
    const better = siblings.filter((each) => view.allowed.includes(each));
    const isDue =
      isPlain && areWell && mayMove && ill.suspicion?.isAlone !== false && better.length > 0 && mayLeave(name, view, ill, better);
    const forMs = lasting(`${ill.address} fails pages for ${view.client}`, isDue && view.answered.includes(ill.address));
    if (!isDue) continue;
    const breach = `${reason}, and it has been answered${clientText(view)} for ${secondsText(forMs)} beside steady servers`;
    name.results.check('failing-pages-leave', forMs > noticedMs && breach);
  }
}

const isBurst = ({ restart, pages_fail: pages, for: forMs = Infinity }: Step): boolean =>
  (restart ?? pages) !== undefined && forMs <= harmless.restartMs;

/** Whether the thresholds keep the address through a restart. An agent repeats a failed check sooner. */
function outlastsRestart({ configuration }: Truth, { agent, intervalMs, timeoutMs, leavesMs }: Address): boolean {
  const { retry_interval: retry } = configuration.overwatch.validation;
  const failures = Math.floor((leavesMs - timeoutMs - 1_000) / intervalMs);
  return agent === undefined && (failures - 1) * Math.min(intervalMs, retry ? durationMs(retry) : Infinity) > harmless.restartMs;
}

/** `names`: of one overwatch. */
function isHarmless(truth: Truth, step: Step, names: readonly SeenName[]): boolean {
  const addresses = names.flatMap((name) => name.addresses);
  const { restart, pages_fail: pages, rate_limit: limit } = step;
  if (pages !== undefined) return pages.share <= harmless.share || isBurst(step);
  if (restart !== undefined) return isBurst(step) && addresses.every((each) => outlastsRestart(truth, each));
  if (limit === undefined) return addressOfLog(step) !== undefined && step.crawler === undefined;
  return addresses.every(({ agent, intervalMs }) => agent === undefined && (names.length * limit.every) / intervalMs <= harmless.limitUse);
}

/** Undefined: the steps so far are not those of the last two rows of the table. */
function situationOf(truth: Truth, names: readonly SeenName[]): 'harmless' | 'limited' | 'common' | undefined {
  const periods = truth.steps();
  const [other, ...more] = periods.filter(({ step }) => !isHarmless(truth, step, names));
  const [burst, second] = periods.filter(({ step }) => isBurst(step));
  if (more.length > 0 || second !== undefined) return undefined;
  const has = (isMeant: (step: Step) => unknown): boolean => periods.some(({ step }) => isMeant(step));
  const isRecent = ({ until }: StepPeriod): boolean => truth.now() - until < limitFoundMs;
  if (other === undefined) return burst !== undefined && isRecent(burst) && has((step) => step.rate_limit) ? 'limited' : 'harmless';
  const areAllRead = !has((step) => step.access_log_lost ?? step.reader_stopped ?? step.rate_limit ?? step.pages_fail?.as);
  return other.step.pages_fail?.server === allServers && areAllRead ? 'common' : undefined;
}

function beginCourse(name: SeenName, view: View): Course | undefined {
  const listed = view.possible.filter(({ mayBeListed }) => mayBeListed);
  const isByChance = settingOf(name, ({ routing_algorithm: algorithm }) => algorithm.endsWith('latency')) !== false;
  const hasRamp = settingOf(name, ({ slow_start: ramp }) => ramp) !== '0s';
  if (isByChance || hasRamp || !listed.every((each) => each.weight === 0 || isSteady(each))) return undefined;
  const first = String(view.answered);
  return { first, last: first, moves: 0, isShared: sharingAnswers(name, view, listed).length === listed.length };
}

/** The simulation has few resolvers, so by chance a server that shares the clients can have too few of them to show its errors. */
const mayLookWell = (truth: Truth, { service }: SeenName, { answered }: View): boolean =>
  answered.some((address) => (truth.logAt(address)?.failingNetworks(service, sharedFrom.withinMs) ?? Infinity) < sharedFrom.networks);

function checkCourse(truth: Truth, name: SeenName, view: View, course: Course, isCommon: boolean): void {
  const change = `the answers${clientText(view)} have changed from ${course.first} to ${course.last || 'nothing'}`;
  if (!isCommon) name.results.check('harmless-errors-move-nothing', course.last !== course.first && change);
  // A server without a log always counts as better. The holds that it causes apply to all clients, also to those that may not get it.
  const lacksLog = name.listed.some(({ address, family }) => family === 'A' && !truth.logAt(address));
  if (!isCommon || lacksLog) return;
  const reason = `the pages of all servers fail, but ${change} in ${course.moves} moves`;
  name.results.check('common-errors-move-once', course.moves > (course.isShared ? 0 : 2) && reason);
}

const isAlarm = (each: ShownProblem): boolean => each.severity === 'critical' || isOfPages(each);

export function watchPages(sources: RuleContext): Watch {
  const { truth, lasting } = sources;
  const courses = new Map<string, Course | undefined>();

  function* checkOverwatch(overwatch: string, names: readonly SeenName[]): Generator<Expectation> {
    const hasBegun = truth.steps().length > 0;
    const situation = hasBegun ? situationOf(truth, names) : undefined;
    let isSettled = true;
    for (const name of names) {
      const context = { ...sources, lasting: lastingFor(truth, lasting, name) };
      for (const address of name.addresses) yield* checkFailingPages(context, name, address, names.length === 1);
      for (const view of name.views) {
        const key = `${overwatch} ${name.service} ${view.client}`;
        if (!hasBegun) courses.set(key, beginCourse(name, view));
        const course = courses.get(key);
        // If all servers have the weight 0, a critical problem is true without any error.
        const hasServer = view.possible.some(({ mayBeListed, weight }) => mayBeListed && weight > 0);
        isSettled &&= course !== undefined && course.first !== '' && hasServer;
        if (course === undefined || situation === undefined) continue;
        const hasMoved = course.last !== String(view.answered);
        if (hasMoved) Object.assign(course, { last: String(view.answered), moves: course.moves + 1 });
        if (hasMoved && situation === 'common' && course.isShared && mayLookWell(truth, name, view)) courses.delete(key);
        else if (situation !== 'limited') checkCourse(truth, name, view, course, situation === 'common');
      }
    }
    const noAlarm = noAlarmOf(overwatch, String(Math.floor(truth.now() / alarmCheckedEveryMs)), 0, 'no server is ill', isAlarm);
    if (situation === 'harmless' && isSettled) yield { ...noAlarm, guarantee: 'harmless-errors-move-nothing' };
  }

  const failsPages = (address: Address): boolean =>
    disturbancesOf(truth, address).some(
      (each) => (sparesChecks(each) || each.kind === 'restarting') && lostShareOf([each], truth.now(), 1) > harmless.share,
    );
  const mayHaveFailed = ({ suspicion, address }: Address): boolean => suspicion !== undefined && truth.logAt(address) !== undefined;
  return (names) => {
    const expectations = [...byOverwatch(names)].flatMap((group) => [...checkOverwatch(...group)]);
    const addresses = names.flatMap((name) => name.addresses);
    return { expectations, trueCodes: addresses.some(mayHaveFailed) ? [errorsCode] : [], isHarmed: addresses.some(failsPages) };
  };
}
